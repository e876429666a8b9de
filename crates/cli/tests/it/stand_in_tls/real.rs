//! Runs etcdctl with certificates from OpenSSL against the stand-in and real etcd 3.5.

use std::fs::{self, File};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use rustix::process::Signal;

use super::{CLIENT_CERT_AUTH, HTTPS, folder};
use crate::real::has_programs;
use crate::stand_in::{Etcd, outcome};

fn has_openssl() -> bool {
    reference::program("openssl", Command::new("openssl").arg("version"), "OpenSSL 3")
}

/// Creates a key with an OpenSSL command, and a certificate that `ca` signs.
fn issue(folder: &Path, name: &str, generate: &str) {
    let extensions = "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth";
    fs::write(folder.join("extensions"), extensions).unwrap();
    let script = format!(
        "openssl {generate} > {name}.key && openssl req -new -key {name}.key -subj /CN={name} | \
         openssl x509 -req -CA ca.pem -CAkey ca.key -extfile extensions -out {name}.pem"
    );
    let output = Command::new("sh").args(["-c", &script]).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// Returns the last line that etcdctl prints with a client certificate.
fn etcdctl(folder: &Path, address: &str, name: &str, arguments: &str) -> String {
    let flags =
        format!("--endpoints https://{address} --cacert ca.pem --cert {name}.pem --key {name}.key");
    let mut command = Command::new("etcdctl");
    command.args(flags.split(' ')).args(["--command-timeout", "2s"]).args(arguments.split(' '));
    let output = command.env("ETCDCTL_API", "3").current_dir(folder).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    text.lines().last().unwrap_or_default().to_owned()
}

#[test]
#[ignore = "long tier: needs etcdctl and openssl"]
fn keys_of_every_common_type_work_for_servers_and_clients() {
    if !has_programs() || !has_openssl() {
        return;
    }
    let folder = folder("keys");
    for (name, generate) in [
        ("rsa-pkcs1", "genrsa -traditional 2048"),
        ("rsa-pkcs8", "genrsa 3072"),
        ("p256-sec1", "ecparam -name prime256v1 -genkey"),
        ("p384-sec1", "ecparam -name secp384r1 -genkey"),
        ("ed25519", "genpkey -algorithm ed25519"),
    ] {
        issue(&folder, name, generate);
        for version in ["TLS1.2", "TLS1.3"] {
            let flags =
                format!("--cert-file {name}.pem --key-file {name}.key --tls-max-version {version}");
            let etcd = Etcd::start(&folder, &format!("{HTTPS} {CLIENT_CERT_AUTH} {flags}"));
            assert_eq!(etcdctl(&folder, etcd.address(), name, "put a 1"), "OK", "{flags}");
        }
    }
    issue(&folder, "server", "ecparam -name secp521r1 -genkey");
    let (code, error) = outcome(&folder, HTTPS);
    assert!(code == 1 && error.contains("an ECDSA key on P-256 or P-384"), "{error}");
}

struct RealEtcd(Child);

impl Drop for RealEtcd {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn certificates_are_admitted_and_name_users_as_in_real_etcd() {
    let Some(real) = reference::Etcd::v3_5().filter(|_| has_programs()) else { return };
    let folder = folder("real");
    let flags = format!("{HTTPS} {CLIENT_CERT_AUTH} --client-crl-file crl.pem");
    let variables = format!(
        "QUORARIUM_ETCD_VERSION={} QUORARIUM_NODES=3 QUORARIUM_RECORD=run.scn",
        real.version
    );
    let mut etcd = Etcd::start(&folder, &format!("{flags} {variables}"));
    let ours = session(&folder, etcd.address());
    etcd.stop(Signal::TERM);
    etcd.assert_replays(&folder);

    // The server's certificate names only this host.
    let ports = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let [address, peer] = ports.map(|listener| listener.local_addr().unwrap().to_string());
    let flags = flags.replace("localhost:0", &address)
        + &format!(" --data-dir real --listen-peer-urls http://{peer}");
    let mut command = Command::new(real.program);
    command.args(flags.split_whitespace()).stderr(File::create(folder.join("real.log")).unwrap());
    let _real = RealEtcd(command.current_dir(&folder).spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(20);
    while TcpStream::connect(&address).is_err()
        || !etcdctl(&folder, &address, "root", "get a").is_empty()
    {
        assert!(Instant::now() < deadline, "real etcd did not start");
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(ours, session(&folder, &address));
    assert_eq!(ours.iter().filter(|line| line.ends_with(": OK")).count(), 6, "{ours:#?}");
}

fn session(folder: &Path, address: &str) -> Vec<String> {
    let commands = [
        "chained put a 1",
        "ca put a 1",
        "stranger put a 1",
        "expired put a 1",
        "revoked put a 1",
        "root user add root:secret",
        "root user grant-role root root",
        "root user add alice --no-password",
        "root role add a",
        "root role grant-permission a readwrite --prefix a",
        "root user grant-role alice a",
        "root auth enable",
        "root put b 1",
        "alice put a 2",
        "alice put b 2",
        "alice get a",
        "alice get b",
        "alice watch b",
        "alice lock a-lock echo locked",
        "alice user list",
        "alice put b 3 --user root:secret",
        "chained put a 3",
        "root auth disable",
        "alice put b 4",
    ];
    let run = |line: &str| {
        let (name, arguments) = line.split_once(' ').unwrap();
        let printed = etcdctl(folder, address, name, arguments);
        // The text for a rejected certificate depends on when the client notices.
        let is_rejected =
            ["stranger", "expired", "revoked"].contains(&name) && printed.starts_with("Error: ");
        format!("{line}: {}", if is_rejected { "rejected" } else { &printed })
    };
    commands.map(run).into()
}
