//! Turns the data directories of a ZooKeeper ensemble into the servers of a simulated ensemble.
//!
//! Members and voters come from `/zookeeper/config` in the most advanced directory. Simulated servers are numbered from
//! 1 with observers last, so members keep their order but not their IDs. Snapshots, logs and epochs are copied; `myid`
//! and configuration files are not.

use files::DataFile;
use phrase::{Phrase, Say, Text, say, text};
use sim::scenario::Node;
use zookeeper::FileKind;
use zookeeper::server::quorum::{Members, ServerId};
use zookeeper::tree::CONFIG;
use zookeeper_datadir::{DataDir, Inspection};

/// The simulator's maximum ensemble size. It is duplicated here because the directory viewer is built without that
/// engine.
pub(super) const SERVERS_MAX: usize = 25;
const EPOCHS: [&str; 3] = ["acceptedEpoch", "currentEpoch", "currentEpoch.tmp"];
const LAST_WORDS: Text = text!(
    "They have the defaults of ZooKeeper 3.8, and a fixed list of members with addresses of their own. The clients of their sessions are not here, so these expire, and their ephemeral nodes go. To share this run, save it as a file."
);

/// The members of an ensemble, matched to their data directories.
pub(super) struct Ensemble {
    /// In the order of the simulated servers.
    seats: Vec<Seat>,
    /// Servers that have a directory but are not members.
    unlisted: Vec<ServerId>,
}

struct Seat {
    id: ServerId,
    is_observer: bool,
    directory: Option<DataDir>,
}

/// A directory with a known server ID.
struct MemberDirectory {
    id: ServerId,
    folder: String,
    directory: DataDir,
    inspection: Inspection,
}

impl Ensemble {
    /// Matches these folders to members, or returns why they cannot boot together.
    pub(super) fn of(files: &[DataFile], folders: &[String]) -> Result<Ensemble, Phrase> {
        let found = directories(files, folders)?;
        let list = list(&found);
        let listed = list.servers.iter().map(|(id, member)| (*id, member.is_observer));
        let mut roles: Vec<(ServerId, bool)> = listed.collect();
        let mut unlisted: Vec<ServerId> = found.iter().map(|one| one.id).collect();
        unlisted.retain(|id| list.servers.get(id).is_none());
        // A list from `zoo.cfg` can change without a transaction, so the tree may have an older one.
        if list.version.0 == 0 {
            roles.extend(unlisted.drain(..).map(|id| (id, false)));
        }
        ordered::sort_by(&mut roles, |one, other| (one.1, one.0).cmp(&(other.1, other.0)));
        let seat = |(id, is_observer)| {
            let directory = found.iter().find(|one| one.id == id).map(|one| one.directory.clone());
            Seat { id, is_observer, directory }
        };
        let ensemble = Ensemble { seats: roles.into_iter().map(seat).collect(), unlisted };
        ensemble.check().map(|()| ensemble)
    }

    /// Rejects a majority of empty servers: they could elect an empty leader, and the other servers would discard their
    /// data.
    fn check(&self) -> Result<(), Phrase> {
        let servers = self.seats.len();
        if servers > SERVERS_MAX {
            return Err(say!("{servers} members, and at most {SERVERS_MAX} servers"));
        }
        let voters = self.seats.iter().filter(|seat| !seat.is_observer);
        let (here, all) =
            (voters.clone().filter(|seat| seat.directory.is_some()).count(), voters.count());
        if 2 * here <= all {
            return Err(say!(
                "no majority: the directories of {here} of {all} voting members are here. Add the others, or open one of them, which boots alone"
            ));
        }
        Ok(())
    }

    /// Builds the `cluster` line.
    pub(super) fn cluster(&self) -> String {
        let observers = self.seats.iter().filter(|seat| seat.is_observer).count();
        format!("cluster zookeeper nodes={} observers={observers} seed=1", self.seats.len())
    }

    /// For each server, what its folder `version-2` contains.
    pub(super) fn files(&self) -> impl Iterator<Item = Vec<DataFile>> {
        let with_epochs = |directory: &DataDir| {
            let home = directory.database().snapshots.first().map(|one| split(&one.file.path).0);
            let is_epoch = |file: &&DataFile| {
                let (folder, name) = split(&file.path);
                home.is_none_or(|home| home == folder) && EPOCHS.contains(&name)
            };
            let epochs = directory.files().iter().filter(is_epoch).map(by_name);
            epochs.chain(database(directory)).collect()
        };
        self.seats.iter().map(move |seat| seat.directory.as_ref().map_or_default(with_epochs))
    }

    /// Tells the user which simulated server corresponds to which member.
    pub(super) fn said(&self) -> Phrase {
        let who = |(place, seat): (usize, &Seat)| {
            let (server, id) = (Node::at(place), seat.id);
            match (seat.is_observer, seat.directory.is_some()) {
                (false, true) => say!("{server} is server {id}."),
                (true, true) => say!("{server} is server {id}, an observer."),
                (false, false) => {
                    say!("{server} is server {id}, whose data is not here: it starts empty.")
                }
                (true, false) => say!(
                    "{server} is server {id}, an observer, whose data is not here: it starts empty."
                ),
            }
        };
        let left_out =
            |id: &ServerId| say!("Server {id} is not in /zookeeper/config, and is left out.");
        let mut sentences = vec![say!("These servers boot from your files.")];
        sentences.extend(self.seats.iter().enumerate().map(who));
        sentences.extend(self.unlisted.iter().map(left_out));
        sentences.push(LAST_WORDS.into());
        Phrase::sentences(sentences)
    }
}

/// Returns a directory's snapshots and logs by file name, without their folders.
pub(super) fn database(directory: &DataDir) -> Vec<DataFile> {
    let files = directory.plain().database();
    let snapshots = files.snapshots.iter().map(|one| &one.file);
    snapshots.chain(files.logs.iter().map(|one| &one.file)).map(by_name).collect()
}

fn by_name(file: &DataFile) -> DataFile {
    file.at(split(&file.path).1.to_owned())
}

/// Splits a path into its folder and file name.
fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

fn directories(files: &[DataFile], folders: &[String]) -> Result<Vec<MemberDirectory>, Phrase> {
    let homes: Vec<&str> = folders.iter().map(|folder| home(folder, folders)).collect();
    let is_stray = |file: &&DataFile| {
        let is_log = FileKind::Log.zxid(split(&file.path).1).is_some();
        is_log && !homes.iter().any(|home| file.path.starts_with(home))
    };
    if let Some(log) = files.iter().find(is_stray) {
        return Err(say!(
            "{}: it is unknown whose log this is. Put each server's dataDir and dataLogDir into one folder",
            log.path
        ));
    }
    let mut all: Vec<MemberDirectory> = Vec::new();
    for home in homes {
        let found = MemberDirectory::in_folder(files, home).map_err(|why| say!("{home}: {why}"))?;
        if let Some(twin) = all.iter().find(|other| other.id == found.id) {
            let (other, id) = (&twin.folder, found.id);
            return Err(say!("{other} and {home} are both of server {id}: open one of them"));
        }
        all.push(found);
    }
    Ok(all)
}

/// The outermost folder that contains this data directory and no other one. Its `dataLogDir` is there too.
fn home<'a>(folder: &'a str, all: &[String]) -> &'a str {
    let mut around = folder.match_indices('/').map(|(at, _)| &folder[..=at]);
    let is_own = |home: &&str| all.iter().all(|other| other == folder || !other.starts_with(home));
    around.find(is_own).unwrap_or(folder)
}

impl MemberDirectory {
    fn in_folder(files: &[DataFile], folder: &str) -> Result<MemberDirectory, Phrase> {
        let own = files.iter().cloned().filter_map(|file| file.below(folder));
        let directory = DataDir::from_files(own).map_err(|error| error.say())?;
        let inspection = directory.inspect();
        let nobody =
            text!("no file myid with a number, so it is no member of an ensemble. Open it alone");
        let id = inspection.server_id.ok_or(nobody)?;
        Ok(MemberDirectory { id, folder: folder.to_owned(), directory, inspection })
    }
}

/// Returns the member list of the server that would win an election. It is empty if the tree has none, as before 3.5.
fn list(found: &[MemberDirectory]) -> Members {
    let restorable = found.iter().filter(|one| one.inspection.restored_zxid.is_some());
    let best =
        restorable.max_by_key(|one| (one.inspection.current_epoch, one.inspection.restored_zxid));
    let read = |best: &MemberDirectory| {
        let tree = best.directory.state().ok()?.database.tree;
        let text = str::from_utf8(tree.node(CONFIG)?.data.as_deref()?).ok()?;
        // The simulator supports only majority quorums.
        let is_known = |line: &&str| line.starts_with("server.") || line.starts_with("version=");
        text.lines().filter(is_known).collect::<Vec<_>>().join("\n").parse().ok()
    };
    best.and_then(read).unwrap_or_default()
}
