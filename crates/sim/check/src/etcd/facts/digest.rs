//! Digests the key-values in a write's response: previous values and a transaction's reads.

use etcd::request::{KeyValue, OperationReply, Reply};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::read::Read;

/// A digest of a response's key-values, in order. `None` if the order is not determined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ResponseDigest(Option<u64>);

impl ResponseDigest {
    /// The digest of a response without key-values.
    pub(super) fn nothing() -> ResponseDigest {
        ResponseDigest(Some(0))
    }

    /// Computes the digest of an actual response.
    pub(crate) fn of(reply: &Reply) -> ResponseDigest {
        let mut digest = ResponseDigest::nothing();
        match reply {
            Reply::Put(reply) => digest.see_all(&reply.prev_kv),
            Reply::DeleteRange(reply) => digest.see_all(&reply.prev_kvs),
            Reply::Txn(reply) => digest.see_responses(&reply.responses),
            _ => {}
        }
        digest
    }

    pub(super) fn see(&mut self, kv: &KeyValue) {
        let KeyValue { key, create_revision, mod_revision, version, value, lease } = kv;
        let numbers = [*create_revision, *mod_revision, *version, *lease];
        let seen = |digest| {
            let digest = numbers
                .iter()
                .fold(digest, |digest, number| xxh3_64_with_seed(&number.to_le_bytes(), digest));
            xxh3_64_with_seed(value, xxh3_64_with_seed(key, digest))
        };
        self.0 = self.0.map(seen);
    }

    pub(super) fn see_all<'a>(&mut self, kvs: impl IntoIterator<Item = &'a KeyValue>) {
        kvs.into_iter().for_each(|kv| self.see(kv));
    }

    pub(super) fn see_number(&mut self, number: i64) {
        self.0 = self.0.map(|digest| xxh3_64_with_seed(&number.to_le_bytes(), digest));
    }

    /// Adds the expected result of a range.
    pub(super) fn see_read(&mut self, read: &Read<'_>) {
        read.kvs().for_each(|kv| self.see(&kv));
        self.see_number(2 * read.count + i64::from(read.more()));
        self.0 = self.0.filter(|_| !read.has_ties());
    }

    /// Whether a response's digest matches the expected digest.
    pub(crate) fn fits(self, expected: ResponseDigest) -> bool {
        expected.0.is_none() || self == expected
    }

    fn see_responses(&mut self, responses: &[OperationReply]) {
        for response in responses {
            match response {
                OperationReply::Range(reply) => {
                    self.see_all(&reply.kvs);
                    self.see_number(2 * reply.count + i64::from(reply.more));
                }
                OperationReply::Put(reply) => self.see_all(&reply.prev_kv),
                OperationReply::DeleteRange(reply) => {
                    self.see_all(&reply.prev_kvs);
                    self.see_number(reply.deleted);
                }
                OperationReply::Txn(reply) => self.see_responses(&reply.responses),
            }
        }
    }
}
