//! Reports keys that a compaction will lose or has lost. See [`replaced_keys`].

use files::report::{
    Advice, DamageAt, DamageKind, Lost, LostKind, RemedyKind, Verdict, Verification,
};
use phrase::{Phrase, say, text};

use crate::read::rows::{excerpt, scheduled};
use crate::state::replaced_keys::{self, Losses, LostPuts, Replacement};
use crate::{DataDir, State};
use etcd::mvcc::{Compaction, FileBackend, Revision};

/// Maximum number of revisions to list.
const SHOWN: usize = 5;

/// Adds the findings. `started` is the store after startup, if there is a WAL. `is_affected` says whether the release
/// may lose such keys. No revision before `from` replaces keys.
pub(super) fn check(
    directory: &DataDir,
    started: Option<&State>,
    from: i64,
    is_affected: bool,
    found: &mut Verification,
) {
    let Ok(file) = directory.backend() else { return };
    let Ok(backend) = FileBackend::new(file.file().clone()) else { return };
    let store = started.map(State::store);
    let compactions = store.into_iter().flat_map(etcd::mvcc::Store::compactions);
    let mut due: Vec<i64> = compactions.map(Compaction::revision).collect();
    due.push(scheduled(&backend));
    let mut at_risk = replaced_keys::at_risk(store.map_or(&backend, |store| store.backend()), from);
    let doomed: Vec<Lost> = at_risk
        .extract_if(.., |one| is_affected && due.contains(&one.revision))
        .map(|one| loss(file.path(), &one))
        .collect();
    found.warnings.extend(at_risk.iter().rev().take(SHOWN).map(warning));
    let applied = file.consistent_index().unwrap_or(0);
    let losses = replaced_keys::lost(directory, &backend, applied);
    found.warnings.extend(losses.warning().map(|what| say!("not checked: {what}")));
    let Losses { certain: mut lost, undecided, .. } = losses;
    // A complete WAL has already revealed the same rows, with their revisions but without the cause.
    let is_shown = found.damage.iter().any(|known| known.kind == DamageKind::MissingRevision);
    let is_lost = !doomed.is_empty() || !lost.is_empty() || (is_shown && !undecided.is_empty());
    lost.retain(|one| !is_shown || !one.is_revision_assumed);
    let damage: Vec<DamageAt> = lost.iter().flat_map(|one| damage(file.path(), one)).collect();
    if found.verdict != Verdict::Refuses && is_lost {
        found.advice = Some(Advice::new(
            text!(
                "every member loses keys that were deleted and put again in the revision of a compaction (etcd \
                 issue 22376)"
            ),
            RemedyKind::RepairAndMore.with(text!(
                "`quorarium repair` writes new files that contain the keys. Repair every member, or export one \
                 repaired member and restore the cluster from it"
            )),
        ));
    }
    found.damage.retain(|known| damage.iter().all(|new| new.record != known.record));
    found.damage.extend(damage);
    found.lost.extend(doomed);
}

fn loss(path: &str, Replacement { revision, key, count }: &Replacement) -> Lost {
    let detail = say!(
        "revision {revision} deletes and puts {count} keys, starting with {}, and a compaction at that revision is \
         pending. etcd since 3.4.34 and 3.5.16 loses these keys and exits when one is read: range failed to find \
         revision pair",
        excerpt(key)
    );
    Lost::new(LostKind::Keys, path, detail)
}

fn warning(Replacement { revision, key, count }: &Replacement) -> Phrase {
    say!(
        "revision {revision} deletes and puts {count} keys, starting with {}. Do not compact at exactly that \
         revision: etcd since 3.4.34 and 3.5.16 loses these keys (etcd issue 22376)",
        excerpt(key)
    )
}

fn damage(path: &str, LostPuts { index, rows, is_revision_assumed }: &LostPuts) -> Vec<DamageAt> {
    let mut found = Vec::new();
    for (Revision { main, sub }, kv) in rows {
        let key = excerpt(&kv.key);
        let revision = (!is_revision_assumed).then_some(*main);
        let record = revision.map_or_else(|| say!("key {key}"), |_| say!("revision {main}_{sub}"));
        let detail = say!("WAL entry {index} puts {key}, but a compaction removed that put");
        found.push(DamageAt {
            revision,
            ..DamageAt::new(path, (0, 0), DamageKind::MissingRevision, record, detail)
        });
    }
    found
}
