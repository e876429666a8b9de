//! Writes the initial disk of a server whose log is given in the scenario.
//!
//! Each entry is a put whose key and value show its position and term, so the store reveals which entries were
//! committed. Every server starts at the highest term in any log. A majority has voted in that term, so no server may
//! be elected in it again.

use ::etcd::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use ::etcd::proto::rpc::PutRequest;
use ::etcd::server::{FOUNDATION, write_past};
use disk::Disk;
use prost::Message as _;
use raft::Entry;

use super::config::founder;
use crate::base::Node;
use crate::scenario::ClusterSpec;

/// Writes the disk of an initial member.
pub(super) fn write(spec: &ClusterSpec, node: Node, disk: &mut Disk) {
    let own = spec.logs.iter().find(|log| log.node == node);
    let terms = own.into_iter().flat_map(|log| &log.terms);
    let entries: Vec<Entry> = (1..).zip(terms).map(|(place, term)| entry(place, *term)).collect();
    let last = spec.logs.iter().filter_map(|log| log.term.as_ref().or(log.terms.last())).max();
    let term = last.map_or(FOUNDATION.term, |term| u64::from(*term));
    write_past(&founder(spec, node), disk, &entries, term).expect("a new disk works and has room");
}

fn entry(place: u32, term: u32) -> Entry {
    let put = PutRequest {
        key: format!("entry/{place:02}").into(),
        value: format!("term {term}").into(),
        ..PutRequest::default()
    };
    // The same entry has the same id in every log.
    let id = u64::from(term) << 32 | u64::from(place);
    let header = Some(RequestHeader { id, ..RequestHeader::default() });
    let request = InternalRaftRequest { header, put: Some(put), ..InternalRaftRequest::default() };
    let index = FOUNDATION.index + u64::from(place);
    let (data, term) = (request.encode_to_vec().into(), term.into());
    Entry { data, term, index, ..Entry::default() }
}
