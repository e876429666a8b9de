//! The objects of one data directory or snapshot file, live and deleted, with their versions.

use std::collections::BTreeMap;

use bytes::Bytes;
use etcd_datadir::{DataDir, DataFile, FreePages, History, Kind, StateError, Version, is_database};
use kubernetes::Keyring;
use kubernetes::store::{Catalog, Checks, Content, Deleted, KindLabels, Listed, Source, Types};
use phrase::{Phrase, Say as _};

use super::memory::in_memory;

/// Receives an estimate of the work done, in percent.
pub(super) type Progress<'a> = &'a dyn Fn(u32);

/// An open file.
pub(super) struct Snapshot {
    pub(super) name: String,
    /// Whether it is a single file, not a data directory.
    pub(super) is_file: bool,
    pub(super) history: History,
    pub(super) catalog: Catalog,
    /// Sorted by kind, namespace and name, as they are known without keys.
    pub(super) rows: Vec<Row>,
    /// The positions in `rows`, sorted by key.
    by_key: Vec<usize>,
    /// `None` if there is no database file.
    pub(super) pages: Option<Pages>,
    /// The deletions of Namespaces. The deleted objects are in `rows`.
    pub(super) deleted: Deleted,
    pub(super) types: Types,
    /// Why the log could not be read, if the objects come only from the database.
    pub(super) without_log: Option<Phrase>,
    /// The versions that a compaction has removed and the log still has, by key.
    logged: BTreeMap<Bytes, Vec<Version>>,
    pub(super) kinds: KindLabels,
    /// Each label from before the keys were loaded, with a row of that kind.
    earlier_kinds: BTreeMap<String, usize>,
    /// The keys that the user has loaded. They stay in this worker.
    pub(super) keyring: Keyring,
}

/// Why a file is read.
#[derive(Clone, Copy)]
pub(super) enum Role {
    /// The user has opened it. A wrong SHA-256 at its end is ignored, because the directory viewer reports that.
    Open,
    /// It is compared with the open file.
    Second,
}

impl Role {
    /// Both files and their catalogs must fit in WebAssembly's 4 GiB. etcd's default quota is 2 GiB.
    fn in_memory_bytes_max(self) -> u64 {
        match self {
            Role::Open => 2_400_000_000,
            Role::Second => 600_000_000,
        }
    }
}

/// The pages of a database file.
pub(super) struct Pages {
    pub(super) bytes: u64,
    pub(super) free: FreePages,
}

/// One object.
pub(super) struct Row {
    pub(super) listed: Listed,
    /// See [`KindLabels::label`].
    pub(super) kind: String,
    /// `KIND NAMESPACE/NAME` in lower case.
    pub(super) search_text: String,
    pub(super) is_deleted: bool,
}

impl Snapshot {
    /// Returns whether a row is a deleted object whose last value is known.
    pub(super) fn is_recoverable(&self, at: usize) -> bool {
        self.rows[at].is_deleted && self.rows[at].listed.source.is_some()
    }

    /// Reads every value once. If the log cannot be read, only the database is used.
    pub(super) fn open(
        name: &str,
        files: Vec<DataFile>,
        role: Role,
        progress: Progress<'_>,
    ) -> Result<Snapshot, Phrase> {
        let found = DataDir::from_files(files).map_err(|error| error.say())?;
        let copied = |file: &DataFile| {
            let is_backend = found.kind() != Kind::Etcd || is_database(&file.path);
            let fits = is_backend && file.len() <= role.in_memory_bytes_max();
            let copy = fits.then(|| in_memory(file, &|percent| progress(percent / 2)));
            copy.flatten().unwrap_or_else(|| file.clone())
        };
        let mut files: Vec<DataFile> = found.files().iter().map(copied).collect();
        if let (Role::Open, [file], Ok(backend)) = (role, &mut files[..], found.backend()) {
            *file = file.until(backend.file().len());
        }
        let directory = DataDir::from_files(files.clone()).map_err(|error| error.say())?;
        Snapshot::read(name, &directory, progress).or_else(|error| {
            let databases = files.into_iter().filter(|file| is_database(&file.path));
            let database =
                DataDir::from_files(databases).ok().filter(|_| found.kind() == Kind::Etcd);
            let read = database.and_then(|database| Snapshot::read(name, &database, progress).ok());
            let without_log = Some(error.say());
            read.map(|read| Snapshot { without_log, is_file: false, ..read })
                .ok_or_else(|| error.say())
        })
    }

    fn read(name: &str, directory: &DataDir, progress: Progress<'_>) -> Result<Self, StateError> {
        progress(50);
        let history = directory.history()?;
        progress(65);
        let catalog = Catalog::read(&history, Checks::Structure)?;
        progress(90);
        let mut logged: BTreeMap<Bytes, Vec<Version>> = BTreeMap::new();
        let versions = history.only_in_log(&|_| true)?;
        for version in &versions {
            logged.entry(version.key.clone()).or_default().push(version.clone());
        }
        let (keyring, pages) = (Keyring::default(), pages(directory, &history));
        let free = pages.as_ref().map(|pages| &pages.free);
        let mut deleted = catalog.deleted_among(&history, &keyring, versions, free)?;
        let listed: Vec<Listed> =
            catalog.live(0).chain(std::mem::take(&mut deleted.objects)).collect();
        let mut snapshot = Snapshot {
            name: name.to_owned(),
            is_file: directory.kind() != Kind::Etcd,
            types: Types::read((&catalog, &history, &keyring), &listed)?,
            kinds: KindLabels::of(listed.iter().map(|listed| &listed.id)),
            pages,
            deleted,
            keyring,
            rows: Vec::new(),
            by_key: Vec::new(),
            earlier_kinds: BTreeMap::new(),
            without_log: None,
            history,
            catalog,
            logged,
        };
        snapshot.rows = snapshot.sorted_rows(listed);
        snapshot.by_key = (0..snapshot.rows.len()).collect();
        ordered::sort_by_key(&mut snapshot.by_key, |at| &snapshot.rows[*at].listed.key);
        Ok(snapshot)
    }

    fn sorted_rows(&self, listed: Vec<Listed>) -> Vec<Row> {
        let mut rows: Vec<Row> = listed.into_iter().map(|it| Row::new(it, &self.kinds)).collect();
        ordered::sort_by(&mut rows, |one, other| one.order().cmp(&other.order()));
        rows
    }

    /// Replaces the keys. They can reveal the deletion of a Namespace, and the kind of a custom resource.
    pub(super) fn set_keyring(&mut self, keyring: Keyring) -> Result<(), StateError> {
        let namespaces = self.catalog.entries().iter().filter(|entry| entry.id.is_namespace());
        let mut versions = namespaces.flat_map(|entry| &entry.versions);
        if versions.any(|stamp| matches!(stamp.content, Content::Encrypted(_)))
            || self.rows.iter().any(|row| !row.listed.id.resource.has_kind())
        {
            self.catalog.decrypt_kinds(&self.history, &keyring)?;
            self.deleted = self.catalog.deleted(&self.history, &keyring)?;
            let deleted = std::mem::take(&mut self.deleted.objects);
            let listed: Vec<Listed> = self.catalog.live(0).chain(deleted).collect();
            self.types = Types::read((&self.catalog, &self.history, &keyring), &listed)?;
            self.relabel(listed);
        }
        self.keyring = keyring;
        Ok(())
    }

    /// Updates the kinds. The rows keep their positions, because links on the page refer to them.
    fn relabel(&mut self, listed: Vec<Listed>) {
        self.kinds = KindLabels::of(listed.iter().map(|listed| &listed.id));
        for listed in listed {
            let Some(at) = self.row_of(&listed.key) else { continue };
            let old = std::mem::replace(&mut self.rows[at], Row::new(listed, &self.kinds));
            self.earlier_kinds.insert(old.kind, at);
        }
    }

    /// Returns the current label of a kind. A link or a filter may have the label from before the keys were loaded.
    pub(super) fn current_kind(&self, label: String) -> String {
        self.earlier_kinds.get(&label).map_or(label, |at| self.rows[*at].kind.clone())
    }

    /// Returns the position of the object with a key.
    pub(super) fn row_of(&self, key: &str) -> Option<usize> {
        let found = self.by_key.binary_search_by_key(&key, |at| &self.rows[*at].listed.key);
        found.ok().map(|position| self.by_key[position])
    }

    /// Returns where the versions of a key are, oldest first. There are none if only a free page shows its deletion.
    pub(super) fn versions(&self, key: &str) -> Vec<Source> {
        let logged = self.logged.get(key.as_bytes()).into_iter().flatten().cloned();
        let stored = self.catalog.entry(key.as_bytes()).into_iter().flat_map(|it| &it.versions);
        let last = self.row_of(key).and_then(|at| self.rows[at].listed.source.as_ref());
        let free = last.filter(|source| matches!(source, Source::Free(_))).cloned();
        let stored = stored.map(|stamp| Source::Stored(stamp.at));
        free.into_iter().chain(logged.map(Source::Logged)).chain(stored).collect()
    }

    /// Returns what the current version of a key contains, unless the key is deleted.
    pub(super) fn content(&self, key: &str) -> Option<&Content> {
        Some(&self.catalog.entry(key.as_bytes())?.current()?.content)
    }
}

impl Row {
    fn new(listed: Listed, kinds: &KindLabels) -> Row {
        let kind = kinds.label(&listed.id.resource.kind, &listed.id.resource.group);
        let search_text = format!("{kind} {}", listed.id.path()).to_lowercase();
        Row { is_deleted: listed.deletion.is_some(), listed, kind, search_text }
    }

    fn order(&self) -> [&str; 3] {
        [&self.kind, &self.listed.id.namespace, &self.listed.id.name]
    }

    /// Returns the revision of its deletion, if the files show it.
    pub(super) fn deleted_at(&self) -> Option<i64> {
        self.listed.deletion.as_ref()?.revision()
    }

    pub(super) fn is_secret(&self) -> bool {
        self.listed.id.is_secret()
    }
}

fn pages(directory: &DataDir, history: &History) -> Option<Pages> {
    Some(Pages {
        bytes: directory.backend().ok()?.file().size_bytes(),
        free: history.free_pages()?,
    })
}
