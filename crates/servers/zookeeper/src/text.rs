//! Formats node data and transactions as single lines of text.

use std::fmt;

use files::report::JavaDate;
use phrase::{Phrase, say};

use crate::txn::{Create, CreateKind, Txn};
use crate::{Acl, ClientStat, Number};

/// Characters of data that are shown.
const SHOWN_MAX: usize = 60;
/// Maximum length of a transaction's summary.
const SUMMARY_BYTES_MAX: usize = 1000;

/// Displays node data: text in quotes, or a hexadecimal prefix for binary data.
#[derive(Debug, Clone, Copy)]
pub struct Data<'a>(pub Option<&'a [u8]>);

impl fmt::Display for Data<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Data(Some(bytes)) = self else { return f.write_str("null") };
        let text = std::str::from_utf8(bytes).ok();
        let shown_len = if let Some(text) = text.filter(|text| !text.chars().any(is_unreadable)) {
            let shown: String = text.chars().take(SHOWN_MAX).collect();
            write!(f, "{shown:?}")?;
            shown.len()
        } else {
            let shown = &bytes[..bytes.len().min(SHOWN_MAX / 2)];
            f.write_str("0x")?;
            shown.iter().try_for_each(|byte| write!(f, "{byte:02x}"))?;
            shown.len()
        };
        if shown_len < bytes.len() { write!(f, "… {} bytes", bytes.len()) } else { Ok(()) }
    }
}

/// Newlines and tabs count as text.
fn is_unreadable(char: char) -> bool {
    char.is_control() && !matches!(char, '\n' | '\r' | '\t')
}

/// As zkCli's `stat` prints it.
impl fmt::Display for ClientStat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "cZxid = {}\nctime = {}\nmZxid = {}\nmtime = {}\npZxid = {}\ncversion = {}\ndataVersion = {}\n\
             aclVersion = {}\nephemeralOwner = {:#x}\ndataLength = {}\nnumChildren = {}",
            self.czxid,
            JavaDate(self.ctime),
            self.mzxid,
            JavaDate(self.mtime),
            self.pzxid,
            self.cversion,
            self.version,
            self.aversion,
            self.ephemeral_owner,
            self.data_length,
            self.num_children
        )
    }
}

/// Omits the session: `create /app "world" ephemeral`.
impl Txn {
    /// Returns the text, truncated. A `closeSession` may list thousands of nodes.
    pub fn summary(&self) -> Phrase {
        let text = self.to_string();
        let length = text.len();
        if length <= SUMMARY_BYTES_MAX {
            return text.into();
        }
        say!("{}… {length} bytes", &text[..text.floor_char_boundary(SUMMARY_BYTES_MAX)])
    }
}

impl fmt::Display for Txn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())?;
        match self {
            Txn::CreateSession { timeout_ms } => write!(f, " timeout {timeout_ms} ms"),
            Txn::CloseSession { paths } => {
                paths.iter().flatten().try_for_each(|path| write!(f, " {path:?}"))
            }
            Txn::Error { code } => write!(f, " {}", Number(*code)),
            Txn::Create(create) => create.fmt(f),
            Txn::Delete { path, .. } => write!(f, " {path:?}"),
            Txn::SetData { path, data, version, .. } => {
                write!(f, " {path:?} {} version {version}", Data(data.as_deref()))
            }
            Txn::SetAcl { path, acl, version } => {
                write!(f, " {path:?} {} version {version}", Acls(acl.as_deref()))
            }
            Txn::Check { path, version } => write!(f, " {path:?} version {version}"),
            Txn::Multi(operations) => operations
                .iter()
                .enumerate()
                .try_for_each(|(at, one)| write!(f, "{}{one}", if at == 0 { " " } else { "; " })),
            Txn::Undone { .. } => f.write_str(" 0 (undone)"),
        }
    }
}

impl fmt::Display for Create {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Create { path, data, acl, kind, .. } = self;
        write!(f, " {path:?} {}", Data(data.as_deref()))?;
        match kind {
            CreateKind::Node { is_ephemeral: true }
            | CreateKind::WithStat { is_ephemeral: true } => f.write_str(" ephemeral")?,
            CreateKind::Ttl { ms } => write!(f, " ttl {ms} ms")?,
            CreateKind::Node { .. } | CreateKind::WithStat { .. } | CreateKind::Container => {}
        }
        let is_open = acl.as_ref().is_none_or(|acl| *acl == [Acl::world(Acl::ALL)]);
        if is_open { Ok(()) } else { write!(f, " {}", Acls(acl.as_deref())) }
    }
}

/// Displays an ACL in zkCli's syntax. Null is the open ACL.
#[derive(Debug, Clone, Copy)]
pub struct Acls<'a>(pub Option<&'a [Acl]>);

impl fmt::Display for Acls<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let open = [Acl::world(Acl::ALL)];
        let acls = self.0.unwrap_or(&open).iter().enumerate();
        acls.into_iter()
            .try_for_each(|(at, acl)| write!(f, "{}{acl}", if at == 0 { "" } else { "," }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_shown_as_text_and_other_bytes_are_not() {
        let shown = |bytes: &[u8]| Data(Some(bytes)).to_string();
        assert_eq!(shown(b"a\n\xc3\xa4"), "\"a\\nä\"");
        assert_eq!(shown(b"\0\xff"), "0x00ff");
        assert_eq!(shown(&[b'x'; 61]), format!("\"{}\"… 61 bytes", "x".repeat(60)));
        assert_eq!(Data(None).to_string(), "null");
    }

    #[test]
    fn a_transaction_is_one_line() {
        let create = Txn::Create(Create {
            path: "/a\nb".into(),
            data: None,
            acl: Some(vec![Acl::world(Acl::READ)]),
            kind: CreateKind::Node { is_ephemeral: true },
            parent_cversion: 1,
        });
        let multi = Txn::Multi(vec![create, Txn::Error { code: -110 }]);
        let line = "multi create \"/a\\nb\" null ephemeral world:anyone:r; error -110 (NodeExists)";
        assert_eq!(multi.to_string(), line);
    }
}
