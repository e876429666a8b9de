//! The members that `--initial-cluster` lists, for a server's first start and for a restore.
//!
//! Source: etcd release-3.5, `server/config/config.go` (`VerifyBootstrap`), and the observed messages of 3.5.30.

use super::{Flags, Url};
use crate::membership::{self, Member};

/// The members of a new cluster, as one of them sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitialCluster {
    /// The members, sorted by ID.
    pub members: Vec<Member>,
    /// The ID of the member that `--name` names.
    pub own_id: u64,
}

impl InitialCluster {
    /// Reads `--name`, `--initial-cluster`, `--initial-cluster-token` and `--initial-advertise-peer-urls`. The error
    /// is etcd's message.
    pub fn of(flags: &Flags) -> Result<InitialCluster, String> {
        let (name, mut advertised) =
            (flags.text("name"), flags.list("initial-advertise-peer-urls"));
        ordered::sort_by(&mut advertised, Ord::cmp);
        let mut listed = flags.list("initial-cluster");
        if listed.is_empty() {
            listed = advertised.iter().map(|url| format!("{name}={url}")).collect();
        }
        let members = members(&listed, &flags.text("initial-cluster-token"))?;
        let own = members.iter().find(|member| member.name == name).ok_or_else(|| {
            format!("couldn't find local name {name:?} in the initial cluster configuration")
        })?;
        if own.peer_urls != advertised {
            let (listed, advertised) = (own.peer_urls.join(","), advertised.join(","));
            return Err(format!(
                "--initial-cluster has {name}={listed} but missing from --initial-advertise-peer-urls={advertised} \
                 (resolved urls: {advertised:?} != {listed:?})"
            ));
        }
        Ok(InitialCluster { own_id: own.id, members })
    }

    /// Returns the ID of the cluster that these members form.
    pub fn cluster_id(&self) -> u64 {
        membership::cluster_id(&self.members.iter().map(|member| member.id).collect::<Vec<_>>())
    }
}

fn members(listed: &[String], token: &str) -> Result<Vec<Member>, String> {
    let mut members: Vec<Member> = Vec::new();
    for entry in listed {
        let (name, url) = entry.split_once('=').unwrap_or((entry, ""));
        Url::parse(url)?;
        if members.iter().any(|member| member.peer_urls.iter().any(|known| known == url)) {
            return Err(format!("initial cluster {} has duplicate url", listed.join(",")));
        }
        let (name, peer_urls) = (name.to_owned(), vec![url.to_owned()]);
        match members.iter_mut().find(|member| member.name == name) {
            Some(member) => member.peer_urls.extend(peer_urls),
            None => members.push(Member { name, peer_urls, ..Member::default() }),
        }
    }
    for member in &mut members {
        ordered::sort_by(&mut member.peer_urls, Ord::cmp);
        member.id = membership::member_id(&member.peer_urls, token);
    }
    ordered::sort_by_key(&mut members, |member| member.id);
    Ok(members)
}
