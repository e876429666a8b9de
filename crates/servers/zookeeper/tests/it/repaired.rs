//! Tests that `repair` writes bootable directories and lists what is lost.

use files::report::{Served, Verdict};
use zookeeper::Zxid;
use zookeeper_datadir::{DataDir, diff};

use crate::corpus;

/// For each case, the last transaction after the repair and an excerpt of the listed loss.
const REPAIRED: [(&str, i64, &str); 24] = [
    ("c01-bitflip-txn-last-log", 0x117, ""),
    ("c02-bitflip-old-log", 0x117, ""),
    ("c03-wrong-adler-last-txn", 0x116, "damaged record in version-2/log.e6 at offset 7727"),
    ("c04-truncated-tail", 0x116, ""),
    ("c05-torn-zeros", 0x116, ""),
    ("c06-missing-0x42-middle", 0x100, "22 intact transactions, 0x102 to 0x117"),
    ("c07-bad-log-magic", 0x117, ""),
    ("c08-zero-length-middle", 0xff, "23 intact transactions, 0x101 to 0x117"),
    ("c09-huge-length-middle", 0xff, "23 intact transactions, 0x101 to 0x117"),
    ("c10-minus1-length-middle", 0xfe, "24 intact transactions, 0x100 to 0x117"),
    ("c11-empty-newest-log", 0x117, ""),
    ("c12-short-header-newest-log", 0x117, ""),
    ("c13-allzero-newest-log", 0x117, ""),
    ("c14-missing-middle-log", 0x117, "transactions 0xbc to 0xe5"),
    ("c20-bitflip-newest-snapshot", 0x117, ""),
    ("c21-truncated-newest-snapshot", 0x117, ""),
    ("c22-empty-newest-snapshot", 0x117, ""),
    ("c23-all-snapshots-bitflipped", 0x117, ""),
    ("c24-no-snapshots", 0x117, ""),
    ("c25-no-logs", 0xe4, ""),
    ("c26-newest-snapshot-missing", 0x117, ""),
    ("c27-bad-snapshot-magic", 0x117, ""),
    ("c28-duplicate-last-txn", 0x117, ""),
    ("c29-garbage-after-last-txn", 0x117, "damaged record in version-2/log.e6 at offset 7838"),
];

#[reference::test]
fn a_repaired_directory_starts_with_every_state_that_is_left() {
    let Some(folder) = corpus::folder() else { return };
    let undamaged = corpus::cases(&folder).into_iter().find(|case| case.name == "d01-basic-3.8");
    let undamaged = DataDir::from_files(undamaged.unwrap().files).unwrap();
    for (case, (name, served, lost)) in
        corpus::cases(&folder.join("d30-corrupt")).iter().zip(REPAIRED)
    {
        assert_eq!(case.name, name);
        let damaged = DataDir::from_files(case.files.clone()).unwrap();
        let repaired = damaged.repair(None).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(repaired.served, Zxid(served), "{name}: {repaired:#?}");
        assert_eq!(
            repaired.discarded.is_empty(),
            lost.is_empty(),
            "{name}: {:?}",
            repaired.discarded
        );
        assert!(repaired.discarded.concat().contains(lost), "{name}: {:?}", repaired.discarded);
        let directory = DataDir::from_files(repaired.files).unwrap();
        let found = directory.verify(None);
        assert_eq!(found.verdict, Verdict::Boots, "{name}");
        assert!(found.is_clean(), "{name}: {found:#?}");
        assert_eq!(found.served, Some(Served::Transaction(Zxid(served))), "{name}");
        // The tree must equal the undamaged tree at the same zxid.
        if name != "c14-missing-middle-log" {
            let (ours, theirs) =
                (directory.state().unwrap(), undamaged.state_at(Zxid(served)).unwrap());
            let differences: Vec<_> = diff(&ours.database.tree, &theirs.database.tree).collect();
            assert_eq!(differences, [], "{name}");
        }
    }
}
