use sim_view::{HighlightView, Look, NarrationView};

use super::*;
use crate::model::inspected::Panel;
use crate::model::page::tests::draw;
use crate::model::page::{PageEvent, Theme};
use web_protocol::{Answer, Caption, ConsoleAnswer, ConsoleLine, Event, Recovery};

fn visit(hash: &str) -> Page {
    Page::first(&Address::parse(hash), false, Theme::Auto, None)
}

fn opened(page: Page, opening: Opening) -> Page {
    let kind = if opening.is_own(RunKind::Own) { RunKind::Own } else { RunKind::Scenario };
    opened_as(page, kind, opening)
}

fn begun(page: Page, kind: RunKind) -> Page {
    opened_as(page, kind, Opening::New)
}

fn opened_as(page: Page, kind: RunKind, opening: Opening) -> Page {
    page.after(PageEvent::Worker(Event::Kind(kind)))
        .after(PageEvent::Worker(Event::Opened(opening)))
}

fn at_story_note(page: Page, number: u32) -> Page {
    let look = HighlightView {
        panel: "wal".into(),
        node: Node(3),
        index: Some(9),
        holders: vec![],
        key: None,
    };
    let narration = NarrationView {
        title: "A story".into(),
        number,
        of: 4,
        look: (number > 0).then_some(look),
        ..NarrationView::default()
    };
    draw(page, |picture| picture.view.cluster.narration = Some(narration))
}

fn place(page: &Page) -> (Layout, Option<String>) {
    (page.navigation.layout, page.address().map(|address| address.to_string()))
}

fn link(screen: &str) -> Opening {
    Opening::Link {
        differs: false,
        caption: Caption { screen: screen.into(), ..Caption::default() },
    }
}

#[test]
fn the_file_of_lab_keeps_its_address_until_another_run_opens() {
    let loading = visit("#file").after(PageEvent::Loading(Origin::File, 0));
    let file = begun(loading, RunKind::Scenario).after(PageEvent::Loaded);
    assert_eq!(place(&file), (Layout::Workbench, Some("#file".into())));
    let story = at_story_note(file.clone(), 0);
    assert_eq!(place(&story), (Layout::Story, Some("#file".into())));
    assert_eq!(place(&story.after(PageEvent::Go(Layout::Workbench))), place(&file));
    for (kind, other) in
        [(RunKind::Scenario, Opening::New), (RunKind::Own, Opening::Recovered(Recovery::default()))]
    {
        assert_eq!(
            place(&opened_as(file.clone(), kind, other)),
            (Layout::Workbench, Some(String::new()))
        );
    }
}

#[test]
fn only_a_first_visit_without_an_address_or_a_script_opens_welcome() {
    let first = begun(visit(""), RunKind::Welcome);
    assert_eq!(place(&first), (Layout::Welcome, Some(String::new())));
    let left = first.clone().after(PageEvent::Go(Layout::Workbench));
    assert_eq!(place(&left), (Layout::Workbench, Some("#workbench".into())));
    for page in [
        opened(visit(""), Opening::Recovered(Recovery::default())),
        begun(visit("#workbench"), RunKind::Own),
        begun(visit("").after(PageEvent::Scripted), RunKind::Welcome),
        first.after(PageEvent::Scripted),
        begun(left, RunKind::Own),
    ] {
        assert_eq!(page.navigation.layout, Layout::Workbench);
    }
}

#[test]
fn the_address_of_a_story_keeps_its_note_until_the_run_is_there() {
    let origin = Origin::Story("split".into());
    let page = visit("#split/3").after(PageEvent::Loading(origin, 3));
    let page = begun(page, RunKind::Scenario).after(PageEvent::Loaded);
    let page = at_story_note(page, 0);
    assert_eq!(
        (place(&page), page.story.has_arrived()),
        ((Layout::Story, Some("#split/3".into())), false)
    );
    let page = at_story_note(page, 3);
    assert!(page.story.has_arrived());
    assert_eq!(
        (page.selected, page.inspected.tab, page.inspected.entry),
        (Some(Node(3)), Panel::Wal, Some(9))
    );
    // An action ends the narration.
    assert_eq!(place(&draw(page, |_| {})), (Layout::Workbench, Some(String::new())));
}

#[test]
fn story_address_after_the_last_note_opens_the_last_note() {
    let page = visit("#split/99").after(PageEvent::Loading(Origin::Story("split".into()), 99));
    let page = at_story_note(begun(page, RunKind::Scenario).after(PageEvent::Loaded), 0);
    let last = page.narration().unwrap().of;
    let page = at_story_note(page, last);
    assert!(page.story.has_arrived());
    assert_eq!(place(&page), (Layout::Story, Some(format!("#split/{last}"))));
}

#[test]
fn story_that_is_loading_shows_nothing_of_the_previous_run() {
    let finished = at_story_note(visit("#split"), 4);
    let page = finished.after(PageEvent::Loading(Origin::Story("next".into()), 4));
    let page = begun(page, RunKind::Scenario).after(PageEvent::Loaded);
    assert!(page.scene.is_none() && page.narration().is_none());
}

#[test]
fn workbench_alone_asks_for_the_saved_cluster() {
    for hash in [
        "",
        "#welcome",
        "#course",
        "#stories",
        "#split",
        "#directory",
        "#sample/x",
        "#file",
        "#s1=x",
    ] {
        assert!(!visit(hash).lacks_run(), "{hash}");
    }
    assert!(visit("#workbench").lacks_run());
    assert!(visit("#course").after(PageEvent::Go(Layout::Workbench)).lacks_run());
}

#[test]
fn link_that_is_refused_stays_in_the_address_with_its_notice() {
    let refused = opened(visit("#s1=x"), Opening::LinkRefused { message: "why".into() });
    for next in [Opening::New, Opening::Resumed, Opening::Continued, Opening::Waiting] {
        let page = opened(refused.clone(), next);
        assert_eq!(place(&page), (Layout::Workbench, None));
        assert_eq!(place(&page.after(PageEvent::OpeningRead)).1, Some(String::new()));
    }
}

#[test]
fn a_link_restores_the_screen_of_its_sender() {
    let sender = draw(Page::default(), |_| {})
        .after(PageEvent::Select(Node(1)))
        .after(PageEvent::Show(Panel::Keys));
    let screen = sender.after(PageEvent::Drawer(Some(Drawer::Console))).screen();
    let page = at_story_note(opened(visit("#s1=x"), link(&screen)), 2);
    assert_eq!(place(&page), (Layout::Story, None));
    assert_eq!(
        (page.selected, page.inspected.tab, page.drawer),
        (Some(Node(1)), Panel::Keys, Some(Drawer::Console))
    );
}

#[test]
fn a_link_of_an_earlier_release_or_with_a_strange_screen_opens() {
    assert_eq!(place(&at_story_note(opened(visit("#s1=x"), link("")), 2)), (Layout::Story, None));
    for screen in
        ["", "story", "workbench", "workbench n0 sessions x", "workbench n99", "theatre n1"]
    {
        let page = draw(opened(visit("#s1=x"), link(screen)), |_| {});
        assert_eq!(
            (page.navigation.layout, page.inspected.tab),
            (Layout::Story, Panel::Storage),
            "{screen}"
        );
        assert!(page.looked_at().is_some(), "{screen}");
    }
}

#[test]
fn screen_of_any_release_opens_its_view() {
    for (screen, view) in [
        ("", View::Cluster),
        ("workbench n2 storage  cluster", View::Cluster),
        ("workbench n2 wal  servers", View::Cluster),
        ("workbench n2 logs console", View::Cluster),
        ("workbench n2 messages ", View::Messages),
        ("workbench n2 storage  messages", View::Messages),
        ("workbench n2 messages  over-time", View::OverTime),
        ("workbench n2 storage ", View::Inside),
        ("workbench n2 wal  entry:9", View::Inside),
        ("workbench n2 wal  entry:9 inside", View::Inside),
    ] {
        let page = draw(opened(visit("#s1=x"), link(screen)), |_| {});
        assert_eq!(page.view(), Some(view), "{screen}");
    }
}

#[test]
fn drawer_of_the_console_opens_for_long_output_and_a_write_leaves_it_open() {
    let answered = |page: Page, output: &'static str| {
        let answer = ConsoleAnswer {
            ok: true,
            output: output.to_owned().into(),
            error: None,
            node: None,
            took_ns: 0,
        };
        let line = ConsoleLine {
            id: 7,
            at: None,
            line: "x".into(),
            at_ns: 0,
            answer: Some(answer.clone()),
        };
        let page = page.after(PageEvent::Worker(Event::Console(vec![line])));
        page.after(PageEvent::Worker(Event::Reply { id: 7, result: Ok(Answer::Console(answer)) }))
    };
    assert_eq!(answered(Page::default(), "OK\n").drawer, None);
    let page = answered(Page::default().after(PageEvent::Drawer(Some(Drawer::Events))), "a\n1\n");
    assert_eq!(page.drawer, Some(Drawer::Console));
    assert_eq!(answered(page, "OK\n").drawer, Some(Drawer::Console));
}

#[test]
fn story_address_never_starts_in_the_workbench() {
    assert_eq!(visit("#exercise/member-down").navigation.layout, Layout::Story);
}

fn at_note(page: Page, number: u32, is_between: bool) -> Page {
    let look = Look {
        panel: "over-time".into(),
        node: Node(3),
        index: None,
        record: None,
        zoom: Some((0, 9 << 30)),
    };
    let notes = NarrationView {
        number,
        of: 2,
        is_between,
        staging: look.staging(),
        look: (!is_between).then(|| look.into()),
        ..NarrationView::default()
    };
    draw(page, |picture| picture.notes = Some(notes))
}

#[test]
fn a_link_opens_in_the_reader_unless_it_asks_for_the_workbench_or_a_script_loads_it() {
    let layout = |page| draw(opened(page, link("workbench n2 wal")), |_| {}).navigation.layout;
    assert_eq!(layout(visit("#s1=x")), Layout::Story);
    assert_eq!(layout(visit("#workbench").after(PageEvent::Visiting(true))), Layout::Story);
    assert_eq!(layout(visit("#s1=x&workbench")), Layout::Workbench);
    assert_eq!(layout(visit("#workbench").after(PageEvent::Scripted)), Layout::Workbench);
    let frame = Page::first(&Address::parse("#s1=x&workbench"), true, Theme::Auto, None);
    assert_eq!(layout(frame), Layout::Story);
}

#[test]
fn the_reader_starts_on_its_senders_screen_and_then_shows_the_picture_of_each_note() {
    let page = at_note(opened(visit("#s1=x"), link("workbench n2 wal")), 1, false);
    assert_eq!((page.look().panel.as_str(), page.selected), ("wal", Some(Node(2))));
    for page in [at_note(page.clone(), 2, false), at_note(at_note(page.clone(), 1, true), 1, false)]
    {
        assert_eq!(page.screen(), "workbench n3 storage  zoom:0:9663676416 over-time");
    }
    let passing = at_note(page.after(PageEvent::Go(Layout::Workbench)), 2, false);
    assert_eq!(passing.look().panel, "wal", "the workbench keeps its user's picture");
}
