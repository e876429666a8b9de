//! Finds damage in a bbolt file, whether or not a server would notice it.

use bytes::Bytes;
use files::report::{DamageAt, DamageKind, Served, Verdict, Verification};
use phrase::{Say, say, text};

use super::backend::Opened;
use super::mapped::{MappedFile, Pair};
use super::walk::{Tree, Visit};
use super::{FatalExit, Release, advice, replaced, revisions};
use crate::read::backend::check_digest;
use crate::{DataDir, DataFile, Kind};
use bolt::{Check, Fault, File, OpenError, Problem};

/// Maximum number of page problems to list.
const PROBLEMS_SHOWN: usize = 100;

/// The buckets of a file. Pairs are read on demand, so the database need not fit in memory.
#[derive(Debug, Clone)]
pub(super) struct Contents {
    pub(super) page_bytes: u64,
    mapped: MappedFile,
    /// The bucket names with their trees, in page order.
    buckets: Vec<(String, Tree)>,
}

impl Contents {
    /// Visits the pairs of a bucket in page order.
    pub(super) fn each(&self, name: &str, visit: &mut Visit<'_>) -> Result<(), FatalExit> {
        let found = self.buckets.iter().find(|bucket| bucket.0 == name);
        found.map_or(Ok(()), |(_, tree)| tree.each(&self.mapped, visit))
    }

    /// Each bucket's name and number of pairs.
    pub(super) fn buckets(&self) -> impl Iterator<Item = (&str, u64)> {
        self.buckets.iter().map(|(name, tree)| (name.as_str(), tree.len()))
    }

    /// The value of a key of a bucket.
    pub(super) fn value(&self, bucket: &str, key: &[u8]) -> Result<Option<Bytes>, FatalExit> {
        let mut value = None;
        self.each(bucket, &mut |pair| {
            if value.is_none() && pair.key[..] == *key {
                value = Some(Bytes::copy_from_slice(&pair.value));
            }
            Ok(())
        })?;
        Ok(value)
    }

    /// Whether the file is an etcd database.
    pub(super) fn is_of_etcd(&self) -> bool {
        self.buckets.iter().any(|bucket| bucket.0 == "key" || bucket.0 == "meta")
    }
}

/// The result of checking all pages of a file, shared so that the check runs only once.
pub(super) struct PageCheck {
    path: String,
    /// The length without a trailing digest.
    len: u64,
    file: Result<File, OpenError>,
    check: Check,
}

impl PageCheck {
    /// Checks all pages of the file at `path`, if it exists.
    pub(super) fn over(directory: &DataDir, path: &str) -> Option<PageCheck> {
        let file = directory.files().iter().find(|file| file.path == path)?;
        let digest = if directory.kind() == Kind::EtcdSnapshot { 32 } else { 0 };
        let len = file.len() - digest;
        let file = File::of(&file.until(len));
        let check = file.as_ref().map_or_else(|_| Check::default(), File::check);
        Some(PageCheck { path: path.into(), len, file, check })
    }

    /// Whether nothing is wrong with any page.
    pub(super) fn is_whole(&self) -> bool {
        self.file.is_ok() && self.check.problems.is_empty()
    }

    fn damage(&self) -> Vec<DamageAt> {
        let bolt = match &self.file {
            Ok(bolt) => bolt,
            Err(error) => return metas(&self.path, self.len, error),
        };
        let page_bytes = u64::from(bolt.meta().page_bytes);
        let mut found = Vec::new();
        for (page, fault) in bolt.meta_faults() {
            let record = say!("meta page {page}");
            let detail = say!("{fault}; the other meta page is used");
            let at = (page * page_bytes, page_bytes);
            found.push(DamageAt::new(&self.path, at, DamageKind::MetaPage, record, detail));
        }
        length(&self.path, self.len, bolt, &mut found);
        let shown = self.check.problems.iter().take(PROBLEMS_SHOWN);
        found.extend(shown.map(|problem| self.of_problem(problem, page_bytes)));
        found
    }

    fn of_problem(&self, problem: &Problem, page_bytes: u64) -> DamageAt {
        let detail = problem.fault.say();
        if problem.offset >= self.len {
            // The page is beyond the end of the file.
            let record = say!("of a database" => "page {}", problem.page);
            return DamageAt::new(&self.path, (self.len, 0), DamageKind::Page, record, detail);
        }
        let in_page = problem.offset % page_bytes;
        let is_order = matches!(problem.fault, Fault::KeyOrder { .. } | Fault::KeyBounds { .. });
        let (kind, length) = match (is_order, in_page) {
            (true, _) => (DamageKind::KeyOrder, 16),
            (false, 0) => (DamageKind::Page, page_bytes),
            (false, _) => (DamageKind::Element, 16),
        };
        let record = match (in_page.checked_sub(16), kind) {
            (Some(elements), DamageKind::Element | DamageKind::KeyOrder) => {
                say!("page {} element {}", problem.page, elements / 16)
            }
            _ => say!("of a database" => "page {}", problem.page),
        };
        DamageAt::new(&self.path, (problem.offset, length), kind, record, detail)
    }
}

/// Reports data that was readable earlier but no longer is.
pub(super) fn unreadable(path: &str, exit: &FatalExit) -> DamageAt {
    let detail = say!("it can no longer be read: {}", exit.reason);
    DamageAt::new(
        path,
        (exit.offset.unwrap_or(0), 0),
        DamageKind::Page,
        text!("the page tree"),
        detail,
    )
}

/// Verifies a snapshot file or a bare bbolt file.
pub(super) fn file(
    directory: &DataDir,
    release: Release,
    loses_replaced_keys: bool,
) -> Verification {
    let mut found = Verification::new(release.to_string());
    let [only] = directory.files() else {
        found.verdict = Verdict::Refuses;
        found.reason = say!("no such file");
        return found;
    };
    let is_snapshot = directory.kind() == Kind::EtcdSnapshot;
    if is_snapshot && let Err(error) = check_digest(only) {
        let (_, detail) = error.parts();
        found.verdict = Verdict::Refuses;
        found.reason.clone_from(&detail);
        let record = text!("the SHA-256 digest");
        let at = (error.offset().unwrap_or(0), 32);
        found.damage.push(DamageAt::new(&only.path, at, DamageKind::Digest, record, detail));
    }
    let opened = Opened::open(directory, &only.path, release);
    let walked = PageCheck::over(directory, &only.path);
    let contents = walked
        .as_ref()
        .and_then(|walked| check(directory, walked, opened.clone().ok(), &mut found.damage));
    let opened = opened.map(|opened| opened.known(walked.map(|walked| walked.is_whole())));
    let mut first_replacing = None;
    if let Some(contents) = contents.as_ref().filter(|contents| contents.is_of_etcd()) {
        first_replacing = Some(revisions::check(&only.path, contents, &mut found));
    }
    match opened.and_then(|opened| served(&opened, only, release, contents.as_ref())) {
        Ok(served) if found.verdict == Verdict::Boots => {
            found.served = served.map(Served::Revision);
        }
        Ok(_) => {}
        Err(exit) => {
            found.verdict = Verdict::Refuses;
            if found.reason.is_empty() {
                found.reason.clone_from(&exit.reason);
            }
            super::name_death(&exit, &mut found.damage);
        }
    }
    if found.reason.is_empty() {
        let opens = text!("the database opens");
        let is_backend = contents.as_ref().is_some_and(Contents::is_of_etcd);
        found.reason = if is_snapshot || !is_backend {
            opens.into()
        } else {
            // `snapshot save` writes a digest, so this is a plain copy or a truncated snapshot.
            say!("{opens}; it has no digest, so `etcdctl snapshot restore` needs --skip-hash-check")
        };
    }
    if only.is_packed() {
        let message = text!(
            "the file is in an archive, which etcdctl cannot read (`snapshot missing hash but \
             --skip-hash-check=false`): unpack it first"
        );
        found.warnings.push(message.into());
    }
    found.not_checked.extend(super::newer(release));
    found.advice = advice::on_file(directory.kind(), &found);
    if let Some(from) = first_replacing.filter(|_| found.is_clean()) {
        replaced::check(directory, None, from, loses_replaced_keys, &mut found);
    }
    found
}

fn served(
    opened: &Opened,
    only: &DataFile,
    release: Release,
    contents: Option<&Contents>,
) -> Result<Option<i64>, FatalExit> {
    if !contents.is_some_and(Contents::is_of_etcd) {
        return Ok(None);
    }
    let restored = opened.restore(release, &|_| false).map_err(|exit| exit.in_file(&only.path))?;
    Ok(Some(restored.revision))
}

/// Reports page damage, and returns the buckets if the tree can be traversed. `opened` is the file from the startup
/// simulation, if any.
pub(super) fn check(
    directory: &DataDir,
    walked: &PageCheck,
    opened: Option<Opened>,
    found: &mut Vec<DamageAt>,
) -> Option<Contents> {
    found.extend(walked.damage());
    if walked.file.is_err() {
        return None;
    }
    let contents = contents(directory, &walked.path, opened);
    if contents.is_none() && walked.check.problems.is_empty() {
        let (record, detail) = (text!("the page tree"), text!("it cannot be traversed"));
        found.push(DamageAt::new(&walked.path, (0, 0), DamageKind::Page, record, detail));
    }
    contents
}

fn contents(directory: &DataDir, path: &str, opened: Option<Opened>) -> Option<Contents> {
    let oldest = Release::of_cluster_version("3.4.0").expect("a known version");
    let opened = match opened.filter(|opened| opened.path == path) {
        Some(opened) => opened,
        None => Opened::open(directory, path, oldest).ok()?,
    };
    let (mapped, top) = opened.mapped.as_ref()?;
    let mut buckets = Vec::new();
    let mut open = |pair: &Pair| {
        if pair.is_bucket {
            let tree = opened.tree_at(mapped, mapped.bucket(pair)?)?;
            if !opened.is_walked() {
                tree.each(mapped, &mut |_| Ok(()))?;
            }
            buckets.push((String::from_utf8_lossy(&pair.key).into_owned(), tree));
        }
        Ok(())
    };
    top.each(mapped, &mut open).ok()?;
    let page_bytes = u64::from(mapped.meta().page_bytes);
    Some(Contents { page_bytes, mapped: mapped.clone(), buckets })
}

/// Checks that the file is long enough for its pages and ends at a page boundary.
fn length(path: &str, len: u64, bolt: &File, found: &mut Vec<DamageAt>) {
    let (page_bytes, expected) = (u64::from(bolt.meta().page_bytes), bolt.size_bytes());
    let (kind, detail) = if len < expected {
        (DamageKind::Truncated, say!("the file ends after {len} of {expected} bytes"))
    } else if !len.is_multiple_of(page_bytes) {
        (
            DamageKind::Length,
            say!("the file size, {len}, is not a multiple of the page size, {page_bytes}"),
        )
    } else {
        return;
    };
    let record = say!("of a database" => "page {}", len / page_bytes);
    let missing = expected.saturating_sub(len);
    found.push(DamageAt::new(path, (len, missing), kind, record, detail));
}

fn metas(path: &str, len: u64, error: &OpenError) -> Vec<DamageAt> {
    let page_bytes = 4096.min(len);
    let of = |page: u64, fault: &dyn Say| {
        let detail = say!("{}; neither meta page can be used", fault.say());
        DamageAt::new(
            path,
            (page * page_bytes, page_bytes),
            DamageKind::MetaPage,
            say!("meta page {page}"),
            detail,
        )
    };
    vec![of(0, &error.first), of(1, &error.second)]
}
