//! Finds the known bugs of a simulated release that can explain a violation.

use ::etcd::release::{Rule, Version};
use phrase::{Phrase, say};

use super::bugs::BUGS;
use crate::invariant::Invariant;

/// Each injected bug that real releases had, with the rule that fixes it.
const FIXES: [(&str, Rule); 3] = [
    ("revision-goes-back", Rule::SCHEDULED_IS_FLOOR),
    ("tombstone-removed", Rule::KEEPS_TOMBSTONE),
    ("former-leader-revokes", Rule::CONFIRMS_LESSOR),
];

/// Describes the bugs of a release that violate an invariant.
pub(super) fn violating(version: Version, invariant: Invariant) -> Vec<Phrase> {
    let describe = |(id, fix): (&str, Rule)| {
        let bug = BUGS.iter().find(|bug| bug.id == id && bug.invariant == invariant)?;
        let patches = version.patch..=Version::last_of(version.minor)?.patch;
        let fixed = patches.map(|patch| Version { patch, ..version }).find(|it| it.has(fix))?;
        (fixed != version).then(|| {
            say!("in etcd {version}, {}. Try `version={fixed}`, which has the fix", bug.title)
        })
    };
    FIXES.into_iter().filter_map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_bug_is_named_until_the_release_that_fixes_it() {
        for (invariant, issue, fixed) in
            [(Invariant::M1, 17780, 14), (Invariant::M4, 18089, 16), (Invariant::L2, 15247, 13)]
        {
            let of = |patch| violating(Version { major: 3, minor: 5, patch }, invariant);
            let [named] = &of(fixed - 1)[..] else { panic!("{issue}") };
            assert!(named.contains(&format!("{issue}). Try `version=3.5.{fixed}`")), "{named}");
            assert!(of(fixed).is_empty(), "{issue}");
        }
    }
}
