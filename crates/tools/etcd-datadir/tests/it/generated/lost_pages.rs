//! Lost leaves beside an intact WAL.

use etcd_datadir::DataFile;

use super::Random;
use super::history::Truth;
use crate::fixtures::{DB, without_earlier_commits};
use crate::machine::changed;

/// Zeroes a third of the pages, but not the meta pages or the root page.
fn damaged(truth: &Truth, random: &mut Random) -> Vec<DataFile> {
    let mut files = without_earlier_commits(truth.files.clone());
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let meta = *bolt::File::of(db).unwrap().meta();
    *db = changed(db, |bytes| {
        let pages = (0..meta.high_water).zip(bytes.chunks_mut(4096)).skip(2);
        pages
            .filter(|(id, _)| *id != meta.root && random.one_in(3))
            .for_each(|(_, page)| page.fill(0));
    });
    files
}

#[test]
fn generated_lost_leaves_give_no_false_proof() {
    super::check_histories(0..reference::by_tier(40, 1000), |truth, _, random| {
        Some(super::proofs::check_alone(truth, damaged(truth, random)))
    })
    .assert_exact(98, 81);
}
