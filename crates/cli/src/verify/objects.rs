//! Warns about Kubernetes objects that the API server cannot read. etcd serves such a value, so it is not damage.

use etcd_datadir::{DataDir, StateError};
use files::report::Verification;
use kubernetes::store::{Catalog, Checks, Stranded, Undecodable};

/// Further objects are only counted.
const NAMED_MAX: usize = 20;

/// Adds a warning for each such object, and returns whether there is one. Does nothing if the keys are not those
/// of Kubernetes.
pub(super) fn check(directory: &DataDir, found: &mut Verification) -> bool {
    let warnings = warnings(directory).unwrap_or_else(|error| {
        found.not_checked.push(format!("Kubernetes objects: {error}").into());
        Vec::new()
    });
    found.warnings.extend(warnings.iter().map(Into::into));
    !warnings.is_empty()
}

fn warnings(directory: &DataDir) -> Result<Vec<String>, StateError> {
    let Some((history, catalog)) = Catalog::of(directory, Checks::Structure)? else {
        return Ok(Vec::new());
    };
    let mut undecodable = catalog.undecodable(&history);
    let mut warnings: Vec<String> = undecodable
        .by_ref()
        .take(NAMED_MAX)
        .map(|one| one.map(|one| warning(&one)))
        .collect::<Result<_, _>>()?;
    let more = undecodable.count();
    warnings.extend(
        (more > 0).then(|| {
            format!("{more} more objects cannot be decoded; `quorarium objects` marks them")
        }),
    );
    let stranded = catalog.stranded(&history)?;
    warnings.extend(stranded.iter().take(NAMED_MAX).map(dropped_version));
    if let Some(more @ 1..) = stranded.len().checked_sub(NAMED_MAX) {
        warnings.push(format!(
            "{more} more objects are stored in a version that their CRD no longer has; `quorarium objects -o wide` \
             shows the versions"
        ));
    }
    Ok(warnings)
}

fn dropped_version(Stranded { key, id, version }: &Stranded) -> String {
    format!(
        "{id} is stored as {version}, which its CRD no longer has. The Kubernetes API server cannot list {} while the \
         key {key} has that version. Add {version} to the CRD again, and write the object once",
        id.resource.plural
    )
}

fn warning(Undecodable { key, id, error }: &Undecodable) -> String {
    format!(
        "{id} cannot be decoded ({error}). The Kubernetes API server cannot list {} while the key {key} exists. Delete it \
         with `etcdctl del`, or leave it out with `quorarium export --without`",
        id.resource.plural
    )
}
