//! The name and URLs that a stand-in shows in member lists.
//!
//! The simulated servers always have the names and URLs `n1`, `n2` and so on, so that a recording replays anywhere.
//! Clients take their endpoints from the member list, so responses must show the real URLs instead.

use etcd::request::Reply;
use sim::scenario::Node;

/// The values of `--name`, `--initial-advertise-peer-urls` and `--advertise-client-urls`.
#[derive(Clone, Debug, Default)]
pub struct Advertised {
    /// The first server's name.
    pub name: String,
    /// The first server's peer URLs.
    pub peer_urls: Vec<String>,
    /// The client URLs of every server.
    pub client_urls: Vec<String>,
}

impl Advertised {
    /// Rewrites the members in a reply. A member that has not started has no client URLs, and stays as it is.
    pub(crate) fn apply(&self, reply: &mut Reply) {
        let members = if let Reply::MemberList(list) = reply {
            &mut list.members
        } else if let Reply::MemberChange(change) = reply {
            &mut change.members
        } else {
            return;
        };
        for member in members.iter_mut().filter(|member| !member.client_urls.is_empty()) {
            member.client_urls.clone_from(&self.client_urls);
            if member.name == Node(1).to_string() {
                member.name.clone_from(&self.name);
                member.peer_urls.clone_from(&self.peer_urls);
            }
        }
    }
}
