//! Encodes transactions in ZooKeeper's format.

use super::{Create, CreateKind, DIGEST_VERSION, Logged, Txn};
use crate::acl::Acl;
use crate::jute::Writer;

/// Most transactions fit into this size.
const USUAL_BYTES: usize = 256;

impl Logged {
    /// Returns the payload of the transaction's log record.
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::with_capacity(USUAL_BYTES);
        let header = &self.header;
        writer.long(header.session).int(header.cxid).long(header.zxid.0).long(header.time);
        writer.int(self.txn.kind());
        self.txn.write(&mut writer);
        if let Some(digest) = self.digest {
            writer.int(DIGEST_VERSION).long(digest);
        }
        writer.into_bytes()
    }
}

impl Txn {
    fn write(&self, writer: &mut Writer) {
        match self {
            Txn::CreateSession { timeout_ms } => writer.int(*timeout_ms),
            Txn::CloseSession { paths: None } => writer,
            Txn::CloseSession { paths } => writer.vector(paths.as_deref(), |writer, path| {
                writer.string(path);
            }),
            Txn::Error { code } => writer.int(*code),
            Txn::Undone { record } => writer.raw(record),
            Txn::Create(create) => create.write(writer),
            Txn::Delete { path, .. } => writer.string(path),
            Txn::SetData { path, data, version, .. } => {
                writer.string(path).buffer(data.as_deref()).int(*version)
            }
            Txn::SetAcl { path, acl, version } => {
                writer.string(path).vector(acl.as_deref(), write_acl).int(*version)
            }
            Txn::Check { path, version } => writer.string(path).int(*version),
            Txn::Multi(operations) => writer.vector(Some(operations), |writer, operation| {
                let mut record = Writer::default();
                operation.write(&mut record);
                writer.int(operation.kind()).buffer(Some(record.as_bytes()));
            }),
        };
    }
}

impl Create {
    fn write<'a>(&self, writer: &'a mut Writer) -> &'a mut Writer {
        writer.string(&self.path).buffer(self.data.as_deref());
        writer.vector(self.acl.as_deref(), write_acl);
        match self.kind {
            CreateKind::Node { is_ephemeral } | CreateKind::WithStat { is_ephemeral } => {
                writer.bool(is_ephemeral).int(self.parent_cversion)
            }
            CreateKind::Container => writer.int(self.parent_cversion),
            CreateKind::Ttl { ms } => writer.int(self.parent_cversion).long(ms),
        }
    }
}

fn write_acl(writer: &mut Writer, acl: &Acl) {
    acl.write(writer);
}
