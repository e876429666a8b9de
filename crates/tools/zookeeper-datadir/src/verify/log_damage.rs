//! Finds damage in the log, and its cause where possible: a single flipped bit, or zeros written over a record.

use files::report::{DamageAt, DamageKind, Follows};
use phrase::{Say, say};
use zookeeper::txn::Logged;
use zookeeper::txnlog::{EndKind, FRAME_BYTES, LogFile, Record, Records, scan};
use zookeeper::{FileKind, Zxid};

use super::super::DataDir;
use super::super::flipped_bits::Search;
use super::super::order::{Disorder, Misplaced, Order};

pub(super) fn find(directory: &DataDir, logs: &[LogFile]) -> Vec<DamageAt> {
    let mut order = Order::default();
    logs.iter().flat_map(|log| of_file(directory, log, &mut order)).collect()
}

/// `order` has seen the earlier files.
fn of_file<'a>(directory: &DataDir, log: &'a LogFile, order: &mut Order<'a>) -> Vec<DamageAt> {
    let mut damage: Vec<DamageAt> = Vec::new();
    let mut search = Search::new(directory, log);
    for (number, record) in Records::new(log).enumerate() {
        let zxid = match &record.what {
            Err(end) => {
                damage.push(explained(at(&record, end, number), &record, &mut search));
                continue;
            }
            Ok(logged) => logged.header.zxid,
        };
        let misplaced = order.check(&record);
        if !record.is_reached
            && !misplaced.is_some_and(|it| it.is_repeat())
            && let Some(damage) = damage.iter_mut().rfind(|it| it.kind != DamageKind::Order)
        {
            follows(damage, record.offset, zxid);
        }
        damage.extend(misplaced.map(|misplaced| out_of_order(&misplaced, number)));
    }
    damage
}

/// Appends the cause of the damage, if it can be determined.
fn explained(mut damage: DamageAt, record: &Record<'_>, search: &mut Search<'_>) -> DamageAt {
    if record.offset == 0 {
        return damage;
    }
    let zeros = || scan::zeros(&record.log.file, record.offset, record.offset + record.length);
    let explanation = match *search.find(record.offset) {
        [flip] => {
            (damage.byte, damage.bit) = (Some(flip.byte), u8::try_from(flip.bit).ok());
            flip.say()
        }
        [] => match zeros() {
            Some((first, length)) => {
                damage.byte = Some(first);
                say!(
                    "{length} bytes from offset {first} are zeros (a lost write, or a preAllocSize smaller than \
                     the transaction)"
                )
            }
            None => return damage,
        },
        _ => say!("several single-bit flips match the checksum, so `repair` cannot choose one"),
    };
    damage.detail = say!("{}; {explanation}", damage.detail);
    damage
}

/// ZooKeeper replays an out-of-order transaction, and warns about the order only when it writes one.
fn out_of_order(record: &Misplaced<'_>, number: usize) -> DamageAt {
    let (place, zxid) = ((record.offset, record.length), record.zxid);
    let name = format!("#{}, zxid {zxid}", number + 1);
    let detail = match record.disorder {
        Disorder::Repeat => {
            say!("it is an exact copy of an earlier record; replaying it can roll znodes back")
        }
        Disorder::Conflict => say!("an earlier record has the same zxid and different contents"),
        Disorder::After(last) => say!("it follows {last}, but zxids must increase"),
    };
    let mut damage = DamageAt::new(&record.log.file.path, place, DamageKind::Order, name, detail);
    damage.zxid = Some(zxid);
    damage
}

/// Whether a finding is an out-of-order transaction. A misplaced znode in a snapshot has the same kind.
pub(in super::super) fn is_out_of_order(damage: &DamageAt) -> bool {
    let name = damage.file.rsplit('/').next().unwrap_or_default();
    damage.kind == DamageKind::Order && FileKind::Log.zxid(name).is_some()
}

/// Counts an intact record that follows the damage.
fn follows(damage: &mut DamageAt, offset: u64, zxid: Zxid) {
    let follows = damage.follows.get_or_insert(Follows {
        records: 0,
        offset,
        first_index: None,
        last_index: None,
        first_zxid: Some(zxid),
        last_zxid: None,
    });
    follows.records += 1;
    follows.last_zxid = Some(zxid);
}

fn at(record: &Record<'_>, end: &EndKind, number: usize) -> DamageAt {
    let Record { log, offset, length, .. } = record;
    let logged = readable(record);
    let what = logged.as_ref().map_or_else(String::new, |logged| {
        let path = logged.txn.path().map_or_default(|path| format!(" {path}"));
        format!(" {}{path}, zxid {}", logged.txn.name(), logged.header.zxid)
    });
    let place = (*offset, *length);
    let name = if *offset == 0 {
        say!("part of a file" => "header")
    } else {
        format!("#{}{what}", number + 1).into()
    };
    let mut damage = DamageAt::new(&log.file.path, place, kind(end, log), name, end.say());
    damage.zxid = logged.map(|logged| logged.header.zxid);
    if let EndKind::Checksum { computed, .. } = end {
        damage.computed_checksum = Some(*computed);
    }
    damage
}

/// Decodes the transaction in a damaged record, if possible. The decoded fields may be wrong.
fn readable(record: &Record<'_>) -> Option<Logged> {
    let length = record.what.as_ref().err()?.length()?;
    let payload = (record.offset + FRAME_BYTES - 1, length - FRAME_BYTES);
    Logged::decode(&record.log.file.range(payload.0, payload.1).ok()?).ok()
}

fn kind(end: &EndKind, log: &LogFile) -> DamageKind {
    match end {
        EndKind::Header if log.file.is_empty() => DamageKind::EmptyFile,
        EndKind::Header | EndKind::File => DamageKind::Truncated,
        EndKind::Magic(_) => DamageKind::Magic,
        EndKind::Zeros => DamageKind::LengthZeroed,
        EndKind::Cut { .. } | EndKind::Partial { .. } => DamageKind::Torn,
        EndKind::Checksum { .. } => DamageKind::Crc,
        EndKind::Length(_) => DamageKind::Length,
        EndKind::Undecodable { .. } | EndKind::Unreadable(_) => DamageKind::Record,
    }
}
