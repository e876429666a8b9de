//! Answers queries on an open ZooKeeper data directory: its log, its tree at any transaction, and its damage.

use files::report::{Findings, Piece, fact};
use phrase::{Phrase, Say, say, text};
use sim::view::{LogFile, WalRow};
use zookeeper::database::Restored;
use zookeeper::masking::{mask_acl, mask_record};
use zookeeper::tree::{Node, Tree};
use zookeeper::txnlog::HEADER_BYTES;
use zookeeper::txnlog::{Record, Records as LogRecords};
use zookeeper::{Acls, Data, Zxid};
use zookeeper_datadir::{DataDir, Inspection, LogRecord, NodeSummary, Release, UnknownRelease};

use super::opened::{FOR_SESSION, shortened};
use super::records::{GAPS_DRAWN, damaged};
use super::rewrite::{Rewritten, export_zookeeper, repair_zookeeper};
use web_protocol::directory::{
    Description, DirectoryReply, NodeRow, Nodes, PIECE_BYTES, Question, ROWS_MAX, Records, Rewrite,
    Server,
};

/// A record's location.
#[derive(Debug, Clone, Copy)]
struct TxnLocation {
    /// The log file's index.
    log: usize,
    offset: u64,
    zxid: Option<Zxid>,
}

/// An open ZooKeeper directory. The tree is restored on first use.
#[derive(Debug)]
pub struct Zookeeper {
    name: String,
    pub(super) directory: DataDir,
    inspection: Inspection,
    places: Vec<TxnLocation>,
    /// Whether answers contain password hashes.
    is_revealed: bool,
    /// The latest state.
    last: Option<Result<Restored, Phrase>>,
    /// The most recently requested older state.
    older: Option<Restored>,
}

impl Zookeeper {
    pub(super) fn of(name: String, directory: DataDir) -> Zookeeper {
        let inspection = directory.inspect();
        let logs = directory.database().logs.iter().enumerate();
        let places = logs.flat_map(|(log, file)| {
            LogRecords::new(file).map(move |record| {
                let zxid = record.what.ok().map(|logged| logged.header.zxid);
                TxnLocation { log, offset: record.offset, zxid }
            })
        });
        let places = places.collect();
        Zookeeper {
            name,
            directory,
            inspection,
            places,
            is_revealed: false,
            last: None,
            older: None,
        }
    }

    /// Returns the report of `quorarium inspect`.
    pub fn inspection(&self) -> &Inspection {
        &self.inspection
    }

    pub(super) fn description(&self) -> Description {
        Description {
            name: self.name.clone(),
            server: Server::Zookeeper,
            records: Some(self.record_count()),
            files: Vec::new(),
            overview: shortened(self.inspection.overview()),
        }
    }

    pub(super) fn answer(&mut self, question: &Question) -> DirectoryReply {
        match question {
            Question::Records { first, rows } => {
                DirectoryReply::Records(self.records(*first, *rows))
            }
            Question::Record { number } => match self.shown_row(*number, true) {
                Some(row) => DirectoryReply::Record { number: *number, row: Box::new(row) },
                None => DirectoryReply::Refused(say!("there is no record {number}")),
            },
            Question::Index { index } => {
                let is_it =
                    |place: &TxnLocation| place.zxid.is_some_and(|zxid| number(zxid) >= *index);
                DirectoryReply::Found(self.places.iter().position(is_it).map(|place| place as u64))
            }
            Question::Nodes { at, below, first, rows } => self
                .nodes(*at, below, *first, *rows)
                .map_or_else(DirectoryReply::Refused, DirectoryReply::Nodes),
            Question::Make(_)
            | Question::Verify { .. }
            | Question::Diagram { .. }
            | Question::Members => DirectoryReply::Refused(FOR_SESSION.into()),
            Question::Reveal(is_revealed) => {
                self.is_revealed = *is_revealed;
                DirectoryReply::Done
            }
            Question::Boot => super::boot::boot_zookeeper(&self.directory),
            Question::At { segment, offset } => {
                let log = usize::try_from(*segment).ok();
                let log = log.and_then(|at| self.directory.database().logs.get(at));
                // A file's header is no record.
                let offset = (*offset).max(HEADER_BYTES);
                DirectoryReply::Found(log.and_then(|log| self.record_at(&log.file.path, offset)))
            }
            Question::Backup
            | Question::Keys { .. }
            | Question::Key { .. }
            | Question::Pieces { .. }
            | Question::Piece { .. } => {
                DirectoryReply::Refused(say!("ZooKeeper has no such files"))
            }
        }
    }

    pub(super) fn rewrite(&self, rewrite: &Rewrite) -> Result<Rewritten, Phrase> {
        let (name, directory) = (&self.name, &self.directory);
        match rewrite {
            Rewrite::Repair { release } => repair_zookeeper(name, directory, release_of(release)?),
            Rewrite::Export(wanted) => export_zookeeper(name, directory, wanted),
        }
    }

    pub(super) fn record_count(&self) -> u64 {
        self.places.len() as u64
    }

    fn record(&self, number: u64) -> Option<Record<'_>> {
        let place = self.places.get(usize::try_from(number).ok()?)?;
        let log = self.directory.database().logs.get(place.log)?;
        LogRecords::from(log, place.offset).next()
    }

    fn records(&self, first: u64, rows: u32) -> Records {
        let total = self.record_count();
        let first = first.min(total);
        let end = first.saturating_add(rows.min(ROWS_MAX).into()).min(total);
        let rows: Vec<WalRow> =
            (first..end).filter_map(|number| self.shown_row(number, false)).collect();
        let mut shown: Vec<u64> = rows.iter().map(|row| row.segment).collect();
        shown.dedup();
        let files = shown.into_iter().filter_map(|log| self.file(log)).collect();
        Records { first, rows, total, files }
    }

    fn file(&self, seq: u64) -> Option<LogFile> {
        let at = usize::try_from(seq).ok()?;
        let file = &self.directory.database().logs.get(at)?.file;
        let start = |log| self.places.partition_point(|place| place.log < log);
        let places = &self.places[start(at)..start(at + 1)];
        let zxids = places.iter().filter_map(|place| place.zxid.map(number));
        let gaps = (start(at)..).zip(places).filter(|(_, place)| place.zxid.is_none());
        let gaps = gaps.take(GAPS_DRAWN).filter_map(|(number, _)| self.record(number as u64));
        Some(LogFile {
            entries: LogFile::runs(zxids),
            slices: gaps.map(|gap| damaged(gap.offset, gap.length)).collect(),
            ..LogFile::synced(
                (file.path.rsplit('/').next()?.to_owned(), seq),
                (self.inspection.logs.get(at)?.bytes_used, file.len()),
                places.iter().map(|place| place.offset),
            )
        })
    }

    /// Like [`Zookeeper::row`], but password hashes are masked until they are revealed.
    fn shown_row(&self, number: u64, is_whole: bool) -> Option<WalRow> {
        let mut row = self.row(number, is_whole)?;
        if !self.is_revealed {
            mask_record(&mut row.piece, &self.record(number)?);
        }
        Some(row)
    }

    /// Returns a record's row, optionally with its bytes and fields.
    pub(super) fn row(&self, number: u64, is_whole: bool) -> Option<WalRow> {
        let record = self.record(number)?;
        let fields = if is_whole { record.fields() } else { Vec::new() };
        let wanted = if is_whole { record.length.min(PIECE_BYTES.into()) } else { 0 };
        let bytes = record.log.file.range(record.offset, wanted).unwrap_or_default().to_vec();
        let crc = record.log.file.range(record.offset, 8).ok();
        let crc = crc.and_then(|bytes| bytes.last_chunk().map(|crc| u32::from_be_bytes(*crc)));
        let place = self.places.get(usize::try_from(number).ok()?)?;
        let LogRecord { offset, length, kind, zxid, text, .. } = LogRecord::from(record);
        let (kind, summary) = (kind.to_owned(), text);
        Some(WalRow {
            segment: place.log as u64,
            index: zxid.map(self::number),
            term: None,
            crc: crc.unwrap_or_default(),
            is_header: false,
            crc_ok: zxid.is_some(),
            synced: true,
            piece: Piece { offset, length, kind, summary, bytes, fields, ..Piece::default() },
            ..WalRow::default()
        })
    }

    /// Returns the state after a transaction, or the latest state for 0.
    fn state(&mut self, at: u64) -> Result<&Restored, Phrase> {
        if at == 0 {
            let directory = &self.directory;
            let read = || directory.state().map_err(|error| error.say());
            return self.last.get_or_insert_with(read).as_ref().map_err(Phrase::clone);
        }
        let zxid = Zxid(i64::try_from(at).map_err(|error| format!("{error}"))?);
        let known = self.older.take().filter(|older| older.database.last_processed == zxid);
        let older = match known {
            Some(older) => older,
            None => self.directory.state_at(zxid).map_err(|error| error.say())?,
        };
        Ok(self.older.insert(older))
    }

    fn nodes(&mut self, at: u64, below: &str, first: u32, rows: u32) -> Result<Nodes, Phrase> {
        let last = self.inspection.restored_zxid.map_or_default(|zxid| zxid.to_string());
        let is_revealed = self.is_revealed;
        let database = &self.state(at)?.database;
        let (tree, top) = (&database.tree, below.trim_end_matches('/'));
        let Some(node) = tree.node(top) else { return Err(say!("there is no node {below}")) };
        let nodes = || std::iter::once((top, node)).chain(tree.below(top));
        let total = nodes().count() as u64;
        let rows = rows.min(ROWS_MAX) as usize;
        let shown = nodes().skip(first as usize).take(rows);
        Ok(Nodes {
            first,
            total,
            at,
            below: below.to_owned(),
            zxid: database.last_processed.to_string(),
            last_zxid: last,
            rows: shown.map(|(path, node)| node_row(tree, path, node, is_revealed)).collect(),
        })
    }

    pub(super) fn verify(&self, release: &str) -> Result<Findings, Phrase> {
        Ok(self.directory.verify(release_of(release)?).findings("ZooKeeper", ROWS_MAX as usize))
    }

    pub(super) fn record_at(&self, path: &str, offset: u64) -> Option<u64> {
        let log = self.directory.database().logs.iter().position(|log| log.file.path == path)?;
        let next = self.places.partition_point(|place| (place.log, place.offset) <= (log, offset));
        let place = next.checked_sub(1).filter(|at| self.places[*at].log == log)?;
        Some(place as u64)
    }
}

fn release_of(text: &str) -> Result<Option<Release>, Phrase> {
    let known = (!text.is_empty()).then(|| text.parse());
    known.transpose().map_err(|error: UnknownRelease| error.say())
}

fn number(zxid: Zxid) -> u64 {
    zxid.0.cast_unsigned()
}

/// A node as zkCli shows it, with all of its stat.
fn node_row(tree: &Tree, path: &str, found: &Node, is_revealed: bool) -> NodeRow {
    let mut acl = tree.acl(found).map(<[_]>::to_vec);
    if let Some(acl) = acl.as_mut().filter(|_| !is_revealed) {
        mask_acl(acl);
    }
    let summary = NodeSummary::of(tree, path, found);
    let mut stat = vec![
        fact("cZxid", summary.czxid.to_string()),
        fact("ctime", summary.ctime.to_string()),
        fact("mZxid", summary.mzxid.to_string()),
        fact("mtime", summary.mtime.to_string()),
        fact("pZxid", summary.pzxid.to_string()),
        fact("cversion", summary.cversion.to_string()),
        fact("dataVersion", summary.version.to_string()),
        fact("aclVersion", summary.aversion.to_string()),
        fact("dataLength", summary.data_length.to_string()),
        fact("numChildren", summary.num_children.to_string()),
        fact("acl", Acls(acl.as_deref()).to_string()),
    ];
    let owner = summary.ephemeral_owner.map(|session| say!("ephemeral, session {session}"));
    let ttl = summary.ttl_ms.map(|ms| say!("deleted after {ms} ms without a change"));
    let container = summary.is_container.then(|| say!("znode" => "container"));
    let note = owner.or(ttl).or(container).unwrap_or_default();
    stat.extend((!note.is_empty()).then(|| fact(text!("znode" => "kind"), &note)));
    NodeRow {
        path: summary.path,
        data: Data(found.data.as_deref()).to_string(),
        version: summary.version,
        children: summary.num_children,
        modified: summary.mzxid.to_string(),
        note,
        stat,
    }
}
