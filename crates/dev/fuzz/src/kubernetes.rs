//! A value that Kubernetes stores in etcd.

use std::sync::LazyLock;

use kubernetes::decode::{DecodeError, check, decode, decode_metadata};
use kubernetes::recovery::Manifest;
use kubernetes::{Object, changes, to_yaml};

/// The objects that an input is compared with.
static SEEDS: LazyLock<Vec<Object>> = LazyLock::new(|| {
    crate::seeds::of("kubernetes").iter().filter_map(|seed| decode(seed).ok()).collect()
});

/// Decodes a value in each way, and prints it in each form.
pub(crate) fn value(bytes: &[u8]) {
    let (decoded, checked, head) = (decode(bytes), check(bytes), decode_metadata(bytes));
    let is_protobuf = bytes.starts_with(b"k8s\0");
    // The check builds nothing, so it reaches the limits later.
    if is_protobuf && !matches!(decoded, Err(DecodeError::TooLarge | DecodeError::TooDeep)) {
        assert_eq!(checked.as_ref().err(), decoded.as_ref().err(), "the check finds the damage");
    }
    let Ok(object) = decoded else { return };
    assert_eq!(checked.as_deref(), Ok(object.api_version()), "an object passes the check");
    let head = head.expect("the metadata of an object can be decoded");
    assert_eq!(
        (head.api_version(), head.kind()),
        (object.api_version(), object.kind()),
        "its type"
    );
    compare(&object);
    let manifest = Manifest::of(&object).ok().map(|manifest| manifest.object);
    for form in [object.clone().masked(), object.at_revision(Some(2))].into_iter().chain(manifest) {
        let is_raw = |one: char| one.is_control() && !matches!(one, '\n' | '\t');
        assert!(!to_yaml(&form).contains(is_raw), "YAML escapes control characters");
    }
}

fn compare(object: &Object) {
    assert_eq!(changes(object, object, true), [], "an object equals itself");
    for seed in SEEDS.iter().filter(|seed| seed.kind() == object.kind()) {
        let (forward, back) = (changes(seed, object, true), changes(object, seed, false));
        assert_eq!(forward.len(), back.len(), "as many fields differ in each direction");
        let _ = object.writer(Some(seed));
    }
}
