//! The flags of etcd 3.4 to 3.7, and what the stand-in does with each.
//!
//! etcd 3.6 dropped the prefix `experimental-` from many flags. The table lists every flag without it, and both
//! spellings are accepted for the flags that are marked with `*`. etcd 3.7 has only the spelling without it.

/// The type of a flag's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    /// A switch, which needs no value.
    Bool,
    /// An integer.
    Number,
    /// A duration such as `1m30s`.
    Duration,
    /// A comma-separated list of URLs.
    Urls,
    /// Any text.
    Text,
}

/// What a flag does in the stand-in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The flag works as in etcd.
    Applied,
    /// The flag changes nothing that a client can observe.
    None,
    /// Any value but the default is an error, with this reason.
    Refused(&'static str),
}

/// One flag.
#[derive(Clone, Copy, Debug)]
pub struct Flag {
    /// The name, without dashes and without `experimental-`.
    pub name: &'static str,
    /// The type of its value.
    pub kind: Type,
    /// The default value.
    pub default: &'static str,
    /// What the stand-in does with it.
    pub effect: Effect,
    /// Whether the name also takes the prefix `experimental-`.
    pub is_experimental: bool,
}

/// Each entry is `NAME[*][:TYPE][=DEFAULT]`. The types are `b`, `n`, `d` and `u`; without a type, the value is text.
const GROUPS: &[(Effect, &str)] = &[
    (
        Effect::Applied,
        "version:b=false name=default data-dir listen-client-urls:u=http://localhost:2379 listen-client-http-urls:u
         advertise-client-urls:u=http://localhost:2379 initial-advertise-peer-urls:u=http://localhost:2380
         initial-cluster initial-cluster-state=new force-new-cluster:b=false host-whitelist snapshot-count:n
         snapshot-catchup-entries*:n heartbeat-interval:n=100 election-timeout:n=1000 pre-vote:b quota-backend-bytes:n=0
         backend-batch-interval:d=0 auto-compaction-mode=periodic auto-compaction-retention=0 compaction-batch-limit*:n=0
         initial-corrupt-check*:b=false corrupt-check-time*:d=0 watch-progress-notify-interval*:d=0
         enable-lease-checkpoint*:b=false unsafe-no-fsync:b=false log-level=info log-outputs=default
         compact-hash-check-enabled*:b=false compact-hash-check-time*:d=1m cert-file key-file trusted-ca-file
         client-cert-auth:b=false client-crl-file client-cert-allowed-hostname auto-tls:b=false
         self-signed-cert-validity:n=1 cipher-suites tls-min-version=TLS1.2 tls-max-version
         max-snapshots:n=5 max-wals:n=5 feature-gates max-txn-ops:n=128 max-request-bytes:n=1572864
         strict-reconfig-check:b=true auth-token-ttl:n=300 grpc-keepalive-min-time:d=5s max-concurrent-streams:n
         listen-metrics-urls:u",
    ),
    (
        Effect::None,
        "listen-peer-urls:u=http://localhost:2380 initial-cluster-token=etcd-cluster initial-election-tick-advance:b=true
         backend-bbolt-freelist-type*=map backend-batch-limit:n=0 enable-pprof:b=false
         enable-grpc-gateway:b=true grpc-keepalive-interval:d=2h grpc-keepalive-timeout:d=20s socket-reuse-port:b=false
         socket-reuse-address:b=false raft-read-timeout:d=5s raft-write-timeout:d=5s discovery-fallback=proxy
         enable-v2:b=false v2-deprecation bcrypt-cost:n=10 metrics=basic logger=zap log-format=json debug:b=false
         log-package-levels enable-log-rotation:b=false log-rotation-config-json
         enable-lease-checkpoint-persist*:b=false
         compaction-sleep-interval*:d=10ms downgrade-check-time*:d=5s memory-mlock*:b=false warning-apply-duration*:d=100ms
         warning-unary-request-duration*:d=300ms txn-mode-write-with-shared-buffer*:b=true
         bootstrap-defrag-threshold-megabytes*:n=0 wait-cluster-ready-timeout*:d=5s
         distributed-tracing-address* distributed-tracing-service-name* distributed-tracing-instance-id*
         distributed-tracing-sampling-rate*:n=0 proxy-failure-wait:n proxy-refresh-interval:n proxy-dial-timeout:n
         proxy-write-timeout:n proxy-read-timeout:n peer-skip-client-san-verification*:b=false client-cert-file
         client-key-file peer-cert-file peer-key-file peer-client-cert-auth:b=false peer-trusted-ca-file
         peer-cert-allowed-cn peer-cert-allowed-hostname peer-auto-tls:b=false peer-client-cert-file peer-client-key-file
         peer-crl-file",
    ),
    (
        Effect::Refused("several processes cannot form one cluster; set QUORARIUM_NODES instead"),
        "discovery discovery-proxy discovery-srv discovery-srv-name discovery-token discovery-endpoints proxy=off",
    ),
    (
        Effect::Refused("the simulated servers support only the default"),
        "max-learners*:n=1 auth-token=simple cors=*",
    ),
    (
        Effect::Refused("the stand-in does not have this feature"),
        "config-file wal-dir enable-v2v3* enable-distributed-tracing*:b=false stop-grpc-service-on-defrag*:b=false",
    ),
];

/// Returns all flags.
pub fn flags() -> impl Iterator<Item = Flag> {
    GROUPS
        .iter()
        .flat_map(|(effect, entries)| entries.split_whitespace().map(|entry| parse(entry, *effect)))
}

/// Finds a flag by either of its spellings.
pub fn find(name: &str) -> Option<Flag> {
    let stable = name.strip_prefix("experimental-");
    flags().find(|flag| flag.name == name || flag.is_experimental && stable == Some(flag.name))
}

fn parse(entry: &'static str, effect: Effect) -> Flag {
    let (head, default) = entry.split_once('=').unwrap_or((entry, ""));
    let (name, kind) = head.split_once(':').unwrap_or((head, ""));
    let kind = match kind {
        "b" => Type::Bool,
        "n" => Type::Number,
        "d" => Type::Duration,
        "u" => Type::Urls,
        _ => Type::Text,
    };
    let is_experimental = name.ends_with('*');
    Flag { name: name.trim_end_matches('*'), kind, default, effect, is_experimental }
}
