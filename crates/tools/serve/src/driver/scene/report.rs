//! Writes the report of each scene. Every report line continues the sentence "the client …".
//!
//! `Handled` needs an action of the client as evidence. `NotHandled` needs a wrong action, or a missing action after the
//! scene has finished. Everything else is `NeverExercised`.

use std::fmt::Display;
use std::time::Duration;

use sim::World;

use super::action::{ActionKind, ClientAction};
use super::verdict::Verdict::{self, Handled, NeverExercised, NotHandled};

/// A verdict, and the lines that explain it.
pub(super) type Findings = (Verdict, Vec<String>);

/// A virtual time and the highest revision of any server at that time.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    at_ns: u64,
    pub(super) revision: i64,
}

impl Mark {
    pub(super) fn of(world: &World) -> Mark {
        let revisions = world.up().filter_map(|node| world.status(node)).map(|one| one.revision);
        Mark { at_ns: world.now_ns(), revision: revisions.max().unwrap_or(0) }
    }
}

/// The input of a report.
#[derive(Clone, Copy)]
pub(super) struct Observations<'a> {
    pub(super) trigger: &'a ClientAction,
    /// The key prefix that the scene is aimed at.
    pub(super) prefix: &'a [u8],
    /// The key that the scene has written again, if any.
    pub(super) changed_key: &'a [u8],
    pub(super) mark: Mark,
    /// `None` if the run ended before the scene finished.
    pub(super) finished_ns: Option<u64>,
    /// The client actions after the trigger.
    pub(super) actions: &'a [ClientAction],
}

impl<'a> Observations<'a> {
    fn all(&self, kind: ActionKind) -> impl Iterator<Item = &'a ClientAction> {
        self.actions.iter().filter(move |one| one.kind == kind)
    }

    fn before(&self, kind: ActionKind) -> impl Iterator<Item = &'a ClientAction> {
        self.all(kind).filter(|one| one.at_ns < self.mark.at_ns)
    }

    fn after(&self, kind: ActionKind) -> impl Iterator<Item = &'a ClientAction> {
        self.all(kind).filter(|one| one.at_ns >= self.mark.at_ns)
    }

    /// Formats the time between the mark and an action.
    fn time(&self, action: &ClientAction) -> String {
        let time = Duration::from_nanos(action.at_ns.abs_diff(self.mark.at_ns));
        format!("{:.1} s", time.as_secs_f64())
    }

    /// Whether an action occurred before the scene finished.
    fn is_during(&self, action: &ClientAction) -> bool {
        self.finished_ns.is_none_or(|finished_ns| action.at_ns < finished_ns)
    }

    /// Judges a reaction that the client must show.
    fn requires(&self, has_reacted: bool) -> Verdict {
        match (has_reacted, self.finished_ns) {
            (true, _) => Handled,
            (false, Some(_)) => NotHandled,
            (false, None) => NeverExercised,
        }
    }

    /// Judges a mistake that the client must avoid. A client that has sent nothing `since_ns` has not shown that it does.
    fn forbids(&self, has_erred: bool, since_ns: Option<u64>, mut lines: Vec<String>) -> Findings {
        let is_later = |one: &&ClientAction| since_ns.is_some_and(|at_ns| one.at_ns >= at_ns);
        if has_erred {
            (NotHandled, lines)
        } else if self.actions.iter().filter(is_later).any(ClientAction::is_sign_of_life) {
            (Handled, lines)
        } else {
            lines.push("made no successful request after the fault".to_owned());
            (NeverExercised, lines)
        }
    }

    fn errors(&self) -> Option<String> {
        let errors = self.all(ActionKind::Failed).count();
        (errors > 0).then(|| format!("got {}", counted(errors, "error")))
    }
}

pub(super) fn counted<T: Copy + Display + PartialEq + From<u8>>(count: T, noun: &str) -> String {
    format!("{count} {noun}{}", if count == T::from(1) { "" } else { "s" })
}

/// Returns the main finding, followed by the optional lines that apply.
fn lines<const N: usize>(first: String, more: [Option<String>; N]) -> Vec<String> {
    [first].into_iter().chain(more.into_iter().flatten()).collect()
}

pub(super) fn lost_lease(observed: &Observations<'_>) -> Findings {
    lost_hold(observed, "its lease had expired")
}

pub(super) fn lost_session(observed: &Observations<'_>) -> Findings {
    lost_hold(observed, "its session had expired")
}

fn lost_hold(observed: &Observations<'_>, loss: &str) -> Findings {
    let held = observed.trigger.name();
    // Releasing a lock that is already lost is harmless.
    let is_work = |one: &&ClientAction| one.key != observed.trigger.key;
    let is_lock = |one: &&ClientAction| one.is_held && one.touches(observed.prefix);
    let unlocked = observed.after(ActionKind::Write).take_while(|one| !is_lock(one));
    // A write with a new lease, such as a member's registration, shows that the client has noticed the loss.
    let mut unheld = unlocked.filter(|one| is_work(one) && !one.is_held);
    let first = unheld.next();
    let finding = match first {
        Some(first) => {
            let (time, all) = (observed.time(first), counted(1 + unheld.count(), "write"));
            format!(
                "wrote {time} after {loss}: {all} without holding {held}, the first to {}",
                first.name()
            )
        }
        None => format!("wrote nothing after {loss}, except while it held {held} again"),
    };
    let refused = observed.after(ActionKind::Refused).find(is_work);
    let refused = refused.map(|one| format!("had a conditional write to {} rejected", one.name()));
    let notified = observed.after(ActionKind::Expired).next();
    let notified =
        notified.map(|one| format!("was notified of the loss after {}", observed.time(one)));
    let again = observed.after(ActionKind::Write).find(is_lock);
    let again = again.map(|one| format!("acquired {} after {}", one.name(), observed.time(one)));
    let lines = lines(finding, [refused, notified, again, observed.errors()]);
    observed.forbids(first.is_some(), observed.finished_ns, lines)
}

pub(super) fn compacted_watch(observed: &Observations<'_>) -> Findings {
    let (key, revision) = (observed.changed_key, observed.mark.revision);
    let read = observed.after(ActionKind::Read).find(|one| one.covers(key));
    let finding = match read {
        Some(read) => {
            format!("read {} again {} after the compaction", read.name(), observed.time(read))
        }
        None => format!(
            "missed a change: it did not read {} again after the compaction",
            observed.trigger.name()
        ),
    };
    let cancels = observed.after(ActionKind::Compacted).count();
    let cancels =
        (cancels > 0).then(|| format!("had its watch canceled {}", counted(cancels, "time")));
    let is_live = |one: &ClientAction| one.covers(key) && !(1..revision).contains(&one.revision);
    let is_watching = observed.after(ActionKind::Watch).any(is_live);
    let watch =
        if is_watching { "created a new watch" } else { "did not create a working watch again" };
    (
        observed.requires(read.is_some() && is_watching),
        lines(finding, [cancels, Some(watch.to_owned())]),
    )
}

pub(super) fn lost_answer(observed: &Observations<'_>) -> Findings {
    let (trigger, name) = (observed.trigger, observed.trigger.name());
    let again = observed
        .actions
        .iter()
        .find(|one| one.digest == trigger.digest && one.kind != ActionKind::Failed);
    let finding = match again.map(|one| (one.kind, one.name(), observed.time(one))) {
        Some((ActionKind::Write, second, _)) if trigger.is_sequential => {
            format!("created its node twice: {name} and {second}")
        }
        Some((ActionKind::Write, _, time)) => {
            format!("repeated its write to {name} after {time}: it took effect twice")
        }
        Some((_, _, time)) => format!(
            "repeated its write to {name} after {time} and was rejected: the first attempt had taken effect"
        ),
        None => format!("did not repeat its write to {name}, which had taken effect"),
    };
    let shows_it = |one: &&ClientAction| {
        one.covers(&trigger.key) || trigger.is_sequential && trigger.key.starts_with(&one.key)
    };
    let read = observed.all(ActionKind::Read).find(shows_it);
    let read = read.map(|one| format!("read {} after {}", one.name(), observed.time(one)));
    let is_twice = again.is_some_and(|one| one.kind == ActionKind::Write);
    observed.forbids(is_twice, Some(observed.mark.at_ns), lines(finding, [read]))
}

pub(super) fn silent_watch(observed: &Observations<'_>) -> Findings {
    let (name, key) = (observed.trigger.name(), observed.changed_key);
    let shows_it = |one: &&ClientAction| {
        let is_event = one.kind == ActionKind::Event && observed.trigger.covers(&one.key);
        let is_read = one.kind == ActionKind::Read && one.covers(key);
        (is_event || is_read) && one.revision >= observed.mark.revision
    };
    let seen = observed.actions.iter().find(shows_it);
    let finding = match seen {
        Some(one) => format!("saw a change to {name} {} late", observed.time(one)),
        None => format!("never saw the change to {name}"),
    };
    let moved = observed
        .all(ActionKind::Watch)
        .filter(|one| one.covers(key) && one.node != observed.trigger.node);
    let moved = moved.filter_map(|one| one.node).last().map_or_else(
        || "did not move its watch to another server".to_owned(),
        |node| format!("moved its watch to {node}"),
    );
    let verdict = observed.requires(seen.is_some_and(|one| observed.is_during(one)));
    (verdict, lines(finding, [Some(moved), observed.errors()]))
}

pub(super) fn stale_read(observed: &Observations<'_>) -> Findings {
    let (name, key) = (observed.trigger.name(), observed.changed_key);
    let reads = || observed.after(ActionKind::Read).filter(|one| one.covers(key));
    let stale = || {
        reads().filter(|one| {
            one.node == observed.trigger.node && one.revision < observed.mark.revision
        })
    };
    let all = counted(reads().count(), "read");
    let finding = match stale().last() {
        Some(last) => format!(
            "got a stale value of {name} in {} of {all}, up to {} after it had changed",
            stale().count(),
            observed.time(last)
        ),
        None => format!("got no stale value of {name} in {all}"),
    };
    let mut tries = reads().chain(observed.all(ActionKind::Failed).filter(|one| one.covers(key)));
    if stale().next().is_some() {
        (NotHandled, lines(finding, [observed.errors()]))
    } else if tries.any(|one| observed.is_during(one)) {
        (Handled, lines(finding, [observed.errors()]))
    } else {
        let idle = format!("did not read {name} while its server was isolated");
        (NeverExercised, lines(finding, [observed.errors(), Some(idle)]))
    }
}

pub(super) fn restored_backup(observed: &Observations<'_>) -> Findings {
    let revision = observed.mark.revision;
    let lost = observed.before(ActionKind::Write).filter(|one| one.revision > revision).count();
    let lost = counted(lost, "acknowledged write");
    let first = |kind| observed.after(kind).find(|one| one.touches(observed.prefix));
    let ahead = first(ActionKind::Watch).filter(|one| one.revision > revision + 1);
    let verdict = match (ahead, first(ActionKind::Read)) {
        (Some(_), _) => NotHandled,
        (None, Some(_)) => Handled,
        (None, None) => NeverExercised,
    };
    let ahead = ahead.map(|one| {
        format!(
            "watched {} from revision {}, so it misses all events before that revision",
            one.name(),
            one.revision
        )
    });
    let read = first(ActionKind::Read).map_or_else(
        || "did not read any key again".to_owned(),
        |one| format!("read {} again after {}", one.name(), observed.time(one)),
    );
    let finding = format!("lost {lost} when the cluster was restored to revision {revision}");
    (verdict, lines(finding, [ahead, Some(read), observed.errors()]))
}

pub(super) fn early_restart(observed: &Observations<'_>) -> Findings {
    let name = observed.trigger.name();
    let Some(session) = observed.before(ActionKind::Session).last() else {
        let line = format!("did not open a second session before {name} was deleted");
        return (NeverExercised, vec![line]);
    };
    let mut held =
        observed.all(ActionKind::Write).filter(|one| one.is_held && one.touches(observed.prefix));
    let again = held.find(|one| one.at_ns > session.at_ns);
    let finding = match again {
        Some(one) if one.at_ns < observed.mark.at_ns => {
            format!("held both {} and the old {name} for {}", one.name(), observed.time(one))
        }
        Some(one) => {
            format!("created {} {} after the old node was deleted", one.name(), observed.time(one))
        }
        None => format!("did not create {name} again after the old node was deleted"),
    };
    let began = format!(
        "opened its new session {} before the old node was deleted",
        observed.time(session)
    );
    let found = observed.before(ActionKind::Refused).find(|one| one.key == observed.trigger.key);
    let found = found.map(|_| format!("got NodeExists for {name}"));
    (observed.requires(again.is_some()), lines(finding, [Some(began), found]))
}

pub(super) fn moved_session(observed: &Observations<'_>) -> Findings {
    let name = observed.trigger.name();
    let mut later = observed.actions.iter().filter(|one| one.at_ns >= observed.mark.at_ns);
    let moved = later.find(|one| matches!(one.kind, ActionKind::Resumed(_)));
    let finding = match moved {
        Some(one) => {
            let node =
                one.node.map_or_else(|| "another server".to_owned(), |node| node.to_string());
            format!(
                "moved its session to {node} {} after its server was killed",
                observed.time(one)
            )
        }
        None => format!(
            "did not move its session to another server: {name} is deleted when the session expires"
        ),
    };
    let notified = observed.after(ActionKind::Expired).next();
    let notified =
        notified.map(|one| format!("was notified of the expiry after {}", observed.time(one)));
    let new = observed.after(ActionKind::Session).next();
    let new = new.map(|one| format!("opened a new session after {}", observed.time(one)));
    let found = observed
        .after(ActionKind::Refused)
        .find(|one| one.is_held && one.key == observed.trigger.key);
    let found = found.map(|_| format!("created {name} again and got NodeExists"));
    let second = observed.after(ActionKind::Write).find(|one| one.is_held);
    let second = second.map(|one| format!("created {} after {}", one.name(), observed.time(one)));
    (observed.requires(moved.is_some()), lines(finding, [notified, new, found, second]))
}

pub(super) fn single_watch(observed: &Observations<'_>) -> Findings {
    let (name, is_own) =
        (observed.trigger.name(), |one: &&ClientAction| one.key == observed.trigger.key);
    let reads = || observed.all(ActionKind::Read).filter(is_own);
    let has_read = reads().any(|one| one.revision >= observed.mark.revision);
    let finding = if has_read { "read" } else { "missed" };
    let events = counted(observed.all(ActionKind::Event).filter(is_own).count(), "event");
    let again = if reads().any(|one| one.watching.is_some()) { "set" } else { "did not set" };
    let lines = vec![
        format!("{finding} the last change to {name}"),
        format!("got {events} for 4 changes"),
        format!("{again} its watch again"),
    ];
    (observed.requires(has_read), lines)
}
