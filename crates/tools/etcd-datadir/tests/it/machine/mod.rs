//! A single-member in-memory cluster that generates data directories for tests.

use disk::Disk;
use etcd::bugs::Bugs;
use etcd::request::{Reply, Request, RequestError, RequestId};
use etcd::server::{Effects, Input, Phase, Server, ServerConfig};
use etcd_datadir::{DataDir, DataFile};

const ROOT: &str = "/var/lib/etcd";

/// A lone server on a disk.
pub(crate) struct Machine {
    server: Server,
    disk: Disk,
    now_ns: u64,
    requests: u64,
}

impl Machine {
    /// The member that `etcdctl snapshot restore` names without flags, on a disk with some files.
    pub(crate) fn boot(files: &[DataFile]) -> Machine {
        Machine::boot_with(files, Bugs::NONE)
    }

    /// The same with injected bugs.
    pub(crate) fn boot_with(files: &[DataFile], bugs: Bugs) -> Machine {
        let mut disk = Disk::new(1 << 30);
        for file in files {
            let path = format!("{ROOT}/{}", file.path);
            disk.create_dir_all(path.rsplit_once('/').unwrap().0).unwrap();
            let id = disk.create(&path).unwrap();
            let kept = file.kept().cloned();
            let bytes = kept.unwrap_or_else(|| file.range(0, file.len()).unwrap());
            disk.write(id, 0, &bytes).unwrap();
            disk.set_len(id, file.len()).unwrap();
        }
        let server = Server::new(ServerConfig { bugs, ..config() }, 1);
        let mut machine = Machine { server, disk, now_ns: 0, requests: 0 };
        machine.input(Input::Boot);
        while machine.server.view().phase() != Phase::Serving {
            machine.tick();
        }
        machine
    }

    pub(crate) fn input(&mut self, input: Input) -> Vec<(RequestId, Result<Reply, RequestError>)> {
        let (mut inputs, mut replies) = (vec![input], Vec::new());
        while let Some(input) = inputs.pop() {
            let mut effects = Effects::default();
            self.server.step(self.now_ns, input, &mut self.disk, &mut effects).unwrap();
            replies.extend(effects.replies);
            for ticket in self.disk.take_issued() {
                self.disk.complete(ticket);
                inputs.push(Input::Synced(ticket));
            }
        }
        replies
    }

    pub(crate) fn tick(&mut self) {
        self.now_ns += config().tick_ns;
        self.input(Input::Tick);
    }

    pub(crate) fn call(&mut self, request: Request) -> Result<Reply, RequestError> {
        self.requests += 1;
        let id = RequestId(self.requests);
        let mut replies = self.input(Input::Request { id, request });
        replies.pop().unwrap().1
    }

    pub(crate) fn put(&mut self, key: &str, value: &str) {
        self.call(Request::put(key.to_owned(), value.to_owned())).unwrap();
    }

    pub(crate) fn revision(&self) -> i64 {
        self.server.view().store().unwrap().revision()
    }

    /// The files once the backend has everything.
    pub(crate) fn files(&mut self) -> Vec<DataFile> {
        (0..5).for_each(|_| self.tick());
        DataDir::from_disk(&self.disk, ROOT).unwrap().files().to_vec()
    }
}

pub(crate) fn config() -> ServerConfig {
    ServerConfig::for_cluster(&["localhost"], "etcd-cluster").remove(0)
}

pub(crate) fn directory(files: Vec<DataFile>) -> DataDir {
    DataDir::from_files(files).unwrap()
}

pub(crate) fn changed(file: &DataFile, change: impl FnOnce(&mut Vec<u8>)) -> DataFile {
    let mut bytes = file.range(0, file.len()).unwrap().to_vec();
    change(&mut bytes);
    DataFile::new(file.path.clone(), bytes, 0)
}
