//! A run pauses at its limits, and stays usable there.

use std::cell::Cell;

use sim::view::StepChange;
use web_protocol::{Limit, StepsAct};

use super::*;
use crate::playback::Limits;

const MB: u64 = 1_000_000;
const LOAD: &str = "load put key=/k{0..999} value=50KB rate=200/s";

thread_local! {
    static USED_MEMORY: Cell<u64> = const { Cell::new(0) };
}

impl Tab {
    fn limited(mut self) -> Tab {
        self.session.run_mut().set_limits(Limits {
            file_bytes: 10 * MB,
            file_bytes_max: 22 * MB,
            memory_bytes: 100 * MB,
            checkpoint_bytes: 50 * MB,
            used_memory: || USED_MEMORY.get(),
        });
        self
    }

    /// Plays until the run pauses, and returns why.
    fn play_to_limit(&mut self) -> Option<Limit> {
        self.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
        for _ in 0..200 {
            self.play(1);
            if !self.session.run().is_moving() {
                break;
            }
        }
        let playback = self.frame().playback;
        assert_eq!(playback.playing, playback.limit.is_none());
        playback.limit
    }
}

#[test]
fn a_run_pauses_at_the_limit_for_files_and_can_still_be_read_and_reopened() {
    for (preset, write, bytes) in
        [("etcd", "put /first word", 10 * MB), ("zookeeper", "create /first word", 5 * MB)]
    {
        let mut tab = Tab::by_hand(preset).limited();
        tab.output(write);
        tab.output(LOAD);
        assert_eq!(tab.play_to_limit(), Some(Limit::Files(bytes)), "{preset}");
        assert!((bytes..bytes + 4 * MB).contains(&tab.world().file_bytes()), "{preset}");
        tab.output("load stop");
        // The writes that are on their way may pause it again.
        assert!((0..4).any(|_| tab.play_to_limit().is_none()), "{preset}");
        let mut tab = tab.reloaded().limited();
        assert!(tab.output("get /first").ends_with("word"), "{preset}");
    }
}

#[test]
fn play_never_takes_a_run_past_what_can_be_opened() {
    let mut tab = Tab::by_hand("etcd").limited();
    tab.output(LOAD);
    let mut sizes = Vec::new();
    for _ in 0..60 {
        assert_eq!(tab.play_to_limit(), Some(Limit::Files(10 * MB)));
        sizes.push(tab.world().file_bytes());
    }
    assert!(sizes[3] < 15 * MB, "each time, it pauses as soon as the files grow: {sizes:?}");
    assert!(sizes[59] < 24 * MB && sizes[58] == sizes[59], "{sizes:?}");
}

#[test]
fn a_seek_ends_at_the_limit_and_the_past_stays_open() {
    let mut tab = Tab::of_text(&format!("cluster etcd nodes=3 seed=1\n1s {LOAD}")).limited();
    let id = tab.ask(Request::Seek(10_000_000));
    assert!(tab.answer(id).is_err());
    assert_eq!(tab.frame().playback.limit, Some(Limit::Files(10 * MB)));
    let id = tab.ask(Request::Seek(100));
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    assert_eq!((tab.world().event(), tab.frame().playback.limit), (100, None));
}

#[test]
fn an_edit_that_outgrows_the_limit_is_refused_and_changes_nothing() {
    let mut tab = Tab::by_hand("etcd").limited();
    tab.type_in("put a 1");
    tab.watch();
    tab.output("load put count=400 rate=200/s");
    tab.play_to_limit();
    tab.output("put b 2");
    let before = tab.recorded();
    let change = StepChange::Commands(0, vec![LOAD.to_owned()]);
    assert_eq!(
        tab.try_edit(StepsAct::Change(change)),
        Err(Limit::Files(10 * MB).ended_replay().to_string())
    );
    assert_eq!(tab.recorded(), before);
    assert!(!tab.reloaded().session.run().journal.has_postponed_edit());
}

#[test]
fn a_run_pauses_for_lack_of_memory_and_goes_on_when_there_is_some() {
    let mut tab = Tab::by_hand("etcd").limited();
    USED_MEMORY.set(101 * MB);
    let event = tab.world().event();
    assert_eq!(tab.play_to_limit(), Some(Limit::Memory));
    assert_eq!(tab.world().event(), event);
    USED_MEMORY.set(0);
    assert_eq!(tab.play_to_limit(), None);
    let id = tab.ask(Request::Seek(event / 2));
    assert_eq!(tab.answer(id), Ok(Answer::Done), "the past needs no checkpoint but the first");
}

#[test]
fn a_file_that_needs_too_much_memory_is_refused() {
    let mut tab = Tab::by_hand("etcd");
    let id = tab.ask(Request::Save);
    let Ok(Answer::File(file)) = tab.answer(id) else { panic!("there is a file") };
    let bytes = tab.world().file_bytes();
    assert!(matches!(file::unpack(&file[..], bytes / 4), Err(FileError::TooLarge(_))));
    assert!(file::unpack(&file[..], 2 * bytes).is_ok());
}
