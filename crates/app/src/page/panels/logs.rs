//! All logs side by side: a row a server, a column an index, the term in each cell.

use std::rc::Rc;

use sim::scenario::Node;
use sim::view::{LogView, NodeView};
use yew::prelude::*;

use crate::page::actions::language::use_language;
use crate::page::model::logs::{Cell, Column, cell, columns, conflicts, differs, would_vote};
use crate::page::model::scene::{Part, Scene};
use crate::page::words;

use super::glyph::{drawn, role_inline};
use super::server::{explained, style};
use super::text::within;

/// Tints for terms in the style sheet.
const TINTS: u64 = 7;

/// The servers that have run, with their logs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cluster {
    rows: Rc<[(Node, Part, LogView)]>,
    /// The leader, unless another server is in a later term already: then its log decides nothing.
    leader: Option<Node>,
}

impl Cluster {
    pub(crate) fn of(scene: &Scene) -> Cluster {
        let row = |(node, log): (&NodeView, &LogView)| (node.node, Part::of(node), log.clone());
        let rows = scene.nodes.iter().zip(scene.logs.iter()).map(row);
        let term = scene.nodes.iter().map(|node| node.term).max();
        Cluster {
            rows: rows.filter(|(_, part, _)| *part != Part::New).collect(),
            leader: scene.leader.filter(|leader| scene.node(*leader).map(|node| node.term) == term),
        }
    }

    fn log(&self, node: Option<Node>) -> Option<&LogView> {
        self.rows.iter().find(|row| Some(row.0) == node).map(|row| &row.2)
    }

    fn election(&self, node: Node) -> Option<String> {
        let (candidate, mut votes) = (self.log(Some(node))?, [Vec::new(), Vec::new()]);
        for (voter, _, log) in self.rows.iter().filter(|row| row.2.is_voter) {
            votes[usize::from(would_vote(log, candidate))].push(*voter);
        }
        Some(words::election(node, candidate.is_voter, &votes[1], &votes[0]))
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) cluster: Cluster,
    /// The selected server, and the entry that a story points at.
    pub(crate) selected: (Node, Option<u64>),
}

/// The tab.
#[component]
pub(crate) fn Logs(Props { cluster, selected }: &Props) -> Html {
    use_language();
    let candidate = use_state(|| None::<Node>);
    let logs: Vec<&LogView> = cluster.rows.iter().map(|row| &row.2).collect();
    let (columns, leading) = (columns(&logs), cluster.log(candidate.or(cluster.leader)));
    let Some(((first, _), (_, last))) = columns.first().zip(columns.last()) else {
        return within("p", "empty", words::NOT_STARTED);
    };
    let row = |(node, part, log): &(Node, Part, LogView)| {
        let (chosen, next) =
            (candidate.setter(), Some(*node).filter(|node| *candidate != Some(*node)));
        let pointed = selected.1.filter(|_| selected.0 == *node);
        let mark = |(first, last): Column| match leading {
            Some(leading) if conflicts(log, last, leading) => "conflict",
            _ if pointed.is_some_and(|index| (first..=last).contains(&index)) => "differs",
            _ => "",
        };
        html! {
            <div class="logs-row">
                <button class="plain" aria-pressed={next.is_none().to_string()} onclick={move |_| chosen.set(next)}>{ role_inline(*part) }{ node.to_string() }</button>
                { cells(log, &columns, &mark) }
            </div>
        }
    };
    let said = candidate.and_then(|node| cluster.election(node));
    html! {
        <div class="logs">
            { within("h3", "tag", words::logs_span(*first, *last)) }
            { head(&logs, &columns) }
            { for cluster.rows.iter().map(row) }
            { legend() }
            <p aria-live="polite">{ said.as_deref().unwrap_or(words::LOGS_HINT.spoken()) }</p>
            { explained(&words::LOGS_EXPLAINED) }
        </div>
    }
}

/// Draws the indices over the columns.
pub(crate) fn head(logs: &[&LogView], columns: &[Column]) -> Html {
    let index = |&(first, last): &Column| {
        let sign = if differs(logs, (first, last)) { "<b>≠</b>" } else { "" };
        match last / 100 {
            _ if first < last => format!("<span class=\"wide\">{sign}…{last}</span>"),
            0 => format!("<span>{sign}{last}</span>"),
            hundreds @ 1..100 => format!("<span>{sign}<i>{hundreds}</i>{:02}</span>", last % 100),
            _ => format!("<span>{sign}{:02}</span>", last % 100),
        }
    };
    let (name, indices) = (words::LOGS_INDEX, columns.iter().map(index).collect::<String>());
    drawn(format!(
        "<div class=\"logs-row logs-head\" aria-hidden=\"true\"><span>{name}</span><div>{indices}</div></div>"
    ))
}

/// Draws a log. `mark` gives the class of the entries that it has in a column.
pub(crate) fn cells(
    log: &LogView,
    columns: &[Column],
    mark: &dyn Fn(Column) -> &'static str,
) -> Html {
    let draw = |&(first, end): &Column| {
        let (class, text) = match cell(log, (first, end)) {
            Cell::Missing if log.is_damaged && first == log.last().0 + 1 => {
                ("broken".to_owned(), "✖".to_owned())
            }
            Cell::Missing => (String::new(), String::new()),
            Cell::Compacted => ("compacted".to_owned(), String::new()),
            Cell::Sentinel(term) => ("compacted".to_owned(), format!("◇{term}")),
            Cell::Entries { terms: (from, term), last, state } => {
                let class = format!("{} t{} {}", style(state), term % TINTS, mark((first, last)));
                match log.overwritten.iter().find(|(index, _)| (first..=last).contains(index)) {
                    _ if from != term => (class, format!("{from}–{term}")),
                    Some((_, before)) => (class, format!("{term}<s>{before}</s>")),
                    None => (class, term.to_string()),
                }
            }
        };
        format!("<span class=\"{class}{}\">{text}</span>", if first < end { " wide" } else { "" })
    };
    let (label, cells) = (words::log_outline(log), columns.iter().map(draw).collect::<String>());
    drawn(format!(
        "<div class=\"terms\" role=\"img\" aria-label=\"{label}\" title=\"{label}\">{cells}</div>"
    ))
}

fn legend() -> Html {
    let kinds = words::LOGS_LEGEND.map(|(class, word)| {
        format!("<span class=\"terms\"><span class=\"{class}\"></span>{word}</span>")
    });
    drawn(format!("<div class=\"legend-row\" aria-hidden=\"true\">{}</div>", kinds.concat()))
}
