//! Formats keys, changes and members for violation messages, in etcd's terms instead of Rust's debug format.

use etcd::request::KeyValue;
use phrase::{Phrase, say};
use raft::ConfState;

use super::facts::shadow::Shadows;

/// `a=1 (created at 2, modified at 5, version 3)`.
pub(super) fn pair(kv: &KeyValue) -> Phrase {
    let (key, value) = (String::from_utf8_lossy(&kv.key), String::from_utf8_lossy(&kv.value));
    let KeyValue { create_revision, mod_revision, version, .. } = kv;
    say!(
        "{key}={value} (created at {create_revision}, modified at {mod_revision}, version {version})"
    )
}

/// Formats like `pair`, or returns `no value`.
pub(super) fn value(kv: Option<&KeyValue>) -> Phrase {
    kv.map_or_else(|| say!("in a violation" => "no value"), pair)
}

/// `the deletion of a at revision 3`.
pub(super) fn change(revision: i64, key: &[u8], is_put: bool) -> Phrase {
    let key = String::from_utf8_lossy(key);
    if is_put {
        say!("the put of {key} at revision {revision}")
    } else {
        say!("the deletion of {key} at revision {revision}")
    }
}

/// `voters n1 n2 n3, learners n4`. A member that is no longer on any machine is shown by its ID.
pub(super) fn members(shadows: &Shadows, conf: &ConfState) -> Phrase {
    let name = |id: &u64| match shadows.of_member(*id) {
        Some(shadow) => shadow.node.to_string(),
        None => format!("{id:x}"),
    };
    let names =
        |ids: &[u64]| (!ids.is_empty()).then(|| ids.iter().map(name).collect::<Vec<_>>().join(" "));
    let lists = [
        names(&conf.voters).map(|names| say!("voters {names}")),
        names(&conf.voters_outgoing).map(|names| say!("members" => "outgoing {names}")),
        names(&conf.learners).map(|names| say!("learners {names}")),
        names(&conf.learners_next).map(|names| say!("next learners {names}")),
    ];
    Phrase::list(lists.into_iter().flatten())
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::scenario::ClusterSpec;

    use super::*;

    #[test]
    fn members_go_by_the_names_of_their_machines() {
        let shadows = Shadows::new(World::new(ClusterSpec::default()).machines());
        let ids: Vec<u64> = shadows.iter().map(|shadow| shadow.member_id).collect();
        let conf = ConfState { voters: ids, learners: vec![0xabc], ..ConfState::default() };
        assert_eq!(members(&shadows, &conf), "voters n1 n2 n3, learners abc");
    }
}
