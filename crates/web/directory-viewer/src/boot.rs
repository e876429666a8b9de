//! Implements "Boot as a cluster", which turns data directories into the disks of a simulated cluster.
//!
//! Each directory is copied to its own disk. The disks are passed to the simulation worker as a [saved
//! session](web_store::file) with no other state, like a session from an earlier release, and the servers boot from
//! them. Membership comes from the files. All other settings are the simulator's defaults, which the UI points out.

use disk::Disk;
use etcd::release::{FIRST_MINOR, Version};
use etcd_datadir::{
    DataDir, DataDirError, DataFile, ExportAs, Inspection, Kind, MemberSummary, disk_with,
};
use phrase::{Phrase, Say, Text, say, text};
use sim::engine::etcd::DATA_DIR;
use sim::head::head_of_disks;
use sim::machine::DISK_BYTES;
use sim::scenario::{NODES_MAX, Node};

use super::ensemble::{self, Ensemble};
use web_protocol::Booted;
use web_protocol::directory::{Bootable, DirectoryReply};
use web_store::{Address, Backlog, Changes, Head, Page, Source, file};

/// Lengths that simulated servers accept.
const SEGMENT_RANGE: std::ops::RangeInclusive<u64> = 4_096..=1 << 30;

const RESTORED: Text = text!("The snapshot was restored as by `etcdctl snapshot restore`.");
const ALONE: Text = text!(
    "This server boots from your files, alone, with the defaults of ZooKeeper 3.8. The clients of its sessions are not here, so these expire, and their ephemeral nodes go. To share this run, save it as a file."
);
/// The simulated ZooKeeper's data directory. It is duplicated here because the directory viewer is built without that
/// engine.
const ZOOKEEPER_DIR: &str = "/var/lib/zookeeper/version-2";

/// A directory and what is known of its member.
struct Member {
    directory: DataDir,
    inspection: Inspection,
    /// Whether the directory was restored from a snapshot.
    is_restored: bool,
}

/// Builds a session whose disks are the data directories, or the snapshot, among these files.
pub fn boot(files: &[DataFile]) -> DirectoryReply {
    let is_etcd =
        matches!(DataDir::from_files(files.to_vec()), Ok(_) | Err(DataDirError::Several { .. }));
    let session = match zookeeper_datadir::DataDir::from_files(files.to_vec()) {
        Err(zookeeper_datadir::DataDirError::Several { folders }) if !is_etcd => {
            bootable_ensemble(files, &folders)
        }
        _ => bootable(files),
    };
    session
        .map_or_else(DirectoryReply::Refused, |session| DirectoryReply::Bootable(Box::new(session)))
}

/// Builds a session from a ZooKeeper directory. Snapshots and logs are merged into one folder.
pub fn boot_zookeeper(directory: &zookeeper_datadir::DataDir) -> DirectoryReply {
    let said = Booted { said: ALONE.into(), is_short: false };
    let file = disk_with(&ensemble::database(directory), ZOOKEEPER_DIR, DISK_BYTES)
        .and_then(|disk| session("cluster zookeeper nodes=1 seed=1", vec![disk]));
    file.map_or_else(DirectoryReply::Refused, |file| {
        DirectoryReply::Bootable(Box::new(Bootable { file, said }))
    })
}

fn bootable_ensemble(files: &[DataFile], folders: &[String]) -> Result<Bootable, Phrase> {
    let ensemble = Ensemble::of(files, folders)?;
    let disks: Result<Vec<Disk>, Phrase> =
        ensemble.files().map(|files| disk_with(&files, ZOOKEEPER_DIR, DISK_BYTES)).collect();
    let said = Booted { said: ensemble.said(), is_short: false };
    Ok(Bootable { file: session(&ensemble.cluster(), disks?)?, said })
}

fn bootable(files: &[DataFile]) -> Result<Bootable, Phrase> {
    let mut members = Vec::new();
    for directory in directories(files)? {
        members.push(Member::of(directory)?);
    }
    ordered::sort_by(&mut members, |one, other| one.name().cmp(other.name()));
    check(&members)?;
    let disks: Result<Vec<Disk>, Phrase> = members
        .iter()
        .map(|member| disk_with(member.directory.files(), DATA_DIR, DISK_BYTES))
        .collect();
    let said = Booted { said: said(&members), is_short: is_short(&members) };
    Ok(Bootable { file: session(&cluster(&members), disks?)?, said })
}

fn directories(files: &[DataFile]) -> Result<Vec<DataDir>, Phrase> {
    let roots = match DataDir::from_files(files.iter().cloned()) {
        Ok(one) => return Ok(vec![one]),
        Err(DataDirError::Several { roots, .. }) => roots,
        Err(error) => return Err(error.say()),
    };
    if roots.len() > NODES_MAX as usize {
        return Err(say!("{} directories, and at most {NODES_MAX} servers", roots.len()));
    }
    let directory = |root: &String| {
        let own = files.iter().cloned().filter_map(|file| file.below(root));
        DataDir::from_files(own).map_err(|error| say!("{root}: {error}"))
    };
    roots.iter().map(directory).collect()
}

/// Checks that the directories are distinct members of one cluster, as far as their logs identify them.
fn check(members: &[Member]) -> Result<(), Phrase> {
    let ids = |member: &Member| (member.inspection.cluster_id, member.inspection.member_id);
    for (place, member) in members.iter().enumerate() {
        let (cluster, id) = ids(member);
        let others = members[..place].iter().map(ids);
        for (other_cluster, other_id) in others {
            if cluster.zip(other_cluster).is_some_and(|(one, other)| one != other) {
                return Err(say!("the directories are of different clusters: open one of them"));
            }
            if id.is_some() && id == other_id {
                return Err(say!(
                    "two of the directories are of the same member: open one of them"
                ));
            }
        }
    }
    Ok(())
}

impl Member {
    /// Reads a directory. A snapshot is restored first, as with `etcdctl snapshot restore`.
    fn of(directory: DataDir) -> Result<Member, Phrase> {
        let is_restored = directory.kind() != Kind::Etcd;
        let directory = if is_restored {
            let exported = directory.export(ExportAs::Directory, Vec::new());
            let files = exported.map_err(|error| error.say())?.files;
            DataDir::from_files(files).map_err(|error| error.say())?
        } else {
            directory
        };
        Ok(Member { inspection: directory.inspect(), directory, is_restored })
    }

    /// Returns this member's entry in the member list.
    fn own(&self) -> Option<&MemberSummary> {
        let id = self.inspection.member_id?;
        self.inspection.members.iter().flatten().find(|member| member.id == id)
    }

    fn name(&self) -> &str {
        self.own().map_or("", |own| &own.name)
    }
}

/// Returns the voters according to the directory that lists the most.
fn voters(members: &[Member]) -> usize {
    let voters = |member: &Member| {
        member.inspection.members.iter().flatten().filter(|one| !one.is_learner).count()
    };
    members.iter().map(voters).max().unwrap_or(0)
}

/// Returns whether too many directories are missing for a quorum.
fn is_short(members: &[Member]) -> bool {
    members.len() <= voters(members) / 2
}

fn said(members: &[Member]) -> Phrase {
    let who = |(place, member): (usize, &Member)| {
        let (server, id) = (Node::at(place), member.inspection.member_id?);
        let name = Some(member.name()).filter(|name| !name.is_empty());
        Some(name.map_or_else(
            || say!("booted" => "{server} is {id:x}"),
            |name| say!("booted" => "{server} is {name} ({id:x})"),
        ))
    };
    let who: Vec<Phrase> = members.iter().enumerate().filter_map(who).collect();
    let has_users =
        |member: &Member| member.inspection.auth.as_ref().is_some_and(|auth| auth.enabled);
    let (here, all) = (members.len(), voters(members));
    let sentences = [
        Some(say!("These servers boot from your files.")),
        (!who.is_empty()).then(|| say!("{}.", Phrase::list(&who))),
        members.iter().any(|member| member.is_restored).then(|| RESTORED.into()),
        Some(say!(
            "The files have no flags, so the servers use the defaults of etcd {} and their own URLs.",
            release(members)
        )),
        members.iter().any(has_users).then(|| say!("Users and roles are not enforced.")),
        is_short(members).then(|| {
            say!("No majority: {here} of {all} voting members. No leader can be elected.")
        }),
        Some(say!("To share this run, save it as a file.")),
    ];
    Phrase::sentences(sentences.into_iter().flatten())
}

/// Returns the release to simulate. A server must not be older than the cluster version in its files.
fn release(members: &[Member]) -> Version {
    let has = |minor: &u16| {
        let mut versions = members.iter().flat_map(|member| &member.inspection.versions);
        versions.any(|version| version.starts_with(&format!("3.{minor}.")))
    };
    let minor = (FIRST_MINOR + 1..=Version::NEWEST.minor).rfind(has);
    minor.and_then(Version::last_of).unwrap_or(Version::DEFAULT)
}

/// Builds the `cluster` line. Only the segment size can be inferred, from the preallocated newest segment.
fn cluster(members: &[Member]) -> String {
    let newest = |member: &Member| {
        let name = member.directory.segments().last()?.name.to_string();
        let file = member.directory.files().iter().find(|file| file.path.ends_with(&name))?;
        Some(file.len()).filter(|len| SEGMENT_RANGE.contains(len))
    };
    let line = format!("cluster etcd nodes={} seed=1 version={}", members.len(), release(members));
    match members.iter().find_map(newest) {
        Some(bytes) if bytes != etcd::wal::SEGMENT_BYTES => format!("{line} segment={bytes}B"),
        Some(_) | None => line,
    }
}

/// The inputs for building a session file.
struct Disks {
    head: Vec<u8>,
    disks: Vec<Disk>,
}

impl Source for Disks {
    fn head(&self) -> Head {
        let nodes = u32::try_from(self.disks.len()).expect("they were counted");
        Head { nodes, world: self.head.clone(), ..Head::default() }
    }

    fn metadata(&self, node: u32) -> Vec<u8> {
        self.disks[node as usize].export_metadata()
    }

    fn page(&self, address: Address) -> Option<Page> {
        let key = disk::PageKey { file: disk::FileId(address.file), page: address.page };
        self.disks[address.node as usize].page_exporter(key).map(Page::new)
    }
}

fn session(cluster: &str, disks: Vec<Disk>) -> Result<Vec<u8>, Phrase> {
    let source = Disks { head: head_of_disks(cluster), disks };
    let pages = (0..).zip(&source.disks).flat_map(|(node, disk)| {
        let address = move |key: disk::PageKey| Address { node, file: key.file.0, page: key.page };
        disk.pages().into_iter().map(address)
    });
    let pages = pages.collect();
    let mut backlog = Backlog::fresh(0, source.head().nodes);
    backlog.changed(Changes { pages, ..Changes::default() });
    file::pack(&backlog.begin(&source), "", Vec::new()).map_err(|error| say!("{error}"))
}
