//! Tests the directory viewer's queries on directories written by simulated servers.
#![expect(clippy::wildcard_enum_match_arm, reason = "a test says which answer it wants")]

use etcd_datadir::{DataDir, ExportAs};
use files::report::{Findings, Verdict};
use phrase::Phrase;
use sim::engine::etcd::DATA_DIR;
use sim::scenario::{Node, SECOND_NS, Scenario};
use sim::world::World;

use super::directory::Directory;
use super::dropped::Dropped;
use super::opened::{OpenError, Opened};
use web_protocol::directory::{
    DirectoryReply, Keys, PIECE_BYTES, Past, Question, ROWS_MAX, Server,
};

const SCENARIO: &str = "cluster etcd nodes=1 seed=7
1s put a 1
1.1s put b 1
1.2s put a 2
1.3s del b
1.4s put c 3
1.5s put config/greeting 'hello world'
1.6s put config/colour green
";

/// A file, before it is dropped.
pub(super) struct Written {
    pub(super) path: String,
    pub(super) bytes: Vec<u8>,
}

fn open(name: &str, files: Vec<Written>) -> Result<Opened, OpenError> {
    let dropped = files.into_iter().map(|file| Dropped::new(file.path, file.bytes));
    open_dropped(name, dropped.collect(), "")
}

fn open_dropped(name: &str, files: Vec<Dropped>, folder: &str) -> Result<Opened, OpenError> {
    match Directory::open(name, files, folder)? {
        Directory::Etcd(opened) => Ok(*opened),
        Directory::Zookeeper(_) => panic!("it is of etcd"),
    }
}

/// The files of a server that ran the scenario.
fn written() -> Vec<Written> {
    written_by(SCENARIO)
}

fn written_by(scenario: &str) -> Vec<Written> {
    let mut world = World::of_scenario(&Scenario::parse(scenario).expect("well-formed"));
    world.run_until(3 * SECOND_NS);
    let directory =
        DataDir::from_disk(&world.machine(Node(1)).disk, DATA_DIR).expect("one is there");
    let file = |file: &etcd_datadir::DataFile| Written {
        path: format!("n1.etcd/{}", file.path),
        bytes: file.kept().expect("in memory").to_vec(),
    };
    directory.files().iter().map(file).collect()
}

fn opened() -> Opened {
    open("n1.etcd", written()).expect("a server wrote it")
}

/// The same keys as our exporter writes them, with a backend.
fn exported(form: ExportAs) -> Vec<Written> {
    let file = |file: Written| etcd_datadir::DataFile::new(file.path, file.bytes, 0);
    let directory = DataDir::from_files(written().into_iter().map(file)).expect("one is there");
    let files = directory.export(form, Vec::new()).expect("it is whole").files.into_iter();
    let whole = |file: etcd_datadir::DataFile| {
        let bytes = file.range(0, file.len()).expect("in memory").to_vec();
        Written { path: file.path, bytes }
    };
    files.map(whole).collect()
}

fn keys(opened: &mut Opened, revision: i64) -> Result<Keys, Phrase> {
    keys_with(opened, revision, "")
}

fn keys_with(opened: &mut Opened, revision: i64, prefix: &str) -> Result<Keys, Phrase> {
    let prefix = prefix.to_owned();
    match opened.answer(&Question::Keys {
        revision,
        prefix,
        first: 0,
        rows: 100,
        past: Past::default(),
    }) {
        DirectoryReply::Keys(keys) => Ok(keys),
        DirectoryReply::Refused(why) => Err(why),
        _ => panic!("an answer to another question"),
    }
}

fn pairs(keys: &Keys) -> Vec<(&str, Option<&str>)> {
    keys.store.keys.iter().map(|key| (key.key.as_str(), key.value.as_deref())).collect()
}

fn verdict(opened: &Opened) -> Findings {
    let directory = Directory::of("n1", opened.directory.files().to_vec()).expect("it is open");
    directory.verify("").expect("the release that wrote it")
}

#[test]
fn keys_are_shown_as_they_are_and_as_of_a_revision() {
    let mut opened = opened();
    let now = keys(&mut opened, 0).expect("all is there");
    assert_eq!(
        pairs(&now),
        [
            ("a", Some("2")),
            ("b", None),
            ("c", Some("3")),
            ("config/colour", Some("green")),
            ("config/greeting", Some("hello world"))
        ]
    );
    assert_eq!(now.store.keys[0].earlier.len(), 1, "its history is there");
    assert_eq!((now.store.total, now.store.deleted), (5, 1), "b is listed, and counted as deleted");
    let some = keys_with(&mut opened, 0, "config/").expect("all is there");
    assert_eq!((pairs(&some).len(), some.store.total), (2, 2), "those that begin so");
    let before = keys(&mut opened, 3).expect("nothing was compacted");
    assert_eq!(pairs(&before), [("a", Some("1")), ("b", Some("1"))]);
    assert_eq!((before.store.revision, before.store.total, before.last_revision), (3, 2, 8));
    assert_eq!(before.store.keys[0].mod_revision, 2, "as of then");
    let refused = keys(&mut opened, 9).expect_err("it is not there");
    assert_eq!(refused, "revision 9 does not exist yet: the last one is 8");
}

#[test]
fn a_key_that_is_opened_shows_its_whole_values_and_its_lease() {
    let scenario = format!(
        "{SCENARIO}1.7s lease grant 60 --id 2f\n1.8s put config/colour {} --lease 2f\n",
        "x".repeat(1_000)
    );
    let mut opened = open("n1.etcd", written_by(&scenario)).expect("a server wrote it");
    let some = keys_with(&mut opened, 0, "config/").expect("all is there");
    let cut = some.store.keys[0].value.clone().unwrap_or_default();
    assert!(cut.ends_with("… (1000 bytes)"), "{cut}");
    let ask = |number| Question::Key { revision: 0, prefix: "config/".into(), number };
    let DirectoryReply::Key(key) = opened.answer(&ask(0)) else { panic!("it is there") };
    assert_eq!(key.value.as_ref().map(String::len), Some(1_000), "all of it");
    assert_eq!((key.lease, key.earlier.len()), (0x2f, 1), "and what it was");
    assert!(matches!(opened.answer(&ask(9)), DirectoryReply::Refused(_)), "there are two");
}

#[test]
fn a_compacted_revision_is_shown_where_the_log_still_tells_it() {
    let scenario = format!("{SCENARIO}1.7s compact 7 --physical\n");
    let mut opened = open("n1.etcd", written_by(&scenario)).expect("a server wrote it");
    let now = keys(&mut opened, 0).expect("all is there");
    assert_eq!(now.store.compact_revision, 7);
    let before = keys(&mut opened, 3).expect("the log goes back to the first entry");
    assert_eq!(pairs(&before), [("a", Some("1")), ("b", Some("1"))]);
    let snapshot = open("snapshot.db", exported(ExportAs::Snapshot)).map(|mut opened| {
        let first = keys(&mut opened, 1).map(|keys| keys.store.total);
        (first, keys(&mut opened, 0).is_ok())
    });
    assert_eq!(snapshot.expect("it is one"), (Ok(0), true), "nothing was compacted there");
}

#[test]
fn a_verdict_is_that_of_the_release_that_is_asked_for() {
    let opened = opened();
    let release = |release| opened.verify(release).expect("a known release").release;
    assert_eq!(release(""), "3.4.23", "the cluster's version has no patch");
    assert_eq!(release("3.5.12"), "3.5.12");
    let why = opened.verify("9.9").expect_err("there is none");
    assert!(why.starts_with("unknown version \"9.9\": "), "{why}");
}

#[test]
fn records_come_in_windows_and_with_bytes_one_at_a_time() {
    let mut opened = opened();
    let DirectoryReply::Records(all) =
        opened.answer(&Question::Records { first: 0, rows: u32::MAX })
    else {
        panic!("records")
    };
    assert!(all.rows.len() <= ROWS_MAX as usize, "never everything");
    assert!(all.rows.iter().all(|row| row.piece.bytes.is_empty() && row.crc_ok), "{:?}", all.rows);
    assert_eq!(all.rows[0].piece.kind, "crc");
    let DirectoryReply::Records(two) = opened.answer(&Question::Records { first: 2, rows: 2 })
    else {
        panic!("records")
    };
    assert_eq!((two.first, &two.rows[..], two.total), (2, &all.rows[2..4], all.total));
    let DirectoryReply::Found(Some(number)) = opened.answer(&Question::Index { index: 3 }) else {
        panic!("entry 3 is there")
    };
    let DirectoryReply::Record { row, .. } = opened.answer(&Question::Record { number }) else {
        panic!("it is there")
    };
    assert_eq!((row.piece.kind.as_str(), row.index), ("entry", Some(3)));
    assert_eq!(row.piece.bytes.len() as u64, row.piece.length);
    assert!(row.piece.fields.iter().any(|field| field.name == "data.index"), "{row:?}");
    let beyond = opened.answer(&Question::Record { number: all.total });
    assert!(matches!(beyond, DirectoryReply::Refused(_)), "{beyond:?}");
    let beyond = opened.answer(&Question::Records { first: u64::MAX, rows: 5 });
    assert!(
        matches!(beyond, DirectoryReply::Records(records) if records.rows.is_empty()),
        "an empty window"
    );
}

#[test]
fn damage_names_the_record_that_it_lies_in() {
    let mut files = written();
    flip(&mut files);
    let dropped = files.iter().map(|file| Dropped::new(&*file.path, file.bytes.clone()));
    let opened = open_dropped("n1.etcd", dropped.collect(), "");
    let mut opened = opened.expect("damage is shown, not refused");
    let found = verdict(&opened);
    let damage =
        found.damage.iter().find(|damage| damage.record.is_some()).expect("it is in the log");
    let number = damage.record.expect("as asked");
    let DirectoryReply::Record { row, .. } = opened.answer(&Question::Record { number }) else {
        panic!("it can be looked at")
    };
    assert!(!row.crc_ok, "{row:?}");
    let wal = files.iter().find(|file| is_segment(&file.path)).expect("a log");
    let byte = usize::try_from(
        damage.damage.as_ref().and_then(|damage| damage.byte).expect("one bit is wrong"),
    )
    .expect("it is small");
    assert_eq!(wal.bytes[byte], b'b' ^ 0x10, "the byte to look at");
    let record = row.piece.offset..row.piece.offset + row.piece.length;
    assert!(damage.offset.is_some_and(|offset| record.contains(&offset)), "{damage:?}");
}

#[test]
fn where_the_log_is_damaged_the_keys_are_those_of_the_database() {
    let mut files = written();
    flip(&mut files);
    let mut opened = open("n1.etcd", files).expect("damage is shown, not refused");
    let found = keys(&mut opened, 0).expect("the database is whole");
    assert_eq!(pairs(&found), pairs(&keys(&mut self::opened(), 0).expect("all is there")));
    let why = found.without_log.expect("it is said");
    assert!(why.contains("crc mismatch"), "{why}");
}

#[test]
fn records_behind_a_zeroed_length_are_listed() {
    let (mut files, mut whole) = (written(), opened());
    let total = whole.description().records;
    let DirectoryReply::Found(Some(number)) = whole.answer(&Question::Index { index: 3 }) else {
        panic!("entry 3 is there")
    };
    let DirectoryReply::Record { row, .. } = whole.answer(&Question::Record { number }) else {
        panic!("it is there")
    };
    let at = usize::try_from(row.piece.offset).expect("it is small");
    let wal = files.iter_mut().find(|file| is_segment(&file.path)).expect("a log");
    wal.bytes[at..at + 8].fill(0);
    let mut opened = open("n1.etcd", files).expect("damage is shown, not refused");
    assert_eq!(opened.description().records, total, "what is no record has a row too");
    let DirectoryReply::Records(all) = opened.answer(&Question::Records { first: number, rows: 9 })
    else {
        panic!("records")
    };
    assert_eq!((&*all.rows[0].piece.kind, all.rows[0].piece.length), ("damaged", row.piece.length));
    assert!(all.rows[1..].iter().all(|row| row.crc_ok), "{:?}", all.rows);
    assert!(!verdict(&opened).is_fine(), "a server boots, and loses what follows");
}

#[test]
fn a_folder_with_one_segment_is_a_log() {
    let wal = written().into_iter().filter(|file| is_segment(&file.path));
    let opened = open("n1.etcd", wal.collect()).expect("it is read by itself");
    assert_eq!(opened.description().records, self::opened().description().records);
}

#[test]
fn several_archives_are_a_choice() {
    let archive = |name: &str| Written { path: name.to_owned(), bytes: archive(&written()) };
    let both = vec![archive("n1.tar.gz"), archive("n2.tar.gz")];
    let DirectoryReply::Several { folders, .. } = open("2 files", both).expect_err("two").told()
    else {
        panic!("a choice is offered")
    };
    assert_eq!(folders, ["n1.tar.gz/n1.etcd/", "n2.tar.gz/n1.etcd/"]);
}

#[test]
fn a_damaged_page_is_marked_and_what_it_led_to_is_not_called_free() {
    let mut files = exported(ExportAs::Directory);
    let db = files.iter_mut().find(|file| file.path.ends_with("/db")).expect("a database");
    let root = db.bytes[32..40].try_into().map(u64::from_le_bytes).expect("eight bytes");
    let flags = usize::try_from(root).expect("it is small") * 4096 + 8;
    db.bytes[flags..flags + 2].fill(0xff);
    let mut opened = open("n1.etcd", files).expect("damage is shown, not refused");
    let asked = Question::Pieces { file: "member/snap/db".into(), first: 0, rows: ROWS_MAX };
    let DirectoryReply::Pieces(pages) = opened.answer(&asked) else { panic!("its pages") };
    let damaged = pages.rows.iter().find(|row| row.offset == root * 4096).expect("a page");
    assert_eq!((&*damaged.kind, damaged.damage.is_some()), ("damaged", true), "{damaged:?}");
    assert!(pages.rows.iter().all(|page| page.kind != "free"), "{:?}", pages.rows);
    let map = pages.map.expect("a database is drawn");
    let damaged =
        (0..).zip(&map.tree.file.cells).filter(|(_, mark)| **mark == sim::view::Mark::Damaged);
    assert_eq!(damaged.map(|(id, _): (u64, _)| id).collect::<Vec<_>>(), [root], "{map:?}");
}

#[test]
fn a_whole_directory_has_nothing_wrong_and_its_inspection_is_in_words() {
    let opened = open("n1.etcd", exported(ExportAs::Directory)).expect("we wrote it");
    let found = verdict(&opened);
    assert_eq!(
        (found.verdict, found.damage_total, found.lost_total),
        (Verdict::Boots, 0, 0),
        "{found:?}"
    );
    let description = opened.description();
    let overview = &description.overview;
    assert_eq!((&*description.name, &*overview.kind), ("n1.etcd", "etcd data directory"));
    let titles: Vec<&str> = overview.topics.iter().map(|topic| topic.title.english()).collect();
    assert!(["Keys", "WAL", "Files"].iter().all(|title| titles.contains(title)), "{titles:?}");
}

#[test]
fn a_snapshot_file_has_keys_and_no_log() {
    let bytes = exported(ExportAs::Snapshot).remove(0).bytes;
    let dropped = Written { path: "snapshot.db".into(), bytes };
    let mut opened = open("snapshot.db", vec![dropped]).expect("we wrote it");
    assert_eq!(opened.description().records, None);
    let now = keys(&mut opened, 0).expect("all is there");
    assert_eq!(
        pairs(&now),
        [
            ("a", Some("2")),
            ("b", None),
            ("c", Some("3")),
            ("config/colour", Some("green")),
            ("config/greeting", Some("hello world"))
        ]
    );
}

#[test]
fn every_piece_of_a_database_and_of_a_snapshot_is_shown_with_its_fields() {
    let mut opened = open("n1.etcd", exported(ExportAs::Directory)).expect("we wrote it");
    let files = opened.description().files;
    assert_eq!(files[0], "member/snap/db", "the database first");
    assert_eq!(files.len(), 2, "and the snapshot: {files:?}");
    for file in files {
        let asked = Question::Pieces { file: file.clone(), first: 0, rows: ROWS_MAX };
        let DirectoryReply::Pieces(pieces) = opened.answer(&asked) else { panic!("{file}") };
        assert_eq!(pieces.rows.len() as u64, pieces.total, "{file}: all of them");
        let mut end = 0;
        for (number, row) in (0..).zip(&pieces.rows) {
            assert_eq!((row.offset, row.bytes.len()), (end, 0), "{file}: one after the other");
            end += row.length;
            let whole = opened.answer(&Question::Piece { file: file.clone(), number });
            let DirectoryReply::Piece { piece, .. } = whole else { panic!("{file} {number}") };
            assert_eq!(piece.bytes.len() as u64, row.length.min(PIECE_BYTES.into()), "{file}");
            assert!(!piece.fields.is_empty(), "{file} {number}");
            assert!(
                piece.fields.iter().all(|field| field.end <= end),
                "{file} {number}: {piece:?}"
            );
        }
        let beyond = Question::Piece { file: file.clone(), number: pieces.total };
        assert!(matches!(opened.answer(&beyond), DirectoryReply::Refused(_)), "{file} has no more");
    }
    let log = Question::Pieces { file: "member/wal/0.tmp".into(), first: 0, rows: 9 };
    assert!(matches!(opened.answer(&log), DirectoryReply::Refused(_)), "it is no such file");
}

#[test]
fn what_is_no_data_directory_is_refused_in_words() {
    let refuse = |files: Vec<Written>| open("dropped", files).expect_err("no").to_string();
    let text = vec![Written { path: "a.txt".into(), bytes: b"hello".to_vec() }];
    assert!(refuse(text).contains("no data directory found"), "it says what was looked for");
    assert!(refuse(Vec::new()).contains("no data directory found"), "an empty folder");
    let gzip = vec![Written { path: "a.tar.gz".into(), bytes: vec![0x1f, 0x8b, 8, 0, 1, 2, 3] }];
    assert!(refuse(gzip).contains("dropped"), "an archive that is cut short");
    let mut two = written();
    two.extend(
        written().into_iter().map(|file| Written { path: format!("other/{}", file.path), ..file }),
    );
    assert!(refuse(two).contains("data directories found"), "two of them");
}

#[test]
fn of_several_directories_one_can_be_chosen() {
    let open = |folder: &str| {
        let members = ["n1.etcd", "n2.etcd"].into_iter().flat_map(|member| {
            written()
                .into_iter()
                .map(move |file| Dropped::new(file.path.replacen("n1.etcd", member, 1), file.bytes))
        });
        open_dropped("cluster", members.collect(), folder)
    };
    let DirectoryReply::Several { folders, .. } = open("").expect_err("there are two").told()
    else {
        panic!("a choice is offered")
    };
    assert_eq!(folders, ["n1.etcd/", "n2.etcd/"]);
    let chosen = open(&folders[1]).expect("it is one of them");
    assert_eq!(chosen.inspection().wal, opened().inspection().wal);
}

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/e2e/fixtures");

/// Generates the end-to-end test fixtures: an intact directory, and a directory with a flipped bit in its log. Run
/// `cargo test -p quorarium-web-directory-viewer --lib fixtures -- --ignored` to regenerate them.
#[test]
#[ignore = "writes files into the repository"]
fn the_fixtures_of_the_page_are_written() {
    let mut files = written();
    std::fs::create_dir_all(FIXTURES).expect("the repository can be written");
    std::fs::write(format!("{FIXTURES}/n1.tar.gz"), archive(&files)).expect("as above");
    flip(&mut files);
    std::fs::write(format!("{FIXTURES}/n1-flipped.tar.gz"), archive(&files)).expect("as above");
    let files = of_zookeeper();
    std::fs::write(format!("{FIXTURES}/zookeeper.tar.gz"), archive(&files)).expect("as above");
}

pub(super) fn archive(files: &[Written]) -> Vec<u8> {
    let gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
    let mut tar = tar::Builder::new(gzip);
    for file in files {
        // A segment that is not preallocated to its end is a segment too.
        let mut bytes = file.bytes.clone();
        if is_segment(&file.path) {
            bytes.resize(bytes.len().next_multiple_of(4096), 0);
        }
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o600);
        tar.append_data(&mut header, &file.path, &bytes[..]).expect("in memory");
    }
    tar.into_inner().expect("in memory").finish().expect("in memory")
}

fn is_segment(path: &str) -> bool {
    std::path::Path::new(path).extension().is_some_and(|extension| extension == "wal")
}

fn flip(files: &mut [Written]) {
    let wal = files.iter_mut().find(|file| is_segment(&file.path)).expect("a log");
    let entry = wal.bytes.windows(3).position(|bytes| bytes == b"\x01b\x12").expect("put b");
    wal.bytes[entry + 1] ^= 0x10;
}

#[test]
fn the_fixtures_of_the_page_say_what_the_end_to_end_tests_expect() {
    for (name, is_clean) in [("n1.tar.gz", true), ("n1-flipped.tar.gz", false)] {
        let bytes = std::fs::read(format!("{FIXTURES}/{name}")).expect("it is in the repository");
        let file = Written { path: name.into(), bytes };
        let mut opened = open(name, vec![file]).expect("we wrote it");
        let found = verdict(&opened);
        let in_log = found.damage.iter().any(|damage| damage.record.is_some());
        assert_eq!(
            (in_log, found.verdict == Verdict::Boots),
            (!is_clean, is_clean),
            "{name}: {found:?}"
        );
        let keys = keys(&mut opened, 0).expect("the database is whole");
        assert_eq!((keys.last_revision, keys.without_log.is_none()), (8, is_clean), "{name}");
    }
}

/// A directory of ZooKeeper with one node that was set twice.
fn of_zookeeper() -> Vec<Written> {
    use zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};
    use zookeeper::{Zxid, txnlog};
    let (path, data) = ("/greeting".to_owned(), |text: &'static str| Some(text.into()));
    let kind = CreateKind::Node { is_ephemeral: false };
    let create =
        Create { path: path.clone(), data: data("hello"), acl: None, kind, parent_cversion: 1 };
    let set = Txn::SetData { path, data: data("hello world"), version: 1, is_reconfig: false };
    let mut log = txnlog::header();
    for (txn, zxid) in [Txn::Create(create), set].into_iter().zip(1..) {
        let header = Header { zxid: Zxid(zxid), ..Header::default() };
        log.extend(txnlog::frame(&Logged { header, txn, digest: None }.encode()));
    }
    let first = zookeeper_datadir::snapshot(&zookeeper::database::Database::new());
    let snapshot = first.range(0, first.len()).expect("in memory").to_vec();
    let file = |path: &str, bytes| Written { path: format!("data/{path}"), bytes };
    vec![file("version-2/snapshot.0", snapshot), file("version-2/log.1", log)]
}

#[test]
fn a_directory_of_zookeeper_shows_its_nodes_after_any_transaction() {
    let dropped = of_zookeeper().into_iter().map(|file| Dropped::new(file.path, file.bytes));
    let mut opened = Directory::open("data", dropped.collect(), "").expect("we wrote it");
    let description = opened.description();
    assert_eq!((description.server, description.records), (Server::Zookeeper, Some(2)));
    for (at, data) in [(0, "\"hello world\""), (1, "\"hello\"")] {
        let below = "/greeting".to_owned();
        let DirectoryReply::Nodes(nodes) =
            opened.answer(&Question::Nodes { at, below, first: 0, rows: 9 })
        else {
            panic!("nodes were asked for")
        };
        assert_eq!((nodes.total, &*nodes.rows[0].data), (1, data), "{nodes:?}");
    }
    let DirectoryReply::Record { row, .. } = opened.answer(&Question::Record { number: 1 }) else {
        panic!("there are two records")
    };
    assert_eq!((row.piece.kind.as_str(), row.index), ("setData", Some(2)));
    let names: Vec<&str> = row.piece.fields.iter().map(|field| field.name.as_str()).collect();
    let record = ["path", "data", "version", "EOR"];
    assert_eq!(names[names.len() - 4..], record, "and what comes before them");
    let end = row.piece.offset + row.piece.length;
    assert_eq!(row.piece.fields.last().map(|field| field.end), Some(end));
    let found = opened.verify("3.9").expect("a known release");
    assert!(found.is_fine(), "{found:?}");
}
