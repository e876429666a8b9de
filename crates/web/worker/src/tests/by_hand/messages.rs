//! *Next* and *Previous* in the views that show messages, and faults that are made at a message.

use sim::view::StepChange;

use super::*;

const CLUSTERS: [&str; 2] = ["etcd", "ensemble-3"];

impl Tab {
    fn look_at_cluster(&mut self) {
        let query = Query { node: Some(Node(1)), has_logs: true, ..Query::default() };
        self.command(Command::Select(Selection {
            query,
            has_stages: true,
            stops_at_messages: true,
            is_by_hand: true,
            ..Selection::default()
        }));
    }

    /// Returns the displayed event and its sentence.
    fn stop(&mut self) -> (u64, String) {
        let sentence =
            self.frame().action.told().map(|stage| stage.sentence.clone().into_english());
        (self.world().event(), sentence.unwrap_or_default())
    }

    /// Moves until the button is disabled, and returns all stops, with the first.
    fn stops(&mut self, to: Move) -> Vec<(u64, String)> {
        let mut stops = vec![self.stop()];
        loop {
            let list = self.list();
            if !if to == Move::Next { list.has_next } else { list.has_previous } {
                return stops;
            }
            self.go(to);
            stops.push(self.stop());
            assert!(stops.len() < 300, "{stops:#?}");
        }
    }

    fn next_until(&mut self, part: &str) {
        for _ in 0..100 {
            if self.stop().1.contains(part) {
                return;
            }
            self.go(Move::Next);
        }
        panic!("no sentence has {part}");
    }

    /// Writes, and pauses at the first stage.
    fn at_write(preset: &str) -> Tab {
        let mut tab = Tab::by_hand(preset);
        tab.look_at_cluster();
        tab.write("cat");
        tab.go_to("Sent");
        tab
    }
}

#[test]
fn next_stops_at_each_stage_and_each_message_of_a_write_and_at_no_heartbeat() {
    for (preset, logs, commits) in [
        ("etcd", "appends it.", "commits it too."),
        ("ensemble-3", "so it logs it", "applies it to its tree."),
    ] {
        let mut tab = Tab::at_write(preset);
        let stages = tab.frame().action.names.len();
        let stops = tab.stops(Move::Next);
        let count = |part| stops.iter().filter(|(_, sentence)| sentence.contains(part)).count();
        assert!(count(logs) >= 2 && count(commits) >= 2, "{stops:#?}");
        assert_eq!(
            count("answers a heartbeat") + count("empty append") + count("already knew"),
            0,
            "{stops:#?}"
        );
        assert!(stops.len() > stages + 4, "{stops:#?}");
        assert_eq!(tab.frame().action.stage.map(|(at, _)| at + 1), Some(stages));
        tab.assert_replays();
    }
}

#[test]
fn previous_retraces_next_through_all_steps_and_the_first_election() {
    for preset in CLUSTERS {
        let mut tab = Tab::after_moves(preset, "Write; Write; Cut Synced; restart all; Read");
        tab.look_at_cluster();
        let last = tab.list().count - 1;
        tab.go(Move::Step(last));
        tab.stops(Move::Next);
        let mut back = tab.stops(Move::Previous);
        back.reverse();
        assert_eq!(tab.list().current, None, "{preset}");
        assert!(back.iter().take(12).any(|(_, sentence)| sentence.contains("vote")), "{back:#?}");
        assert_eq!(tab.stops(Move::Next), back, "{preset}");
    }
}

#[test]
fn inside_goes_by_stages() {
    let mut tab = Tab::at_write("etcd");
    tab.look_at(Node(1));
    assert_eq!(tab.stops(Move::Next).len(), tab.frame().action.names.len());
}

#[test]
fn next_goes_by_messages_in_the_middle_of_a_load() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n2s load put rate=20/s count=2000\n");
    tab.look_at_cluster();
    let id = tab.ask(Request::Seek(20_000));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    assert!(tab.world().now_ns() > 40 * sim::scenario::SECOND_NS);
    tab.next_until("appends it.");
    let stop = tab.stop();
    tab.go(Move::Next);
    tab.go(Move::Previous);
    assert_eq!(tab.stop(), stop);
}

#[test]
fn previous_goes_back_in_a_step_that_a_script_has_passed() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n2s put pet cat\n");
    tab.look_at_cluster();
    tab.go(Move::Step(0));
    tab.next_until("appends it.");
    let (event, _) = tab.stop();
    let mut tab = Tab::of_text(&tab.text());
    let query = Query { has_logs: true, ..Query::default() };
    let selection =
        Selection { query, has_stages: true, stops_at_messages: true, ..Selection::default() };
    tab.command(Command::Select(selection));
    let id = tab.ask(Request::Seek(event));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    tab.go(Move::Previous);
    assert!(tab.world().event() < event && tab.frame().action.stage.is_some());
}

#[test]
fn link_opens_at_its_senders_message() {
    let mut tab = Tab::at_write("etcd");
    tab.next_until("appends it.");
    let mut reader = Tab::of_link(&tab.shared());
    reader.look_at_cluster();
    reader.play(2);
    assert_eq!(reader.stop(), tab.stop());
}

#[test]
fn fault_keeps_its_message_in_an_edit_a_link_a_text_and_after_a_reload() {
    for (preset, part) in [("etcd", "appends it."), ("ensemble-3", "so it logs it")] {
        let mut tab = Tab::at_write(preset);
        tab.next_until(part);
        let (_, sentence) = tab.stop();
        let hop = tab.frame().action.arrival.expect("a message arrives").transit;
        tab.perform(&format!("crash {}", hop.from));
        tab.watch();
        let line = format!("at append {}->{}", hop.from, hop.to);
        assert!(tab.text().contains(&line), "{}", tab.text());
        let copies = [Tab::of_link(&tab.shared()), Tab::of_text(&tab.text())];
        for mut tab in copies.into_iter().chain([tab.reloaded()]) {
            let before = tab.text();
            tab.look_at_cluster();
            tab.change(StepChange::Setting("latency=15ms..25ms".into()));
            assert!(tab.text().contains(&line) && tab.text() != before, "{}", tab.text());
            tab.go(Move::Step(1));
            tab.go(Move::Previous);
            assert_eq!(tab.stop().1, sentence, "{preset}");
            let form = tab.form(1);
            let name = format!("Append, {} → {}", hop.from, hop.to);
            assert!(form.moments[form.moment].0.contains(&name), "{:?}", form.moments);
        }
    }
}
