//! Tests a [`Player`] alone, with a loop that runs the events that it says are due.

use sim::scenario::{SECOND_NS, Scenario};

use super::*;

const TURN_NS: u64 = 100_000_000;
const REAL_TIME: Speed = Speed { num: 1, den: 1 };

fn paused(lines: &str) -> Player {
    let scenario = Scenario::parse(&format!("cluster etcd nodes=3 seed=7\n{lines}")).unwrap();
    let mut player = Player::new(World::of_scenario(&scenario), Time(0), false);
    player.choose_speed(REAL_TIME);
    player
}

/// Takes a turn of at most this many events, and returns the request of a seek that has arrived.
fn turn(player: &mut Player, pacing: Pacing, events: u32) -> Option<RequestId> {
    player.advance(TURN_NS, pacing);
    let is_finished =
        (0..events).any(|_| !player.is_next_due() || player.timeline.step().is_none());
    let arrived = player.arrive(is_finished);
    player.end_events(is_finished);
    player.end_turn(TURN_NS, None);
    assert!(player.clock() >= player.shown().time(), "the clock is never before the world");
    arrived?.0
}

fn whole_turn(player: &mut Player) -> Option<RequestId> {
    turn(player, Pacing::default(), u32::MAX)
}

#[test]
fn play_and_pause_during_a_seek_take_effect_on_arrival() {
    for plays in [true, false] {
        let mut player = paused("");
        player.look_for(Some(1), EventId(70));
        player.play();
        player.set_playing(plays);
        assert!(player.is_seeking());
        assert_eq!(whole_turn(&mut player), Some(1));
        assert_eq!(
            (player.event(), player.is_seeking(), player.is_playing()),
            (EventId(70), false, plays)
        );
    }
}

#[test]
fn cancelling_returns_to_before_the_first_of_several_seeks_and_each_request_comes_back_once() {
    let mut player = paused("");
    player.look_for(None, EventId(300));
    whole_turn(&mut player);
    player.look_for(None, EventId(200));
    whole_turn(&mut player);
    player.play();
    let before = (player.event(), player.clock());

    player.look_for(Some(1), EventId(150));
    assert_eq!(turn(&mut player, Pacing::default(), 5), None);
    player.look_for(Some(2), EventId(100));
    assert_eq!((player.take_superseded(), player.take_superseded()), (vec![1], vec![]));
    assert_eq!((player.cancel_seek(), player.cancel_seek()), (Some(2), None));
    assert_eq!((player.event(), player.clock()), before);
    assert!(player.is_playing());
}

#[test]
fn only_a_long_seek_reports_its_progress() {
    let mut player = paused("");
    player.look_for(None, EventId(200));
    let percents: Vec<_> = (0..21)
        .map(|_| {
            turn(&mut player, Pacing::default(), 10);
            player.replay_percent()
        })
        .collect();
    assert_eq!(
        (percents[8], percents[9], percents[18], percents[20]),
        (None, Some(50), Some(95), None)
    );
}

#[test]
fn an_animation_pauses_at_its_destination() {
    let mut player = paused("");
    let time = Time(3 * SECOND_NS);
    player.go_to_time(time, Goal::Exactly(time), true);
    let clocks: Vec<Time> = (0..30).map(|_| (whole_turn(&mut player), player.clock()).1).collect();
    assert!(clocks[5] < time && clocks.iter().all(|clock| *clock <= time), "{clocks:?}");
    assert_eq!((player.clock(), player.is_playing(), player.is_seeking()), (time, false, false));
}

#[test]
fn the_clock_does_not_pass_what_is_known_of_a_live_cluster() {
    let mut player = paused("");
    let pacing = Pacing { known_until: Some(Time(SECOND_NS / 4)), ..Pacing::default() };
    player.play();
    (0..9).for_each(|_| _ = turn(&mut player, pacing, u32::MAX));
    assert_eq!((player.clock(), player.is_playing()), (Time(SECOND_NS / 4), true));
}

#[test]
fn a_turn_that_runs_out_of_time_takes_the_clock_back_to_its_last_event() {
    let mut player = paused("");
    player.play();
    turn(&mut player, Pacing::default(), 2);
    assert!(player.is_behind() && player.clock() == player.shown().time());
    whole_turn(&mut player);
    assert!(!player.is_behind() && player.clock() >= Time(TURN_NS));
}
