//! What a rehearsal says about the user's backup.

use terminal::exercise::Attempt;

use crate::session::Session;

type Files = Vec<(String, u64, Vec<u8>)>;

/// Runs a line on a cluster with two keys, and returns the files whose paths start with `backup`.
fn backup(line: &str) -> Files {
    let mut session = Session::healthy();
    session.ok(&format!("etcdctl put a 1; etcdctl put b precious; {line}"));
    let files = session.world.files();
    let copy = |path: &String| {
        let name = path.strip_prefix("/root/").filter(|name| name.starts_with("backup"))?;
        let bytes = files.read(path).ok()?;
        Some((name.to_owned(), bytes.len() as u64, bytes.to_vec()))
    };
    files.walk("/root").iter().filter_map(copy).collect()
}

fn said(attempt: &Attempt) -> String {
    let verdict = attempt.view().backup.expect("it is a rehearsal");
    format!("{} {} {}", verdict.is_passed, verdict.headline, verdict.detail)
}

fn solved(files: Files) -> Attempt {
    let mut attempt = Attempt::rehearsal(files, None).expect("the files fit");
    assert!(said(&attempt).starts_with("false"), "{}", said(&attempt));
    attempt.enter_all(&attempt.view().solution).expect("the lines are short");
    attempt
}

#[test]
fn rehearsal_follows_the_keys_of_a_snapshot() {
    let mut attempt = solved(backup("etcdctl snapshot save backup.db"));
    let served = "true The backup's data is served. Its keys and values on n1, n2, n3: 2 of 2.";
    assert_eq!(said(&attempt), served);
    for (line, expected) in [
        ("etcdctl put other 1", served),
        (
            "etcdctl put a 2",
            "false The backup's data is not served. Its keys and values on n1, n2, n3: 1 of 2.",
        ),
        (
            "kill -9 $(ps | grep 'name n[23]' | cut -d' ' -f1)",
            "false The backup's data is not served. No server runs with a quorum.",
        ),
    ] {
        attempt.enter(line).expect("the line is short");
        assert_eq!(said(&attempt), expected, "{line}");
    }
    attempt.go_back(attempt.view().solution.len());
    assert_eq!(said(&attempt), served);
}

#[test]
fn rehearsal_of_a_damaged_snapshot_is_no_success() {
    let mut files = backup("etcdctl snapshot save backup.db");
    *files[0].2.last_mut().expect("it has a digest") ^= 1;
    let text = said(&solved(files.clone()));
    assert!(
        text.starts_with("false")
            && text.contains("0 of 2. The backup does not match its checksum"),
        "{text}"
    );
    let mut unchecked = Attempt::rehearsal(files.clone(), None).expect("the files fit");
    let skip = |line: &String| line.replace("backup.db", "backup.db --skip-hash-check");
    let lines: Vec<String> = unchecked.view().solution.iter().map(skip).collect();
    unchecked.enter_all(&lines).expect("the lines are short");
    assert!(said(&unchecked).starts_with("false The data of a damaged"), "{}", said(&unchecked));
    files[0].2[..8192].fill(7);
    let text = said(&solved(files));
    assert!(text.starts_with("false") && text.contains("cannot be read"), "{text}");
}

#[test]
fn rehearsal_of_a_directory_counts_the_writes_in_its_wal() {
    let files = backup(
        "sleep 1; cp n1.etcd/member/snap/db old; etcdctl put c 3; etcdctl put d 4; kill $P1; wait $P1; \
         rm n1.etcd/member/snap/db; mv old n1.etcd/member/snap/db; mv n1.etcd backup.etcd",
    );
    let mut attempt = solved(files);
    assert_eq!(
        said(&attempt),
        "true The backup's data is served. Its keys and values on n1: 4 of 4."
    );
    attempt.go_back(1);
    let restore = "etcdutl snapshot restore backup.etcd/member/snap/db --skip-hash-check --name n1 --data-dir n1.etcd \
        --initial-cluster n1=http://n1:2380 --initial-advertise-peer-urls http://n1:2380; etcd $N1; sleep 5";
    attempt.enter(restore).expect("the line is short");
    assert_eq!(
        said(&attempt),
        "false The backup's data is not served. Its keys and values on n1: 2 of 4."
    );
}
