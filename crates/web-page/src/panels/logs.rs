//! All logs side by side: a row for each server, a column for each index, and the term in each cell.

use std::rc::Rc;

use sim_view::{EntryState, LogView, Node, NodeView};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::logs::{
    Cell, Column, Focus, cell, columns, conflicts, differs, is_identical, would_vote,
};
use crate::model::view_model::{Part, ViewModel};
use crate::words;

use super::glyph::{drawn, role_inline};
use super::server::{explained, style};
use super::text::{around, within};

/// Tints for terms in the style sheet.
const TINTS: u64 = 9;
/// With more columns, a cell has room for the number of its term only.
const ROOMY: usize = 7;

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
    pub(crate) focus: Focus,
    /// The servers in whose logs the entry of `focus` is highlighted.
    pub(crate) pointed: Vec<Node>,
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
        Cluster { rows: rows.into(), cuts, leader, focus: Focus::default(), pointed: Vec::new() }
    }

    pub(crate) fn logs(&self) -> Vec<&LogView> {
        self.rows.iter().map(|row| &row.2).collect()
    }

    pub(crate) fn log(&self, node: Option<Node>) -> Option<&LogView> {
        self.rows.iter().find(|row| Some(row.0) == node).map(|row| &row.2)
    }

    /// Draws the logs in these columns. Entries that the log of the same server in `twin` does not have are marked.
    pub(crate) fn table(
        &self,
        columns: &[Column],
        selected: Option<Node>,
        twin: Option<&Cluster>,
    ) -> Html {
        let (logs, leading) = (self.logs(), self.log(self.leader));
        let row = |(node, part, log): &Row| {
            let pointed = self.focus.entry.filter(|_| self.pointed.contains(node));
            let entry = |log: &LogView, index| (log.term(index), index <= log.committed);
            let twin = twin.and_then(|twin| twin.log(Some(*node)));
            let marks = |(first, last): Column| {
                let is_pointed = pointed.is_some_and(|index| (first..=last).contains(&index));
                let is_conflict = leading.is_some_and(|leading| conflicts(log, last, leading));
                let is_other = twin.is_some_and(|twin| entry(twin, last) != entry(log, last));
                [(is_pointed, " pointed"), (is_conflict, " conflict"), (is_other, " differs")]
                    .map(|(is, class)| if is { class } else { "" })
                    .concat()
            };
            let name = html! { <>{ role_inline(*part) }{ node.to_string() }</> };
            let name = within("span", if selected == Some(*node) { "selected" } else { "" }, name);
            let class = if self.cuts.contains(node) { "logs-row cut" } else { "logs-row" };
            around("div", class, vec![name, self.cells(&logs, *part, log, columns, &marks)])
        };
        let class = if columns.len() > ROOMY { "logs-table dense" } else { "logs-table" };
        around("div", class, [head(columns)].into_iter().chain(self.rows.iter().map(row)).collect())
    }

    fn cells(
        &self,
        logs: &[&LogView],
        part: Part,
        log: &LogView,
        columns: &[Column],
        marks: &dyn Fn(Column) -> String,
    ) -> Html {
        let draw = |&(first, end): &Column| {
            let (class, text) = match cell(log, (first, end)) {
                Cell::Missing if log.is_damaged && first == log.last().0 + 1 => {
                    ("broken".to_owned(), "✖".to_owned())
                }
                Cell::Missing => ("none".to_owned(), String::new()),
                Cell::Compacted => ("compacted".to_owned(), String::new()),
                Cell::Sentinel(term) => ("compacted".to_owned(), format!("◇{term}")),
                Cell::Entries { .. }
                    if first < end && first == 1 && is_identical(logs, (first, end)) =>
                {
                    let word = if end <= self.focus.collapsed {
                        words::BOOTSTRAP
                    } else {
                        words::IDENTICAL
                    };
                    ("applied same".to_owned(), format!("<i>{word}</i>"))
                }
                Cell::Entries { terms: (from, term), last, state } => {
                    // A stopped server applies nothing, so do not highlight its unapplied entries.
                    let state = if state == EntryState::Committed && part.is_gone() {
                        EntryState::Applied
                    } else {
                        state
                    };
                    let class =
                        format!("{} t{}{}", style(state), term % TINTS, marks((first, last)));
                    let terms =
                        if from == term { term.to_string() } else { format!("{from}–{term}") };
                    let before =
                        log.overwritten.iter().find(|(index, _)| (first..=last).contains(index));
                    let before =
                        before.map(|(_, term)| format!("<s>{term}</s>")).unwrap_or_default();
                    (class, format!("<u>{} </u><b>{terms}</b>{before}", words::TERM))
                }
            };
            format!(
                "<span class=\"{class}{}\">{text}</span>",
                if first < end { " range" } else { "" }
            )
        };
        let (label, cells) =
            (words::log_outline(log), columns.iter().map(draw).collect::<String>());
        drawn(format!(
            "<div class=\"terms\" role=\"img\" aria-label=\"{label}\" title=\"{label}\">{cells}</div>"
        ))
    }

    /// Draws the table and its legend. The style sheet hides the kinds of cells that the table does not have.
    pub(crate) fn picture(&self, selected: Option<Node>) -> Html {
        let kinds = words::LOGS_LEGEND.map(|(class, word)| format!("<span class=\"terms\" data-for=\"{class}\"><span class=\"{class}\"></span>{word}</span>"));
        let legend = drawn(format!(
            "<div class=\"legend-row\" aria-hidden=\"true\">{}</div>",
            kinds.concat()
        ));
        [self.table(&columns(&self.logs(), self.focus), selected, None), legend]
            .into_iter()
            .collect()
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

    /// Draws the predicted election result for a server, based only on the logs.
    fn election(&self, node: Node) -> Option<Html> {
        let candidate = self.log(Some(node))?;
        let groups = self.grouped(&|log| log.is_voter.then(|| log.last()));
        let grants = |nodes: &[Node]| {
            self.log(nodes.first().copied()).is_some_and(|log| would_vote(log, candidate))
        };
        let voters = groups.iter().map(|(_, nodes)| nodes.len()).sum();
        let granted =
            groups.iter().filter(|(_, nodes)| grants(nodes)).map(|(_, nodes)| nodes.len()).sum();
        let (can_win, verdict, why) = words::election(node, candidate.is_voter, granted, voters);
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

    /// Draws which disks have an entry at an index, for each term. A log that is compacted in memory does not tell.
    fn holders(&self, index: u64) -> Option<Html> {
        if self.rows.iter().any(|(.., log)| index < log.sentinel.0) {
            return None;
        }
        let groups =
            self.grouped(&|log| Some((index, log.term(index).filter(|_| index <= log.stable)?)));
        let row = |((_, term), nodes): &((u64, u64), Vec<Node>)| {
            let disks = self.rows.iter().map(|row| {
                within("i", if nodes.contains(&row.0) { "has" } else { "" }, row.0.to_string())
            });
            around(
                "tr",
                "",
                vec![
                    within("td", "", words::of_term(*term)),
                    around("td", "disks", disks.collect()),
                ],
            )
        };
        let table = around("table", "", groups.iter().map(row).collect());
        (!groups.is_empty())
            .then(|| around("div", "box", vec![within("h3", "", words::which_disks(index)), table]))
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) cluster: Cluster,
    pub(crate) selected: Node,
    pub(crate) is_story: bool,
}

/// The tab. A story explains the entry that it points at, and an election only where the logs would decide it.
#[component]
pub(crate) fn Logs(Props { cluster, selected, is_story }: &Props) -> Html {
    use_language();
    let logs = cluster.logs();
    if logs.is_empty() {
        return within("p", "empty", words::NOT_STARTED);
    }
    let is_uneven = logs.iter().any(|log| differs(&logs, (0, log.last().0)));
    let below = match cluster.focus.entry {
        Some(index) => cluster.holders(index),
        None => cluster.election(*selected).filter(|_| is_uneven || !is_story),
    };
    let title = [within("h3", "", words::RAFT_LOGS)]
        .into_iter()
        .chain((!is_story).then(|| explained(&words::LOGS_EXPLAINED)));
    around(
        "div",
        "logs",
        vec![
            around("header", "", title.collect()),
            cluster.picture(Some(*selected)),
            below.unwrap_or_default(),
        ],
    )
}

/// Draws the indices over the columns. Long ones lose their leading digits where a dense table has no room.
fn head(columns: &[Column]) -> Html {
    let index = |&(first, last): &Column| match last / 100 {
        _ if first < last && last < 1_000 => format!("<span class=\"range\">{first}–{last}</span>"),
        _ if first < last => format!("<span class=\"range\">…{last}</span>"),
        0..10 => format!("<span>{last}</span>"),
        hundreds => {
            let class = if hundreds < 100 { "" } else { "long" };
            format!("<span><i class=\"{class}\">{hundreds}</i>{:02}</span>", last % 100)
        }
    };
    let (name, indices) = (words::LOGS_INDEX, columns.iter().map(index).collect::<String>());
    drawn(format!(
        "<div class=\"logs-row logs-head\" aria-hidden=\"true\"><span>{name}</span><div>{indices}</div></div>"
    ))
}
