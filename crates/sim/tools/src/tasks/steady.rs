//! Plans a steady load, checks that its files fit, and finds when a run's loads end.

use phrase::{Phrase, say};
use sim::base::{Node, SECOND_NS, print_duration, print_size};
use sim::engine::Writes;
use sim::scenario::{Action, LoadCommand, LoadEnd};
use sim::view::{ITEM, SteadyLoad};
use sim::world::World;

use super::trial::{Planned, Trial};

/// The time for the last responses of a load.
const RESPONSES_NS: u64 = SECOND_NS;

impl Trial {
    pub(super) fn steady_load(&mut self, server: Option<Node>, load: SteadyLoad) -> Planned {
        check(load)?;
        let SteadyLoad { rate, keys, value_bytes, seconds } = load;
        let mut prefix = format!("{}load-", if self.is_etcd() { "" } else { "/" });
        let is_users =
            |key: String| self.value(&key).is_some_and(|value| !value.starts_with(ITEM.as_bytes()));
        while (1..=keys).any(|number| is_users(format!("{prefix}{number}"))) {
            prefix.push('-');
        }
        let value = print_size(value_bytes.into());
        let settings =
            format!("value={value} rate={rate}/s for={seconds}s values=text keys=in-order");
        self.load(server, &format!("{prefix}{{1..{keys}}}"), &settings)
    }
}

fn check(load: SteadyLoad) -> Result<(), Phrase> {
    let fields = |load: SteadyLoad| [load.rate, load.keys, load.value_bytes, load.seconds];
    let [min, own, max] = [SteadyLoad::MIN, load, SteadyLoad::MAX].map(fields);
    match (0..own.len()).find(|at| !(min[*at]..=max[*at]).contains(&own[*at])) {
        None => Ok(()),
        Some(0) => Err(say!("A load has {} to {} writes a second.", min[0], max[0])),
        Some(1) => Err(say!("A load has {} to {} keys.", min[1], max[1])),
        Some(2) => Err(say!("A value has {} to {} bytes.", min[2], max[2])),
        Some(_) => Err(say!("A load lasts from one second to one week.")),
    }
}

/// Refuses a load whose files would outgrow a limit, and names the longest one that fits.
pub fn check_room(world: &World, load: SteadyLoad, file_bytes_max: u64) -> Result<(), Phrase> {
    check(load)?;
    let room_bytes = file_bytes_max.saturating_sub(world.file_bytes());
    let fits = |seconds| load_bytes(world, SteadyLoad { seconds, ..load }) <= room_bytes;
    if fits(load.seconds) {
        return Ok(());
    }
    let steps = [3_600, 60, 1].into_iter();
    let mut round = steps.filter_map(|step: u32| {
        let multiples = (1..=load.seconds / step).map(|count| count * step);
        multiples.take_while(|seconds| fits(*seconds)).last().filter(|most| *most >= 2 * step - 1)
    });
    let needed = load_bytes(world, load) / 1_000_000;
    let room = room_bytes / 1_000_000;
    let too_large = say!("This load needs about {needed} MB of files, and {room} MB are left.");
    let advice = match round.next() {
        Some(seconds) => {
            let most = print_duration(u64::from(seconds) * SECOND_NS);
            say!("At this rate, it can last {most}.")
        }
        None => say!("Choose fewer writes or smaller values."),
    };
    Err(Phrase::sentences([too_large, advice]))
}

/// Estimates the most that a load adds to the files of all servers.
pub fn load_bytes(world: &World, load: SteadyLoad) -> u64 {
    let settings = &world.spec().engine;
    let own = (settings.engine().gauges.load_bytes)(settings, Writes::of(load));
    // Files grow in steps, and snapshots and purges do not come at exact intervals.
    own.saturating_add(own / 8).saturating_mul(world.machines().len() as u64)
}

/// Returns when the last scheduled line or load has ended, unless there is none. An endless load does not count.
pub fn future_ns(world: &World) -> Option<u64> {
    let length_ns = |load: &LoadCommand, begun: u64| {
        let LoadCommand::Start(load) = load else { return None };
        match load.until {
            LoadEnd::Never => None,
            LoadEnd::For(time_ns) => Some(time_ns),
            LoadEnd::Count(count) => {
                Some(count.saturating_sub(begun) * (SECOND_NS / u64::from(load.rate)))
            }
        }
    };
    let running = world.clients().workloads().filter_map(|own| {
        own.ends_ns.or_else(|| Some(world.now_ns() + length_ns(&own.load, own.begun)?))
    });
    let scheduled = world.scheduled_actions().map(|(at_ns, action)| {
        let length = if let Action::Load(load) = action { length_ns(load, 0) } else { None };
        at_ns + length.unwrap_or(0)
    });
    running.chain(scheduled).max().map(|end_ns| end_ns + RESPONSES_NS)
}
