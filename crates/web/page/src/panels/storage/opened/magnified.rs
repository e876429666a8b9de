//! Draws the selected record of a log between its neighbors, with the chain of their checksums.

use sim_view::{LogFile, OpenedRecord, RecordSlice, StorageChange, TileState};
use yew::prelude::*;

use crate::model::sentence::Reference;
use crate::panels::storage::canvas::Canvas;
use crate::panels::storage::{record_at, row};
use crate::panels::text::{ToHtml as _, within};
use crate::panels::tile::code;
use crate::words::{disk, inside};

use super::files;
use crate::model::log_bar::WIDTH;

/// The least width of a magnified record, in ems.
const RECORD_EMS: f64 = 9.0;

/// The selected record.
pub(super) struct Selected<'a> {
    pub(super) canvas: &'a Canvas<'a>,
    pub(super) file: &'a LogFile,
    pub(super) opened: &'a OpenedRecord,
    /// Its position among the nearby records.
    pub(super) at: usize,
}

impl<'a> Selected<'a> {
    pub(super) fn of(canvas: &'a Canvas<'a>) -> Option<Selected<'a>> {
        let (wal, opened) = (&canvas.view.wal, canvas.view.wal.opened.as_deref()?);
        let file = wal.files.iter().find(|file| file.seq == opened.row.segment)?;
        let at =
            opened.nearby.iter().position(|record| record.offset == opened.row.piece.offset)?;
        Some(Selected { canvas, file, opened, at })
    }

    pub(super) fn name(&self, record: &RecordSlice) -> String {
        match (record.state, record.index) {
            (TileState::Torn | TileState::Corrupt, _) => inside::damage(record.state).to_string(),
            (_, Some(index)) => disk::position(index, self.canvas.is_raft()),
            (_, None) => record.kind.clone(),
        }
    }

    pub(super) fn draw(&self) -> Html {
        let (canvas, nearby, scale) =
            (self.canvas, &self.opened.nearby, files::scale(self.canvas.view));
        let room = (2..8)
            .take_while(|cells| f64::from(*cells) * RECORD_EMS <= canvas.size.opened_ems())
            .count()
            .max(2);
        let first = self.at.saturating_sub(room / 2).min(nearby.len().saturating_sub(room));
        let shown = &nearby[first..nearby.len().min(first + room)];
        let is_at_end =
            shown.last().is_some_and(|last| last.offset + last.length == self.file.used_bytes);
        let step = |side: usize, sign: &str| {
            let onclick = self.opened.neighbors[side]
                .and_then(|(seq, offset)| canvas.opening(record_at(seq, offset)));
            let name = disk::NEIGHBORS[side].spoken();
            html! {
                <button
                    class="neighbor"
                    aria-label={name}
                    title={name}
                    aria-disabled={onclick.is_none().to_string()}
                    {onclick}
                >
                    { sign }
                </button>
            }
        };
        let piece = &self.opened.row.piece;
        let [left, right] =
            [piece.offset, piece.offset + piece.length].map(|offset| offset * WIDTH / scale);
        // The funnel would seem to start in the last file.
        let is_last = canvas.view.wal.files.last().is_some_and(|last| last.seq == self.file.seq);
        let rest = is_at_end.then(|| self.rest(is_last)).filter(|rest| *rest != Html::default());
        html! {
            <div class="magnified">
                <svg
                    viewBox={format!("0 0 {WIDTH} 10")}
                    preserveAspectRatio="none"
                    aria-hidden="true"
                >
                    if is_last {
                        <path
                            d={format!("M{} 0L0 10H{WIDTH}L{} 0z", left.saturating_sub(8), right + 16)}
                        />
                    }
                </svg>
                <div>
                    { step(0, "‹") }
                    <>{ for shown.iter().map(|record| self.tile(record)) }</>
                    { rest.clone() }
                    { step(1, "›") }
                </div>
                { self.chain(shown, rest.is_some()) }
            </div>
        }
    }

    /// Draws each record's checksum below it, with an arrow from the checksum that it continues.
    fn chain(&self, shown: &[RecordSlice], has_rest: bool) -> Option<Html> {
        let is_damaged =
            |record: &RecordSlice| matches!(record.state, TileState::Torn | TileState::Corrupt);
        let stop = self.canvas.view.wal.files.iter().find_map(|file| {
            let nearby = self.opened.nearby.iter().filter(|_| file.seq == self.file.seq);
            Some((file.seq, file.slices.iter().chain(nearby).find(|it| is_damaged(it))?.offset))
        });
        let link = |record: &RecordSlice| {
            let class = classes!(
                is_damaged(record).then_some("cut"),
                stop.is_some_and(|stop| stop < (self.file.seq, record.offset))
                    .then_some("unreached"),
                (record.offset == self.opened.row.piece.offset).then_some("selected")
            );
            html! {
                <p {class}>
                    <code>{ disk::link(record.chained, is_damaged(record)) }</code>
                </p>
            }
        };
        self.opened.nearby.iter().any(|record| record.chained.is_some()).then(|| {
            html! {
                <div class="chain" role="group" aria-label={disk::CHAIN.spoken()}>
                    <>{ for shown.iter().map(link) }</>
                    if has_rest {
                        <i />
                    }
                </div>
            }
        })
    }

    fn tile(&self, record: &RecordSlice) -> Html {
        let color = record
            .label
            .as_ref()
            .filter(|_| record.index.is_some())
            .map_or("run", |label| self.canvas.hue(label));
        let is_selected = record.offset == self.opened.row.piece.offset;
        html! {
            <button
                key={record.offset}
                class={classes!("tile", color, row::state(record.state))}
                aria-pressed={is_selected.to_string()}
                data-name={record.index.map(|index| Reference::Entry(index).id())}
                onclick={self.canvas.opening(record_at(self.file.seq, record.offset))}
            >
                <i>{ self.name(record) }</i>
                { record.label.as_ref().map(code) }
                if record.index.is_some() && record.label.is_none() && record.state == TileState::Plain {
                    <small>{ disk::NO_KEY.html() }</small>
                }
                if record.state == TileState::Overwritten {
                    <small>{ disk::OVERWRITTEN.html() }</small>
                }
                if record.state == TileState::Unsynced {
                    <small>{ disk::mark(sim_view::Mark::Unsynced).html() }</small>
                }
            </button>
        }
    }

    /// Draws what follows the file's last record.
    fn rest(&self, is_last: bool) -> Html {
        let (canvas, wal) = (self.canvas, &self.canvas.view.wal);
        let lost = wal.at_power_cut.iter().rfind(|tile| is_last && tile.state == TileState::Lost);
        // A record with an unusable length is not among the file's records.
        let is_listed = self
            .file
            .slices
            .iter()
            .any(|one| matches!(one.state, TileState::Torn | TileState::Corrupt));
        match (wal.damaged.as_ref().filter(|_| is_last && !is_listed), lost) {
            _ if is_last
                && canvas.has_changed(StorageChange::TornRecordCut)
                && canvas.view.stage.is_some() =>
            {
                within("p", "tile ghost", disk::CUT_END)
            }
            (Some(tile), _) if tile.state == TileState::Corrupt => {
                within("p", "tile partial corrupt", inside::damage(tile.state))
            }
            (Some(tile), _) => within("p", "tile partial", inside::damage(tile.state)),
            (None, Some(tile)) => {
                let fate = inside::fate(tile.state).map(|fate| fate.html());
                html! {
                    <p class="tile lost">
                        { tile.label.as_ref().map(code) }
                        <small>{ fate }</small>
                    </p>
                }
            }
            (None, None) if self.file.used_bytes < self.file.bytes => {
                within("p", "tile zeros", within("span", "", disk::zeros(canvas.is_raft())))
            }
            (None, None) => Html::default(),
        }
    }
}
