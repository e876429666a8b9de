//! Keeps Kubernetes Secrets, passwords, password hashes and tokens out of reports, which people paste into issues.
//!
//! Damage moves the boundaries between fields. A Secret is therefore recognized by its key or by its value, and a name
//! is cut where a value seems to start. Keys, user names and the values of other keys are not masked.
//!
//! [`may_be_secret`] decides which values are masked. `pieces` applies that to records and pages, and `search` to bytes
//! that cannot be decoded.

mod pieces;
mod search;

pub use files::report::HIDDEN;
pub use pieces::{has_secret, mask_page, mask_record, mask_snap};
pub use search::secrets_in_file;

use std::borrow::Cow;

use bytes::Bytes;
use etcd::hex::hex;
use etcd::proto::LoggedRequest;
use etcd::proto::etcdserverpb::{InternalRaftRequest, Request as V2Request};
use etcd::proto::rpc::compare::TargetUnion;
use etcd::proto::rpc::request_op::Request as Operation;
use etcd::proto::rpc::{PutRequest, TxnRequest};
use etcd::proto::usual::lent;

const SECRETS_PATH: &[u8] = b"/secrets/";
/// The kind of a Secret in protobuf and in JSON.
const SECRET_KINDS: [&[u8]; 2] = [b"\x02v1\x12\x06Secret", br#""kind":"Secret""#];
/// How a Kubernetes object and a bcrypt hash start.
const VALUE_STARTS: [&[u8]; 4] = [b"k8s\0", br#"{"kind":""#, br#"{"apiVersion":""#, b"$2a$"];
/// Where the v2 store keeps users and their password hashes.
const V2_USERS: &[u8] = b"/2/users/";
/// The protobuf tag of the key in a `KeyValue`.
const KEY_TAG: u8 = 0x0a;
/// The length of a revision with a tombstone mark.
const REVISION_BYTES: usize = 18;

/// Whether a key has the form `PREFIX/secrets/NAMESPACE/NAME`. The key of a custom resource that is also named
/// `secrets` has the resource's group, with a dot, after the prefix.
pub fn is_secret_key(key: &[u8]) -> bool {
    let mut parts = key.rsplit(|byte| *byte == b'/').filter(|part| !part.is_empty()).skip(2);
    let is_named = parts.next() == Some(b"secrets");
    let has_group = parts.next().is_some_and(|part| part.contains(&b'.')) && parts.next().is_some();
    is_named && !has_group
}

/// Whether a value that is not decoded may be a Secret. Either the key or the value may be damaged.
pub fn may_be_secret(key: &[u8], value: &[u8]) -> bool {
    find(key, SECRETS_PATH).is_some() || SECRET_KINDS.iter().any(|kind| find(value, kind).is_some())
}

/// Like [`may_be_secret`], for a key and a value whose control characters are escaped for display.
pub fn text_may_be_secret(key: &str, value: &str) -> bool {
    may_be_secret(key.as_bytes(), b"")
        || SECRET_KINDS.iter().any(|kind| value.contains(&files::report::excerpt(kind)))
}

/// Cuts a key or name that includes a value, as after damage to a protobuf tag or length.
pub fn without_value(name: &[u8]) -> &[u8] {
    // This runs for every revision of a database, and nearly all keys are plain text.
    if !name.iter().any(|byte| byte.is_ascii_control() || matches!(byte, b'{' | b'$')) {
        return name;
    }
    let value = VALUE_STARTS.iter().filter_map(|start| find(name, start));
    // The key of a Secret has no control characters, and the tag of the next field is a control character.
    let next_field = find(name, SECRETS_PATH)
        .and_then(|at| Some(at + name[at..].iter().position(u8::is_ascii_control)?));
    &name[..value.chain(next_field).min().unwrap_or(name.len())]
}

/// Returns the key to show for a row of the bucket `key`. One flipped bit turns the tag of the value into a second key
/// field, which replaces the first when the row is decoded. The row of a Secret keeps its first key.
pub fn key_of_row<'a>(row: &'a [u8], decoded: &'a [u8]) -> &'a [u8] {
    let first = lent(row, KEY_TAG).map(|(first, _)| first);
    first.filter(|first| *first != decoded && may_be_secret(first, b"")).unwrap_or(decoded)
}

/// Replaces the value that damage has joined to a key or name, if any, with [`HIDDEN`].
pub fn masked_name(name: &[u8]) -> Cow<'_, [u8]> {
    let kept = without_value(name);
    if kept.len() < name.len() { [kept, HIDDEN.as_bytes()].concat().into() } else { name.into() }
}

/// Like [`masked_name`], for a name or version that is shown as text. A wrong size can extend it over whole pages.
pub fn masked_text(name: &[u8]) -> String {
    String::from_utf8_lossy(&masked_name(name)).into_owned()
}

/// Formats in hexadecimal what should be a revision or a counter. If its element is damaged, the bytes may come from
/// any value on the page. They are shown only if they start like a big-endian counter, with at most one wrong byte.
#[expect(clippy::naive_bytecount, reason = "four bytes")]
pub fn masked_number(bytes: &[u8]) -> String {
    let is_number = bytes.len() < 4 || bytes[..4].iter().filter(|byte| **byte == 0).count() >= 3;
    let shown = if is_number { bytes.len().min(REVISION_BYTES) } else { 0 };
    let rest = if shown < bytes.len() { HIDDEN } else { "" };
    format!("{}{rest}", hex(&bytes[..shown]))
}

/// Replaces the Secrets, passwords and tokens in a request. Returns the bytes that it has removed.
pub fn mask_request(request: &mut LoggedRequest) -> Vec<Bytes> {
    let mut removed = Vec::new();
    match request {
        LoggedRequest::Empty => {}
        LoggedRequest::V2(request) => mask_v2(request, &mut removed),
        LoggedRequest::V3(request) => {
            request.v2.iter_mut().for_each(|v2| mask_v2(v2, &mut removed));
            request.put.iter_mut().for_each(|put| mask_put(put, &mut removed));
            request.txn.iter_mut().for_each(|txn| mask_txn(txn, &mut removed));
            mask_credentials(request, &mut removed);
        }
    }
    removed
}

fn mask_credentials(request: &mut InternalRaftRequest, removed: &mut Vec<Bytes>) {
    if let Some(login) = &mut request.authenticate {
        hide(&mut login.password, removed);
        hide(&mut login.simple_token, removed);
    }
    if let Some(user) = &mut request.auth_user_add {
        hide(&mut user.password, removed);
        hide(&mut user.hashed_password, removed);
    }
    if let Some(user) = &mut request.auth_user_change_password {
        hide(&mut user.password, removed);
        hide(&mut user.hashed_password, removed);
    }
}

fn mask_v2(request: &mut V2Request, removed: &mut Vec<Bytes>) {
    for value in [&mut request.val, &mut request.prev_value] {
        if request.path.starts_with(V2_USERS) || may_be_secret(&request.path, value) {
            hide(value, removed);
        }
    }
}

/// The decoder limits how deep transactions nest.
fn mask_txn(txn: &mut TxnRequest, removed: &mut Vec<Bytes>) {
    for compare in &mut txn.compare {
        if let Some(TargetUnion::Value(value)) = &mut compare.target_union {
            mask_pair(&mut compare.key, value, removed);
        }
    }
    for operation in txn.success.iter_mut().chain(&mut txn.failure) {
        match &mut operation.request {
            Some(Operation::RequestPut(put)) => mask_put(put, removed),
            Some(Operation::RequestTxn(nested)) => mask_txn(nested, removed),
            Some(Operation::RequestRange(_) | Operation::RequestDeleteRange(_)) | None => {}
        }
    }
}

fn mask_put(put: &mut PutRequest, removed: &mut Vec<Bytes>) {
    mask_pair(&mut put.key, &mut put.value, removed);
}

fn mask_pair(key: &mut Bytes, value: &mut Bytes, removed: &mut Vec<Bytes>) {
    if may_be_secret(key, value) {
        hide(value, removed);
    }
    if let Cow::Owned(masked) = masked_name(key) {
        removed.push(key.slice(without_value(key).len()..));
        *key = masked.into();
    }
}

/// An empty field stays empty, so that it is still omitted from the text.
fn hide(field: &mut Bytes, removed: &mut Vec<Bytes>) {
    if !field.is_empty() {
        removed.push(std::mem::replace(field, Bytes::from_static(HIDDEN.as_bytes())));
    }
}

fn find(bytes: &[u8], part: &[u8]) -> Option<usize> {
    bytes.windows(part.len()).position(|window| window[0] == part[0] && window == part)
}

#[cfg(test)]
mod tests {
    use etcd::proto::rpc::{
        AuthUserAddRequest, AuthUserChangePasswordRequest, Compare, InternalAuthenticateRequest,
        RequestOp,
    };

    use super::*;

    const MARKER: Bytes = Bytes::from_static(b"marker");
    const KEY: Bytes = Bytes::from_static(b"/registry/secrets/shop/login");

    fn masked(mut request: LoggedRequest) -> String {
        assert!(request.to_string().contains("marker"), "{request}");
        mask_request(&mut request);
        request.to_string()
    }

    fn v3(fill: impl FnOnce(&mut InternalRaftRequest)) -> LoggedRequest {
        let mut request = Box::default();
        fill(&mut request);
        LoggedRequest::V3(request)
    }

    #[test]
    fn credentials_are_masked_and_user_names_stay() {
        let name = || Bytes::from("root");
        let (password, hashed_password, simple_token) = (MARKER, MARKER, MARKER);
        let add = AuthUserAddRequest { name: name(), password, options: None, hashed_password };
        let change = AuthUserChangePasswordRequest {
            name: name(),
            password: MARKER,
            hashed_password: MARKER,
        };
        let login =
            InternalAuthenticateRequest { name: name(), password: Bytes::new(), simple_token };
        let both = r#"<name:"root" password:"(hidden)" hashedPassword:"(hidden)" > "#;
        assert_eq!(masked(v3(|it| it.auth_user_add = Some(add))), format!("auth_user_add:{both}"));
        assert_eq!(
            masked(v3(|it| it.auth_user_change_password = Some(change))),
            format!("auth_user_change_password:{both}")
        );
        assert_eq!(
            masked(v3(|it| it.authenticate = Some(login))),
            r#"authenticate:<name:"root" simple_token:"(hidden)" > "#
        );
    }

    #[test]
    fn transactions_are_masked_in_comparisons_and_nested_branches() {
        let put = |key, value| RequestOp {
            request: Some(Operation::RequestPut(PutRequest {
                key,
                value,
                ..PutRequest::default()
            })),
        };
        let failure = vec![put("moved".into(), r#"{"kind":"Secret","data":"marker"}"#.into())];
        let nested = Operation::RequestTxn(TxnRequest { failure, ..TxnRequest::default() });
        let target_union = Some(TargetUnion::Value(MARKER));
        let txn = TxnRequest {
            compare: vec![Compare { key: KEY, target_union, ..Compare::default() }],
            success: vec![put(KEY, MARKER), put("other".into(), "visible".into())],
            failure: vec![RequestOp { request: Some(nested) }],
        };
        let text = masked(v3(|it| it.txn = Some(txn)));
        assert_eq!(text.matches(HIDDEN).count(), 3, "{text}");
        assert!(!text.contains("marker") && text.contains("visible"), "{text}");
    }

    #[test]
    fn v2_users_and_secrets_are_masked() {
        for path in ["/2/users/root", "/1/registry/secrets/shop/login"] {
            let request = V2Request {
                method: "PUT".into(),
                path: path.into(),
                val: MARKER,
                ..V2Request::default()
            };
            let text = masked(LoggedRequest::V2(Box::new(request)));
            assert_eq!(text, format!(r#"method=PUT path="{path}" val="(hidden)""#));
        }
    }

    #[test]
    fn secret_keys_are_recognized_under_any_prefix() {
        for (key, is_secret) in [
            ("/registry/secrets/shop/login", true),
            ("/kubernetes.io/secrets/shop/login", true),
            ("/clusters/one/secrets/secrets/login", true),
            ("/registry/configmaps/secrets/login", false),
            ("/registry/vault.test/secrets/shop/login", false),
            ("/registry/secrets", false),
        ] {
            assert_eq!(is_secret_key(key.as_bytes()), is_secret, "{key}");
        }
    }

    #[test]
    fn names_and_numbers_end_where_a_value_starts() {
        assert_eq!(masked_text(b"/r/secrets/a/b\x10\x02*marker"), "/r/secrets/a/b(hidden)");
        assert_eq!(masked_text(b"root\x12<$2a$10$marker"), "root\x12<(hidden)");
        assert_eq!(masked_text(b"k8s\0marker"), HIDDEN);
        assert_eq!(masked_text(b"binary\0key"), "binary\0key");
        assert_eq!(masked_number(b"\x80\0\0\0\x07"), "8000000007");
        assert_eq!(masked_number(b"marker"), HIDDEN);
        assert_eq!(masked_number(&[0; 40]), "00".repeat(REVISION_BYTES) + HIDDEN);
    }
}
