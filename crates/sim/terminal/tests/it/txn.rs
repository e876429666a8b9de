//! The syntax and the output of `etcdctl txn`. `real.rs` gives the same tables to real etcdctl.

use terminal::Stream;

use crate::session::Session;

/// What follows `put k`, and the value that it stores.
const VALUES: &[(&str, &str)] = &[
    (r#"{"a":1}"#, r#"{"a":1}"#),
    (r#"{"a": 1}"#, r#"{"a":"#),
    (r#"'{"a": "\n"}'"#, r#"{"a": "\n"}"#),
    (r"a\b", r"a\b"),
    (r#""a\nb""#, "a\nb"),
    (r#""\"\\\t\x41\101\u00e9\xc3\xa9\U0001F600""#, "\"\\\tAAéé😀"),
    (r#""a\000b""#, "a\0b"),
    ("it's", "it's"),
    ("#c", "#c"),
    ("é$A`b`", "é$A`b`"),
    (r#""a b"c"#, "a b"),
    (r#""open end"#, "open"),
    ("''", ""),
    ("-- -1", "-1"),
];

/// A comparison, a request, the exit status, and the output or the error. `k` is `v`.
const RESULTS: &[(&str, &str, u8, &str)] = &[
    (r#"value("\x6b") = "\166""#, "", 0, "SUCCESS"),
    ("val( `k`)  !=  `v` more", "", 0, "FAILURE"),
    (r#"value("k") > "a\nb""#, "", 0, "SUCCESS"),
    (r#"mod("k")>"0""#, "", 3, r#"Error: malformed comparison: mod("k")>"0"; got mod("k")  """#),
    (r#"m("k") > 0"#, "", 3, r#"Error: malformed comparison: m("k") > 0; got m("k") > """#),
    (r#"x("k") > "0""#, "", 3, r#"Error: malformed comparison: x("k") > "0" (unknown target x)"#),
    (r#"c("k") > "x""#, "", 3, r#"Error: invalid txn compare request: c("k") > "x""#),
    (r#"mod("k") >= "0""#, "", 2, "panic: Unknown result op"),
    (r#"lease("k") = "0""#, "", 2, "panic: bad value"),
    ("", "get k --count-only", 0, "SUCCESS\n"),
    ("", "get k --print-value-only", 0, "SUCCESS\n\nk\nv"),
    ("", "g k --keys-only --order=descend", 0, "SUCCESS\n\nk\n"),
    ("", "put", 3, "Error: invalid txn compare request: put"),
    ("", "put k -1", 3, "Error: invalid txn request: put k -1"),
    ("", "get k -w json", 3, "Error: invalid txn request: get k -w json"),
    ("", r#"put k "\q""#, 3, "Error: invalid syntax"),
    ("", r#"put k "\400""#, 3, "Error: invalid syntax"),
    ("", r#"put k "\x4é""#, 3, "Error: invalid syntax"),
    ("", "put k", 128, "Error: put command needs 1 argument and input from stdin or 2 arguments"),
];

fn txn(compare: &str, request: &str) -> String {
    let compares = if compare.is_empty() { String::new() } else { format!("{compare}\n") };
    format!("etcdctl txn <<'E'\n{compares}\n{request}\n\n\nE")
}

fn put_and_get(typed: &str) -> String {
    txn("", &format!("put k {typed}\nget k"))
}

/// Returns the command lines of both tables.
pub(crate) fn lines() -> impl Iterator<Item = String> {
    let values = VALUES.iter().map(|(typed, _)| put_and_get(typed));
    let results = RESULTS.iter().map(|(compare, request, ..)| txn(compare, request));
    values.chain([put_and_get("v")]).chain(results)
}

#[test]
fn txn_stores_values_with_the_quoting_of_etcdctl() {
    let mut session = Session::healthy();
    for (typed, value) in VALUES {
        assert_eq!(session.ok(&put_and_get(typed)), format!("SUCCESS\n\nOK\n\nk\n{value}\n"));
    }
    assert!(session.error(&put_and_get(r#""\xff""#)).ends_with("not UTF-8 is not simulated"));
    session.finish("values");
}

#[test]
fn txn_has_the_output_and_the_errors_of_etcdctl() {
    let mut session = Session::healthy();
    session.ok("etcdctl put k v");
    for (compare, request, status, text) in RESULTS {
        let output = session.run(&txn(compare, request));
        let printed = output.text(Stream::Out) + &output.text(Stream::Error);
        assert_eq!((output.status, printed), (*status, format!("{text}\n")), "{compare}{request}");
    }
    session.finish("results");
}

#[test]
fn txn_in_a_scenario_keeps_its_own_syntax() {
    let line = r#"3s txn if 'mod("k")<"1"' 'lease("k") = "0"' then 'put k {"a":1}'"#;
    let mut session = Session::of(&format!("cluster etcd nodes=1\n{line}"));
    assert_eq!(session.ok("etcdctl get k"), "k\n{a:1}\n");
}

#[test]
fn txn_is_one_request_that_the_workbench_can_play() {
    let Session { mut world, .. } = Session::healthy();
    let mut terminal = terminal::Terminal::in_workbench(&world).expect("it is etcd");
    let line = txn("", "put k v --prev-kv");
    let (node, request) = terminal.request_of(&world, &line).expect("it is one request");
    let sent = world.perform(request);
    world.run_until(world.now_ns() + sim::scenario::SECOND_NS);
    let output = terminal.resume(&mut world, &line, (node, sent));
    assert_eq!(output.text(Stream::Out), "SUCCESS\n\nOK\n");
}
