//! Tests the parts of the API that have no upstream equivalent.

use raft::{Config, Entry, EntryId, Message, MessageType, Ready, Role, SoftState};

use crate::group::{self, Node};

fn follower_of_two() -> Node {
    group::node(Config::new(1), &[1, 2])
}

fn append() -> Message {
    let entries = [Entry { term: 1, index: 1, ..Entry::normal("x") }].into();
    Message { to: 1, from: 2, term: 1, entries, ..Message::new(MessageType::App) }
}

#[test]
fn a_message_lent_does_what_the_same_message_given_does() {
    let (mut lent, mut given) = (follower_of_two(), follower_of_two());
    let mut message = append();
    lent.step(&mut message).unwrap();
    given.step(append()).unwrap();
    assert_eq!(format!("{lent:?}"), format!("{given:?}"), "the same state");
    assert!(message.entries.is_empty(), "what the node keeps was taken out");
}

#[test]
fn ready_into_says_whether_there_was_anything_and_leaves_nothing_of_the_ready_before() {
    let mut one = follower_of_two();
    let mut ready = Ready::default();
    assert_eq!(one.ready_into(&mut ready), Ok(false), "nothing happened");
    assert!(ready.is_empty(), "and nothing is said");
    one.step(append()).unwrap();
    let expected = one.clone().ready().unwrap();
    assert_eq!(one.ready_into(&mut ready), Ok(true), "there are entries to write");
    assert_eq!(ready, expected, "the same as ready gives");
    group::store(&mut one, &ready);
    one.advance().unwrap();
    let heartbeat = Message { to: 1, from: 2, term: 1, ..Message::new(MessageType::Heartbeat) };
    one.step(heartbeat).unwrap();
    assert_eq!(one.ready_into(&mut ready), Ok(true), "an answer is to be sent");
    let messages = std::mem::take(&mut ready.messages);
    assert_eq!(messages.len(), 1, "one answer");
    assert!(ready.is_empty(), "nothing else, although the Ready before had more: {ready:?}");
}

#[test]
fn a_leader_that_is_lost_and_found_between_two_readys_is_no_news() {
    let mut one = follower_of_two();
    one.step(append()).unwrap();
    let ready = one.ready().unwrap();
    assert_eq!(ready.soft_state.map(|SoftState { lead, .. }| lead), Some(2), "a leader");
    group::store(&mut one, &ready);
    one.advance().unwrap();
    one.forget_leader().unwrap();
    assert!(one.has_ready(), "it is lost");
    let again = Message { index: 1, log_term: 1, entries: [].into(), ..append() };
    one.step(again).unwrap();
    assert_eq!(one.ready().unwrap().soft_state, None, "it is the same as before");
}

/// Terms, votes and leaders are news one by one; answers also when nothing else is new.
#[test]
fn each_thing_that_is_new_is_told_alone() {
    let mut one = follower_of_two();
    let tell = |one: &mut Node, msg_type: MessageType, term: u64| {
        one.step(Message { to: 1, from: 2, term, ..Message::new(msg_type) }).unwrap();
        assert!(one.has_ready(), "{msg_type:?} is news");
        let ready = one.ready().unwrap();
        group::store(one, &ready);
        one.advance().unwrap();
        (
            ready.hard_state.map(|state| state.term),
            ready.soft_state.map(|state| state.lead),
            ready.messages.len(),
        )
    };
    assert_eq!(tell(&mut one, MessageType::AppResp, 3), (Some(3), None, 0), "a term");
    assert_eq!(tell(&mut one, MessageType::Heartbeat, 3), (None, Some(2), 1), "a leader");
    assert_eq!(tell(&mut one, MessageType::Vote, 3), (None, None, 1), "a refusal");
}

#[test]
fn a_reset_progress_is_probed_from_the_end_and_can_go_back() {
    let mut leader = group::leader(Config::new(1), &[1, 2, 3]);
    let last = leader.log().last_index();
    group::ack(&mut leader, 2, last);
    for id in [1, 2, 9] {
        leader.reset_progress(id);
    }
    let matched = [1, 2].map(|id| leader.progress(id).unwrap().match_index);
    assert_eq!(matched, [last, 0], "the leader keeps its own match index");
    let appends = group::to(&group::refuse(&mut leader, 2, last, 0), 2, MessageType::App);
    assert_eq!(appends[0].index, 0, "the entries are sent again");
}

#[test]
fn a_reported_commit_counts_only_for_a_matching_entry_and_ends_a_campaign() {
    let mut node = group::node_with_log(Config::new(1), &[1, 2, 3], &[1, 1, 2]);
    node.campaign().unwrap();
    for (term, index) in [(2, 2), (2, 4), (0, 4)] {
        node.report_committed(EntryId { term, index }).unwrap();
    }
    assert_eq!((node.log().committed(), group::role(&node)), (0, Role::Candidate), "no match");
    node.report_committed(EntryId { term: 1, index: 2 }).unwrap();
    assert_eq!((node.log().committed(), group::role(&node)), (2, Role::Follower), "a match");
}
