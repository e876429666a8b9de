//! The grid of all logs in a story or a challenge: a row for each server, a column for each index, and the term and
//! command in each tile.

use std::rc::Rc;

use sim_view::{Content, EntryState, Label, LogView, Node, NodeView, Palette, WriteView};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::logs::{Cell, Column, cell, columns, conflicts, differs, is_folded, would_vote};
use crate::model::sentence::Reference;
use crate::model::view_model::{Part, ViewModel};
use crate::words;

use super::glyph::role_inline;
use super::text::{ToHtml as _, around, within};
use super::tile::{color_of, command, tint};

/// With more columns that are not folded, a tile has room only for its term's number and its value.
const ROOMY: usize = 5;

/// The entries in a figure, as in Figure 7 of the Raft paper.
const FIGURE_COLUMNS: u64 = 12;

type Row = (Node, Part, LogView);

/// The servers that have run, with their logs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cluster {
    /// Grouped by the sides of a partition.
    rows: Rc<[Row]>,
    /// The first server of each side after the first.
    cuts: Vec<Node>,
    /// The leader, unless another server is already in a later term, in which case the leader's log is not
    /// authoritative.
    leader: Option<Node>,
    writes: Rc<Vec<WriteView>>,
    palette: Palette,
    /// The number of voters, including those that have never run.
    voters: usize,
    /// An entry that gets a column to itself.
    pub(crate) focus: Option<u64>,
    /// The servers in whose logs the entry of `focus` is highlighted.
    pub(crate) pointed: Vec<Node>,
    /// The names of the logs in a figure of the Raft paper. Empty unless a story draws them as that figure.
    figure: Vec<String>,
}

impl Cluster {
    pub(crate) fn of(scene: &ViewModel) -> Cluster {
        let row = |(node, log): (&NodeView, &LogView)| (node.node, Part::of(node), log.clone());
        let mut rows: Vec<Row> = scene
            .nodes
            .iter()
            .zip(scene.logs.iter())
            .map(row)
            .filter(|row| row.1 != Part::New)
            .collect();
        let side = |row: &Row| scene.groups.iter().position(|group| group.contains(&row.0));
        ordered::sort_by_key(&mut rows, |row| (side(row), row.0));
        let cuts = rows
            .windows(2)
            .filter(|pair| side(&pair[0]) != side(&pair[1]))
            .map(|pair| pair[1].0)
            .collect();
        let term = scene.nodes.iter().map(|node| node.term).max();
        let leader =
            scene.leader.filter(|leader| scene.node(*leader).map(|node| node.term) == term);
        Cluster {
            rows: rows.into(),
            cuts,
            leader,
            writes: scene.writes.clone(),
            palette: scene.annotations.palette.clone(),
            voters: scene.logs.iter().filter(|log| log.is_voter).count(),
            focus: None,
            pointed: Vec::new(),
            figure: scene.narration.as_ref().map_or_default(|story| story.staging.figure.clone()),
        }
    }

    pub(crate) fn logs(&self) -> Vec<&LogView> {
        self.rows.iter().map(|row| &row.2).collect()
    }

    pub(crate) fn log(&self, node: Option<Node>) -> Option<&LogView> {
        self.rows.iter().find(|row| Some(row.0) == node).map(|row| &row.2)
    }

    /// Returns how many entries come before the one that is drawn as entry 1. A figure starts after the snapshot.
    fn uncounted(&self) -> u64 {
        let sentinels = self.rows.iter().map(|(.., log)| log.sentinel.0);
        sentinels.min().filter(|_| !self.figure.is_empty()).unwrap_or(0)
    }

    fn columns(&self) -> Vec<Column> {
        if self.figure.is_empty() {
            return columns(&self.logs(), self.focus);
        }
        (1..=FIGURE_COLUMNS)
            .map(|number| self.uncounted() + number)
            .map(|index| (index, index))
            .collect()
    }

    /// Draws the logs in these columns. Entries that the log of the same server in `twin` does not have are marked.
    pub(crate) fn table(
        &self,
        columns: &[Column],
        selected: Option<Node>,
        twin: Option<&Cluster>,
    ) -> Html {
        let logs = [self.logs(), twin.map_or_default(Cluster::logs)].concat();
        let width = |column| {
            if self.figure.is_empty() { Width::of(&logs, column, self.focus) } else { Width::Entry }
        };
        let widths: Vec<(Column, Width)> =
            columns.iter().map(|column| (*column, width(*column))).collect();
        let row = |row @ (node, part, log): &Row| {
            let twin = twin.and_then(|twin| twin.log(Some(*node)));
            let label = words::log_outline(log);
            let class = classes!(
                "logs-row",
                self.cuts.contains(node).then_some("cut"),
                part.is_gone().then_some("gone")
            );
            html! {
                <div {class}>
                    <span
                        class={classes!(part.class(), (selected == Some(*node)).then_some("selected"))}
                        data-name={node.to_string()}
                    >
                        { role_inline(*part) }
                        { node.to_string() }
                        if let Some(name) = self.figure.get(node.index()) {
                            <i>{ name }</i>
                        }
                    </span>
                    <div class="terms" role="group" aria-label={label}>
                        { for widths.iter().map(|column| self.tile(row, *column, twin)) }
                    </div>
                </div>
            }
        };
        let is_dense = widths.iter().filter(|(_, width)| *width != Width::Fold).count() > ROOMY;
        let has_counts = twin.is_none() && !is_dense && self.rows.len() > 1;
        let lines = self.rows.len() + usize::from(has_counts);
        let class = classes!(
            "logs-table",
            (lines >= 5).then_some("tall"),
            (lines >= 7).then_some("taller"),
            is_dense.then_some("dense"),
            (!self.figure.is_empty()).then_some("figure")
        );
        html! {
            <div {class}>
                { head(&logs, &widths, self.uncounted()) }
                { for self.rows.iter().map(row) }
                if has_counts {
                    { self.counts(&widths) }
                }
            </div>
        }
    }

    fn tile(
        &self,
        (node, _, log): &Row,
        ((first, end), width): (Column, Width),
        twin: Option<&LogView>,
    ) -> Html {
        let (is_folded, width) = (width == Width::Fold, width.class());
        let plain =
            |class, text: String| html! { <span class={classes!(class, width)}>{ text }</span> };
        // The heading of a column names its first and last entry.
        let names = |last| {
            [first, last]
                .map(|index| Reference::Entry(index.saturating_sub(self.uncounted())).id())
                .join(" ")
        };
        let (terms, last, state) = match cell(log, (first, end)) {
            Cell::Missing if log.is_damaged && first == log.last().0 + 1 => {
                return plain("broken", "✖".into());
            }
            Cell::Missing => return plain("none", String::new()),
            Cell::Compacted => return plain("compacted", String::new()),
            Cell::Sentinel(_) => return plain("compacted", words::DISCARDED.to_string()),
            Cell::Entries { last, .. } if is_folded => {
                return html! {
                    <span class={classes!("same", width)} data-name={names(last)}>{ "…" }</span>
                };
            }
            Cell::Entries { terms, last, state } => (terms, last, state),
        };
        let entry = |log: &LogView| (log.term(last), last <= log.decided);
        let marks = [
            (last <= log.decided, "done"),
            (state == EntryState::Unstable || last > log.stable, "unstable"),
            (
                self.pointed.contains(node)
                    && self.focus.is_some_and(|index| (first..=last).contains(&index)),
                "pointed",
            ),
            (
                self.log(self.leader).is_some_and(|leading| conflicts(log, last, leading)),
                "conflict",
            ),
            (twin.is_some_and(|twin| entry(twin) != entry(log)), "differs"),
        ];
        let class = classes!(
            "logged",
            tint(terms.1),
            width,
            marks.into_iter().filter_map(|(is, class)| is.then_some(class)).collect::<Classes>()
        );
        let content = log.content(last).filter(|_| first == last);
        let title = content.and_then(|content| {
            if let Content::Command(label) = content { Some(label.to_string()) } else { None }
        });
        let before = log.overwritten.iter().find(|(index, _)| (first..=last).contains(index));
        html! {
            <span {class} {title} data-name={names(last)}>
                <small data-name={Reference::Term(terms.1).id()}>
                    <u>{ words::TERM.html() }{ " " }</u>
                    <b>
                        { if terms.0 == terms.1 { terms.1.to_string() } else { format!("{}–{}", terms.0, terms.1) } }
                    </b>
                    if let Some((_, term)) = before {
                        <s>{ term }</s>
                    }
                </small>
                <p
                    class={matches!(content, Some(Content::Command(_) | Content::Empty)).then_some("wordy")}
                >
                    { self.content(content, (last, terms.1), last + 1 - first.max(log.sentinel.0 + 1)) }
                </p>
            </span>
        }
    }

    fn content(&self, content: Option<&Content>, entry: (u64, u64), count: u64) -> Html {
        let color = |label: &Label| {
            let followed = self.writes.iter().find(|write| write.entry == Some(entry));
            followed.map(|write| write.color).or_else(|| color_of(label, &self.palette))
        };
        match content {
            Some(Content::Command(label)) => command(label, color(label)),
            Some(Content::Empty) => {
                html! {
                    <em>
                        <u>{ words::EMPTY_ENTRY[0].html() }</u>
                        <i>{ words::EMPTY_ENTRY[1].html() }</i>
                    </em>
                }
            }
            _ if count > 1 => html! { <em>{ "×" }{ count }</em> },
            Some(Content::Internal) | None => html! { <em>{ "…" }</em> },
        }
    }

    /// Counts the disks that have each entry. If entries at one index differ, only one on a majority is counted.
    fn counts(&self, widths: &[(Column, Width)]) -> Html {
        let voters: Vec<&LogView> = self.logs().into_iter().filter(|log| log.is_voter).collect();
        let count = |&((first, last), width): &(Column, Width)| {
            let stored = voters.iter().filter(|log| last <= log.stable).map(|log| log.term(last));
            let stored: Vec<Option<u64>> = stored.collect();
            let copies =
                |term: &u64| stored.iter().filter(|it| it.is_none_or(|it| it == *term)).count();
            let holders = stored.iter().flatten().map(copies).max().unwrap_or(stored.len());
            let has_majority = holders > self.voters / 2;
            let is_clear = has_majority || holders == stored.len();
            let is_counted = first == last && width != Width::Fold && is_clear && holders > 0;
            html! {
                <span class={classes!(width.class(), has_majority.then_some("agreed"))}>
                    if is_counted {
                        { words::disks(holders, self.voters) }
                        <u>{ words::majority(has_majority).html() }</u>
                    }
                </span>
            }
        };
        html! {
            <div class="logs-row counts">
                <span />
                <div>{ for widths.iter().map(count) }</div>
            </div>
        }
    }

    /// Draws the table, and a legend of the kinds of tiles that it has.
    pub(crate) fn picture(&self, selected: Option<Node>) -> Html {
        let (logs, leading) = (self.logs(), self.log(self.leader));
        let has_unstable = logs.iter().any(|log| log.last().0 > log.stable.max(log.sentinel.0));
        let has_conflict = leading.is_some_and(|leading| {
            logs.iter()
                .any(|log| log.last().0 > log.sentinel.0 && conflicts(log, log.last().0, leading))
        });
        let kinds = words::LOGS_LEGEND.iter().zip([true, has_unstable, has_conflict]);
        let kinds = kinds.filter(|(_, is_there)| *is_there).map(|((class, word), _)| {
            html! {
                <span data-for={*class}>
                    <i class={*class} />
                    { word.html() }
                </span>
            }
        });
        html! {
            <>
                { self.table(&self.columns(), selected, None) }
                <div class="logs-legend" aria-hidden="true">{ for kinds }</div>
            </>
        }
    }

    /// Groups the voters by a property of their logs.
    fn grouped(
        &self,
        key: &dyn Fn(&LogView) -> Option<(u64, u64)>,
    ) -> Vec<((u64, u64), Vec<Node>)> {
        let mut groups: Vec<((u64, u64), Vec<Node>)> = Vec::new();
        for (node, key) in self.rows.iter().filter_map(|(node, _, log)| Some((*node, key(log)?))) {
            match groups.iter_mut().find(|group| group.0 == key) {
                Some(group) => group.1.push(node),
                None => groups.push((key, vec![node])),
            }
        }
        groups
    }

    /// Returns whether two servers are running and on the same side of any partition.
    fn can_reach(&self, one: Node, other: Node) -> bool {
        let side = |node| {
            let at = self.rows.iter().position(|row| row.0 == node && row.1.is_up())?;
            Some(self.rows[..=at].iter().filter(|row| self.cuts.contains(&row.0)).count())
        };
        side(one).is_some() && side(one) == side(other)
    }

    /// Draws the predicted election result for a server.
    fn election(&self, node: Node) -> Option<Html> {
        let candidate = self.log(Some(node))?;
        let groups = self.grouped(&|log| log.is_voter.then(|| log.last()));
        let grants = |nodes: &[Node]| {
            self.log(nodes.first().copied()).is_some_and(|log| would_vote(log, candidate))
        };
        let voters = self.voters;
        let granted =
            groups.iter().filter(|(_, nodes)| grants(nodes)).map(|(_, nodes)| nodes.len()).sum();
        let reachable =
            groups.iter().filter(|(_, nodes)| grants(nodes)).flat_map(|(_, nodes)| nodes);
        let reachable = reachable.filter(|voter| self.can_reach(node, **voter)).count();
        let (can_win, verdict, why) =
            words::election(node, candidate.is_voter, [granted, reachable], voters);
        let row = |((index, term), nodes): &((u64, u64), Vec<Node>)| {
            let vote = if grants(nodes) {
                within("td", "agreed", words::GRANT)
            } else {
                within("td", "broken", words::REJECT)
            };
            around(
                "tr",
                "",
                vec![
                    within("td", "", words::list(nodes)),
                    vote,
                    within("td", "", words::last_entry(*index, *term)),
                ],
            )
        };
        let rows = groups.iter().filter(|_| candidate.is_voter && granted < voters).map(row);
        let answer = around(
            "p",
            "",
            vec![
                within("b", if can_win { "agreed" } else { "broken" }, verdict),
                " ".into(),
                why.into(),
            ],
        );
        Some(around(
            "div",
            "box forecast",
            vec![
                within("h3", "", words::could_win(node)),
                answer,
                around("table", "", rows.collect()),
            ],
        ))
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) cluster: Cluster,
    pub(crate) title: Html,
    pub(crate) selected: Node,
}

/// The tab. It explains an election where the logs would decide it.
#[component]
pub(crate) fn Logs(Props { cluster, title, selected }: &Props) -> Html {
    use_language();
    let logs = cluster.logs();
    if logs.is_empty() {
        return within("p", "empty", words::NOT_STARTED);
    }
    let is_uneven = logs.iter().any(|log| differs(&logs, (0, log.last().0)));
    let is_asked = cluster.focus.is_none() && is_uneven;
    let below = is_asked.then(|| cluster.election(*selected)).flatten();
    html! {
        <div class="logs">
            <header>{ title.clone() }</header>
            { cluster.picture(Some(*selected)) }
            { below }
        </div>
    }
}

/// How wide a column is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Width {
    Entry,
    Range,
    /// Wide enough for the word "discarded".
    Sentinel,
    Fold,
}

impl Width {
    fn of(logs: &[&LogView], column @ (first, last): Column, focus: Option<u64>) -> Width {
        if logs.iter().any(|log| log.sentinel.0 == last) {
            Width::Sentinel
        } else if is_folded(logs, column) && focus != Some(last) {
            Width::Fold
        } else if first < last {
            Width::Range
        } else {
            Width::Entry
        }
    }

    fn class(self) -> Option<&'static str> {
        match self {
            Width::Entry => None,
            Width::Range => Some("range"),
            Width::Sentinel => Some("at-snapshot"),
            Width::Fold => Some("fold"),
        }
    }
}

/// Draws the indices over the columns. Long ones lose their leading digits where a dense table has no room.
fn head(logs: &[&LogView], widths: &[(Column, Width)], uncounted: u64) -> Html {
    let index = |&((first, last), width): &(Column, Width)| {
        let text = match last / 100 {
            _ if logs.iter().all(|log| log.last().0 < first) => Html::default(),
            _ if uncounted > 0 => (last - uncounted).into(),
            _ if first < last && last < 100 => format!("{first}–{last}").into(),
            _ if first < last => format!("…{last}").into(),
            _ if width == Width::Fold => last.into(),
            0..10 => html! {
                <>
                    <u>{ words::ENTRY.html() }{ " " }</u>
                    { last }
                </>
            },
            hundreds => html! {
                <>
                    <i>{ hundreds }</i>
                    { format!("{:02}", last % 100) }
                </>
            },
        };
        html! { <span class={width.class()}>{ text }</span> }
    };
    html! {
        <div class="logs-row logs-head" aria-hidden="true">
            <span />
            <div>{ for widths.iter().map(index) }</div>
        </div>
    }
}
