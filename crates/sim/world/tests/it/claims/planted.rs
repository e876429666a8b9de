//! The experiments refute sentences that take a server's word, or that compare the wrong things.

use sim::view::{Claim, StageView};

use super::play;

/// Rewrites each stage that has a suitable claim, and expects some user to find the result false.
fn assert_refuted(sentence: &str, falsify: fn(Claim) -> Option<Claim>) {
    let plant = |stage: &mut StageView| {
        if let Some(claim) = stage.claims.iter().cloned().find_map(falsify) {
            (stage.sentence, stage.claims) = (sentence.to_owned().into(), vec![claim]);
        }
    };
    let why = (0..300).find_map(|seed| play(seed, &plant).err()).expect("an experiment fails");
    assert!(why.starts_with(&format!("false: {sentence}")), "{why}");
}

#[test]
#[ignore = "long: plays users until each sentence is refuted"]
fn claims_that_are_planted_are_refuted() {
    assert_refuted("The entry now survives a power cut.", |claim| {
        let Claim::DoesNotSurvive(node, write) = claim else { return None };
        Some(Claim::Survives(node, write))
    });
    assert_refuted("Two servers have the entry. That is a majority.", |claim| {
        let Claim::OnMajority(node, write, _) = claim else { return None };
        Some(Claim::OnMajority(node, write, true))
    });
    assert_refuted("The write is lost: it was not in this log.", |claim| {
        let (Claim::NotInLog(_, write) | Claim::DoesNotSurvive(_, write)) = claim else {
            return None;
        };
        Some(Claim::Lost(write))
    });
    assert_refuted("The leader has synced the entry, so it is committed.", |claim| {
        let Claim::Survives(_, write) = claim else { return None };
        Some(Claim::Committed(write))
    });
    assert_refuted("The winner's log is ahead of the other log.", |claim| {
        let Claim::SameEnd(better, worse) = claim else { return None };
        Some(Claim::AheadOf(better, worse))
    });
    assert_refuted("The file is shorter.", |claim| {
        let Claim::Shrunk { node, since, has_fewer_pages, .. } = claim else { return None };
        Some(Claim::Shrunk { node, since, has_fewer_pages, is_shorter: true })
    });
}
