//! The scenarios that fresh sessions begin with, by the names with which the page asks for them.

/// That of a new visitor.
pub const FIRST: &str = include_str!("../../../../www/scenarios/first-visit.scn");

/// An ensemble that is slow enough at ×1/10 to see every packet travel, with the tick of the recorded ones. Two clients
/// have a session each, at different servers: one owns a node, and the other watches it.
#[cfg(feature = "zookeeper")]
macro_rules! ensemble {
    ($nodes:literal) => {
        concat!(
            "cluster zookeeper nodes=",
            $nodes,
            " seed=42 tickTime=500ms latency=6ms..18ms sync=2ms..8ms snapCount=100\n",
            "700ms as watcher on n1 addWatch /worker\n",
            "800ms as worker on n2 connect -t 4s\n",
            "1s as worker create -e /worker ready\n",
        )
    };
}

/// Finds one; none if its servers are not part of this program.
pub fn welcome(name: &str) -> Option<&'static str> {
    match name {
        "etcd" => Some(FIRST),
        #[cfg(feature = "zookeeper")]
        "zookeeper" => Some(include_str!("../../../../www/scenarios/zookeeper.scn")),
        #[cfg(feature = "zookeeper")]
        "ensemble-3" => Some(ensemble!(3)),
        #[cfg(feature = "zookeeper")]
        "ensemble-5" => Some(ensemble!(5)),
        _ => None,
    }
}
