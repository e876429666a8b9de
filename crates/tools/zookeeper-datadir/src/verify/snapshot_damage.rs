//! Finds damage and missing ACLs in snapshots.

use files::report::{DamageAt, DamageKind};
use phrase::{Say, say, text};
use zookeeper::FileKind;
use zookeeper::database::Restored;
use zookeeper::jute::ErrorKind;
use zookeeper::snapshot::{Compression, SnapshotError, SnapshotErrorKind, SnapshotFile};
use zookeeper::txnlog::scan;

use super::super::{DataDir, flipped_bits};

/// Checks every snapshot, including snapshots that recovery does not need.
pub(super) fn find(directory: &DataDir) -> Vec<DamageAt> {
    directory.database.snapshots.iter().filter_map(|file| of_file(directory, file)).collect()
}

fn of_file(directory: &DataDir, file: &SnapshotFile) -> Option<DamageAt> {
    let SnapshotError { offset, kind } = file.read(i32::MAX).err()?;
    let path = &file.file.path;
    if file.file.is_empty() {
        let detail = text!("the file is empty (often a full disk)");
        return Some(DamageAt::new(
            path,
            (0, 0),
            DamageKind::EmptyFile,
            text!("part of a file" => "snapshot"),
            detail,
        ));
    }
    let is_plain = file.compression() == Compression::None;
    let zeros = is_plain.then(|| tail_of_zeros(&file.file)).flatten();
    if let Some(first) = zeros {
        let detail = say!(
            "the file is all zeros from offset {first}, typically because power failed before it was synced"
        );
        let place = (first, file.file.len() - first);
        let mut damage = DamageAt::new(
            path,
            place,
            DamageKind::ZeroHole,
            text!("part of a file" => "snapshot"),
            detail,
        );
        damage.zxid = Some(file.zxid);
        return Some(damage);
    }
    let (damage, record) = match &kind {
        SnapshotErrorKind::Field(ErrorKind::End) => {
            (DamageKind::Truncated, text!("part of a file" => "snapshot"))
        }
        SnapshotErrorKind::Field(ErrorKind::Length(_)) => {
            (DamageKind::Length, text!("part of a file" => "snapshot"))
        }
        SnapshotErrorKind::Field(_) => (DamageKind::Record, text!("part of a file" => "snapshot")),
        SnapshotErrorKind::Magic(_) => (DamageKind::Magic, text!("part of a file" => "header")),
        SnapshotErrorKind::Parent(_) => (DamageKind::Order, text!("part of a file" => "node")),
        SnapshotErrorKind::Checksum { .. } => {
            (DamageKind::Crc, text!("part of a file" => "checksum"))
        }
    };
    let detail = SnapshotError { offset, kind }.say();
    let mut damage = DamageAt::new(path, (offset, 0), damage, record, detail);
    damage.zxid = Some(file.zxid);
    if let [flip] = *flipped_bits::in_snapshot(directory, file) {
        (damage.byte, damage.bit) = (Some(flip.byte), u8::try_from(flip.bit).ok());
        damage.detail = say!("{}; {flip}", damage.detail);
    }
    Some(damage)
}

/// The longest run of zeros expected in a valid node. A truncated file may end with such a run.
const ZEROS_MAX: u64 = 128;

/// Returns the offset of the file's trailing zeros. An intact snapshot ends with a checksum and `/`.
fn tail_of_zeros(file: &files::DataFile) -> Option<u64> {
    scan::written_end(file).filter(|end| end + ZEROS_MAX < file.len())
}

/// Returns the nodes that still have no ACL after the log is replayed.
pub(super) fn missing_acls(directory: &DataDir, restored: &Restored) -> Vec<DamageAt> {
    let snapshot = restored.snapshot.unwrap_or_default();
    let mut snapshots = directory.database.snapshots.iter();
    let file = snapshots.find(|file| file.zxid == snapshot).map(|file| file.file.path.clone());
    let file = file.unwrap_or_else(|| FileKind::Snapshot.name(snapshot));
    let tree = &restored.database.tree;
    let damage = tree.without_acl().map(|path| {
        let acl = tree.node(path).map_or(0, |node| node.acl.0);
        let detail = say!(
            "ACL {acl} is missing, so get, set, getAcl and delete on {path} fail with MarshallingError. `repair` \
             sets a superuser-only ACL"
        );
        let record = say!("part of a file" => "node {path}");
        DamageAt::new(&file, (0, 0), DamageKind::Record, record, detail)
    });
    damage.collect()
}
