//! Creates or opens a replica's directory, and decides whether its log still has every entry, term and vote that the
//! replica has saved.

use raft::{ConfState, EntryType, HardState, Snapshot, SnapshotMetadata};

use super::identity::Identity;
use super::state::{self, Found, Standing, State, StateFile};
use crate::api::error::require;
use crate::api::repair::note_path;
use crate::{Disk, Error, Recovered, ReplicaConfig, StateMachine, Wal};

/// The term of the initial snapshot. An election has a higher term.
const FOUNDING_TERM: u64 = 1;

/// Saves the initial snapshot of a cluster.
pub(super) fn found(
    disk: &mut Disk,
    directory: &str,
    config: &ReplicaConfig,
    machine: &impl StateMachine,
) -> Result<(), Error> {
    let is_owned = check_owner(disk, directory, config.id)?;
    let rule = format!("{directory} already belongs to a cluster: use Replica::open");
    // Opening the log would close a running replica, so this check comes first.
    let is_unused = match state::read(disk, directory)? {
        Found::Nothing => true,
        Found::State(state) => state.standing == Standing::Lost && state.identity.cluster == 0,
        Found::Damage => false,
    };
    require(is_unused, &rule)?;
    let (mut wal, log) = Wal::open(disk, directory)?;
    require(log.hard_state.term == 0 && wal.last_index() == 0, &rule)?;
    if !is_owned {
        write_owner(disk, directory, config.id)?;
    }
    // Without a state file, `open` trusts the log. The snapshot is therefore the only write that founds the cluster.
    let state_path = state::path(directory);
    if disk.exists(&state_path) {
        disk.remove(&state_path)?;
        disk.sync(directory)?;
    }
    let mut initial = snapshot_of(machine, config.id, FOUNDING_TERM);
    initial.metadata.conf_state.learners = config.initial_members[1..].to_vec();
    wal.save_snapshot(disk, &initial)
}

pub(super) fn open(
    disk: &mut Disk,
    directory: &str,
    config: &ReplicaConfig,
    machine: &impl StateMachine,
) -> Result<(Wal, Recovered, StateFile), Error> {
    let is_owned = check_owner(disk, directory, config.id)?;
    let found = state::read(disk, directory)?;
    let note = note_path(directory);
    let caller_has_repaired = disk.exists(&note);
    // A leader can replace what a repair drops.
    let may_repair = matches!(found, Found::State(state) if !state.is_only_voter);
    let (mut wal, mut recovered) = match Wal::open(disk, directory) {
        Err(Error::Damaged(_)) if may_repair => {
            Wal::repair(disk, directory)?;
            Wal::open(disk, directory)?
        }
        opened => opened?,
    };
    if !is_owned {
        write_owner(disk, directory, config.id)?;
    }
    complete_hard_state(disk, &mut wal, &mut recovered)?;

    let mut state = stored_or_new(&found, config, &recovered);
    // A state machine that is ahead of its log can also be the wrong one, so the caller must confirm the loss.
    let is_behind = caller_has_repaired && machine.applied_index() > recovered.hard_state.commit;
    let behind = is_behind.then(|| "the log is behind the state machine".to_owned());
    if let Some(loss) = find_loss(disk, directory, &found, &wal)?.or(behind) {
        if !state.is_only_voter {
            state.standing = Standing::Lost;
        } else if caller_has_repaired {
            replace_lost_log(disk, &mut wal, &mut recovered, config, machine)?;
            // The log may differ from a learner's log, so this is a new cluster.
            state = stored_or_new(&Found::Nothing, config, &recovered);
        } else {
            let detail =
                format!("{loss}; no other voter has the log: Wal::repair accepts the loss");
            return Err(Error::damaged(directory, detail));
        }
        recovered.repairs.push(loss);
    }
    state.log_end = wal.end();
    let file = StateFile::create(disk, directory, state)?;
    // The standing now records the loss.
    if disk.exists(&note) {
        disk.remove(&note)?;
        disk.sync(bolt::directory_of(&note))?;
    }
    Ok((wal, recovered, file))
}

/// The file `id` keeps a replica from voting with the log of another. Returns whether the file names an owner.
fn check_owner(disk: &Disk, directory: &str, id: u64) -> Result<bool, Error> {
    let owner = disk
        .read_range(&format!("{directory}/id"), 0..32)
        .ok()
        .and_then(|it| str::from_utf8(&it).ok()?.strip_suffix('\n')?.parse::<u64>().ok());
    match owner {
        Some(owner) if owner != id => {
            Err(Error::Invalid(format!("{directory} belongs to replica {owner}")))
        }
        _ => Ok(owner.is_some()),
    }
}

fn write_owner(disk: &mut Disk, directory: &str, id: u64) -> Result<(), Error> {
    let path = format!("{directory}/id");
    disk.write(&path, 0, format!("{id}\n").as_bytes())?;
    disk.sync(&path)?;
    disk.sync(directory)
}

/// A torn save can keep its entries and lose its hard state. This restores what the entries imply.
fn complete_hard_state(disk: &mut Disk, wal: &mut Wal, log: &mut Recovered) -> Result<(), Error> {
    let mut state = log.hard_state;
    if let Some(last) = log.entries.last().filter(|last| last.term > state.term) {
        state = HardState { term: last.term, vote: raft::NONE, ..state };
    }
    // A leader proposes a change of members only after the change before it is committed. A replica that is two changes
    // behind could find a quorum that shares no voter with the real quorum.
    let mut changes = log.entries.iter().filter(|entry| entry.entry_type != EntryType::Normal);
    if let Some(last_but_one) = changes.nth_back(1) {
        state.commit = state.commit.max(last_but_one.index);
    }
    if state != log.hard_state {
        wal.save(disk, &[], Some(state))?;
        log.hard_state = state;
    }
    Ok(())
}

fn stored_or_new(found: &Found, config: &ReplicaConfig, log: &Recovered) -> State {
    if let Found::State(state) = found {
        return *state;
    }
    if log.hard_state.term == 0 {
        return State {
            identity: Identity::of_founders(&config.initial_members),
            ..State::default()
        };
    }
    let members = log.snapshot.as_ref().map(|snapshot| &snapshot.metadata.conf_state);
    // The settings name the voters only for a log from before the state file. Any other cluster may have grown since.
    let listed = matches!(found, Found::Nothing).then_some(&config.initial_members);
    let voters = members.map(|members| &members.voters).or(listed);
    let has_change = log.entries.iter().any(|entry| entry.entry_type != EntryType::Normal);
    let is_alone = voters.is_some_and(|voters| *voters == [config.id]) && !has_change;
    let is_initial = is_alone && log.hard_state.term == FOUNDING_TERM && log.entries.is_empty();
    let identity = members.filter(|_| is_initial).map_or_default(|members| Identity {
        is_founding: !members.learners.is_empty(),
        ..Identity::of_founders(&[&members.voters[..], &members.learners].concat())
    });
    let is_only_voter = is_alone && !identity.is_founding;
    State { identity, standing: Standing::Current, is_only_voter, ..State::default() }
}

/// Describes why the log may lack something that was saved.
fn find_loss(
    disk: &Disk,
    directory: &str,
    found: &Found,
    wal: &Wal,
) -> Result<Option<String>, Error> {
    let note = note_path(directory);
    if disk.exists(&note) && disk.len(&note)? > 0 {
        let damage = disk.read(&note)?;
        return Ok(Some(format!("repaired {}", String::from_utf8_lossy(&damage))));
    }
    Ok(match found {
        Found::Damage => Some(format!("{} is damaged", state::path(directory))),
        Found::State(state) if wal.end() < state.log_end => {
            let (segment, offset) = state.log_end;
            Some(format!("the log no longer reaches offset {offset} of segment {segment}"))
        }
        Found::State(_) | Found::Nothing => None,
    })
}

/// Gives the only voter a log to continue from. A state machine on the disk still has the commands that the log has
/// lost.
fn replace_lost_log(
    disk: &mut Disk,
    wal: &mut Wal,
    log: &mut Recovered,
    config: &ReplicaConfig,
    machine: &impl StateMachine,
) -> Result<(), Error> {
    if log.hard_state.term == 0 || machine.applied_index() > log.hard_state.commit {
        let term = log.hard_state.term.max(FOUNDING_TERM);
        wal.save_snapshot(disk, &snapshot_of(machine, config.id, term))?;
        let directory = wal.path().to_owned();
        (*wal, *log) = Wal::open(disk, &directory)?;
    }
    Ok(())
}

/// Returns the snapshot from which a cluster starts. Its state can come from a backup.
fn snapshot_of(machine: &impl StateMachine, voter: u64, term: u64) -> Snapshot {
    let conf_state = ConfState::of_voters([voter]);
    let metadata = SnapshotMetadata { conf_state, index: machine.applied_index().max(1), term };
    Snapshot { data: machine.snapshot().into(), metadata }
}
