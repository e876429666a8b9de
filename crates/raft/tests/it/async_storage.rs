//! Tests which messages wait for the append thread when storage writes are asynchronous.

use crate::group::{Counting, Node, message, node, step, to};
use raft::{
    APPEND_THREAD, APPLY_THREAD, ConfState, Config, Entry, Message, MessageType, RawNode, Ready,
    Role, Snapshot, SnapshotMetadata, Storage,
};

fn asynchronous(voters: &[u64]) -> Node {
    node(Config { async_storage_writes: true, ..Config::new(1) }, voters)
}

fn take(ready: &Ready, msg_type: MessageType) -> Message {
    let found = ready.messages.iter().find(|message| message.msg_type == msg_type);
    found.unwrap_or_else(|| panic!("{msg_type} in {ready:?}")).clone()
}

/// Writes what the message wants written; gives what is to be delivered then.
fn append(node: &mut Node, message: &Message) -> Vec<Message> {
    assert_eq!(message.to, APPEND_THREAD, "for the append thread");
    node.storage_mut().append(&message.entries).unwrap();
    if let Some(state) = message.hard_state() {
        node.storage_mut().set_hard_state(state);
    }
    message.responses().to_vec()
}

fn deliver(node: &mut Node, responses: Vec<Message>) {
    for response in responses.into_iter().filter(|response| response.to == 1) {
        node.step(response).unwrap();
    }
}

fn write_all(node: &mut Node) {
    while node.has_ready() {
        for mut message in node.ready().unwrap().messages {
            let responses = match message.to {
                APPEND_THREAD => append(node, &message),
                APPLY_THREAD => message.take_responses(),
                _ => continue,
            };
            deliver(node, responses);
        }
    }
}

#[test]
fn a_single_node_becomes_leader_and_commits_only_through_its_append_thread() {
    let mut node = asynchronous(&[1]);
    node.campaign().unwrap();
    let ready = node.ready().unwrap();
    let vote = take(&ready, MessageType::StorageAppend);
    assert_eq!(node.basic_status().soft_state.role, Role::Candidate, "its vote is not durable");
    let responses = append(&mut node, &vote);
    deliver(&mut node, responses);
    assert_eq!(node.basic_status().soft_state.role, Role::Leader, "now it is");

    let ready = node.ready().unwrap();
    let first = take(&ready, MessageType::StorageAppend);
    assert_eq!(node.log().committed(), 0, "its entry is not durable");
    let responses = append(&mut node, &first);
    deliver(&mut node, responses);
    assert_eq!(node.log().committed(), 1, "now it is");
    assert_eq!(node.log().unstable_offset(), 2, "and stable");

    let ready = node.ready().unwrap();
    let mut apply = take(&ready, MessageType::StorageApply);
    assert_eq!((apply.to, apply.entries.len()), (APPLY_THREAD, 1), "to be applied");
    assert_eq!((node.log().applying(), node.log().applied()), (1, 0), "on its way");
    deliver(&mut node, apply.take_responses());
    assert_eq!(node.log().applied(), 1, "done");
}

#[test]
fn the_append_thread_is_told_the_term_and_the_vote() {
    let mut node = asynchronous(&[1, 2, 3]);
    let asks = Message { index: 9, log_term: 4, ..message(MessageType::Vote, 3, 1, 5) };
    node.step(asks).unwrap();
    let append = take(&node.ready().unwrap(), MessageType::StorageAppend);
    let state = append.hard_state().expect("a vote is to be stored");
    assert_eq!((state.term, state.vote, state.commit), (5, 3, 0), "who got the vote, and when");
    assert_eq!(append.responses().len(), 1, "the answer, which waits for it");
}

#[test]
fn appends_may_overlap() {
    let mut node = asynchronous(&[1]);
    node.campaign().unwrap();
    write_all(&mut node);
    node.propose("a").unwrap();
    let first = take(&node.ready().unwrap(), MessageType::StorageAppend);
    node.propose("b").unwrap();
    let second = take(&node.ready().unwrap(), MessageType::StorageAppend);
    assert_eq!((first.entries[0].index, second.entries[0].index), (2, 3), "each entry once");
    assert!(!node.has_ready(), "everything is being written");
    let responses = append(&mut node, &first);
    deliver(&mut node, responses);
    assert_eq!(node.log().committed(), 2, "the first one");
    let responses = append(&mut node, &second);
    deliver(&mut node, responses);
    assert_eq!(node.log().committed(), 3, "the second one");
}

#[test]
fn a_follower_answers_only_through_the_append_thread() {
    let mut node = asynchronous(&[1, 2, 3]);
    node.step(append_of(1, &[(1, 1)])).unwrap();
    let ready = node.ready().unwrap();
    let write = take(&ready, MessageType::StorageAppend);
    assert_eq!(ready.messages.len(), 1, "nothing else leaves");
    let answer = &write.responses()[0];
    assert_eq!((answer.msg_type, answer.to, answer.index), (MessageType::AppResp, 2, 1), "later");
}

/// Entries (index, term) from node 2 as leader of the term.
fn append_of(term: u64, ids: &[(u64, u64)]) -> Message {
    let entries: Vec<_> =
        ids.iter().map(|&(index, term)| Entry { index, term, ..Entry::default() }).collect();
    let index = ids[0].0 - 1;
    let log_term = 0;
    Message {
        to: 1,
        from: 2,
        term,
        log_term,
        index,
        entries: entries.into(),
        ..Message::new(MessageType::App)
    }
}

#[test]
fn an_answer_for_an_entry_overwritten_since_is_ignored() {
    let mut node = asynchronous(&[1, 2, 3]);
    node.step(append_of(1, &[(1, 1)])).unwrap();
    let old = take(&node.ready().unwrap(), MessageType::StorageAppend);
    node.step(append_of(2, &[(1, 2)])).unwrap();
    let between = take(&node.ready().unwrap(), MessageType::StorageAppend);
    // A message of term 3 brings the entry of term 1 back: the same id as the first write.
    node.step(append_of(3, &[(1, 1)])).unwrap();
    let new = take(&node.ready().unwrap(), MessageType::StorageAppend);
    let responses = append(&mut node, &old);
    deliver(&mut node, responses);
    assert_eq!(node.log().unstable_offset(), 1, "bug 15: the old write proves nothing");
    let responses = append(&mut node, &between);
    deliver(&mut node, responses);
    assert_eq!(node.log().unstable_offset(), 1, "nor does the one between");
    let responses = append(&mut node, &new);
    deliver(&mut node, responses);
    assert_eq!(node.log().unstable_offset(), 2, "the last one does");
    assert_eq!(node.storage().term(1), Ok(1), "what is in storage");
}

#[test]
fn the_answer_to_a_written_snapshot_names_it() {
    let mut node = asynchronous(&[1, 2]);
    let metadata = SnapshotMetadata { conf_state: ConfState::of_voters([1, 2]), index: 5, term: 1 };
    let snapshot = Snapshot { metadata, ..Snapshot::default() };
    node.step(message(MessageType::Snap, 2, 1, 1).with_snapshot(snapshot.clone())).unwrap();
    let mut write = take(&node.ready().unwrap(), MessageType::StorageAppend);
    assert_eq!(write.snapshot(), Some(&snapshot), "to be written");
    let mut answers = write.take_responses();
    answers.retain(|answer| answer.msg_type == MessageType::StorageAppendResp);
    assert_eq!(answers.len(), 1, "to be delivered when it is");
    assert_eq!(answers[0].snapshot(), Some(&snapshot), "what was written");
    node.storage_mut().apply_snapshot(snapshot).unwrap();
    deliver(&mut node, answers);
    assert_eq!(node.log().applied(), 5, "durable means applied");
}

#[test]
fn what_is_not_durable_is_not_applied() {
    let mut node = asynchronous(&[1, 2, 3]);
    node.step(Message { commit: 1, ..append_of(1, &[(1, 1)]) }).unwrap();
    let ready = node.ready().unwrap();
    assert!(ready.committed_entries.is_empty(), "committed by the others, not durable here");
    let write = take(&ready, MessageType::StorageAppend);
    let responses = append(&mut node, &write);
    deliver(&mut node, responses);
    assert_eq!(node.ready().unwrap().committed_entries.len(), 1, "durable here");
}

#[test]
#[should_panic(expected = "Advance must not be called when using AsyncStorageWrites")]
fn advance_is_a_broken_contract() {
    let mut node = asynchronous(&[1]);
    let _ = node.advance();
}

/// Node 1 wins by the votes of the others, takes a proposal, and loses what it was writing in a
/// crash; then it does all that once more. Gives the entries of the proposals.
fn elected_twice(holds_votes_back: bool) -> [Entry; 2] {
    let mut one = asynchronous(&[1, 2, 3]);
    let mut others = [2, 3].map(|id| node(Config::new(id), &[1, 2, 3]));
    ["first", "second"].map(|data| {
        one.campaign().unwrap();
        let ready = one.ready().unwrap();
        if holds_votes_back {
            append(&mut one, &take(&ready, MessageType::StorageAppend));
        }
        let disk = one.storage().clone();
        for other in &mut others {
            let request = to(&ready.messages, other.basic_status().id, MessageType::Vote).remove(0);
            one.step(step(other, request).remove(0)).unwrap();
        }
        assert_eq!(one.basic_status().soft_state.role, Role::Leader, "two votes are enough");
        one.propose(data).unwrap();
        let proposed = one.log().entries(2, 3, 0).unwrap()[0].clone();
        let config = Config { async_storage_writes: true, ..Config::new(1) };
        one = RawNode::new(config, disk, Counting(1)).unwrap();
        proposed
    })
}

/// The risk, shown, as it is with upstream; see the head of the crate for the rule.
#[test]
fn a_candidate_that_asks_before_its_term_is_durable_may_write_two_entries_in_one_place() {
    let [first, second] = elected_twice(false);
    assert_eq!(first.id(), second.id(), "the others vote again for whom they voted in the term");
    assert_ne!(first.data, second.data, "whoever got the first takes it for the second");
}

#[test]
fn a_candidate_that_asks_when_its_term_is_durable_leads_each_term_once() {
    let [first, second] = elected_twice(true);
    assert_eq!((first.term, second.term), (1, 2), "it remembers that it campaigned");
}
