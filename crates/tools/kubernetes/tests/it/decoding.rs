//! Values in each encoding, damaged values, and the limits.

use kubernetes::decode::{
    DEPTH_MAX, DecodeError, FIELDS_MAX, VALUE_BYTES_MAX, check, decode, decode_metadata,
};
use kubernetes::recovery::Manifest;
use serde_json::{Value, json};

use crate::wire::{bytes, integer, message, metadata, stored};

fn json_of(value: &[u8]) -> Value {
    check(value).unwrap();
    decode(value).unwrap().json().clone()
}

fn deployment() -> Vec<u8> {
    let unavailable = message(1, &[integer(1, 1), integer(2, 0), bytes(3, "25%")]);
    let surge = message(2, &[integer(1, 0), integer(2, -1), bytes(3, "")]);
    let strategy = message(4, &[bytes(1, ""), message(2, &[unavailable, surge])]);
    let condition =
        message(6, &[bytes(1, "Available"), message(6, &[integer(1, 86_400)]), bytes(7, "")]);
    let spec = message(2, &[integer(1, 0), strategy, integer(5, 0), integer(7, 0)]);
    stored("apps/v1", "Deployment", &[metadata("web"), spec, message(3, &[condition])])
}

#[test]
fn empty_fields_are_kept_or_dropped_as_the_api_server_does() {
    let expected = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "web", "namespace": "shop" },
        "spec": {
            "replicas": 0, "selector": null,
            "strategy": { "rollingUpdate": { "maxUnavailable": "25%", "maxSurge": -1 } },
        },
        "status": {
            "conditions": [{ "type": "Available", "lastUpdateTime": "1970-01-02T00:00:00Z", "lastTransitionTime": null }],
        },
    });
    assert_eq!(json_of(&deployment()), expected);
    assert_eq!(decode_metadata(&deployment()).unwrap().json()["metadata"], expected["metadata"]);
}

#[test]
fn merged_fields_quantities_bytes_and_packed_lists_are_decoded() {
    let volume = message(
        1,
        &[bytes(1, "cache"), message(2, &[message(2, &[message(2, &[bytes(1, "1Gi")])])])],
    );
    let groups = message(14, &[bytes(4, [7, 0x80, 1]), integer(4, 9)]);
    let spec =
        &json_of(&stored("v1", "Pod", &[metadata("web"), message(2, &[volume, groups])]))["spec"];
    assert_eq!(spec["volumes"], json!([{ "name": "cache", "emptyDir": { "sizeLimit": "1Gi" } }]));
    assert_eq!(spec["securityContext"]["supplementalGroups"], json!([7, 128, 9]));
    let data =
        [message(2, &[bytes(1, "word"), bytes(2, b"\xff\x00")]), message(2, &[bytes(1, "empty")])];
    assert_eq!(
        json_of(&stored("v1", "Secret", &data))["data"],
        json!({ "word": "/wA=", "empty": "" })
    );
    let renewed = message(2, &[message(4, &[integer(1, 1), integer(2, 5000)])]);
    let lease = json_of(&stored("coordination.k8s.io/v1", "Lease", &[renewed]));
    assert_eq!(lease["spec"]["renewTime"], "1970-01-01T00:00:01.000005Z");
}

#[test]
fn unknown_kinds_and_fields_are_shown_by_number() {
    let spec = message(
        2,
        &[bytes(1, "shop.test"), integer(2, 443), integer(2, 80), bytes(3, b"\xff\xff")],
    );
    let route =
        decode(&stored("route.openshift.io/v1", "Route", &[metadata("web"), spec])).unwrap();
    assert_eq!(route.metadata("name"), "web");
    assert_eq!(
        route.json()["#2"],
        json!({ "#1": "shop.test", "#2": [443, 80], "#3": "base64://8=" })
    );
    let newer = decode(&stored("v1", "ConfigMap", &[metadata("web"), bytes(99, "soon")])).unwrap();
    assert!(newer.has_unknown_fields());
    assert_eq!(newer.json()["#99"], "soon");
    assert_eq!(Manifest::of(&newer).unwrap().object.json().get("#99"), None);
    assert_eq!(json_of(&stored("a.test/v1", "Odd", &[integer(1, 5)]))["#1"], 5);
}

#[test]
fn cbor_with_byte_strings_equals_the_json() {
    let cbor = b"\xd9\xd9\xf7\xa3\x4aapiVersion\x49a.test/v1\x64kind\x43Jar\x44spec\x9f\xf9\x3e\x00\x38\x63\xf6\xf5\xd6\x41\xff\xff";
    let text = br#" {"apiVersion":"a.test/v1","kind":"Jar","spec":[1.5,-100,null,true,"/w=="]}"#;
    assert_eq!(json_of(cbor), json_of(text));
    assert!(matches!(decode(&[&cbor[..], b"\n"].concat()), Err(DecodeError::Cbor(_))));
}

#[test]
fn a_damaged_value_is_an_error_that_names_the_place() {
    let error = |value: &[u8]| {
        assert_eq!(check(value).err(), decode(value).err());
        assert!(decode(value).unwrap_err().stops_api_server());
        decode(value).unwrap_err().to_string()
    };
    let pod = stored("v1", "Pod", &[message(1, &[bytes(1, "web"), integer(3, 4)])]);
    assert_eq!(error(&pod), "field metadata.namespace has wire type 0, expected 2");
    assert_eq!(error(&stored("v1", "Pod", &[bytes(2, b"\x0a\x05ab")])), "invalid protobuf in spec");
    // The newline that `etcdctl get --print-value-only` appends.
    assert_eq!(error(&[deployment(), vec![b'\n']].concat()), "invalid protobuf in runtime.Unknown");
    assert!(error(br#"{"apiVersion":"v1","kind":"#).starts_with("invalid JSON: EOF"));
    for other in [&b""[..], b"hello", b"{}", br#"{"apiVersion":1,"kind":2}"#] {
        assert_eq!(error(other), "the value is not a Kubernetes object");
    }
}

#[test]
fn no_cut_or_flipped_bit_causes_a_panic_and_the_check_agrees_with_the_decoder() {
    let value = deployment();
    let cut = (0..value.len()).map(|len| value[..len].to_vec());
    let flipped = (0..value.len() * 8).map(|bit| {
        let mut copy = value.clone();
        copy[bit / 8] ^= 1 << (bit % 8);
        copy
    });
    for damaged in cut.chain(flipped) {
        assert_eq!(check(&damaged).err(), decode(&damaged).err(), "{damaged:?}");
    }
}

#[test]
fn values_beyond_the_limits_are_refused_and_are_not_called_damaged() {
    let wrapped = |spec: String| {
        format!(r#"{{"apiVersion":"a.test/v1","kind":"Jar","spec":{spec}}}"#).into_bytes()
    };
    let nested = |depth: usize| wrapped(format!("{}{}", "[".repeat(depth), "]".repeat(depth)));
    assert!(decode(&nested(DEPTH_MAX - 1)).is_ok());
    assert!(decode(&wrapped(format!("\"{}\"", "[\\\",".repeat(FIELDS_MAX)))).is_ok());
    let refused = [
        (nested(100_000), DecodeError::TooDeep),
        ([b"\xd9\xd9\xf7".to_vec(), vec![0x81; 100_000]].concat(), DecodeError::TooDeep),
        (wrapped(format!("[{}0]", "0,".repeat(FIELDS_MAX))), DecodeError::TooLarge),
        (stored("v1", "Pod", &[bytes(2, bytes(2, "").repeat(FIELDS_MAX))]), DecodeError::TooLarge),
        (stored("v1", "ConfigMap", &[bytes(9, vec![0; VALUE_BYTES_MAX])]), DecodeError::TooLarge),
    ];
    for (value, expected) in refused {
        assert!(!expected.stops_api_server());
        assert_eq!(decode(&value), Err(expected));
    }
    let deep = (0..1000).fold(integer(1, 1), |inner, _| bytes(2, inner));
    assert!(decode(&stored("a.test/v1", "Odd", &[deep])).is_ok());
}

#[test]
fn a_number_keeps_its_last_digit() {
    let text = br#"{"apiVersion":"a.test/v1","kind":"Jar","spec":123456789.12345679}"#;
    assert_eq!(json_of(text)["spec"].to_string(), "123456789.12345679");
}

#[test]
fn the_check_and_the_metadata_accept_what_the_decoder_accepts() {
    let twice = br#"{"apiVersion":"a.test/v1","kind":"Jar","kind":"Odd"}"#;
    for value in [twice.to_vec(), stored("a.test/v1", "Odd", &[integer(1, 5)])] {
        assert_eq!(json_of(&value)["kind"], "Odd");
        assert_eq!(decode_metadata(&value).unwrap().kind(), "Odd");
    }
    assert_eq!(check(br#"{"apiVersion":"v1","kind":""}"#), Err(DecodeError::NotAnObject));
}
