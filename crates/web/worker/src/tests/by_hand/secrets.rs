//! A link has nothing that its sender has taken out of the run, and a recording is not saved unasked.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use sim::view::StepChange;
use web_protocol::Caption;

use super::*;

/// Whether any part of a link has the word.
fn has(link: &Link, word: &str) -> bool {
    let groups = STANDARD_NO_PAD.decode(Caption::decode(&link.view).groups).expect("our own");
    format!("{}{}{}", link.scenario, link.view, String::from_utf8_lossy(&groups)).contains(word)
}

impl Tab {
    fn link_of_script(&mut self) -> Link {
        let id = self.ask(Request::Link);
        let Ok(Answer::Link(link)) = self.answer(id) else { panic!("there is a link") };
        Link::decode(&link).expect("our own link")
    }
}

#[test]
fn only_the_link_with_the_original_has_a_step_that_is_left_out() {
    let mut tab = Tab::by_hand("etcd");
    for value in ["SECRET", "cat"] {
        tab.write(value);
        tab.watch();
    }
    assert_eq!(tab.links().1, None, "nothing is taken out yet");
    tab.note(0, "PRIVATE");
    tab.change(StepChange::LeaveOut(0));
    let (link, with_original) = tab.links();
    let with_original = with_original.expect("it differs");
    for word in ["SECRET", "PRIVATE"] {
        assert!(!has(&link, word) && !has(&tab.link_of_script(), word), "{word}");
        assert!(has(&with_original, word), "{word}");
    }
    assert_eq!(link.fingerprint, with_original.fingerprint);
    let mut reader = Tab::of_link(&with_original);
    assert!(!has(&reader.links().0, "SECRET"), "nor does a reader pass it on");
}

#[test]
fn only_the_link_with_the_original_has_a_commented_out_command() {
    let text = "# Title\ncluster etcd nodes=3 seed=1\n# 1s put pw SECRET\n# A write.\n2s put a 1";
    let mut tab = Tab::of_text(text);
    let (link, with_original) = tab.links();
    assert!(has(&link, "A write.") && !has(&link, "SECRET"));
    assert!(!has(&tab.link_of_script(), "SECRET"));
    assert!(has(&with_original.expect("it differs"), "SECRET"));
}

#[test]
fn no_link_has_the_value_that_an_edit_has_replaced() {
    for preset in PRESETS {
        let mut tab = Tab::by_hand(preset);
        // The plan of a write to a server that is down gives reasons, so its step keeps its task.
        tab.perform("crash all");
        tab.watch();
        tab.write("SECRET");
        tab.watch();
        let step = tab.list().count - 1;
        let lines = tab.recorded().into_iter().skip(1);
        tab.change(StepChange::Commands(
            step,
            lines.map(|it| it.replace("SECRET", "cat")).collect(),
        ));
        assert!(!has(&tab.shared(), "SECRET"), "{preset}");
    }
}

#[test]
fn share_asks_first_only_if_a_real_client_has_acted() {
    let needs_consent = |tab: &mut Tab| {
        let id = tab.ask(Request::Share(String::new()));
        let Ok(Answer::Shared { needs_consent, .. }) = tab.answer(id) else { panic!("no link") };
        assert_eq!(tab.session.run().link_for_report().is_none(), needs_consent);
        needs_consent
    };
    let mut tab =
        Tab::of_text(include_str!("../../../../../../tests/releases/e675a622/etcd-recording.scn"));
    assert!(needs_consent(&mut tab));
    while let Some(step) = tab.rows().iter().position(|row| row.starts_with("External clients")) {
        tab.change(StepChange::LeaveOut(step));
    }
    assert!(needs_consent(&mut tab), "the original has the requests");
    for lesson in [
        include_str!("../../../../../../www/scenarios/retry.scn"),
        include_str!("../../../../../../www/scenarios/stale-read.scn"),
    ] {
        assert!(!needs_consent(&mut Tab::of_text(lesson)));
    }
}

#[test]
fn programs_of_the_terminal_are_no_real_traffic() {
    for line in ["etcdctl lock m &", "etcdctl elect e p &", "etcdctl --command-timeout=3s put a 1"]
    {
        let mut sender = Tab::by_hand("etcd");
        sender.output(line);
        sender.play(30);
        assert!(sender.text().contains(" client "), "{}", sender.text());
        let mut recipient = Tab::of_link(&sender.shared());
        recipient.session.note_user_command(&Command::Undo);
        recipient.perform("crash n1");
        assert!(recipient.session.needs_copy(), "{line}");
    }
}

#[test]
fn a_recording_of_real_traffic_is_saved_only_on_request() {
    for recording in [
        include_str!("../../../../../../tests/releases/20486b24/etcd-recording.scn"),
        include_str!("../../../../../../tests/releases/20486b24/zookeeper-recording.scn"),
    ] {
        let mut tab = Tab::of_text(recording);
        tab.session.note_user_command(&Command::Undo);
        tab.list();
        tab.note(0, "mine");
        assert!(!tab.session.needs_copy() && tab.session.needs_warning());

        // Nor is it saved by way of a file, after all of it has played.
        let session = Session::new(tab.opened_file(), MemoryReason::Visiting);
        let mut tab = Tab::of(session, MemoryStore::default()).settled();
        tab.session.note_user_command(&Command::Undo);
        tab.perform("crash n1");
        assert!(!tab.session.needs_copy() && tab.session.needs_warning());
    }
}
