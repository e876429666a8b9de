//! The Kubernetes part of `inspect`: space by kind and namespace, and how Secrets are encrypted.

use etcd_datadir::{DataDir, StateError};
use files::report::{Fact, Topic, fact};
use kubernetes::store::{Catalog, Checks, Contested, Exposure, SecretGroup, Share, Summary};
use serde::Serialize;

/// The rows of each list, and the names in a row. JSON has more.
const SHARES_SHOWN: usize = 10;
const NAMES_SHOWN: usize = 5;

#[derive(Debug, Serialize)]
pub(super) struct Objects {
    #[serde(flatten)]
    summary: Summary,
    #[serde(flatten)]
    exposure: Exposure,
    contested: Vec<Contested>,
}

impl Objects {
    /// Returns `None` if the keys are not those of Kubernetes.
    pub(super) fn read(directory: &DataDir) -> Result<Option<Objects>, StateError> {
        let Some((history, catalog)) = Catalog::of(directory, Checks::Encoding)? else {
            return Ok(None);
        };
        let contested = catalog.contested(&history)?;
        let exposure = catalog.exposure(&history, history.free_pages().as_ref())?;
        Ok(catalog.summary().map(|summary| Objects { summary, exposure, contested }))
    }

    pub(super) fn topics(&self) -> Vec<Topic> {
        let Summary { prefixes, total, kinds, namespaces, kinds_in_namespaces, .. } = &self.summary;
        let general =
            vec![fact("key prefix", prefixes.join(", ")), fact("all kinds", sizes(total))];
        let topics = [
            ("Kubernetes objects", general),
            ("Largest kinds", shares(kinds)),
            ("Largest namespaces", shares(namespaces)),
            ("Largest kinds by namespace", shares(kinds_in_namespaces)),
            ("Secrets", self.secrets()),
            (
                "Objects that managers overwrite in turn",
                self.contested.iter().map(contest).collect(),
            ),
        ];
        let topics = topics.into_iter().filter(|(_, facts)| !facts.is_empty());
        topics.map(|(title, facts)| Topic { title: title.into(), facts }).collect()
    }

    fn secrets(&self) -> Vec<Fact> {
        let Summary { secrets, exposed_secrets, exposed_secret_names, .. } = &self.summary;
        let Exposure { secrets_in_free_pages: free, secrets_in_wal: wal } = &self.exposure;
        let places = [
            (
                "old revisions",
                *exposed_secrets,
                exposed_secret_names,
                "`etcdctl compact`, then `etcdctl defrag`",
            ),
            (
                "free pages",
                free.count,
                &free.names,
                "`etcdctl defrag`, or `quorarium export` for a copy",
            ),
            (
                "the WAL",
                wal.count,
                &wal.names,
                "replace the member, or wait until etcd purges these segments",
            ),
        ];
        let exposed = places.into_iter().filter(|(_, count, ..)| *count > 0);
        let exposed = exposed.flat_map(|(place, count, names, remedy)| {
            [
                fact(format!("clear text in {place}"), named(count, names)),
                fact("  to remove it", remedy),
            ]
        });
        secrets.iter().map(secret_group).chain(exposed).collect()
    }
}

fn shares(shares: &[Share]) -> Vec<Fact> {
    let name = |share: &Share| match (share.kind.as_deref(), share.namespace.as_deref()) {
        (None, Some("") | None) => "(cluster-scoped)".into(),
        (None, Some(name)) | (Some(name), None) => name.into(),
        (Some(kind), Some("")) => format!("{kind} (cluster-scoped)"),
        (Some(kind), Some(namespace)) => format!("{kind} in {namespace}"),
    };
    shares.iter().take(SHARES_SHOWN).map(|share| fact(name(share), sizes(share))).collect()
}

fn sizes(share: &Share) -> String {
    let live = format!("{} bytes in {}", share.live_bytes, counted(share.objects, "object"));
    if share.old_bytes == 0 {
        live
    } else {
        format!("{live}, and {} bytes in old revisions", share.old_bytes)
    }
}

fn secret_group(group: &SecretGroup) -> Fact {
    let mut parts = vec![named(group.count, &group.names)];
    parts.extend(
        (group.old_revisions > 0).then(|| counted(group.old_revisions as u64, "old revision")),
    );
    parts.extend(
        (group.other_objects > 0).then(|| counted(group.other_objects as u64, "other object")),
    );
    fact(
        group.encryption.as_ref().map_or("clear text".into(), ToString::to_string),
        parts.join("; "),
    )
}

fn named(count: usize, names: &[String]) -> String {
    let (secrets, shown) =
        (counted(count as u64, "Secret"), names[..names.len().min(NAMES_SHOWN)].join(", "));
    match count {
        0 => secrets,
        1..=NAMES_SHOWN => format!("{secrets} ({shown})"),
        _ => format!("{secrets} ({shown}, …)"),
    }
}

fn contest(Contested { id, managers, overwrites, .. }: &Contested) -> Fact {
    fact(id.to_string(), format!("{} ({overwrites} times recently)", managers.join(", ")))
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
