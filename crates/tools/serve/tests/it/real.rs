//! Sends the same calls to simulated servers and Debian's etcd 3.4 and 3.5. The responses must match byte for byte,
//! except for the server's identity.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use bytes::{Buf as _, Bytes};

use crate::client::{Client, Status};
use crate::gateway::get;
use crate::{server, start};

/// The real servers to compare with. A missing one is reported as skipped.
pub(crate) fn binaries() -> impl Iterator<Item = reference::Etcd> {
    [reference::Etcd::v3_4(), reference::Etcd::v3_5()].into_iter().flatten()
}

/// A real etcd server, killed on drop.
pub(crate) struct Etcd {
    process: Child,
    pub(crate) address: SocketAddr,
}

impl Etcd {
    pub(crate) fn start(binary: &reference::Etcd, folder: &str) -> Etcd {
        Etcd::cluster(binary, folder, 1).remove(0)
    }

    /// The members of a new cluster, once all of them serve.
    pub(crate) fn cluster(binary: &reference::Etcd, folder: &str, members: usize) -> Vec<Etcd> {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(folder).join(&binary.version);
        let _ = std::fs::remove_dir_all(&folder);
        let ips: Vec<Ipv4Addr> = (0..members).map(|_| reference::own_address()).collect();
        let peers: Vec<String> = ips.iter().map(|ip| format!("{ip}=http://{ip}:2380")).collect();
        let all: Vec<Etcd> =
            ips.iter().map(|ip| Etcd::member(binary.program, &folder, *ip, &peers)).collect();
        let is_ready = |etcd: &Etcd| {
            std::net::TcpStream::connect(etcd.address).is_ok()
                && get(etcd.address, "/health").0 == 200
        };
        for _ in 0..600 {
            if all.iter().all(is_ready) {
                return all;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        panic!("the servers at {ips:?} are not ready after a minute")
    }

    fn member(program: &str, folder: &Path, ip: Ipv4Addr, peers: &[String]) -> Etcd {
        let (client, peer) = (format!("http://{ip}:2379"), format!("http://{ip}:2380"));
        let process = Command::new(program)
            .args(["--name", &ip.to_string(), "--bcrypt-cost=4", "--data-dir"])
            .arg(folder.join(ip.to_string()))
            .args(["--listen-client-urls", &client, "--advertise-client-urls", &client])
            .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
            .args(["--initial-cluster", &peers.join(",")])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        Etcd { process, address: SocketAddr::from((ip, 2379)) }
    }
}

impl Drop for Etcd {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Removes the response headers, which contain the server ID and term. In a transaction, only the first nested header
/// is removed.
pub(crate) fn body(message: &Bytes) -> Bytes {
    let mut rest = message.clone();
    if rest.first() == Some(&0x0a) {
        rest.advance(2 + usize::from(rest[1]));
    }
    rest
}

pub(crate) fn answered(client: &mut Client, path: &str, message: &[u8]) -> (Vec<Bytes>, Status) {
    let (messages, status) = client.call(path, message).unwrap();
    (messages.iter().map(body).collect(), status)
}

/// The order matters, because each call sees the effects of the earlier calls.
const CALLS: &[(&str, &[u8])] = &[
    ("KV/Put", b"\x0a\x01a\x12\x011"),
    ("KV/Put", b"\x0a\x01a\x12\x012\x20\x01"),
    ("KV/Put", b"\x0a\x01a\x28\x01\x12\x01x"),
    ("KV/Put", b"\x0a\x01z\x28\x01"),
    ("KV/Put", b"\x0a\x01a\x18\x63"),
    ("KV/Put", b""),
    ("KV/Range", b"\x0a\x01a"),
    ("KV/Range", b"\x0a\x01a\x20\x02"),
    ("KV/Range", b"\x0a\x01a\x20\x63"),
    ("KV/Range", b"\x0a\x01\x00\x12\x01\x00\x18\x01"),
    ("KV/Range", b""),
    ("KV/DeleteRange", b"\x0a\x01n"),
    ("KV/DeleteRange", b"\x0a\x01a\x18\x01"),
    // Without a compare, an operation of no kind, and the same key twice.
    ("KV/Txn", b"\x12\x08\x12\x06\x0a\x01b\x12\x011"),
    ("KV/Txn", b"\x12\x00"),
    ("KV/Txn", b"\x12\x08\x12\x06\x0a\x01b\x12\x011\x12\x08\x12\x06\x0a\x01b\x12\x011"),
    ("KV/Compact", b"\x08\x03"),
    ("KV/Compact", b"\x08\x03"),
    ("KV/Compact", b"\x08\x63"),
    ("KV/Compact", b""),
    ("Lease/LeaseGrant", b"\x08\x3c\x10\x07"),
    ("Lease/LeaseGrant", b"\x08\x3c\x10\x07"),
    ("Lease/LeaseGrant", b"\x10\x08"),
    ("Lease/LeaseRevoke", b"\x08\x08"),
    ("Lease/LeaseGrant", b"\x08\x80\x80\x80\x80\x80\x01\x10\x09"),
    ("Lease/LeaseTimeToLive", b"\x08\x63"),
    ("Lease/LeaseRevoke", b"\x08\x63"),
    ("Lease/LeaseRevoke", b"\x08\x07"),
    ("Lease/LeaseLeases", b""),
    ("Cluster/MemberRemove", b"\x08\x63"),
    ("Cluster/MemberAdd", b""),
    ("Cluster/MemberUpdate", b"\x08\x63\x12\x0dhttp://x:2380"),
    ("Maintenance/Alarm", b""),
    ("Maintenance/Defragment", b""),
    ("Maintenance/HashKV", b"\x08\x63"),
    ("Maintenance/MoveLeader", b"\x08\x63"),
    ("Auth/Authenticate", b"\x0a\x01a\x12\x01b"),
    ("Auth/AuthEnable", b""),
    ("Auth/AuthStatus", b""),
    ("Auth/UserList", b""),
    ("Auth/UserGet", b"\x0a\x01a"),
    ("Auth/RoleGet", b"\x0a\x01a"),
    ("KV/Nothing", b""),
    // These end in the middle of a field.
    ("KV/Put", b"\x0a\x05a"),
    ("KV/Put", b"\x18\x80"),
];

#[test]
#[ignore = "long tier: needs a real etcd"]
fn odd_calls_are_answered_as_by_a_real_server() {
    binaries().for_each(|binary| compare_calls(&binary));
}

fn compare_calls(binary: &reference::Etcd) {
    let (etcd, version) = (Etcd::start(binary, "serve-real-etcd"), &binary.version);
    let cluster =
        start(&format!("cluster etcd seed=3 latency=100us..300us version={version}"), 1.0, &[]);
    let mut real = Client::new(etcd.address);
    // Only the leader can transfer leadership, and the real server is a leader too.
    let leader = (1..=3).find(|number| {
        let status = crate::enter(&cluster, &format!("on n{number} endpoint status"));
        status.split(", ").nth(4) == Some("true")
    });
    let mut ours = Client::new(server(&cluster, leader.unwrap()));
    for (method, message) in CALLS {
        let path = format!("etcdserverpb.{method}");
        let expected = answered(&mut real, &path, message);
        assert_eq!(
            answered(&mut ours, &path, message),
            expected,
            "{version}: {method} {message:?}"
        );
    }
}
