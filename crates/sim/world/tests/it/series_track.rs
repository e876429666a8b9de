//! Tests the thinning of one server's samples against a plain statement of its rule.

use proptest::prelude::*;
use sim::series::track::{OPEN_MAX, Track, extremes};
use sim::view::{Metric, Sample, Sizes};

/// The rule of this module, without its shortcuts.
fn plainly_kept(samples: &[Sample], earlier: Option<&Sample>) -> Vec<usize> {
    let now = |at: usize| samples[at].sizes;
    let before = |at: usize| if at == 0 { earlier?.sizes } else { now(at - 1) };
    let all = 0..samples.len();
    let mut kept = vec![samples.len() - 1];
    kept.extend(all.clone().find(|at| before(*at).is_some() && now(*at).is_none()));
    kept.extend(all.clone().rfind(|at| before(*at).is_none() && now(*at).is_some()));
    for metric in 0..Metric::COUNT {
        let value = |sizes: Option<Sizes>| sizes.map(|sizes| sizes.0[metric]);
        let falls = all.clone().filter(|at| value(now(*at)) < value(before(*at)));
        let peaks = falls.clone().filter(|at| *at > 0 && value(before(*at)) > Some(0));
        kept.extend(peaks.rev().max_by_key(|at| value(before(*at))).map(|at| at - 1));
        kept.extend(falls.filter(|at| now(*at).is_some()).min_by_key(|at| value(now(*at))));
    }
    all.filter(|at| kept.contains(at)).collect()
}

fn sample() -> impl Strategy<Value = Sample> {
    let sizes = proptest::array::uniform3(0..4_u64).prop_map(|[first, middle, last]| {
        let mut sizes = Sizes::default();
        sizes[Metric::WalBytes] = first;
        sizes[Metric::LagEntries] = middle;
        sizes[Metric::DataBytes] = last;
        sizes
    });
    proptest::option::weighted(0.9, sizes).prop_map(|sizes| Sample { at_ns: 0, sizes })
}

proptest! {
    #[test]
    fn a_period_keeps_its_extremes_and_nothing_else(
        samples in proptest::collection::vec(sample(), 1..=OPEN_MAX),
        earlier in proptest::option::of(sample()),
    ) {
        let bits = extremes(&samples, earlier.as_ref());
        let kept: Vec<usize> = (0..samples.len()).filter(|at| bits >> at & 1 == 1).collect();
        prop_assert_eq!(kept, plainly_kept(&samples, earlier.as_ref()));
    }

    #[test]
    fn a_track_is_restored_exactly(samples in proptest::collection::vec(sample(), 0..400)) {
        let mut track = Track::default();
        let mut len = 0;
        for (at_ns, sample) in (0..).zip(samples) {
            len += 1;
            len -= track.push(&Sample { at_ns, ..sample }, 70);
        }
        let stored: Vec<Sample> = track.iter().copied().collect();
        prop_assert_eq!((stored.len(), track.len()), (len, len));
        prop_assert_eq!(Track::of(&stored, 70), track);
    }
}
