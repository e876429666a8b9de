//! Reports a tree that contradicts a logged digest. ZooKeeper only logs the mismatch, and serves the wrong tree.

use files::report::{DamageAt, DamageKind, Verification};
use phrase::{say, text};
use zookeeper::database::Restored;

use super::super::{DataDir, hidden_gap};
use super::{advice, lost};

/// Adds the first mismatch as damage. Any other finding may explain it, and a marked repair has reported it.
pub(super) fn add(directory: &DataDir, restored: &Restored, found: &mut Verification) {
    if !found.is_clean() || directory.is_marked() {
        return;
    }
    let wrong_snapshot = hidden_gap::signs(directory, restored.complete_until).wrong_snapshot;
    let Some(zxid) = wrong_snapshot.or(restored.mismatches.first().copied()) else { return };
    let directory = directory.plain();
    let snapshot = directory.database.snapshots.iter().find(|it| it.zxid == zxid);
    let file = snapshot.map_or_else(|| lost::file_of(directory, zxid), |it| it.file.path.clone());
    let record = say!("transaction {zxid}");
    let detail = text!("the tree does not match the logged digest, so znodes are missing or wrong");
    let damage = DamageAt::new(&file, (0, 0), DamageKind::Digest, record, detail);
    found.damage.push(DamageAt { zxid: Some(zxid), ..damage });
    found.advice = Some(advice::of_digest(directory));
}
