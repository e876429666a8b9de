use sim_view::{Condition, LogLine, Node, NodeView, Role, Timer, View};

use sim_view::{Tone, Window};
use web_protocol::{Answer, Event, Refusal};

use super::*;
use crate::model::inspected::ROWS;
use crate::model::view_model::ViewFrame;
use web_protocol::{ConsoleLine, Frame, Playback, Recovery};

fn server(number: u32, role: Role) -> NodeView {
    NodeView {
        node: Node(number),
        name: format!("n{number}"),
        id: u64::from(number),
        condition: Condition::Up,
        role,
        is_learner: false,
        phase: None,
        term: 2,
        leader: Some(Node(2)),
        vote: Some(Node(2)),
        last_index: 1,
        commit: 1,
        applied: 1,
        revision: 1,
        election: Timer::default(),
        next_tick_ns: 0,
        boots: 1,
    }
}

fn picture() -> ViewFrame {
    let mut view = View::default();
    view.cluster.nodes =
        vec![server(1, Role::Follower), server(2, Role::Leader), server(3, Role::Follower)];
    view.cluster.leader = Some(Node(2));
    view.cluster.groups = vec![vec![Node(1), Node(2), Node(3)]];
    let playback = Playback { playing: true, ..Playback::default() };
    Frame {
        playback,
        action: sim_view::ActionView::default(),
        steps: None,
        heading: sim_view::Heading::default(),
        notes: None,
        crash_test: None,
        view,
    }
}

pub(in crate::model) fn draw(page: Page, change: impl FnOnce(&mut ViewFrame)) -> Page {
    let mut picture = picture();
    change(&mut picture);
    page.after(PageEvent::Frame(Box::new(picture)))
}

#[test]
fn panels_follow_the_first_leader_until_the_visitor_chooses() {
    let page = draw(Page::default(), |_| {});
    assert_eq!(page.looked_at().map(|node| node.node), Some(Node(2)));
    let page = page.after(PageEvent::Select(Node(3)));
    let page = draw(page, |picture| picture.view.cluster.leader = Some(Node(1)));
    assert_eq!(page.looked_at().map(|node| node.node), Some(Node(3)));
}

#[test]
fn pictures_carry_only_the_list_that_is_on_the_screen() {
    let page = draw(Page::default(), |_| {});
    let selection = page.selection().query;
    assert_eq!((selection.node, selection.keys.rows), (Some(Node(2)), 0));
    let page = page.after(PageEvent::Show(Panel::Keys));
    assert_eq!(page.selection().query.keys.rows, 0, "in another tab");
    let page = page.after(PageEvent::View(crate::model::following::View::Inside));
    assert_eq!(page.selection().query.keys, Window { first: 0, rows: ROWS / 4 });
    let part = Window { first: 40, rows: 60 };
    let page = page.after(PageEvent::Scroll(part));
    assert_eq!(page.selection().query.keys, part);
}

#[test]
fn real_data_is_masked_until_it_is_revealed() {
    let masks = |page: &Page| page.selection().query.masks_secrets;
    let page = draw(Page::default(), |_| {});
    // The first frame of real data is built before the page learns its kind.
    assert!(masks(&page));
    let page = page.after(PageEvent::Worker(Event::Kind(RunKind::Disks)));
    assert!(masks(&page));
    let page = page.after(PageEvent::Reveal(true));
    assert!(!masks(&page));
    assert!(masks(&page.after(PageEvent::Reveal(false))));
}

#[test]
fn a_partition_cuts_off_what_is_marked_or_else_the_selected_server() {
    let page = draw(Page::default(), |_| {});
    assert_eq!(page.partition_line().as_deref(), Some("isolate n2"));
    let page = page.after(PageEvent::Mark(Node(3))).after(PageEvent::Mark(Node(1)));
    assert_eq!(page.partition_line().as_deref(), Some("partition n1 n3 | n2"));
    let all = page.clone().after(PageEvent::Mark(Node(2)));
    assert_eq!(all.partition_line(), None, "there is nobody left to be cut off from");
    let page = draw(page, |picture| picture.view.cluster.groups = vec![vec![Node(1)], vec![]]);
    assert!(page.marked.is_empty(), "what was marked has been cut off");
}

#[test]
fn second_partition_adds_a_group() {
    let groups = vec![vec![Node(1)], vec![Node(2), Node(3)]];
    let page = draw(Page::default(), |picture| picture.view.cluster.groups = groups);
    let line = page.after(PageEvent::Mark(Node(3))).partition_line();
    assert_eq!(line.as_deref(), Some("partition n3 | n1 | n2"));
}

#[test]
fn a_refused_line_of_the_console_stays_in_the_console() {
    let refusal = Refusal::NotPossible { message: "n1 is down".into() };
    let line = ConsoleLine { id: 4, at: None, line: "put a 1".into(), at_ns: 0, answer: None };
    let page = Page::default().after(PageEvent::Worker(Event::Console(vec![line])));
    let page = page.after(PageEvent::Worker(Event::Reply { id: 4, result: Err(refusal.clone()) }));
    assert_eq!(page.refusal, None);
    let page = page.after(PageEvent::Worker(Event::Reply { id: 5, result: Err(refusal) }));
    assert_eq!(
        page.refusal.as_deref(),
        Some("n1 is down"),
        "an act's refusal is said on the stage"
    );
}

#[test]
fn a_link_that_cannot_be_made_says_why_and_a_made_one_is_shown() {
    let page = Page::default().after(PageEvent::Open(Card::Share(Share::Asked(7))));
    let link = Event::Reply {
        id: 7,
        result: Ok(Answer::Shared {
            link: "#s1=abc".into(),
            with_original: None,
            needs_consent: false,
        }),
    };
    let made = page.clone().after(PageEvent::Worker(link)).after(PageEvent::Copied(true));
    let Some(Card::Share(Share::Made { hash, copied, .. })) = made.card else {
        panic!("it is shown")
    };
    assert_eq!((hash.as_str(), copied), ("#s1=abc", Some(true)));
    let refusal = Refusal::NotPossible { message: "actions were lost".into() };
    let refused = page.after(PageEvent::Worker(Event::Reply { id: 7, result: Err(refusal) }));
    let Some(Card::Share(Share::Refused(why))) = refused.card else { panic!("it is said") };
    assert_eq!(why, "actions were lost");
}

#[test]
fn a_refused_link_is_said_although_the_stored_session_opens_after_it() {
    let refused = Opening::LinkRefused { message: "checksum".into() };
    let page = Page::default().after(PageEvent::Worker(Event::Opened(refused.clone())));
    let page =
        page.after(PageEvent::Worker(Event::Opened(Opening::Recovered(Recovery::default()))));
    assert_eq!(page.opening, Some(refused));
}

#[test]
fn a_recovery_is_said_until_the_visitor_goes_on_and_damage_until_it_is_read() {
    let whole = Opening::Recovered(Recovery::default());
    let damage = Recovery { damaged: vec!["page 3 of n1".into()], ..Recovery::default() };
    for (opening, stays) in [(whole, false), (Opening::Recovered(damage), true)] {
        let page = Page::default().after(PageEvent::Worker(Event::Opened(opening)));
        let page = page.after(PageEvent::Asked("get a".into()));
        assert_eq!(page.opening.is_some(), stays);
        assert_eq!(page.after(PageEvent::OpeningRead).opening, None);
    }
}

#[test]
fn a_session_that_waits_for_storage_shows_no_other_run() {
    let page = draw(Page::default(), |_| {});
    let page = page.after(PageEvent::Worker(Event::Opened(Opening::Waiting)));
    assert_eq!(page.scene, None);
}

#[test]
fn important_events_are_said_once() {
    let line = LogLine {
        source: String::new(),
        event: 9,
        at_ns: 1,
        node: Some(Node(2)),
        tone: Tone::Agreed,
        text: "leads in term 2".into(),
    };
    let page = draw(Page::default(), |picture| picture.view.cluster.log.push(line));
    assert_eq!(page.said, "n2 leads in term 2");
    let page = draw(page, |_| {});
    assert_eq!(page.said, "n2 leads in term 2");
}

#[test]
fn a_stopped_engine_keeps_its_last_picture() {
    let page = draw(Page::default(), |_| {});
    let told = Event::Panicked { message: "index out of range".into(), link: None };
    let page = page.after(PageEvent::Worker(told));
    assert!(matches!(page.worker, Worker::Stopped { .. }));
    assert!(page.scene.is_some());
}

#[test]
fn another_engine_has_other_panels_and_begins_with_an_empty_stage() {
    let speaks = |page: Page, name: &str| {
        page.after(PageEvent::Worker(Event::Engine {
            run: web_protocol::RunId(1),
            kind: RunKind::Own,
            name: name.to_owned(),
            is_ensemble: false,
            version: None,
            programs: Vec::new(),
            verbs: Vec::new(),
        }))
    };
    let page =
        speaks(draw(Page::default(), |_| {}), "zookeeper").after(PageEvent::Show(Panel::Sessions));
    assert!(page.scene.is_none(), "no server of etcd is described in ZooKeeper's words");
    assert_eq!(page.inspected.tab, Panel::Sessions);
    let page = speaks(page, "etcd");
    assert_eq!(page.inspected.tab, Panel::Storage);
}

#[test]
fn the_footer_shows_a_response_only_until_a_button_acts() {
    let page = Page::default().after(PageEvent::Asked("put a 1".into()));
    assert!(page.console.has_asked);
    assert!(!page.after(PageEvent::Acted).console.has_asked);
}
