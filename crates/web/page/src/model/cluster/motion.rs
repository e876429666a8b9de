//! Interpolates messages between frames and timers between ticks.
//!
//! The worker sends frames irregularly, while the screen repaints 60 times a second. [`Motion`] keeps a display time
//! that advances at the playback speed, slightly behind the newest frame. Messages therefore move smoothly, and can
//! finish their flight after they have left the frames. Virtual times are in nanoseconds, and real times are
//! `performance.now()` milliseconds.

use std::cell::{RefCell, RefMut};
use std::rc::Rc;

use sim_view::{ClusterView, Endpoint, LossView, MessageClass, MessageView, Timer};

use web_protocol::Playback;

/// How far the display lags behind the newest frame, in real time.
const LAG_MS: f64 = 60.0;
/// If the display is off by more than this real time, it jumps instead of catching up gradually.
const JUMP_MS: f64 = 500.0;
/// Without a frame for this real time, a run that seems to play has stopped.
const SILENCE_MS: f64 = 1_000.0;
/// The fraction of the remaining gap that each repaint closes.
const PULL: f64 = 0.12;
/// Maximum number of messages drawn. More would be unreadable.
const FLIGHTS_MAX: usize = 400;
/// The maximum virtual time between frames that still counts as continuous playback.
const SEEN_NS: u64 = 2_000_000_000;
/// How long a lost message stays visible during playback, in real time.
const LOST_MS: f64 = 900.0;
/// How long a lost message stays visible while paused, in virtual time.
const LOST_NS: f64 = 50e6;
/// The fraction of its path that a message travels on a cut link.
const REFUSED: f64 = 0.25;

/// The page's single [`Motion`], shared by the components.
#[derive(Clone, Default)]
pub(crate) struct SharedMotion(Rc<RefCell<Motion>>);

impl SharedMotion {
    /// Borrows the motion mutably.
    pub(crate) fn hold(&self) -> RefMut<'_, Motion> {
        self.0.borrow_mut()
    }
}

impl PartialEq for SharedMotion {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

/// A message in flight.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Flight {
    /// Unique in a run.
    pub(crate) id: u64,
    /// Sender.
    pub(crate) from: Endpoint,
    /// Receiver.
    pub(crate) to: Endpoint,
    /// How it is drawn.
    look: MessageStyle,
    /// The text next to the message.
    pub(crate) caption: String,
    /// The send time.
    sent_ns: u64,
    /// The scheduled arrival time.
    arrives_ns: u64,
    /// When the message left the world, if that was before its scheduled arrival.
    gone_ns: Option<u64>,
    /// For a lost message, the milliseconds for which it stays visible.
    lost_ms: Option<f64>,
}

/// A message's shape, letter and color. The color is redundant, for accessibility.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MessageStyle {
    /// Class name in `stage.css`, and its shape.
    pub(crate) class: &'static str,
    /// The letter inside the shape.
    pub(crate) letter: char,
    /// Replies are drawn hollow.
    pub(crate) reply: bool,
}

impl MessageStyle {
    /// The appearance of a lost message.
    pub(crate) const LOST: MessageStyle =
        MessageStyle { class: "lost", letter: '✗', reply: false };

    /// The look of a message.
    pub(crate) fn of(message: &MessageView) -> MessageStyle {
        let (class, letter) = match message.class {
            // A whole database.
            MessageClass::Snapshot => ("snapshot", 'S'),
            MessageClass::Vote => ("vote", 'V'),
            MessageClass::Append | MessageClass::AppendResponse => ("append", 'A'),
            MessageClass::Heartbeat => ("heartbeat", 'H'),
            MessageClass::Proposal => ("client", 'P'),
            MessageClass::Read => ("heartbeat", 'I'),
            MessageClass::Request => ("client", 'Q'),
            MessageClass::Reply => ("client", 'R'),
            MessageClass::Other => ("heartbeat", '·'),
        };
        let letter = message.sign.as_ref().map_or(letter, |(letter, _)| *letter);
        MessageStyle { class, letter, reply: message.is_response }
    }
}

/// When the picture needs another repaint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Repaint {
    AtOnce,
    /// Only heartbeats move, so a lower frame rate will do.
    Soon,
    Never,
}

/// The display time and the messages in flight at that time.
#[derive(Debug, Default)]
pub(crate) struct Motion {
    display_ns: f64,
    newest_ns: u64,
    received_ms: f64,
    drawn_ms: f64,
    /// Virtual nanoseconds per real millisecond, or 0 while paused.
    rate: f64,
    /// Whether frames are rare. The display then runs ahead of the newest.
    is_idle: bool,
    flights: Vec<Flight>,
}

impl Motion {
    /// Applies a frame that arrived at `now_ms`.
    pub(crate) fn observe(&mut self, cluster: &ClusterView, playback: Playback, now_ms: f64) {
        if cluster.now_ns < self.newest_ns || self.newest_ns == 0 {
            self.flights.clear();
            self.display_ns = nanoseconds(cluster.now_ns);
        }
        let before_ns = std::mem::replace(&mut self.newest_ns, cluster.now_ns);
        self.received_ms = now_ms;
        (self.rate, self.is_idle) = (rate(playback), playback.is_idle);
        // After a jump forward, do not show the messages lost in between.
        let since_ns = before_ns.max(cluster.now_ns.saturating_sub(SEEN_NS));
        for loss in cluster.losses.iter().filter(|loss| loss.at_ns > since_ns) {
            self.note_loss(loss);
        }
        self.note_gone(cluster);
        for message in &cluster.messages {
            self.note(message);
        }
    }

    /// Advances the display time for a repaint at `now_ms`.
    pub(crate) fn advance(&mut self, now_ms: f64) {
        let passed_ms = (now_ms - self.drawn_ms).clamp(0.0, JUMP_MS);
        self.drawn_ms = now_ms;
        let ahead_ms = if self.is_idle { Playback::IDLE_FRAME_MS.into() } else { 0.0 };
        let since_ms = (now_ms - self.received_ms).clamp(0.0, LAG_MS + ahead_ms);
        let newest = nanoseconds(self.newest_ns) + ahead_ms * self.rate;
        let wanted = nanoseconds(self.newest_ns) + (since_ms - LAG_MS) * self.rate;
        let expected = self.display_ns + passed_ms * self.rate;
        let away = wanted - expected;
        let pulled = if away.abs() > JUMP_MS * self.rate { wanted } else { expected + away * PULL };
        self.display_ns = pulled.max(self.display_ns.min(newest)).min(newest);
        let (display, passed_ms) = (self.display_ns, if self.rate > 0.0 { passed_ms } else { 0.0 });
        let oldest = if self.rate > 0.0 { 0.0 } else { display - LOST_NS };
        let is_old =
            |flight: &Flight| flight.gone_ns.is_some_and(|gone_ns| nanoseconds(gone_ns) < oldest);
        self.flights.retain_mut(|flight| flight.stays(display, passed_ms) && !is_old(flight));
    }

    /// The time that the screen shows.
    pub(crate) fn display_ns(&self) -> f64 {
        self.display_ns
    }

    /// Returns whether the clock runs.
    pub(crate) fn is_playing(&self) -> bool {
        self.rate > 0.0
    }

    /// Returns when to repaint next, unless a frame arrives earlier.
    pub(crate) fn next_repaint(&self) -> Repaint {
        if !self.is_playing() || self.drawn_ms - self.received_ms > SILENCE_MS {
            Repaint::Never
        } else if !self.is_idle {
            Repaint::AtOnce
        } else if self.flights.is_empty() {
            Repaint::Never
        } else {
            Repaint::Soon
        }
    }

    /// Returns the messages sent by the display time, each with its progress from 0 to 1.
    pub(crate) fn flying(&self) -> impl Iterator<Item = (&Flight, f64)> {
        self.flights.iter().filter_map(|flight| {
            let share = flight.share(self.display_ns);
            (0.0..1.0).contains(&share).then_some((flight, share))
        })
    }

    /// How a message looks now.
    pub(crate) fn look(&self, flight: &Flight) -> MessageStyle {
        let is_over = nanoseconds(flight.gone_ns.unwrap_or(u64::MAX)) <= self.display_ns;
        if is_over && flight.lost_ms.is_some() { MessageStyle::LOST } else { flight.look }
    }

    /// Returns a message's flight duration in real time, which is infinite while paused.
    pub(crate) fn visible_ms(&self, flight: &Flight) -> f64 {
        nanoseconds(flight.arrives_ns.saturating_sub(flight.sent_ns)) / self.rate
    }

    fn note(&mut self, message: &MessageView) {
        if let Some(known) = self.flights.iter_mut().find(|flight| flight.id == message.id) {
            // The user may have held or released the message.
            known.arrives_ns = message.arrives_ns;
            return;
        }
        if self.flights.len() >= FLIGHTS_MAX {
            return;
        }
        self.flights.push(Flight {
            id: message.id,
            from: message.from,
            to: message.to,
            look: MessageStyle::of(message),
            caption: message.sign.as_ref().map_or_default(|(_, caption)| caption.to_string()),
            sent_ns: message.sent_ns,
            arrives_ns: message.arrives_ns,
            gone_ns: None,
            lost_ms: None,
        });
    }

    fn note_loss(&mut self, loss: &LossView) {
        let known = self.flights.iter_mut().find(|flight| flight.id == loss.id && loss.id > 0);
        if let Some(flight) = known {
            (flight.gone_ns, flight.lost_ms) = (Some(loss.at_ns), Some(LOST_MS));
        } else if self.flights.len() < FLIGHTS_MAX {
            self.flights.push(Flight {
                // Server message IDs count up from 1 and client message IDs from 2⁶², so count down from the top.
                id: u64::MAX - loss.at_ns * 64 - u64::from(loss.to.0),
                from: Endpoint::Node(loss.from),
                to: Endpoint::Node(loss.to),
                look: MessageStyle::LOST,
                caption: String::new(),
                sent_ns: loss.at_ns,
                arrives_ns: loss.at_ns,
                gone_ns: Some(loss.at_ns),
                lost_ms: Some(LOST_MS),
            });
        }
    }

    /// Marks messages that left the world early, because the user delivered them or their servers crashed.
    fn note_gone(&mut self, cluster: &ClusterView) {
        for flight in &mut self.flights {
            let early = flight.arrives_ns > cluster.now_ns && flight.gone_ns.is_none();
            if early && !cluster.messages.iter().any(|message| message.id == flight.id) {
                flight.gone_ns = Some(cluster.now_ns);
            }
        }
    }
}

impl Flight {
    /// Returns whether the message is still visible after these additional milliseconds.
    fn stays(&mut self, display_ns: f64, passed_ms: f64) -> bool {
        if nanoseconds(self.gone_ns.unwrap_or(self.arrives_ns)) > display_ns {
            return true;
        }
        let Some(left_ms) = &mut self.lost_ms else { return false };
        *left_ms -= passed_ms;
        *left_ms > 0.0
    }

    fn share(&self, display_ns: f64) -> f64 {
        let way_ns = self.arrives_ns.saturating_sub(self.sent_ns);
        let Some(lost_ns) = self.gone_ns.filter(|_| self.lost_ms.is_some()) else {
            return (display_ns - nanoseconds(self.sent_ns)) / nanoseconds(way_ns.max(1));
        };
        if way_ns == 0 {
            return if display_ns >= nanoseconds(lost_ns) { REFUSED } else { -1.0 };
        }
        let seen_ns = display_ns.min(nanoseconds(lost_ns));
        // An undelivered message stops in front of the server.
        ((seen_ns - nanoseconds(self.sent_ns)) / nanoseconds(way_ns)).min(0.92)
    }
}

/// Returns the elapsed fraction of a timer at a display time. Ticks occur every `tick_ns`.
pub(crate) fn run_out(timer: Timer, next_tick_ns: u64, tick_ns: u64, display_ns: f64) -> f64 {
    if timer.timeout == 0 || tick_ns == 0 {
        return 0.0;
    }
    let to_next = (nanoseconds(next_tick_ns) - display_ns) / nanoseconds(tick_ns);
    let ticks = f64::from(timer.elapsed) + (1.0 - to_next).clamp(0.0, 1.0);
    (ticks / f64::from(timer.timeout)).clamp(0.0, 1.0)
}

fn rate(playback: Playback) -> f64 {
    if playback.is_skipping && !playback.stalled {
        1e6
    } else if playback.playing && !playback.stalled {
        f64::from(playback.speed.num) / f64::from(playback.speed.den.max(1)) * 1e6
    } else {
        0.0
    }
}

/// Virtual times stay far below 2⁵³ ns (104 days), where `f64` is exact.
#[expect(clippy::cast_precision_loss, reason = "drawing needs no nanosecond")]
fn nanoseconds(time: u64) -> f64 {
    time as f64
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use sim_view::Node;
    use web_protocol::Speed;

    const MS: u64 = 1_000_000;

    fn playing() -> Playback {
        Playback { playing: true, speed: Speed { num: 1, den: 10 }, ..Playback::default() }
    }

    pub(crate) fn message(id: u64, sent_ns: u64, arrives_ns: u64) -> MessageView {
        MessageView {
            id,
            from: Endpoint::Node(Node(1)),
            to: Endpoint::Node(Node(2)),
            class: MessageClass::Append,
            is_response: false,
            kind: "MsgApp".into(),
            label: "".into(),
            sign: None,
            sent_ns,
            arrives_ns,
            is_held: false,
            source: String::new(),
        }
    }

    fn cluster(now_ns: u64, messages: Vec<MessageView>) -> ClusterView {
        ClusterView { now_ns, messages, ..ClusterView::default() }
    }

    #[test]
    fn a_message_glides_and_lands_though_the_next_picture_has_it_no_more() {
        let mut motion = Motion::default();
        motion.observe(&cluster(100 * MS, vec![message(1, 100 * MS, 110 * MS)]), playing(), 0.0);
        let mut last = -1.0;
        for frame in 1..20_u32 {
            let real = f64::from(frame) * 16.0;
            let now_ns = 100 * MS + u64::from(frame) * 1_600_000;
            let messages =
                if now_ns < 110 * MS { vec![message(1, 100 * MS, 110 * MS)] } else { vec![] };
            motion.observe(&cluster(now_ns, messages), playing(), real);
            motion.advance(real);
            if let Some((_, share)) = motion.flying().next() {
                assert!(share >= last, "it never goes back: {share} after {last}");
                last = share;
            }
        }
        assert!(last > 0.8, "it was seen close to its end, at {last}");
        assert_eq!(motion.flying().count(), 0);
    }

    #[test]
    fn a_message_that_is_cut_off_disappears_on_its_way() {
        let mut motion = Motion::default();
        motion.observe(&cluster(MS, vec![message(1, MS, 9 * MS)]), Playback::default(), 0.0);
        motion.observe(&cluster(4 * MS, vec![]), Playback::default(), 10.0);
        for frame in 1..400 {
            motion.advance(10.0 + f64::from(frame) * 16.0);
        }
        assert_eq!(motion.flying().count(), 0);
    }

    #[test]
    fn a_lost_message_is_seen_to_be_lost_and_one_that_arrives_early_is_not() {
        let all = vec![message(1, MS, 9 * MS), message(2, MS, 9 * MS)];
        let mut motion = Motion::default();
        motion.observe(&cluster(MS, all), playing(), 0.0);
        let loss = |id| LossView { at_ns: 4 * MS, id, from: Node(1), to: Node(2) };
        let losses = vec![loss(1), loss(0)];
        let later = ClusterView { losses, ..cluster(5 * MS, vec![]) };
        motion.observe(&later, playing(), 40.0);
        let seen = |motion: &Motion| -> Vec<(u64, char)> {
            motion.flying().map(|(one, _)| (one.id.min(9), motion.look(one).letter)).collect()
        };
        for frame in 0..30 {
            motion.advance(40.0 + f64::from(frame) * 16.0);
        }
        assert_eq!(seen(&motion), [(1, '✗'), (9, '✗')], "the second one arrived");
        for frame in 30..120 {
            motion.advance(40.0 + f64::from(frame) * 16.0);
        }
        assert_eq!(seen(&motion), []);
    }

    #[test]
    fn the_display_never_runs_ahead_of_the_world() {
        let mut motion = Motion::default();
        motion.observe(&cluster(5 * MS, vec![]), playing(), 0.0);
        for frame in 0..100 {
            motion.advance(f64::from(frame) * 16.0);
            assert!(motion.display_ns() <= 5e6);
        }
    }

    #[test]
    fn another_run_starts_at_its_own_time() {
        let mut motion = Motion::default();
        motion.observe(&cluster(900 * MS, vec![message(1, 890 * MS, 990 * MS)]), playing(), 0.0);
        motion.observe(&cluster(MS, vec![]), playing(), 16.0);
        assert!((motion.display_ns() - 1e6).abs() < 1.0);
        assert_eq!(motion.flying().count(), 0);
    }

    #[test]
    fn a_timer_fills_between_ticks() {
        let timer = Timer { elapsed: 4, timeout: 10 };
        let at = |display| run_out(timer, 100, 50, display);
        assert!((at(50.0) - 0.4).abs() < 1e-9);
        assert!((at(75.0) - 0.45).abs() < 1e-9);
        assert!((at(100.0) - 0.5).abs() < 1e-9);
        assert!(run_out(Timer::default(), 100, 50, 60.0).abs() < 1e-9);
    }
}
