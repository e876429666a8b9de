//! Schedules the operations of a mixed workload's clients.

use serde::{Deserialize, Serialize};

use crate::base::{SECOND_NS, Span};
use crate::rng::Stream;

/// The rule for when the next operation starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Span", into = "Span")]
pub enum Pace {
    /// A think time after the last response (closed loop).
    Think(Span),
    /// A fixed rate, from 1 to [`RATE_MAX`](crate::workload::RATE_MAX) operations per second, regardless of responses
    /// (open loop). Clients take turns, and a client that is still waiting for a response misses its turn.
    Rate(u32),
}

impl Pace {
    /// When a client acts for the first time.
    pub(super) fn first_ns(self, now_ns: u64, client: u32, clients: u32) -> u64 {
        match self {
            Pace::Think(_) => now_ns + 1,
            Pace::Rate(rate) => turn_ns(rate, now_ns, client, clients),
        }
    }

    /// The start of a client's next operation, after its last one has just ended.
    pub(super) fn next_ns(
        self,
        now_ns: u64,
        client: u32,
        clients: u32,
        stream: &mut Stream,
    ) -> u64 {
        match self {
            Pace::Think(time) => now_ns + stream.within(time).max(1),
            Pace::Rate(rate) => turn_ns(rate, now_ns, client, clients),
        }
    }
}

/// A client's next turn. Each client has one turn per round.
fn turn_ns(rate: u32, now_ns: u64, client: u32, clients: u32) -> u64 {
    let interval_ns = SECOND_NS / u64::from(rate);
    let round_ns = interval_ns * u64::from(clients);
    let first_ns = interval_ns * u64::from(client % clients);
    now_ns + round_ns - (now_ns + round_ns - first_ns) % round_ns
}

/// Fingerprints, which links contain, hash the pace as a span of think time. A rate is encoded as a span that ends
/// before it starts.
impl From<Pace> for Span {
    fn from(pace: Pace) -> Span {
        match pace {
            Pace::Think(time) => time,
            Pace::Rate(rate) => Span { low_ns: u64::MAX, high_ns: rate.into() },
        }
    }
}

impl From<Span> for Pace {
    fn from(span: Span) -> Pace {
        match u32::try_from(span.high_ns) {
            Ok(rate) if span.low_ns == u64::MAX => Pace::Rate(rate),
            _ => Pace::Think(span),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_take_turns_at_an_even_rate() {
        let next = |now_ns, client| turn_ns(100, now_ns, client, 4);
        let turns: Vec<u64> = (4..8).map(|client| next(SECOND_NS, client)).collect();
        let in_ms = |ms: u64| SECOND_NS + ms * SECOND_NS / 1000;
        assert_eq!(turns, [in_ms(40), in_ms(10), in_ms(20), in_ms(30)]);
        assert_eq!(next(in_ms(10), 5), in_ms(50), "a round later");
        assert_eq!(next(in_ms(55), 5), in_ms(90), "a turn was missed");
    }

    #[test]
    fn a_pace_comes_back_from_the_form_that_is_kept() {
        for pace in [Pace::Think(Span::milliseconds(5, 50)), Pace::Rate(1), Pace::Rate(100_000)] {
            assert_eq!(Pace::from(Span::from(pace)), pace);
        }
    }
}
