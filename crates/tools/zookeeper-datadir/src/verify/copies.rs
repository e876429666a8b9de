//! Adds stray files to the verification of the plain directory.

use files::report::{Verdict, Verification};
use zookeeper::txnlog::{LogFile, Records};

use super::super::DataDir;
use super::super::strays::{Strays, packer};
use super::{Release, advice, log_damage};

/// The listing order decides which files a server reads, so it may exit because of the files as they are, or because of
/// the plain directory. What it serves and loses is reported for the plain directory.
pub(super) fn add(
    directory: &DataDir,
    strays: &Strays,
    release: Release,
    found: &mut Verification,
) {
    let plain = directory.plain();
    let refusal = directory.start(release).1;
    if found.verdict == Verdict::Refuses || refusal.is_some() || strays.damage().next().is_some() {
        found.advice = strays.advice(found.advice.take(), advice::remedy(plain));
    } else if !found.is_clean() {
        found.advice = strays.unpack_first().or(found.advice.take());
    }
    if let Some(refusal) = refusal {
        super::reject(found, &refusal);
    }
    let is_log = |path: &str| plain.database.logs.iter().any(|log| log.file.path == path);
    found.damage.retain(|damage| !is_log(&damage.file));
    found.damage.splice(0..0, log_damage::find(plain, &unmerged(directory)));
    found.damage.retain(|damage| !strays.is_foreign(&damage.file));
    found.damage.extend(strays.damage());
    found.warnings.extend(strays.harmless());
}

/// Returns the logs of the plain directory without the records from copies, which may hide damage.
fn unmerged(directory: &DataDir) -> Vec<LogFile> {
    let as_found = |log: &LogFile| {
        let found = directory.database.logs.iter().find(|it| it.file.path == log.file.path);
        let is_damaged = |it: &&LogFile| {
            packer(&it.file).is_none() && Records::new(it).any(|record| record.what.is_err())
        };
        found.filter(is_damaged).unwrap_or(log).clone()
    };
    directory.plain().database.logs.iter().map(as_found).collect()
}
