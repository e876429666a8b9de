//! A real kube-apiserver on `quorarium serve` or the stand-in, with the clients that the tests need.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::real::{ours, scratch};
use crate::running::Running;

const STARTUP_MAX: Duration = Duration::from_mins(2);

/// The files are in the cluster's folder. The endpoint reconciler rejects a loopback address.
const OPTIONS: &str = "--cert-dir=certs --token-auth-file=tokens.csv --authorization-mode=RBAC \
    --service-account-key-file=account.key --service-account-signing-key-file=account.key \
    --service-account-issuer=https://localhost --service-cluster-ip-range=10.0.0.0/24 \
    --endpoint-reconciler-type=none";

/// These admission plugins depend on controllers.
pub(super) const WITHOUT_CONTROLLERS: &str =
    "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection";

/// The controllers listen on no port.
const CONTROLLER_OPTIONS: &str = "--kubeconfig=config --secure-port=0 --leader-elect=false \
    --service-account-private-key-file=account.key --root-ca-file=certs/apiserver.crt \
    --flex-volume-plugin-dir=plugins --pvclaimbinder-sync-period=1s";

pub(super) struct Cluster<Etcd = Running> {
    folder: PathBuf,
    api_server: Child,
    controllers: Option<Child>,
    pub(super) etcd: Etcd,
}

/// Returns whether the programs are installed. Otherwise reports the test as skipped.
pub(super) fn has_programs() -> bool {
    let has = |name, program, arguments: &[&str], version| {
        let mut command = Command::new(program);
        reference::program(name, command.env("ETCDCTL_API", "3").args(arguments), version)
    };
    has("kube-apiserver 1.34", "kube-apiserver", &["--version"], "v1.34.")
        && has("kube-controller-manager 1.34", "kube-controller-manager", &["--version"], "v1.34.")
        && has("kubectl 1.34", "kubectl", &["version", "--client"], "v1.34.")
        && has("etcdctl 3", "etcdctl", &["version"], "etcdctl version: 3.")
        && has("openssl", "openssl", &["version"], "SSL")
}

impl<Etcd> Cluster<Etcd> {
    /// Starts an API server on a running etcd, and waits until it is ready.
    pub(super) fn on(folder: PathBuf, etcd: Etcd, endpoints: &[String], options: &[&str]) -> Self {
        let address = reference::own_address();
        write_credentials(&folder, &format!("https://{address}:6443"));
        let api_server = Command::new("kube-apiserver")
            .args(OPTIONS.split(' '))
            .args(options)
            .arg(format!("--etcd-servers={}", endpoints.join(",")))
            .args([format!("--bind-address={address}"), format!("--advertise-address={address}")])
            .current_dir(&folder)
            .stderr(File::create(folder.join("apiserver.log")).unwrap())
            .spawn()
            .unwrap();
        let (mut cluster, started) =
            (Cluster { folder, api_server, controllers: None, etcd }, Instant::now());
        while !cluster.try_kubectl("get --raw /readyz", "").status.success() {
            let is_starting = cluster.api_server.try_wait().unwrap().is_none();
            let log = cluster.path("apiserver.log");
            assert!(is_starting && started.elapsed() < STARTUP_MAX, "not ready: see {log}");
            std::thread::sleep(Duration::from_millis(500));
        }
        cluster
    }

    pub(super) fn start_controllers(&mut self) {
        let mut command = Command::new("kube-controller-manager");
        command.args(CONTROLLER_OPTIONS.split(' ')).current_dir(&self.folder);
        self.controllers = Some(
            command.stderr(File::create(self.path("controllers.log")).unwrap()).spawn().unwrap(),
        );
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.folder.join(name).to_str().unwrap().to_owned()
    }

    /// Runs kubectl with arguments that are separated by spaces.
    pub(super) fn try_kubectl(&self, arguments: &str, input: &str) -> Output {
        let mut kubectl = Command::new("kubectl");
        kubectl.args(["--kubeconfig=config", "--cache-dir=cache"]).args(arguments.split(' '));
        run(kubectl.env("KUBERC", "off").current_dir(&self.folder), input.as_bytes())
    }

    pub(super) fn kubectl(&self, arguments: &str, input: &str) -> String {
        printed(self.try_kubectl(arguments, input))
    }
}

impl Cluster {
    /// Starts `nodes` etcd servers and an API server with further options, and waits until the API server is ready.
    pub(super) fn start(name: &str, nodes: u16, options: &[&str]) -> Cluster {
        let folder = scratch(name);
        let etcd = Running::serve(&folder, &format!("--nodes {nodes} --record run.scn"));
        let endpoints: Vec<String> =
            (0..nodes).map(|index| format!("http://127.0.0.1:{}", etcd.port + index)).collect();
        Cluster::on(folder, etcd, &endpoints, options)
    }

    pub(super) fn etcdctl(&self, arguments: &[&str], input: &[u8]) -> String {
        let mut etcdctl = Command::new("etcdctl");
        etcdctl.env("ETCDCTL_API", "3").arg(format!("--endpoints=127.0.0.1:{}", self.etcd.port));
        printed(run(etcdctl.args(arguments), input))
    }

    /// Saves a snapshot, and returns its path.
    pub(super) fn snapshot(&self, name: &str) -> String {
        self.etcdctl(&["snapshot", "save", &self.path(name)], b"");
        self.path(name)
    }

    /// Removes all old revisions from the database.
    pub(super) fn compact(&self) {
        let response = self.etcdctl(&["put", "compact_rev_key", "0", "--write-out=json"], b"");
        let response: Value = serde_json::from_str(&response).unwrap();
        let revision = response["header"]["revision"].to_string();
        self.etcdctl(&["compact", "--physical", &revision], b"");
    }

    /// Returns the path of a copy of the member's data directory, which a replay of the run so far writes.
    pub(super) fn data_directory(&self) -> String {
        let (recording, directory) = (self.path("so-far.scn"), self.path("n1.etcd"));
        let _ = fs::remove_dir_all(&directory);
        // The API server renews its lease every 10 s, which could add half a line during the copy.
        self.etcd.signal(Signal::STOP);
        fs::copy(self.path("run.scn"), &recording).unwrap();
        self.etcd.signal(Signal::CONT);
        ours(&["run", &recording, "--export-node", "n1", "--out", &directory, "--json"]);
        directory
    }
}

impl<Etcd> Drop for Cluster<Etcd> {
    fn drop(&mut self) {
        for process in self.controllers.iter_mut().chain([&mut self.api_server]) {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

fn write_credentials(folder: &Path, server: &str) {
    let openssl = |arguments: &[&str]| printed(run(Command::new("openssl").args(arguments), b""));
    let token = openssl(&["rand", "-hex", "16"]).trim().to_owned();
    let config = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{ "name": "test", "cluster": { "server": server, "certificate-authority": "certs/apiserver.crt" } }],
        "users": [{ "name": "admin", "user": { "token": token } }],
        "contexts": [{ "name": "test", "context": { "cluster": "test", "user": "admin" } }],
    });
    fs::write(folder.join("config"), config.to_string()).unwrap();
    fs::write(folder.join("tokens.csv"), format!("{token},admin,1,system:masters\n")).unwrap();
    fs::write(folder.join("account.key"), openssl(&["genrsa", "2048"])).unwrap();
}

fn run(command: &mut Command, input: &[u8]) -> Output {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = command.spawn().unwrap();
    let mut pipe = process.stdin.take().unwrap();
    std::thread::scope(|scope| {
        // A program that fails early does not read its input. Its exit code reports that.
        scope.spawn(move || pipe.write_all(input));
        process.wait_with_output().unwrap()
    })
}

/// Returns the standard output of a program that must have succeeded.
pub(super) fn printed(output: Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}
