//! Builds data directories entry by entry and row by row, in the formats of releases that the simulator does not
//! implement.

use std::collections::BTreeMap;

use bolt::Build;
use bytes::Bytes;
use etcd::membership::{
    Member, attributes, attributes_path, cluster_id, join_context, promote_context,
};
use etcd::mvcc::Revision;
use etcd::proto::etcdserverpb::{InternalRaftRequest, Metadata, Request as V2Request};
use etcd::proto::membership::{Attributes, ClusterMemberAttrSetRequest, ClusterVersionSetRequest};
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::PutRequest;
use etcd::wal::{Encoder, SegmentName, SnapshotMark};
use etcd_datadir::{DataDir, DataFile};
use prost::Message as _;
use raft::{ConfChange, ConfChangeType, Entry, EntryType, HardState};

const BUCKETS: [&str; 10] = [
    "alarm",
    "auth",
    "authRoles",
    "authUsers",
    "cluster",
    "key",
    "lease",
    "members",
    "members_removed",
    "meta",
];

/// A directory in the making. Its member is the first that was added; entries are of term 2.
#[derive(Debug, Clone, Default)]
pub(crate) struct HandmadeDirectory {
    entries: Vec<Entry>,
    rows: BTreeMap<(&'static str, Vec<u8>), Vec<u8>>,
    revision: i64,
    /// The entry before the first one of the log.
    pub(crate) begins_after: u64,
    /// The last entry that the database has; all if it is not given.
    pub(crate) applied: Option<u64>,
}

/// A member with one URL for each purpose.
pub(crate) fn member(id: u64, name: &str, is_learner: bool) -> Member {
    let url = |port: u64| vec![format!("http://{name}:{port}")];
    Member { id, name: name.into(), peer_urls: url(2380), client_urls: url(2379), is_learner }
}

impl HandmadeDirectory {
    /// Index of the last entry.
    pub(crate) fn last(&self) -> u64 {
        self.begins_after + self.entries.len() as u64
    }

    fn entry(&mut self, entry_type: EntryType, data: impl Into<Bytes>) {
        let index = self.last() + 1;
        self.entries.push(Entry { entry_type, term: 2, index, data: data.into() });
    }

    fn change(&mut self, change_type: ConfChangeType, node_id: u64, context: String) {
        let change = ConfChange { change_type, node_id, context: context.into(), id: 0 };
        self.entry(EntryType::ConfChange, change.encode());
    }

    pub(crate) fn request(&mut self, request: &InternalRaftRequest) {
        self.entry(EntryType::Normal, request.encode_to_vec());
    }

    pub(crate) fn row(
        &mut self,
        bucket: &'static str,
        key: impl Into<Vec<u8>>,
        value: impl Into<Vec<u8>>,
    ) {
        self.rows.insert((bucket, key.into()), value.into());
    }

    /// Adds a member, to the database too.
    pub(crate) fn add(&mut self, member: &Member) {
        let nameless = Member { name: String::new(), client_urls: Vec::new(), ..member.clone() };
        let is_learner = member.is_learner;
        let kind =
            if is_learner { ConfChangeType::AddLearnerNode } else { ConfChangeType::AddNode };
        self.change(kind, member.id, join_context(&nameless));
        self.row("members", format!("{:x}", member.id), join_context(member));
    }

    /// Promotes a learner, but not in the database: so do 3.5.1 to 3.5.19.
    pub(crate) fn promote(&mut self, id: u64) {
        self.change(ConfChangeType::AddNode, id, promote_context(id));
    }

    /// Gives a member another peer URL.
    pub(crate) fn update(&mut self, id: u64, url: &str) {
        let moved = Member { id, peer_urls: vec![url.into()], ..Member::default() };
        self.change(ConfChangeType::UpdateNode, id, join_context(&moved));
    }

    /// A member publishes its name and client URLs in the form of API 2.
    pub(crate) fn publish(&mut self, member: &Member) {
        self.api_2(&attributes_path(member.id), &attributes(&member.name, &member.client_urls));
    }

    /// A put of API 2.
    pub(crate) fn api_2(&mut self, path: &str, value: &str) {
        let (method, path, val) = ("PUT".into(), path.to_owned().into(), value.to_owned().into());
        let request = V2Request { id: 7, method, path, val, ..V2Request::default() };
        self.entry(EntryType::Normal, request.encode_to_vec());
    }

    /// The same in the form of 3.6.
    pub(crate) fn publish_as_36(&mut self, member: &Member) {
        let client_urls = member.client_urls.iter().map(|url| url.clone().into()).collect();
        let given = Attributes { name: member.name.clone().into(), client_urls };
        let set =
            ClusterMemberAttrSetRequest { member_id: member.id, member_attributes: Some(given) };
        let cluster_member_attr_set = Some(set);
        self.request(&InternalRaftRequest { cluster_member_attr_set, ..Default::default() });
    }

    /// The cluster agrees on a version, in the form of 3.6.
    pub(crate) fn version_as_36(&mut self, version: &str) {
        let cluster_version_set = Some(ClusterVersionSetRequest { ver: version.to_owned().into() });
        self.request(&InternalRaftRequest { cluster_version_set, ..Default::default() });
        self.row("cluster", "clusterVersion", version);
    }

    /// Puts a key that did not exist.
    pub(crate) fn put(&mut self, key: &str, value: impl Into<Bytes>) {
        let (key, value): (Bytes, Bytes) = (key.to_owned().into(), value.into());
        let put = Some(PutRequest { key: key.clone(), value: value.clone(), ..Default::default() });
        self.request(&InternalRaftRequest { put, ..Default::default() });
        self.revision = self.revision.max(1) + 1;
        let main = self.revision;
        let kv = KeyValue {
            key,
            value,
            create_revision: main,
            mod_revision: main,
            version: 1,
            lease: 0,
        };
        self.row("key", Revision::new(main, 0).to_bytes().to_vec(), kv.encode_to_vec());
    }

    /// The directory's files.
    pub(crate) fn files(&self) -> Vec<DataFile> {
        let wal = SegmentName {
            sequence: u64::from(self.begins_after > 0),
            first_index: if self.begins_after > 0 { self.begins_after + 1 } else { 0 },
        };
        let wal = format!("member/wal/{wal}");
        vec![
            DataFile::new("member/snap/db", self.database(), 0),
            DataFile::new(wal, self.log(), 64_000_000),
        ]
    }

    pub(crate) fn directory(&self) -> DataDir {
        DataDir::from_files(self.files()).unwrap()
    }

    fn own_id(&self) -> u64 {
        let added = self.entries.iter().filter(|entry| entry.entry_type == EntryType::ConfChange);
        added.map(|entry| ConfChange::decode(&entry.data).unwrap().node_id).next().unwrap_or(1)
    }

    fn log(&self) -> Vec<u8> {
        let (mut encoder, mut bytes) = (Encoder::new(0), Vec::new());
        let metadata =
            Metadata { node_id: self.own_id(), cluster_id: cluster_id(&[self.own_id()]) };
        encoder.crc_record(&mut bytes);
        encoder.metadata(&metadata.encode_to_vec().into(), &mut bytes);
        if self.begins_after == 0 {
            encoder.snapshot(&SnapshotMark::default(), &mut bytes);
        }
        for entry in &self.entries {
            encoder.entry(entry, &mut bytes);
        }
        if !self.entries.is_empty() {
            let state = HardState { term: 2, vote: self.own_id(), commit: self.last() };
            encoder.hard_state(&state, &mut bytes);
        }
        bytes
    }

    fn database(&self) -> Vec<u8> {
        let mut rows = self.rows.clone();
        let applied = self.applied.unwrap_or(self.last());
        rows.insert(("meta", b"consistent_index".to_vec()), applied.to_be_bytes().to_vec());
        let mut file = Vec::new();
        let mut build = Build::begin(&mut file);
        for bucket in BUCKETS {
            build.bucket(bucket.as_bytes()).unwrap();
            for ((_, key), value) in rows.iter().filter(|((of, _), _)| *of == bucket) {
                build.put(key, value).unwrap();
            }
        }
        build.finish().unwrap();
        file
    }
}
