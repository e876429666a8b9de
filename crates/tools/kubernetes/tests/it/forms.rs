//! YAML, masked Secrets and differences between versions.

use kubernetes::decode::decode;
use kubernetes::{HIDDEN, Object, changes, to_yaml};
use serde_json::{Value, json};

pub(crate) fn object(api_version: &str, kind: &str, mut fields: Value) -> Object {
    (fields["apiVersion"], fields["kind"]) = (api_version.into(), kind.into());
    decode(fields.to_string().as_bytes()).unwrap()
}

#[test]
fn strings_that_yaml_would_read_as_something_else_are_quoted() {
    let ambiguous = [
        "yes",
        "No",
        "on",
        "y",
        "N",
        "~",
        "null",
        "true",
        "",
        "010",
        "0x1f",
        "0o7",
        "0b1",
        "1e3",
        "1_000",
        "+1",
        ".5",
        "1.0",
        ".inf",
        "2026-01-02",
        "<<",
        " lead",
        "trail ",
        "- a",
        "a: b",
        "a #b",
        "*a",
        "&a",
        "!a",
        "@a",
        "{a}",
        "[a]",
        "---",
    ];
    for text in ambiguous {
        let (as_value, as_key) = (to_yaml(&json!({ "k": text })), to_yaml(&json!({ text: 1 })));
        assert!(as_value[3..].starts_with(['"', '\'']), "{as_value}");
        assert!(as_key.starts_with(['"', '\'']), "{as_key}");
    }
}

#[test]
fn yaml_is_laid_out_as_kubectl_does_and_has_no_raw_control_characters() {
    let long = "word ".repeat(40) + "end";
    let value = json!({ "items": [{ "a": 1, "b": [] }], "long": long, "text": "one\n  two\n", "z": "x\n\u{1b}[2J\u{9b}" });
    let expected = format!("items:\n- a: 1\n  b: []\nlong: {long}\ntext: |\n  one\n    two\n");
    let yaml = to_yaml(&value);
    assert!(yaml.starts_with(&expected), "{yaml}");
    assert!(!yaml.contains(['\u{1b}', '\u{9b}']), "{yaml:?}");
}

#[test]
fn a_secret_is_masked_in_its_data_its_annotations_and_its_differences() {
    let secret = |word: &str| {
        let annotations = json!({ "kubectl.kubernetes.io/last-applied-configuration": word });
        let metadata = json!({ "name": "login", "annotations": annotations });
        object(
            "v1",
            "Secret",
            json!({ "metadata": metadata, "data": { "word": word }, "type": "Opaque" }),
        )
    };
    let masked = secret("c2VjcmV0").masked();
    assert_eq!(
        (&masked.json()["data"]["word"], masked.metadata("name")),
        (&json!(HIDDEN), "login")
    );
    assert!(!to_yaml(&masked).contains("c2VjcmV0"));
    let bare = object("v1", "Secret", json!({}));
    for before in [secret("b2xk"), bare] {
        let shown = |is_shown| format!("{:?}", changes(&before, &secret("c2VjcmV0"), is_shown));
        assert!(
            shown(false).contains("data.word")
                && !shown(false).contains("c2VjcmV0")
                && !shown(false).contains("b2xk")
        );
        assert!(shown(true).contains("c2VjcmV0"));
    }
}

#[test]
fn differences_name_fields_and_match_list_items_by_name() {
    let pod = |spec: Value| object("v1", "Pod", json!({ "spec": spec }));
    let paths = |before: Value, after: Value| -> Vec<String> {
        changes(&pod(before), &pod(after), false).into_iter().map(|change| change.path).collect()
    };
    let (web, log) =
        (|image: u8| json!({ "name": "web", "image": image }), json!({ "name": "log" }));
    assert_eq!(
        paths(json!({ "c": [web(1)] }), json!({ "c": [log, web(2)] })),
        ["spec.c[web].image", "spec.c[log].name"]
    );
    assert_eq!(paths(json!({ "c": [web(1), log] }), json!({ "c": [log, web(1)] })), ["spec.c"]);
    assert_eq!(
        paths(json!({ "args": [1, 2] }), json!({ "args": [1], "a.b": {} })),
        ["spec[\"a.b\"]", "spec.args[1]"]
    );
    assert_eq!(paths(json!({ "a": { "b": 1 } }), json!({ "a": 1 })), ["spec.a"]);
}

#[test]
fn writer_is_named_only_if_an_entry_records_the_write() {
    let version = |entries: &[&Value], deletion: Option<&str>| {
        object(
            "v1",
            "Pod",
            json!({ "metadata": { "managedFields": entries, "deletionTimestamp": deletion } }),
        )
    };
    let writer = |after: &Object, before| after.writer(before).map(|it| (it.manager, it.time));
    let creator =
        json!({ "manager": "creator", "time": "1", "fieldsV1": { "f:a": {}, "f:b": {} } });
    let (created, marked) = (version(&[&creator], None), version(&[&creator], Some("2")));
    assert_eq!(writer(&created, None), Some(("creator".into(), "1".into())));
    assert_eq!(writer(&marked, Some(&created)), None);
    assert_eq!(writer(&marked, None), None, "the earlier versions are compacted");
    let reduced = json!({ "manager": "creator", "time": "1", "fieldsV1": { "f:a": {} } });
    assert_eq!(
        writer(&version(&[&reduced], None), Some(&created)),
        None,
        "anyone can remove a field"
    );
    let stopped = version(&[&creator, &json!({ "manager": "kubelet", "time": "3" })], Some("2"));
    assert_eq!(writer(&stopped, Some(&marked)), Some(("kubelet".into(), "3".into())));
    let scaled = version(&[&reduced, &json!({ "manager": "scaler" })], None);
    assert_eq!(writer(&scaled, Some(&created)), Some(("scaler".into(), String::new())));
}
