//! Values in each encoding of Kubernetes. Together they have every type of field that the decoder knows.

use prost::encoding::{WireType, encode_key, encode_varint};

const JSON: &str = r#"{"apiVersion":"shop.example/v1","kind":"Jar","metadata":{"name":"tea","annotations":{"a":"yes"}},
"spec":{"items":[{"name":"a","grams":1.5e3},{"name":"b","note":"one\n two\u00e9\n"}],"full":true,"lid":null}}"#;
const DEFINITION: &str = r#"{"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition","spec":{
"versions":[{"name":"v1"}],"additionalPrinterColumns":[{"JSONPath":".a"}],"conversion":{"webhookClientConfig":{}}}}"#;
const CBOR: &[u8] = b"\xd9\xd9\xf7\xa4\x4aapiVersion\x4fshop.example/v1\x64kind\x43Jar\x48metadata\xbf\x44name\x43tea\xff\
    \x44spec\x9f\xf9\x3e\x00\x38\x63\xf6\xf5\xd6\x41\xff\x82\x01\x02\xff";

pub(super) fn values() -> Vec<Vec<u8>> {
    let secret = [pair(2, "password", "fake"), bytes(3, "Opaque")];
    let ports = message(1, &[number(3, 80), message(4, &[number(1, 1), bytes(3, "http")])]);
    let service = message(2, &[ports, bytes(3, "10.0.0.7")]);
    let renewed = message(2, &[message(4, &[number(1, 86_400), number(2, 5000)])]);
    let extra = message(6, &[bytes(1, "scopes"), message(2, &[bytes(1, "a"), bytes(1, "b")])]);
    let unknown = message(2, &[bytes(1, "shop.example"), pair(2, "a", "b\n"), number(3, 443)]);
    vec![
        stored("batch/v1", "Job", &[message(2, &[message(6, &[pod_spec()])])]),
        stored("v1", "Secret", &secret),
        stored("v1", "Service", &[service]),
        stored("coordination.k8s.io/v1", "Lease", &[renewed]),
        stored("certificates.k8s.io/v1", "CertificateSigningRequest", &[message(2, &[extra])]),
        stored("shop.example/v1", "Route", &[unknown]),
        JSON.into(),
        DEFINITION.into(),
        CBOR.into(),
        b"k8s:enc:aescbc:v1:key-2026-01-02T03:04:05Z:\x01\xfe".into(),
    ]
}

/// Has merged fields, a quantity, a packed list, and a field of a later release.
fn pod_spec() -> Vec<u8> {
    let limit = message(2, &[message(2, &[message(2, &[bytes(1, "1Gi")])])]);
    let container = [bytes(1, "web"), bytes(3, "sh"), pair(7, "MODE", "010"), number(16, 1)];
    let fields = [
        message(1, &[bytes(1, "cache"), limit]),
        message(2, &container),
        message(2, &[bytes(1, "log")]),
        message(14, &[bytes(4, [7, 0x80, 1])]),
        bytes(99, "later"),
    ];
    message(2, &fields)
}

fn stored(api_version: &str, kind: &str, fields: &[Vec<u8>]) -> Vec<u8> {
    let time = |field| message(field, &[number(1, 1_767_225_600)]);
    let managed = [bytes(1, "kubectl"), time(4), message(7, &[bytes(1, r#"{"f:spec":{}}"#)])];
    let metadata = [bytes(1, "tea"), time(8), pair(12, "note", "a\n b\n"), message(17, &managed)];
    let object = [message(1, &metadata), fields.concat()];
    [b"k8s\0".into(), pair(1, api_version, kind), message(2, &object)].concat()
}

fn pair(field: u32, first: &str, second: &str) -> Vec<u8> {
    message(field, &[bytes(1, first), bytes(2, second)])
}

fn message(field: u32, fields: &[Vec<u8>]) -> Vec<u8> {
    bytes(field, fields.concat())
}

fn bytes(field: u32, content: impl AsRef<[u8]>) -> Vec<u8> {
    let mut encoded = Vec::new();
    prost::encoding::bytes::encode(field, &content.as_ref().to_vec(), &mut encoded);
    encoded
}

fn number(field: u32, value: u64) -> Vec<u8> {
    let mut encoded = Vec::new();
    encode_key(field, WireType::Varint, &mut encoded);
    encode_varint(value, &mut encoded);
    encoded
}
