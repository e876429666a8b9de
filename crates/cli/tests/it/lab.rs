//! Tests the HTTP responses of `quorarium lab`.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use crate::real::{quorarium, scratch};

const PAGE: &str = "<meta http-equiv=\"Content-Security-Policy\" content=\"script-src 'self'\">";

/// A `lab` process that serves a small site and is killed on drop.
pub(crate) struct Lab {
    process: Child,
    pub(crate) address: String,
    /// The printed URL, after the address and its slash.
    rest: String,
}

impl Lab {
    fn start(name: &str) -> Lab {
        Lab::start_with(name, &[])
    }

    pub(crate) fn start_with(name: &str, arguments: &[&str]) -> Lab {
        let site = scratch(name).join("site.tar");
        let mut archive = tar::Builder::new(std::fs::File::create(&site).unwrap());
        let mut header = tar::Header::new_gnu();
        header.set_size(PAGE.len() as u64);
        header.set_mode(0o644);
        for page in ["quorarium/index.html", "quorarium/docs/index.html"] {
            archive.append_data(&mut header, page, PAGE.as_bytes()).unwrap();
        }
        archive.finish().unwrap();
        let mut process = Command::new(env!("CARGO_BIN_EXE_quorarium"))
            .args(["lab", "--port", "0", "--site"])
            .arg(site)
            .args(arguments)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut first = String::new();
        BufReader::new(process.stdout.take().unwrap()).read_line(&mut first).unwrap();
        let (address, rest) =
            first.trim().rsplit_once("http://").unwrap().1.split_once('/').unwrap();
        Lab { process, address: address.to_owned(), rest: rest.to_owned() }
    }

    fn ask(&self, request: &str, host: &str) -> String {
        self.ask_with(request, &format!("Host: {host}"))
    }

    pub(crate) fn ask_with(&self, request: &str, headers: &str) -> String {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        write!(stream, "{request} HTTP/1.1\r\n{headers}\r\nConnection: close\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

#[test]
fn the_page_is_served_on_loopback_with_its_own_policy() {
    let lab = Lab::start("lab-page");
    assert!(lab.address.starts_with("127.0.0.1:"), "{}", lab.address);
    let answer = lab.ask("GET /?from=a-friend", &lab.address);
    assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
    assert!(answer.contains("Content-Security-Policy: script-src 'self'\r\n"), "{answer}");
    assert!(answer.ends_with(PAGE), "{answer}");
    assert!(lab.ask("GET /../secret", &lab.address).starts_with("HTTP/1.1 404 "));
    assert!(lab.ask("POST /", &lab.address).starts_with("HTTP/1.1 405 "));
}

#[test]
fn lab_adds_the_slash_to_the_address_of_a_folder() {
    let lab = Lab::start("lab-folder");
    let answer = lab.ask("GET /docs", &lab.address);
    assert!(answer.contains(&format!("Location: http://{}/docs/\r\n", lab.address)), "{answer}");
    assert!(lab.ask("GET /doc", &lab.address).starts_with("HTTP/1.1 404 "));
}

#[test]
fn localhost_is_sent_to_the_one_address_where_the_session_is() {
    let lab = Lab::start("lab-localhost");
    let port = lab.address.rsplit_once(':').unwrap().1;
    let answer = lab.ask("GET /?a=b", &format!("localhost:{port}"));
    assert!(answer.starts_with("HTTP/1.1 307 "), "{answer}");
    assert!(answer.contains(&format!("Location: http://{}/?a=b\r\n", lab.address)), "{answer}");
}

#[test]
fn a_scenario_file_is_served_only_to_the_web_app() {
    let file = scratch("lab-file-scenario").join("run.scn");
    std::fs::write(&file, "cluster etcd\r\n1s put password hunter2\r\n").unwrap();
    let lab = Lab::start_with("lab-file", &[file.to_str().unwrap()]);
    assert_eq!(lab.rest, "#file");
    let from =
        |host: &str| lab.ask_with("POST /file", &format!("Host: {host}\r\nOrigin: http://{host}"));
    let answer = from(&lab.address);
    assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
    assert!(answer.ends_with(" put password hunter2\n"), "{answer}");
    for (answer, status) in [
        (from("other.example"), 403),
        (lab.ask("POST /file", &lab.address), 403),
        (lab.ask("GET /file", &lab.address), 404),
    ] {
        assert!(answer.starts_with(&format!("HTTP/1.1 {status} ")), "{answer}");
        assert!(!answer.contains("hunter2"), "{answer}");
    }
}

#[test]
fn a_scenario_file_is_checked_before_the_server_starts() {
    let file = scratch("lab-file-wrong").join("wrong.scn");
    std::fs::write(&file, "cluster etcd\n1s crsh n1\n").unwrap();
    let file = file.to_str().unwrap();
    let (refused, run) = (quorarium(&["lab", file]), quorarium(&["run", file]));
    let said = String::from_utf8(refused.stderr).unwrap();
    assert!(said.contains("wrong.scn") && said.contains("crsh"), "{said}");
    assert_eq!((refused.status.code(), said.as_bytes()), (Some(2), &run.stderr[..]));
    assert_eq!(refused.stdout, b"");

    let refused = quorarium(&["lab", file, "--clients"]);
    let said = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(2), "{said}");
    assert!(said.contains("cannot be used with") && said.contains("--clients"), "{said}");
}

#[test]
fn a_port_that_is_taken_is_named() {
    let lab = Lab::start("lab-port");
    let port = lab.address.rsplit_once(':').unwrap().1;
    let site = scratch("lab-port-again").join("index.html");
    std::fs::write(&site, PAGE).unwrap();
    let refused = quorarium(&["lab", "--port", port, "--site", site.to_str().unwrap()]);
    let said = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(2), "{said}");
    assert!(said.contains(&format!("cannot listen on 127.0.0.1:{port}")), "{said}");
}

#[test]
fn a_command_without_the_page_says_how_to_get_it() {
    if option_env!("QUORARIUM_SITE").is_some_and(|site| !site.is_empty()) {
        return;
    }
    let refused = quorarium(&["lab"]);
    let said = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(2), "{said}");
    assert!(said.contains("--features web-app") && said.contains("--site ARCHIVE"), "{said}");
}

#[test]
fn connections_that_come_at_once_and_stay_open_are_all_answered() {
    let lab = Lab::start("lab-burst");
    let mut streams = [(); 12].map(|()| TcpStream::connect(&lab.address).unwrap());
    for stream in &mut streams {
        stream.set_read_timeout(Some(std::time::Duration::from_secs(30))).unwrap();
        write!(stream, "GET / HTTP/1.1\r\nHost: {}\r\n\r\n", lab.address).unwrap();
        let mut status = [0; 12];
        stream.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 200");
    }
}
