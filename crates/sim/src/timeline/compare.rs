//! Compares two worlds: their servers, keys, disks and client outcomes.

use std::ops::Range;

use disk::Disk;
use ordered::Map;
use phrase::{Phrase, say};

use crate::base::Node;
use crate::view::timeline::Difference;
use crate::view::{Condition, Inside, NodeView, Query, ServerView, Window, ZabPhase};
use crate::viewer::Viewer;
use crate::world::World;

/// The maximum number of keys compared, in key order.
const KEYS_MAX: u32 = 5_000;
/// Files are compared in chunks of this size.
const PIECE_BYTES: usize = 1 << 16;
/// The maximum number of bytes compared per file.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// Returns all visible differences between two worlds.
pub fn compare(here: &World, there: &World) -> Vec<Difference> {
    let mut found = Vec::new();
    let mut differs = |what: Phrase, here: Phrase, there: Phrase| {
        if here != there {
            found.push(Difference { what, here, there });
        }
    };
    let [ours, theirs] = [here, there].map(servers);
    let nodes = (1..=ours.len().max(theirs.len())).map(|number| Node::at(number - 1));
    for node in nodes.clone() {
        let [one, other] = [&ours, &theirs].map(|servers| describe(servers.get(node.index())));
        differs(node.to_string().into(), one, other);
    }
    let [one, other] = [&ours, &theirs].map(|servers| keys(servers));
    for key in one.keys().chain(other.keys().filter(|key| !one.contains_key(*key))) {
        let value = |keys: &Map<&str, String>| keys.get(key).map(Phrase::from).unwrap_or_default();
        differs(format!("key {key}").into(), value(&one), value(&other));
    }
    for node in nodes {
        let [one, other] = [&ours, &theirs].map(|servers| files(servers.get(node.index())));
        for path in one.keys().chain(other.keys().filter(|path| !one.contains_key(*path))) {
            let (one, other) = (one.get(path), other.get(path));
            let range = one.zip(other).and_then(|(one, other)| {
                let end = (*one).max(*other).min(FILE_BYTES_MAX);
                changed(&here.machine(node).disk, &there.machine(node).disk, path, end)
            });
            let what = format!("{node} {}", path.trim_start_matches('/'));
            differs(what.into(), size(one.copied(), range), size(other.copied(), None));
        }
    }
    let outcomes = |world: &World| {
        let operations = world.operations();
        let (acknowledged, unknown) = (operations.acknowledged, operations.unknown);
        say!("{acknowledged} acknowledged, {} failed, {unknown} unknown", operations.failed)
    };
    differs(say!("compared" => "clients"), outcomes(here), outcomes(there));
    found
}

/// Describes a file's size, if it exists, and the range in which it differs from its counterpart.
fn size(bytes: Option<u64>, changed: Option<Range<u64>>) -> Phrase {
    match (bytes, changed) {
        (None, _) => Phrase::new(),
        (Some(bytes), None) => say!("{bytes} bytes"),
        (Some(bytes), Some(Range { start, end })) => {
            say!("{bytes} bytes; differs from {start} to {end}")
        }
    }
}

/// Returns a detailed view of each server.
fn servers(world: &World) -> Vec<ServerView> {
    let mut viewer = Viewer::new();
    let keys = Window { first: 0, rows: KEYS_MAX };
    let view = |node| {
        let query = Query { node: Some(node), keys, ..Query::default() };
        viewer.view(world, &query).server
    };
    (1..=world.spec().nodes).map(Node).filter_map(view).collect()
}

fn describe(server: Option<&ServerView>) -> Phrase {
    let Some(NodeView { condition, role, phase, term, commit, last_index, revision, .. }) =
        server.map(|server| &server.summary)
    else {
        return Phrase::new();
    };
    let role = match condition {
        Condition::Up => format!("{role:?}").to_ascii_lowercase().into(),
        Condition::Booting => say!("compared" => "booting"),
        Condition::Down | Condition::Failed { .. } => say!("compared" => "down"),
    };
    if matches!(server.map(|server| &server.inside), Some(Inside::Zookeeper(_))) {
        let role = if *phase == Some(ZabPhase::Election) { "looking".into() } else { role };
        return say!("{role}, epoch {term}, log {last_index:#x}, committed {commit:#x}");
    }
    say!("{role}, term {term}, log {last_index}, commit {commit}, revision {revision}")
}

/// Returns the keys and values of the most up-to-date server.
fn keys(servers: &[ServerView]) -> Map<&str, String> {
    let is_up = |server: &&ServerView| server.summary.condition == Condition::Up;
    let newest = servers.iter().filter(is_up).max_by_key(|server| server.summary.revision);
    let values = newest.map(|server| server.inside.values()).unwrap_or_default();
    values.into_iter().filter_map(|(key, value)| Some((key, value?.to_owned()))).collect()
}

/// Returns the files on a server's disk, each with its written length.
fn files(server: Option<&ServerView>) -> Map<&String, u64> {
    let files = server.map_or(&[][..], |server| &server.disk.files);
    files.iter().map(|file| (&file.path, file.written_bytes)).collect()
}

/// Returns the range from the first to the last differing byte.
fn changed(here: &Disk, there: &Disk, path: &str, end: u64) -> Option<Range<u64>> {
    let (one, other) = (here.open(path).ok()?, there.open(path).ok()?);
    let mut range: Option<Range<u64>> = None;
    let mut offset = 0;
    while offset < end {
        let piece = |disk: &Disk, file| {
            // Bytes past the end of a file compare as zeros.
            let mut bytes = vec![0; PIECE_BYTES];
            // Unreadable bytes compare as zeros. The server reports read errors itself.
            let _ = disk.read(file, offset, &mut bytes);
            bytes
        };
        let (ours, theirs) = (piece(here, one), piece(there, other));
        let mut pairs = ours.iter().zip(&theirs);
        if let Some(first) = pairs.position(|(one, other)| one != other) {
            let last = ours.iter().zip(&theirs).rposition(|(one, other)| one != other);
            let start = range.map_or(offset + first as u64, |range| range.start);
            range = Some(start..offset + last.unwrap_or(first) as u64 + 1);
        }
        offset += PIECE_BYTES as u64;
    }
    range
}
