//! Runs real etcd on loopback for the duration of a test, and sends it requests through its JSON gateway.

mod auth;
pub(crate) mod gateway;
pub(crate) mod requests;

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, Shutdown, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use reference::Etcd;
use serde_json::Value;

/// A running server; it ends with this value.
pub(crate) struct RealEtcd {
    child: Child,
    address: String,
    connection: BufReader<TcpStream>,
    /// Where other members would reach it.
    peer: BufReader<TcpStream>,
    /// The auth token that requests carry.
    token: Option<String>,
}

impl RealEtcd {
    /// Starts a lone server in a fresh folder, and waits until it answers.
    pub(crate) fn start(etcd: &Etcd, folder: &Path) -> RealEtcd {
        let _ = fs::remove_dir_all(folder);
        fs::create_dir_all(folder).unwrap();
        RealEtcd::start_in(etcd, folder, &["--unsafe-no-fsync", "--bcrypt-cost=4"])
    }

    /// Starts a lone server on the data directory `data` in a folder.
    pub(crate) fn start_in(etcd: &Etcd, folder: &Path, flags: &[&str]) -> RealEtcd {
        RealEtcd::start_at(etcd, reference::own_address(), folder, flags)
    }

    /// Like `start_in`, on a given loopback address.
    pub(crate) fn start_at(etcd: &Etcd, own: Ipv4Addr, folder: &Path, flags: &[&str]) -> RealEtcd {
        let (address, peer_address) = (format!("{own}:2379"), format!("{own}:2380"));
        let (url, peer) = (format!("http://{address}"), format!("http://{peer_address}"));
        let child = Command::new(etcd.program)
            .args(["--name", "n1", "--data-dir", folder.join("data").to_str().unwrap()])
            .args(["--listen-client-urls", &url, "--advertise-client-urls", &url])
            .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
            .args(["--initial-cluster", &format!("n1={peer}"), "--logger", "zap"])
            .args(flags)
            .stdout(Stdio::null())
            .stderr(fs::File::create(folder.join("log")).unwrap())
            .spawn()
            .unwrap();
        for _ in 0..500 {
            std::thread::sleep(Duration::from_millis(20));
            let Ok(stream) = TcpStream::connect(&address) else { continue };
            let peer = TcpStream::connect(&peer_address).unwrap();
            let [connection, peer] = [stream, peer].map(|stream| {
                stream.set_nodelay(true).unwrap();
                BufReader::new(stream)
            });
            let mut server =
                RealEtcd { child, address: address.clone(), connection, peer, token: None };
            let answer = server.call("/v3/maintenance/status", "{}");
            let needs_user =
                answer["message"].as_str().is_some_and(|text| text.contains("user name"));
            if needs_user || answer["leader"].as_str().is_some_and(|leader| leader != "0") {
                return server;
            }
            std::thread::sleep(Duration::from_millis(500));
            return server;
        }
        panic!("no answer in 10 s: {}", fs::read_to_string(folder.join("log")).unwrap());
    }

    /// Sends one request and returns the JSON response or error.
    pub(crate) fn call(&mut self, path: &str, body: &str) -> Value {
        let request = self.request("POST", path, body);
        serde_json::from_slice(&ask(&mut self.connection, &request)).unwrap()
    }

    /// Like `call`, but returns an error as its message.
    pub(crate) fn send(&mut self, path: &str, body: &Value) -> Result<Value, String> {
        let response = gateway::theirs(self.call(path, &body.to_string()));
        match response["error"].as_str() {
            Some(error) => Err(error.to_owned()),
            None => Ok(response),
        }
    }

    /// Ends the server with SIGTERM. Dropping it sends SIGKILL.
    #[allow(dead_code, reason = "the tests of `etcd-datadir` share this module")]
    pub(crate) fn stop(mut self) {
        let signal = format!("kill -TERM {}", self.child.id());
        assert!(Command::new("sh").args(["-c", &signal]).status().unwrap().success());
        for connection in [&self.connection, &self.peer] {
            // The server waits for open connections, unless it has closed them already.
            let _ = connection.get_ref().shutdown(Shutdown::Both);
        }
        self.child.wait().unwrap();
    }

    fn request(&self, method: &str, path: &str, body: &str) -> String {
        let (host, length) = (&self.address, body.len());
        let token = self.token.as_ref().map(|token| format!("Authorization: {token}\r\n"));
        let headers = format!("Host: {host}\r\n{}", token.unwrap_or_default());
        format!("{method} {path} HTTP/1.1\r\n{headers}Content-Length: {length}\r\n\r\n{body}")
    }

    /// What it tells another member that asks for its hash; `Null` if it refuses.
    pub(crate) fn hash_kv(&mut self, revision: i64) -> Value {
        let body = format!(r#"{{"revision":{revision}}}"#);
        let request = self.request("GET", "/members/hashkv", &body);
        serde_json::from_slice(&ask(&mut self.peer, &request)).unwrap_or_default()
    }

    /// Opens a stream; each line of it is one answer.
    pub(crate) fn stream(&self, path: &str, body: &str) -> Stream {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(5))).unwrap();
        stream.write_all(self.request("POST", path, body).as_bytes()).unwrap();
        let mut reader = BufReader::new(stream);
        headers(&mut reader);
        Stream { reader, rest: Vec::new() }
    }
}

impl Drop for RealEtcd {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A stream of answers.
pub(crate) struct Stream {
    reader: BufReader<TcpStream>,
    rest: Vec<u8>,
}

impl Stream {
    /// The next answer.
    pub(crate) fn next(&mut self) -> Value {
        loop {
            if let Some(end) = self.rest.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = self.rest.drain(..=end).collect();
                return serde_json::from_slice(&line).unwrap();
            }
            let chunk = chunk(&mut self.reader).expect("the stream goes on");
            self.rest.extend(chunk);
        }
    }
}

/// The body of the answer.
fn ask(connection: &mut BufReader<TcpStream>, request: &str) -> Vec<u8> {
    connection.get_mut().write_all(request.as_bytes()).unwrap();
    let headers = headers(connection);
    let length = header(&headers, "content-length").map(|value| value.parse().unwrap());
    match length {
        Some(length) => {
            let mut bytes = vec![0; length];
            connection.read_exact(&mut bytes).unwrap();
            bytes
        }
        None if header(&headers, "transfer-encoding").is_none() => {
            panic!("{request}: neither length nor chunks: {headers:?}")
        }
        None => chunks(connection),
    }
}

fn headers(reader: &mut BufReader<TcpStream>) -> Vec<String> {
    let mut headers = Vec::new();
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).unwrap();
        if line.trim().is_empty() {
            return headers;
        }
        headers.push(line);
    }
}

fn header<'a>(headers: &'a [String], wanted: &str) -> Option<&'a str> {
    let pairs = headers.iter().filter_map(|line| line.split_once(':'));
    let mut found = pairs.filter(|(name, _)| name.eq_ignore_ascii_case(wanted));
    found.next().map(|(_, value)| value.trim())
}

fn chunk(reader: &mut BufReader<TcpStream>) -> Option<Vec<u8>> {
    let mut size = String::new();
    reader.read_line(&mut size).unwrap();
    assert!(!size.is_empty(), "the server has closed the connection");
    let size = usize::from_str_radix(size.trim(), 16).unwrap();
    if size == 0 {
        headers(reader); // Trailers, and the empty line.
        return None;
    }
    let mut bytes = vec![0; size + 2];
    reader.read_exact(&mut bytes).unwrap();
    bytes.truncate(size);
    Some(bytes)
}

fn chunks(reader: &mut BufReader<TcpStream>) -> Vec<u8> {
    std::iter::from_fn(|| chunk(reader)).flatten().collect()
}
