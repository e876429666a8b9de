//! Runs a real ZooKeeper on loopback for the duration of a test.

mod client;
mod wire;

pub(crate) use client::{Answer, RealClient};

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use files::DataFile;
use zookeeper::database::Files;
use zookeeper::request::{Read, Request};

/// Debian's package, which loads the others that it needs.
const PROGRAM: &str = "/usr/share/java/zookeeper-3.8.0.jar";
/// What writes its log.
const LOGGER: &str = "/usr/share/java/slf4j-simple.jar";
/// The password of `super` is `test`.
pub(crate) const SUPER_DIGEST: &str = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

/// A running server, which is stopped on drop.
pub(crate) struct RealZooKeeper {
    child: Child,
    address: String,
}

/// Whether Debian's ZooKeeper is installed. Logs a message if it is not.
pub(crate) fn is_there() -> bool {
    let jar = reference::found(Path::new(PROGRAM).exists(), "ZooKeeper 3.8");
    jar && reference::program("Java", Command::new("java").arg("-version"), "version")
}

/// A fresh folder for a test.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(folder.join("data/version-2")).unwrap();
    folder
}

/// A fresh folder with these files.
pub(crate) fn folder_with(name: &str, files: &[DataFile]) -> PathBuf {
    let folder = folder(name);
    for file in files {
        let path = folder.join(&file.path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, file.range(0, file.len()).unwrap()).unwrap();
    }
    folder
}

/// What a folder of the machine contains.
pub(crate) fn files(folder: &Path) -> Files {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap());
    let file = |entry: fs::DirEntry| {
        let bytes = fs::read(entry.path()).unwrap();
        let len = bytes.len() as u64;
        DataFile::new(entry.file_name().to_str().unwrap(), bytes, len)
    };
    Files::of(&entries.map(file).collect::<Vec<_>>())
}

impl RealZooKeeper {
    /// Starts a standalone server on the folder's `data` and waits until it serves. If it exits first, the error is its
    /// log. The folder's `datalog`, if it exists, is the `dataLogDir`.
    pub(crate) fn start(folder: &Path) -> Result<RealZooKeeper, String> {
        let address = reference::own_address();
        let config = folder.join("zoo.cfg");
        let data = folder.join("data").display().to_string();
        let logs = if folder.join("datalog").exists() { "log" } else { "" };
        let settings = format!(
            "dataDir={data}\ndataLogDir={data}{logs}\nclientPortAddress={address}\nclientPort=2181\ntickTime=2000\n\
             admin.enableServer=false\npreAllocSize=64\n"
        );
        fs::write(&config, settings).unwrap();
        let superuser = format!("DigestAuthenticationProvider.superDigest={SUPER_DIGEST}");
        let properties =
            ["extendedTypesEnabled=true", "enforceQuota=true", "forceSync=no", &superuser];
        let child = Command::new("java")
            .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"])
            .args(["-cp", &format!("{PROGRAM}:{LOGGER}")])
            .args(properties.map(|property| format!("-Dzookeeper.{property}")))
            // Containers stay while a test looks at them.
            .arg("-Dznode.container.checkIntervalMs=1000000000")
            .arg("org.apache.zookeeper.server.ZooKeeperServerMain")
            .arg(&config)
            .stdout(Stdio::null())
            .stderr(fs::File::create(folder.join("log")).unwrap())
            .spawn()
            .unwrap();
        let mut server = RealZooKeeper { child, address: format!("{address}:2181") };
        for _ in 0..200 {
            std::thread::sleep(Duration::from_millis(50));
            if server.child.try_wait().unwrap().is_some() {
                break;
            }
            if server.is_serving() {
                return Ok(server);
            }
        }
        Err(fs::read_to_string(folder.join("log")).unwrap())
    }

    fn is_serving(&self) -> bool {
        client::four_letters(&self.address, "srvr").is_some_and(|answer| answer.contains("Zxid"))
    }

    /// Whether the server has a znode.
    pub(crate) fn has(&self, path: &str) -> bool {
        let exists = Read::Exists { path: path.into(), watch: false };
        self.connect().call(&Request::Read(exists)).result.is_ok()
    }

    /// A client with a new session.
    pub(crate) fn connect(&self) -> RealClient {
        RealClient::connect(&self.address)
    }
}

impl Drop for RealZooKeeper {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
