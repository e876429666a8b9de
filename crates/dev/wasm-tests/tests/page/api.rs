//! The results of `window.quorarium`, which users' scripts depend on: their keys, key order and types.

use js_sys::{Function, Promise};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::screen::{Screen, serve};
use crate::{ETCD, ZOOKEEPER};

/// Prints a value, with `bigint` in place of each `BigInt`. Unlike JSON, it shows `undefined` and a `Map`.
const PRINT: &str = r#"
    const print = (value) => {
        if (typeof value === "bigint") return "bigint";
        if (typeof value === "string") return `'${value}'`;
        if (Array.isArray(value)) return `[${value.map(print).join(", ")}]`;
        if (value?.constructor !== Object) return String(value);
        return `{${Object.entries(value).map(([key, field]) => `${key}: ${print(field)}`).join(", ")}}`;
    };"#;

const GALLERY: &str = "== + Chapter
=== challenge/five 3
# Five
# A larger cluster.
cluster etcd nodes=5 seed=1
";

/// Checks the value or the error of a call to `quorarium`.
async fn check(screen: &mut Screen, call: &str, expected: &str) {
    let script =
        Function::new_no_args(&format!("{PRINT} return quorarium.{call}.then(print, String)"));
    let promise = Promise::from(script.call0(&JsValue::NULL).expect("the script starts"));
    let printed = screen.complete(JsFuture::from(promise)).await.expect("the script succeeds");
    assert_eq!(printed.as_string().as_deref(), Some(expected), "{call}");
}

#[wasm_bindgen_test]
async fn state_has_bigints_and_nulls() {
    let mut screen = Screen::mount(&format!("{ZOOKEEPER}\n1s crash n1"), &[]).await;
    let state = "{event: bigint, virtual_ns: bigint, playing: false, leader: null, nodes: [\
        {name: 'n1', role: 'down', term: bigint, commit: bigint, applied: bigint, up: false, fatal: null}]}";
    check(&mut screen, "state()", state).await;
}

#[wasm_bindgen_test]
async fn run_has_an_error_key_only_if_it_fails() {
    let mut screen = Screen::mount(ETCD, &[]).await;
    check(&mut screen, "run('put a 1')", "{ok: true, output: 'OK'}").await;
    let failure = "{ok: false, output: '', \
        error: 'Error: etcdserver: mvcc: required revision is a future revision'}";
    check(&mut screen, "run('compact 99')", failure).await;
}

#[wasm_bindgen_test]
async fn a_marker_names_its_server_in_its_text() {
    let mut screen = Screen::mount(ETCD, &[]).await;
    let marker = "{event: bigint, virtual_ns: bigint, kind: 'leader', text: 'n1 is elected leader in term 2'}";
    check(&mut screen, "marks().then((all) => all.at(-1))", marker).await;
}

#[wasm_bindgen_test]
async fn steps_has_the_rows_that_have_not_played() {
    let mut screen = Screen::mount(&format!("{ETCD}\n3s put a 1"), &[]).await;
    let rows = "[{text: 'n1 is elected leader in term 2', outcome: null, event: bigint}, \
        {text: 'Write a=1', outcome: 'OK, revision 2', event: bigint}]";
    check(&mut screen, "steps()", rows).await;
}

#[wasm_bindgen_test]
async fn a_stage_has_details_only_after_it_has_passed() {
    let mut screen = Screen::mount(ETCD, &[]).await;
    check(&mut screen, "trail()", "null").await;
    check(&mut screen, "run('put a 1').then(({ok}) => ok)", "true").await;
    let last_stage = "trail().then((trail) => ({...trail, stages: trail.stages.slice(-1)}))";
    let passed = "{line: 'put a 1', request: bigint, outcome: 'acknowledged', stages: [\
        {stage: 'reply', passed: true, event: bigint, node: 'n1', index: bigint, term: bigint, revision: bigint}]}";
    check(&mut screen, last_stage, passed).await;

    // At the stage `record`, the write has an index and a term, but no response.
    let seek = "trail().then(({stages}) => quorarium.seek(stages[2].event))";
    check(&mut screen, seek, "undefined").await;
    let pending = "{line: 'put a 1', request: bigint, outcome: null, stages: [\
        {stage: 'reply', passed: false, event: null}]}";
    check(&mut screen, last_stage, pending).await;
}

#[wasm_bindgen_test]
async fn a_scenario_has_its_minutes_as_a_number() {
    serve("scenarios", GALLERY);
    let mut screen = Screen::mount(ETCD, &[]).await;
    let all = "[{name: 'challenge/five', title: 'Five', says: 'A larger cluster.', minutes: 3}]";
    check(&mut screen, "scenarios()", all).await;
}

#[wasm_bindgen_test]
async fn load_accepts_a_name_with_a_slash() {
    serve("scenarios", GALLERY);
    let mut screen = Screen::mount(ETCD, &[]).await;
    check(&mut screen, "load('challenge/five')", "undefined").await;
    check(&mut screen, "state().then(({nodes}) => nodes.length)", "5").await;
    check(&mut screen, "load('challenge/six')", "Error: there is no scenario `challenge/six`")
        .await;
}
