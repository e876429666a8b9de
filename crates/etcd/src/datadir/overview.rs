//! The summary of a data directory in words.

use files::report::{Fact, Overview, excerpt, fact};

use super::space::{LeaseSpace, NameSpace, Space};
use super::summary::{
    AlarmSummary, AuthSummary, BackendSummary, FileDamage, FileSummary, Inspection, LeaseSummary,
    MemberSummary, NotRead, PermissionSummary, RoleSummary, SnapshotSummary, UserSummary,
    WalSummary,
};

/// The largest keys, subtrees and leases that a summary lists of each.
const LARGEST: usize = 5;

impl Inspection {
    /// The summary in words.
    pub fn overview(&self) -> Overview {
        let mut topics = vec![
            ("Damage", list(&self.damage, damage)),
            ("Directory", directory(self)),
            ("Keys", keys(self)),
            ("Keys of API 2", self.v2_keys.iter().map(|path| v2_key(path)).collect()),
            ("Log", self.wal.as_ref().map(wal).unwrap_or_default()),
            ("Members", list(self.members.as_deref().unwrap_or_default(), member)),
            ("Snapshots", list(self.snapshots.as_deref().unwrap_or_default(), snapshot)),
            ("Backend", self.backend.as_ref().map(backend).unwrap_or_default()),
        ];
        topics.extend(self.space.as_ref().map(|space| space.largest(LARGEST)).unwrap_or_default());
        let mut leases = list(self.alarms.as_deref().unwrap_or_default(), alarm);
        leases.extend(list(self.leases.as_deref().unwrap_or_default(), lease));
        topics.extend([
            ("Leases and alarms", leases),
            ("Users and roles", self.auth.as_ref().map(auth).unwrap_or_default()),
            ("Files", list(&self.files, file)),
            ("Not shown", list(&self.not_read, not_read)),
        ]);
        Overview::new(&self.kind.to_string(), Vec::new(), topics)
    }
}

impl Space {
    /// What takes the space, in words.
    pub fn overview(&self) -> Overview {
        let kind = format!("{}, live keys: {}", taken(self.bytes, self.revisions), self.live_keys);
        Overview::new(&kind, Vec::new(), self.largest(usize::MAX))
    }

    fn largest(&self, shown: usize) -> Vec<(&'static str, Vec<Fact>)> {
        vec![
            ("Largest keys", list(first(&self.keys, shown), key_space)),
            ("Largest subtrees", list(first(&self.subtrees, shown), subtree_space)),
            ("Largest leases", list(first(&self.leases, shown), lease_space)),
        ]
    }
}

/// A fact for each item.
fn list<T>(items: &[T], fact: fn(&T) -> Fact) -> Vec<Fact> {
    items.iter().map(fact).collect()
}

fn first<T>(items: &[T], shown: usize) -> &[T] {
    &items[..items.len().min(shown)]
}

fn damage(damage: &FileDamage) -> Fact {
    let place = damage.offset.map_or_else(String::new, |offset| format!(" at offset {offset}"));
    fact(&format!("{}{place}", damage.file), &damage.detail)
}

fn directory(inspection: &Inspection) -> Vec<Fact> {
    let id = |name, id: Option<u64>| id.map(|id| fact(name, &format_args!("{id:x}")));
    let versions = &inspection.versions;
    let mut facts = Vec::new();
    facts.extend(id("member", inspection.member_id));
    facts.extend(id("cluster", inspection.cluster_id));
    facts.extend((!versions.is_empty()).then(|| fact("cluster version", &versions.join(", "))));
    facts
}

fn keys(inspection: &Inspection) -> Vec<Fact> {
    let hash = |name, hash: Option<u32>| hash.map(|hash| fact(name, &format_args!("{hash:08x}")));
    let compacted = |revision: i64| match revision {
        ..0 => fact("compacted", &"never"),
        _ => fact("compacted", &format_args!("at revision {revision}")),
    };
    let mut facts = Vec::new();
    facts.extend(inspection.revision.map(|revision| fact("revision", &revision)));
    facts.extend(inspection.space.as_ref().map(|space| fact("live keys", &space.live_keys)));
    facts.extend(inspection.compact_revision.map(compacted));
    facts.extend(inspection.consistent_index.map(|index| fact("consistent index", &index)));
    facts.extend(later_entries(inspection));
    facts.extend(hash("hash", inspection.hash_kv));
    facts.extend(hash("snapshot hash", inspection.snapshot_hash));
    facts
}

fn v2_key(path: &str) -> Fact {
    fact(&excerpt(path.as_bytes()), &"served with --enable-v2, up to etcd 3.5")
}

/// A backend lacks what its server had not committed to it yet.
fn later_entries(inspection: &Inspection) -> Option<Fact> {
    let commit = inspection.wal.as_ref()?.hard_state.commit;
    let is_behind = inspection.consistent_index? < commit;
    let text = format_args!("continues to entry {commit}, whose changes the backend lacks");
    is_behind.then(|| fact("log", &text))
}

fn wal(wal: &WalSummary) -> Vec<Fact> {
    let entries = match wal.first_index {
        Some(first) => format!("{}, {first} to {}", wal.entries, wal.last_index),
        None => format!("none, last index {}", wal.last_index),
    };
    let state = &wal.hard_state;
    let state = format!("term {}, vote {:x}, commit {}", state.term, state.vote, state.commit);
    let mut facts = vec![
        fact("segments", &wal.segments),
        fact("entries", &entries),
        fact("last term", &wal.last_term),
        fact("hard state", &state),
    ];
    facts.extend(wal.snapshot.as_ref().map(|snapshot| {
        let place = format_args!("term {} index {}", snapshot.term, snapshot.index);
        fact("boots from snapshot", &place)
    }));
    facts.extend(wal.end.as_ref().map(|end| {
        let place = match (&end.file, end.offset) {
            (Some(file), Some(offset)) => format!(" at {file} offset {offset}"),
            _ => String::new(),
        };
        let what = if wal.torn { "torn" } else { "damaged" };
        fact(what, &format_args!("{}{place}", end.reason))
    }));
    facts
}

fn member(member: &MemberSummary) -> Fact {
    let name = if member.name.is_empty() { "no name" } else { &member.name };
    let role = member.role().map_or_else(String::new, |role| format!(" ({role})"));
    let [peers, clients] = [&member.peer_urls, &member.client_urls].map(|urls| urls.join(", "));
    let text = format_args!("{name}{role}, peers {peers}, clients {clients}");
    fact(&format!("{:x}", member.id), &text)
}

fn snapshot(snapshot: &SnapshotSummary) -> Fact {
    let name = format!("term {} index {}", snapshot.term, snapshot.index);
    fact(&name, &snapshot.reason.as_deref().unwrap_or("intact"))
}

fn backend(backend: &BackendSummary) -> Vec<Fact> {
    let BackendSummary { size, size_in_use, page_size, free_pages, total_keys, .. } = backend;
    vec![
        fact("file", &backend.file),
        fact("bytes", &format_args!("{size}, {size_in_use} in use")),
        fact("pages", &format_args!("of {page_size} bytes, {free_pages} free")),
        fact("transaction", &backend.transaction),
        fact("buckets", &backend.buckets),
        fact(
            "keys in buckets",
            &total_keys.map_or_else(|| "not counted".into(), |keys| keys.to_string()),
        ),
    ]
}

fn key_space(key: &NameSpace) -> Fact {
    let (name, text) = subtree_space(key);
    match key.bytes - key.last_bytes {
        0 => (name, text),
        older => (name, format!("{text}, {older} bytes are older revisions")),
    }
}

fn subtree_space(space: &NameSpace) -> Fact {
    fact(&excerpt(&space.name), &taken(space.bytes, space.revisions))
}

fn lease_space(lease: &LeaseSpace) -> Fact {
    fact(&format!("{:x}", lease.id), &taken(lease.bytes, lease.revisions))
}

fn taken(bytes: u64, revisions: u64) -> String {
    let noun = if revisions == 1 { "revision" } else { "revisions" };
    format!("{bytes} bytes in {revisions} {noun}")
}

fn alarm(alarm: &AlarmSummary) -> Fact {
    fact(alarm.alarm, &format_args!("alarm of member {:x}", alarm.member_id))
}

fn lease(lease: &LeaseSummary) -> Fact {
    fact(&format!("lease {:x}", lease.id), &format_args!("granted for {} s", lease.ttl))
}

/// Nothing where there never was a user or a role.
fn auth(auth: &AuthSummary) -> Vec<Fact> {
    if auth.revision <= 1 && auth.users.is_empty() && auth.roles.is_empty() {
        return Vec::new();
    }
    let state = if auth.enabled { "on" } else { "off" };
    let state = format_args!("{state}, revision {} (shown, not enforced)", auth.revision);
    let mut facts = vec![fact("authentication", &state)];
    facts.extend(list(&auth.users, user));
    facts.extend(list(&auth.roles, role));
    facts
}

fn user(user: &UserSummary) -> Fact {
    fact(&format!("user {}", user.name), &format_args!("roles {}", user.roles.join(", ")))
}

fn role(role: &RoleSummary) -> Fact {
    let permissions: Vec<String> = role.permissions.iter().map(permission).collect();
    fact(&format!("role {}", role.name), &permissions.join(", "))
}

fn permission(permission: &PermissionSummary) -> String {
    let PermissionSummary { kind, key, range_end } = permission;
    let end =
        if range_end.is_empty() { String::new() } else { format!(" to {}", excerpt(range_end)) };
    format!("{} {}{end}", kind.to_ascii_lowercase(), excerpt(key))
}

fn file(file: &FileSummary) -> Fact {
    fact(&file.path, &format_args!("{} bytes, {}", file.size, file.role))
}

fn not_read(missing: &NotRead) -> Fact {
    fact(&missing.fields.join(", "), &missing.reason)
}
