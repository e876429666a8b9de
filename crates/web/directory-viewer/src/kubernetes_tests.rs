//! Tests what the directory viewer adds for Kubernetes clusters: masked Secrets, several members, and edited exports.
//! Files from real servers are reference data.

use files::DataFile;
use files::report::NoteKind;
use sim::engine::etcd::DATA_DIR;
use sim::scenario::{Node, SECOND_NS, Scenario};
use sim::world::World;

use super::directory::Directory;
use super::rewrite_tests::{lines, reopened};
use super::session::Session;
use web_protocol::directory::{DirectoryReply, ExportOptions, Link, Past, Question, Rewrite};
use web_protocol::element::{Element, LINK};

/// Puts a Secret whose object is [`PASSWORD`] at `/registry/secrets/a/b`.
const SCENARIO: &str = "cluster etcd nodes=1 seed=7
1s client 1 on n1 call KV/Put ChUvcmVnaXN0cnkvc2VjcmV0cy9hL2ISMGs4cwAKDAoCdjESBlNlY3JldBIYenF6cXpxenF6cXpxenF6cXpxenF6cXpxGgAiAA==
1.1s put other visible
";
const PASSWORD: &str = "zqzqzqzqzqzqzqzqzqzqzqzq";

fn reference_files(name: &str) -> Option<Vec<DataFile>> {
    let path = reference::data(&format!("reports3/{name}"))?;
    Some(archive::read(name, &std::fs::read(path).unwrap()).unwrap())
}

fn ask(session: &mut Session, question: &Question) -> DirectoryReply {
    session.answer(question, &mut |_| Ok(0))
}

fn keys(prefix: &str) -> Question {
    Question::Keys {
        revision: 0,
        prefix: prefix.into(),
        first: 0,
        rows: 500,
        past: Past::default(),
    }
}

fn words(cell: &Element) -> String {
    [cell.text.to_string()].into_iter().chain(cell.children.iter().map(words)).collect()
}

/// Returns the files of a server that has stored a Secret and then another key.
fn with_secret() -> Vec<DataFile> {
    files_of(SCENARIO)
}

fn files_of(scenario: &str) -> Vec<DataFile> {
    let mut world = World::of_scenario(&Scenario::parse(scenario).unwrap());
    world.run_until(3 * SECOND_NS);
    let disk = &world.machine(Node(1)).disk;
    if scenario.starts_with("cluster zookeeper") {
        let directory =
            zookeeper_datadir::DataDir::from_disk(disk, sim::engine::zookeeper::DATA_DIR);
        return directory.unwrap().files().to_vec();
    }
    etcd_datadir::DataDir::from_disk(disk, DATA_DIR).unwrap().files().to_vec()
}

/// Opens the files after a change to one of them. `change` gets its bytes and each position of `part` in them.
fn damaged(
    intact: &[DataFile],
    name: &str,
    part: &str,
    change: impl Fn(&mut [u8], usize),
) -> Session {
    let mut files = intact.to_vec();
    let file = files.iter_mut().find(|file| file.path.contains(name)).unwrap();
    let mut bytes = file.range(0, file.len().min(32 << 10)).unwrap().to_vec();
    for at in 0..bytes.len() {
        if bytes[at..].starts_with(part.as_bytes()) {
            change(&mut bytes, at);
        }
    }
    *file = DataFile::new(&*file.path, bytes, file.len());
    let mut session = Session::default();
    session.open("n1", files).unwrap();
    session
}

/// Returns the text of the verdict, its diagram and its findings.
fn overview(session: &mut Session) -> String {
    let DirectoryReply::Verified(it) = ask(session, &Question::Verify { release: String::new() })
    else {
        panic!("no verdict")
    };
    let drawn: String = it.picture.iter().chain(&it.findings).map(words).collect();
    format!("{} {} {drawn}", it.headline, it.explanation)
}

#[test]
fn masking_recognizes_a_damaged_secret_by_its_key() {
    let intact = with_secret();
    for name in ["0.wal", "/db"] {
        let mut session =
            damaged(&intact, name, PASSWORD, |bytes, at| bytes[at - 20..at].fill(b'?'));
        assert_eq!(leaks(&mut session), [false; 5], "{name}");
        assert!(overview(&mut session).contains("••"), "{name}");
    }
}

/// Returns the files of a server that has added the user `root` with the password [`PASSWORD`].
fn with_user(release: &str) -> Vec<DataFile> {
    files_of(&format!(
        "cluster etcd nodes=1 auth-token=simple segment=32KB version={release}
        1s client 1 on n1 call Auth/UserAdd CgRyb290Ehh6cXpxenF6cXpxenF6cXpxenF6cXpxenE=
        2s put other visible",
    ))
}

/// Returns the files of a ZooKeeper server with an ACL whose hash is [`PASSWORD`].
fn with_digest() -> Vec<DataFile> {
    files_of(&format!("cluster zookeeper\n1s create /a b digest:root:{PASSWORD}:r\n2s create /c"))
}

/// Whether a record, a page or a node has `part`.
fn shows(session: &mut Session, part: &str) -> bool {
    let nodes = Question::Nodes { at: 0, below: "/".into(), first: 0, rows: 100 };
    let records = (0..20).map(|number| Question::Record { number });
    let pages = (0..12).map(|number| Question::Piece { file: "member/snap/db".into(), number });
    let lists = [nodes, Question::Records { first: 0, rows: 100 }];
    lists.into_iter().chain(records).chain(pages).any(|question| {
        let sent = postcard::to_vec(&ask(session, &question)).unwrap();
        sent.windows(part.len()).any(|bytes| bytes == part.as_bytes())
    })
}

#[test]
fn passwords_and_hashes_are_in_no_record_or_page_until_they_are_revealed() {
    // From 3.5, the WAL has the hash in base64.
    for (files, parts) in [
        (with_user("3.4.23"), &["qzq", "$2a$"][..]),
        (with_user("3.6.14"), &["JDJhJ", "$2a$"]),
        (with_digest(), &["qzq"]),
    ] {
        let mut session = Session::default();
        session.open("n1", files).unwrap();
        for is_revealed in [false, true] {
            for part in parts {
                assert_eq!(shows(&mut session, part), is_revealed, "{part}");
            }
            assert!(shows(&mut session, "root"), "user names are not masked");
            ask(&mut session, &Question::Reveal(true));
        }
    }
}

#[test]
fn passwords_in_damaged_records_are_masked() {
    for (files, name) in [(with_user("3.4.23"), "0.wal"), (with_digest(), "log.")] {
        for before in (0..14).step_by(reference::by_tier(3, 1)) {
            let flip = |bytes: &mut [u8], at: usize| bytes[at - before] ^= 1 << (before % 8);
            let mut session = damaged(&files, name, PASSWORD, flip);
            assert!(!shows(&mut session, "qzq"), "{name}, {before} bytes before");
        }
    }
}

#[test]
fn a_secret_is_masked_by_its_key_in_any_directory() {
    let scenario = format!("cluster etcd nodes=1\n1s put /app/secrets/db {PASSWORD}");
    let mut session = Session::default();
    session.open("n1", files_of(&scenario)).unwrap();
    assert_eq!(leaks(&mut session), [false; 5]);
    ask(&mut session, &Question::Reveal(true));
    assert_eq!(leaks(&mut session), [false, true, true, true, true]);
}

#[test]
fn masking_covers_passwords_and_hashes_in_the_overview() {
    let etcd = with_user("3.4.23");
    let zookeeper = with_digest();
    for (files, name) in [(&etcd, "0.wal"), (&zookeeper, "log.")] {
        // These bytes include the tags and lengths by which a password is recognized.
        for (before, bit) in
            (0..14).step_by(reference::by_tier(8, 1)).map(|before| (before, before % 8))
        {
            let mut session =
                damaged(files, name, PASSWORD, |bytes, at| bytes[at - before] ^= 1 << bit);
            let text = overview(&mut session);
            assert!(
                text.contains("••") && !text.contains("qzq"),
                "{name}, {before} bytes before: {text}"
            );
        }
    }
    // The user's name precedes the hash in its row.
    let text = overview(&mut damaged(&etcd, "/db", "$2a$", |bytes, at| bytes[at - 3] ^= 1));
    assert!(text.contains("••") && !text.contains("$10$"), "{text}");
}

/// Returns, for each kind of answer, whether it has a part of the password: verdict, records, bytes of records, keys, pages.
fn leaks(session: &mut Session) -> [bool; 5] {
    let has_part = |told: DirectoryReply| {
        let drawn: String = if let DirectoryReply::Verified(it) = &told {
            it.picture.iter().map(words).collect()
        } else {
            String::new()
        };
        let sent = [postcard::to_vec(&told).unwrap(), drawn.into_bytes()].concat();
        sent.windows(3).any(|part| matches!(part, b"zqz" | b"qzq"))
    };
    let piece = |number| Question::Piece { file: "member/snap/db".into(), number };
    let questions = [
        vec![Question::Verify { release: String::new() }],
        vec![Question::Records { first: 0, rows: 100 }],
        (0..20).map(|number| Question::Record { number }).collect(),
        vec![keys(""), Question::Key { revision: 0, prefix: String::new(), number: 0 }],
        (0..12).map(piece).collect(),
    ];
    questions.map(|all| all.iter().any(|question| has_part(ask(session, question))))
}

#[test]
fn a_secret_is_in_no_answer_until_it_is_revealed() {
    let mut session = Session::default();
    session.open("n1", with_secret()).unwrap();
    assert_eq!(leaks(&mut session), [false; 5]);
    let shown = format!("{:?}", ask(&mut session, &Question::Records { first: 0, rows: 100 }));
    assert!(
        shown.contains("put /registry/secrets/a/b = (hidden)")
            && shown.contains("put other = visible"),
        "{shown}"
    );
    ask(&mut session, &Question::Reveal(true));
    assert_eq!(leaks(&mut session), [false, true, true, true, true]);
    ask(&mut session, &Question::Reveal(false));
    assert_eq!(leaks(&mut session), [false; 5]);
}

#[test]
#[ignore = "long tier: verifies a thousand damaged directories"]
fn a_flipped_bit_near_a_secret_is_reported_without_the_secret() {
    let intact = with_secret();
    for name in ["0.wal", "/db"] {
        let number = intact.iter().position(|file| file.path.ends_with(name)).unwrap();
        let bytes = intact[number].kept().unwrap();
        let start = bytes.windows(PASSWORD.len()).position(|it| it == PASSWORD.as_bytes()).unwrap();
        for (at, bit) in (start - 80..start + 40).flat_map(|at| [0, 2, 4, 7].map(|bit| (at, bit))) {
            let (mut files, mut bytes) = (intact.clone(), bytes.to_vec());
            bytes[at] ^= 1 << bit;
            files[number] = DataFile::new(&*files[number].path, bytes, files[number].len());
            let mut session = Session::default();
            session.open("n1", files).unwrap();
            assert_eq!(
                leaks(&mut session),
                [false; 5],
                "{name}: bit {bit} of byte {at}; the password is at {start}"
            );
            let is_in_password = (start..start + PASSWORD.len()).contains(&at);
            let is_found = |it: &files::report::Finding| {
                it.damage.as_ref().is_some_and(|it| it.bit == Some(bit))
            };
            assert!(
                !is_in_password || session.findings.damage.iter().any(is_found),
                "{name}: byte {at}"
            );
        }
    }
}

#[test]
#[ignore = "long tier: verifies three real directories"]
fn members_that_differ_are_named_and_the_best_is_offered() {
    let Some(files) = reference_files("members-differ.tar.gz") else { return };
    let mut session = Session::default();
    session.open("cluster", files).expect_err("there are three");
    let DirectoryReply::Diagram(cells) = ask(&mut session, &Question::Members) else {
        panic!("no comparison")
    };
    let text: Vec<String> = cells.iter().map(words).collect();
    assert_eq!(text[0], "The members do not agree.");
    assert!(text[1..3].iter().all(|line| line.contains("cp3 differ in")), "{text:?}");
    let is_best = |it: &&Element| it.attribute("class").is_some_and(|own| own == "choice strong");
    let best = cells.iter().flat_map(|it| &it.children).find(is_best).unwrap();
    let link = Link::parse(best.attribute(LINK).unwrap());
    assert!(matches!(link, Some(Link::Folder(folder)) if folder.ends_with("cp1/")), "{best:?}");
}

#[reference::test]
fn an_export_applies_the_deltas_of_gardener() {
    let Some(files) = reference_files("gardener-deltas-ignored.tar.gz") else { return };
    for folder in ["", "backup/v2/Full-00000000-00000011-1790000000.gz"] {
        let backup = Directory::of("backup", super::dropped::below(files.clone(), folder)).unwrap();
        let made = backup
            .rewrite(&Rewrite::Export(ExportOptions {
                is_snapshot: true,
                ..ExportOptions::default()
            }))
            .unwrap();
        assert_eq!(lines(&made.notes, NoteKind::Served), ["revision 23"]);
        assert!(
            lines(&made.notes, NoteKind::Done)[0].contains("deltas: 3 in all"),
            "{:?}",
            made.notes
        );
    }
}

#[test]
fn an_export_leaves_out_keys_and_prefixes_and_rejects_lines_that_match_nothing() {
    let source = Directory::of("n1", with_secret()).unwrap();
    let export = |without: &str, until| {
        source.rewrite(&Rewrite::Export(ExportOptions {
            without: without.into(),
            until,
            is_snapshot: true,
            bump_revision: 0,
        }))
    };
    for (without, left) in [("\n /registry/* \r\n", "other"), ("other", "/registry/secrets/a/b")] {
        let DirectoryReply::Keys(keys) = reopened(&export(without, 0).unwrap()).answer(&keys(""))
        else {
            panic!("no keys")
        };
        let live: Vec<&str> =
            keys.store.keys.iter().filter(|it| it.value.is_some()).map(|it| &*it.key).collect();
        assert_eq!(live, [left]);
    }
    for (without, until, error) in [
        ("other\n/registry/", 0, "no key matches /registry/,"),
        ("*", 0, "every key"),
        ("other", 2, "last revision"),
    ] {
        let refused = export(without, until).unwrap_err();
        assert!(refused.contains(error), "{refused}");
    }
}
