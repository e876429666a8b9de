//! Formats the result of `inspect` as text.

use files::report::{Fact, Overview, excerpt, fact};
use phrase::{Phrase, Say, Text, say, text};

use super::space::{LeaseSpace, NameSpace, Space};
use super::summary::{
    AlarmSummary, AuthSummary, BackendSummary, FileDamage, FileSummary, Inspection, LeaseSummary,
    MemberSummary, NotRead, PermissionSummary, RoleSummary, SnapshotSummary, UserSummary,
    WalSummary,
};

/// How many of the largest keys, subtrees and leases to list.
const LARGEST: usize = 5;

impl Inspection {
    /// Formats the summary for display.
    pub fn overview(&self) -> Overview {
        let mut topics = vec![
            (text!("overview" => "Damage"), list(&self.damage, damage)),
            (text!("overview" => "Directory"), directory(self)),
            (text!("overview" => "Keys"), keys(self)),
            (text!("v2 keys"), self.v2_keys.iter().map(|path| v2_key(path)).collect()),
            (text!("etcd's overview" => "WAL"), self.wal.as_ref().map_or_default(wal)),
            (
                text!("overview" => "Members"),
                list(self.members.as_deref().unwrap_or_default(), member),
            ),
            (
                text!("overview" => "Snapshots"),
                list(self.snapshots.as_deref().unwrap_or_default(), snapshot),
            ),
            (text!("overview" => "Backend"), self.backend.as_ref().map_or_default(backend)),
        ];
        topics.extend(self.space.as_ref().map_or_default(|space| space.largest(LARGEST)));
        let mut leases = list(self.alarms.as_deref().unwrap_or_default(), alarm);
        leases.extend(list(self.leases.as_deref().unwrap_or_default(), lease));
        topics.extend([
            (text!("Leases and alarms"), leases),
            (text!("Users and roles"), self.auth.as_ref().map_or_default(auth)),
            (text!("overview" => "Files"), list(&self.files, file)),
            (text!("Not shown"), list(&self.not_read, not_read)),
        ]);
        Overview::new(self.kind.say(), Vec::new(), topics)
    }
}

impl Space {
    /// Formats the space usage for display.
    pub fn overview(&self) -> Overview {
        let kind = say!("{}, live keys: {}", taken(self.bytes, self.revisions), self.live_keys);
        Overview::new(kind, Vec::new(), self.largest(usize::MAX))
    }

    fn largest(&self, shown: usize) -> Vec<(Text, Vec<Fact>)> {
        vec![
            (text!("Largest keys"), list(first(&self.keys, shown), key_space)),
            (text!("Largest subtrees"), list(first(&self.subtrees, shown), subtree_space)),
            (text!("Largest leases"), list(first(&self.leases, shown), lease_space)),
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
    let FileDamage { file, offset, detail } = damage;
    fact(offset.map_or_else(|| file.into(), |offset| say!("{file} at offset {offset}")), detail)
}

fn directory(inspection: &Inspection) -> Vec<Fact> {
    let id = |name, id: Option<u64>| id.map(|id| fact(name, format!("{id:x}")));
    let versions = &inspection.versions;
    let mut facts = Vec::new();
    facts.extend(id(text!("overview" => "member"), inspection.member_id));
    facts.extend(id(text!("overview" => "cluster"), inspection.cluster_id));
    facts.extend(
        (!versions.is_empty()).then(|| fact(text!("cluster version"), versions.join(", "))),
    );
    facts
}

fn keys(inspection: &Inspection) -> Vec<Fact> {
    let hash = |name, hash: Option<u32>| hash.map(|hash| fact(name, format!("{hash:08x}")));
    let compacted = |revision: i64| match revision {
        ..0 => fact(text!("overview" => "compacted"), text!("overview" => "never")),
        _ => fact(text!("overview" => "compacted"), say!("at revision {revision}")),
    };
    let mut facts = Vec::new();
    facts.extend(
        inspection
            .revision
            .map(|revision| fact(text!("overview" => "revision"), revision.to_string())),
    );
    facts.extend(
        inspection
            .space
            .as_ref()
            .map(|space| fact(text!("live keys"), space.live_keys.to_string())),
    );
    facts.extend(inspection.compact_revision.map(compacted));
    facts.extend(
        inspection.consistent_index.map(|index| fact(text!("consistent index"), index.to_string())),
    );
    facts.extend(later_entries(inspection));
    facts.extend(hash(text!("overview" => "hash"), inspection.hash_kv));
    facts.extend(hash(text!("snapshot hash"), inspection.snapshot_hash));
    facts
}

fn v2_key(path: &str) -> Fact {
    fact(excerpt(path.as_bytes()), text!("served with --enable-v2, up to etcd 3.5"))
}

/// Notes committed entries that the backend does not have yet.
fn later_entries(inspection: &Inspection) -> Option<Fact> {
    let commit = inspection.wal.as_ref()?.hard_state.commit;
    let is_behind = inspection.consistent_index? < commit;
    let text = say!("committed up to entry {commit}, ahead of the database");
    is_behind.then(|| fact(text!("overview" => "WAL"), text))
}

fn wal(wal: &WalSummary) -> Vec<Fact> {
    let entries = match wal.first_index {
        Some(first) => say!("overview" => "{}, {first} to {}", wal.entries, wal.last_index),
        None => say!("none, last index {}", wal.last_index),
    };
    let state = &wal.hard_state;
    let state = say!("term {}, vote {:x}, commit {}", state.term, state.vote, state.commit);
    let mut facts = vec![
        fact(text!("overview" => "segments"), wal.segments.to_string()),
        fact(text!("overview" => "entries"), entries),
        fact(text!("last term"), wal.last_term.to_string()),
        fact(text!("hard state"), state),
    ];
    facts.extend(wal.snapshot.as_ref().map(|snapshot| {
        let place = say!("term {} index {}", snapshot.term, snapshot.index);
        fact(text!("boots from snapshot"), place)
    }));
    // By default, etcd keeps five segments.
    facts.extend((wal.segments > 5).then(|| {
        let reason = match &wal.snapshot {
            None => say!("no snapshot covers them. etcd takes one every --snapshot-count entries"),
            Some(snapshot) => say!("etcd keeps all entries after its snapshot at index {}; see --snapshot-count and --max-wals", snapshot.index),
        };
        fact(text!("why segments stay"), reason)
    }));
    facts.extend(wal.end.as_ref().map(|end| {
        let what =
            if wal.torn { text!("overview" => "torn") } else { text!("overview" => "damaged") };
        match (&end.file, end.offset) {
            (Some(file), Some(offset)) => {
                fact(what, say!("{} at {file} offset {offset}", end.reason))
            }
            _ => fact(what, &end.reason),
        }
    }));
    facts
}

fn member(member: &MemberSummary) -> Fact {
    let name = if member.name.is_empty() { say!("no name") } else { member.name.say() };
    let name = match member.role() {
        Some(role) => say!("{name} ({role})"),
        None => name,
    };
    let [peers, clients] = [&member.peer_urls, &member.client_urls].map(|urls| urls.join(", "));
    let text = say!("{name}, peers {peers}, clients {clients}");
    fact(format!("{:x}", member.id), text)
}

fn snapshot(snapshot: &SnapshotSummary) -> Fact {
    let name = say!("term {} index {}", snapshot.term, snapshot.index);
    fact(name, snapshot.reason.as_ref().map_or_else(|| say!("overview" => "intact"), Phrase::from))
}

fn backend(backend: &BackendSummary) -> Vec<Fact> {
    let BackendSummary { size, size_in_use, page_size, free_pages, total_keys, .. } = backend;
    vec![
        fact(text!("overview" => "file"), &backend.file),
        fact(text!("overview" => "bytes"), say!("{size}, {size_in_use} in use")),
        fact(text!("overview" => "pages"), say!("{page_size} bytes each, {free_pages} free")),
        fact(text!("etcd's overview" => "transaction"), backend.transaction.to_string()),
        fact(text!("overview" => "buckets"), backend.buckets.to_string()),
        fact(
            text!("keys in buckets"),
            total_keys.map_or_else(|| say!("not counted"), |keys| keys.to_string().into()),
        ),
    ]
}

fn key_space(key: &NameSpace) -> Fact {
    let (name, text) = subtree_space(key);
    match key.bytes - key.last_bytes {
        0 => (name, text),
        older => (name, say!("{text}, {older} bytes in older revisions")),
    }
}

fn subtree_space(space: &NameSpace) -> Fact {
    fact(excerpt(&space.name), taken(space.bytes, space.revisions))
}

fn lease_space(lease: &LeaseSpace) -> Fact {
    fact(format!("{:x}", lease.id), taken(lease.bytes, lease.revisions))
}

fn taken(bytes: u64, revisions: u64) -> Phrase {
    if revisions == 1 {
        say!("{bytes} bytes in 1 revision")
    } else {
        say!("{bytes} bytes in {revisions} revisions")
    }
}

fn alarm(alarm: &AlarmSummary) -> Fact {
    fact(alarm.alarm, say!("alarm of member {:x}", alarm.member_id))
}

fn lease(lease: &LeaseSummary) -> Fact {
    fact(say!("lease {:x}", lease.id), say!("TTL {} s", lease.ttl))
}

/// Returns no facts if there has never been a user or role.
fn auth(auth: &AuthSummary) -> Vec<Fact> {
    if auth.revision <= 1 && auth.users.is_empty() && auth.roles.is_empty() {
        return Vec::new();
    }
    let state = if auth.enabled {
        say!("on, revision {} (shown, not enforced)", auth.revision)
    } else {
        say!("off, revision {} (shown, not enforced)", auth.revision)
    };
    let mut facts = vec![fact(text!("overview" => "authentication"), state)];
    facts.extend(list(&auth.users, user));
    facts.extend(list(&auth.roles, role));
    facts
}

fn user(user: &UserSummary) -> Fact {
    fact(say!("user {}", user.name), say!("roles {}", user.roles.join(", ")))
}

fn role(role: &RoleSummary) -> Fact {
    let permissions = Phrase::list(role.permissions.iter().map(permission));
    fact(say!("role {}", role.name), permissions)
}

fn permission(permission: &PermissionSummary) -> Phrase {
    let PermissionSummary { kind, key, range_end } = permission;
    let from = format!("{} {}", kind.to_ascii_lowercase(), excerpt(key));
    if range_end.is_empty() {
        from.into()
    } else {
        say!("range" => "{from} to {}", excerpt(range_end))
    }
}

fn file(file: &FileSummary) -> Fact {
    fact(&file.path, say!("{} bytes, {}", file.size, file.role))
}

fn not_read(missing: &NotRead) -> Fact {
    fact(missing.fields.join(", "), &missing.reason)
}
