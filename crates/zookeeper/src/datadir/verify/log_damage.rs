//! Damage to the log, and what explains it: a single flipped bit, or zeros that were written over a record.

use files::report::{DamageAt, DamageKind, Follows};
use phrase::{Say, say};

use super::super::flipped_bits::Search;
use super::super::{DataDir, Record, Records, scan};
use crate::Zxid;
use crate::txn::Logged;
use crate::txnlog::{EndKind, FRAME_BYTES, LogFile};

pub(super) fn find(directory: &DataDir) -> Vec<DamageAt> {
    let mut last = Zxid::default();
    directory.database.logs.iter().flat_map(|log| of_file(directory, log, &mut last)).collect()
}

/// `last` is the transaction before the file's first one, then its own last one.
fn of_file(directory: &DataDir, log: &LogFile, last: &mut Zxid) -> Vec<DamageAt> {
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
        if let Some(damage) = damage.last_mut().filter(|_| !record.is_reached) {
            follows(damage, record.offset, zxid);
        }
        if zxid <= *last {
            damage.push(out_of_order(&record, zxid, *last, number));
        }
        *last = zxid;
    }
    damage
}

/// Adds what must have happened to the record, where it can be known.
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

/// A server applies such a transaction too, and reports it only when it writes one.
fn out_of_order(record: &Record<'_>, zxid: Zxid, last: Zxid, number: usize) -> DamageAt {
    let place = (record.offset, record.length);
    let name = format!("#{}, zxid {zxid}", number + 1);
    let detail = say!("it follows {last}, but zxids must increase");
    let mut damage = DamageAt::new(&record.log.file.path, place, DamageKind::Order, name, detail);
    damage.zxid = Some(zxid);
    damage
}

/// One more intact record after damage.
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
        let path = logged.txn.path().map(|path| format!(" {path}")).unwrap_or_default();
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

/// The transaction in a damaged entry, as far as it can still be read. Its fields may be what is wrong.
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
