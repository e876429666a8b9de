//! The grid of a crash test, with a switch for each fsync, and the bar that says what it has found.

use std::rc::Rc;

use sim_view::{CrashGrid, CrashMode, CrashOptions, CrashRow, CrashTestView, CrashVerdict, Node};
use web_protocol::{Command, CrashTestAct};
use yew::prelude::*;

use super::stages::emphasized;
use crate::actions::{Actions, browser, crash_test, use_actions};
use crate::model::crash_rows;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::panels::focus;
use crate::panels::menu::{dropping, item, menu};
use crate::panels::text::{ToHtml as _, button};
use crate::words::{crash_test as words, shortened};

/// The most characters of a value in a cell.
const READ_CHARS: usize = 28;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    test: Rc<CrashTestView>,
    servers: Rc<Vec<Node>>,
    /// The server whose disk is shown.
    selected: Option<Node>,
    /// A story has its own sentence, and its reader cannot close the grid.
    is_story: bool,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let test = page.scene.as_ref()?.crash_test.clone()?;
        Some(Props {
            test,
            servers: page.servers.clone(),
            selected: page.selected,
            is_story: page.navigation.layout == Layout::Story,
        })
    }
}

/// Takes the place of the stages.
#[component]
pub(crate) fn Finding(Props { test, .. }: &Props) -> Html {
    let actions = use_actions();
    html! {
        <section class="play-stages crash-finding">
            <p
                class="sentence"
                aria-live="polite"
                aria-busy={test.grid.conclusion.is_none().to_string()}
            >
                { sentence(test) }
            </p>
            <p class="call">{ test.faults.join(" · ") }</p>
            <div class="next">{ watch(&actions, test) }</div>
        </section>
    }
}

/// Describes the selected cell if it has failed or the user has chosen it, and otherwise the whole test.
pub(crate) fn sentence(test: &CrashTestView) -> Html {
    let cell = test.selected.and_then(|cell| test.grid.cell(cell));
    match cell.filter(|cell| test.is_chosen || cell.verdict == CrashVerdict::Failed) {
        Some(cell) => emphasized(&cell.sentence, test.grid.write.as_ref()),
        None => words::result(&test.grid).into(),
    }
}

fn watch(actions: &Actions, test: &CrashTestView) -> Html {
    html! {
        <button
            class="strong"
            disabled={test.selected.is_none()}
            onclick={actions.clicking(crash_test::watch)}
        >
            { words::WATCH.html() }
        </button>
    }
}

#[component]
pub(crate) fn Grid(Props { test, servers, selected, is_story }: &Props) -> Html {
    let (actions, grid) = (use_actions(), &test.grid);
    let (single, has_finding) =
        (grid.single_server(), *is_story && (test.is_chosen || !grid.skipped.is_empty()));
    // On a phone, the user may have scrolled down to the server, past the place where the grid opens.
    use_effect_with(*is_story, |is_story| {
        if let Some(page) = browser::document().document_element().filter(|_| !is_story) {
            page.set_scroll_top(0);
            focus::recover(".crash-test h2");
        }
        || focus::recover(".play-stages .test")
    });
    // Cells grow as they are filled in.
    let selected_cell = test.selected.filter(|_| grid.failed_runs > 0 || test.is_chosen);
    use_effect_with((selected_cell, grid.conclusion.is_some()), |(selected, _)| {
        if selected.is_some() {
            scroll_to_selection();
        }
    });
    let heading = |mode: CrashMode| {
        let title = (mode == CrashMode::Torn).then(|| words::TORN_TITLE.spoken());
        html! { <th scope="col" {title}>{ mode.name().html() }</th> }
    };
    let (is_unfolded, folded) =
        (use_state_eq(|| false), crash_rows::fold(&grid.rows, grid.rows_before_reply));
    let can_fold = folded.len() < grid.rows.len();
    let lines =
        if *is_unfolded { (0..grid.rows.len()).map(|at| vec![at]).collect() } else { folded };
    let line = |rows: &Vec<usize>| {
        let servers =
            single.is_none().then(|| rows.iter().filter_map(|at| grid.rows[*at].node).collect());
        html! {
            <>
                if grid.rows_before_reply == Some(rows[0]) {
                    <tr class="reply">
                        <th colspan="4">{ words::REPLY.html() }</th>
                    </tr>
                }
                <tr>
                    <th scope="row">{ operation(&actions, grid, &grid.rows[rows[0]], servers) }</th>
                    { for CrashMode::ALL.map(|mode| cell(&actions, test, rows, mode)) }
                </tr>
            </>
        }
    };
    let leave = if *is_story {
        watch(&actions, test)
    } else {
        button("", words::CLOSE, actions.sending(Command::CrashTest(CrashTestAct::Close)))
    };
    html! {
        <section
            class="crash-test"
            aria-label={words::TEST.spoken()}
            data-done={grid.conclusion.is_some().to_string()}
        >
            <header>
                <h2 tabindex="-1">
                    <b>{ words::HEADING.html() }</b>
                    { " " }
                    <code title={grid.action.clone()}>{ &grid.action }</code>
                </h2>
                { victims(&actions, grid, servers) }
                { leave }
            </header>
            <div class="rows">
                <table>
                    <thead>
                        <tr>
                            <td>
                                if can_fold {
                                    { fold_switch(&is_unfolded, grid.rows.len()) }
                                }
                            </td>
                            <th colspan="3" scope="colgroup">{ words::UNSYNCED.html() }</th>
                        </tr>
                        <tr>
                            <th scope="col">{ words::fails_before(single) }</th>
                            { for CrashMode::ALL.map(heading) }
                        </tr>
                    </thead>
                    <tbody>{ for lines.iter().map(line) }</tbody>
                </table>
            </div>
            <footer>
                if has_finding {
                    <p class="found" aria-live="polite">{ sentence(test) }</p>
                }
                if let Some(difference) = &grid.difference {
                    <p class="undecided">{ "† " }{ difference.html() }</p>
                }
                { for grid.notices.iter().map(|notice| html! { <p class="undecided">{ notice.html() }</p> }) }
                if !has_finding {
                    <p>{ words::HINT.html() }{ " " }{ words::count(grid) }</p>
                }
                if servers.len() > 1 && !*is_story {
                    { disks(&actions, servers, *selected) }
                }
            </footer>
        </section>
    }
}

fn fold_switch(is_unfolded: &UseStateHandle<bool>, rows: usize) -> Html {
    let state = is_unfolded.clone();
    html! {
        <button class="link" onclick={move |_| state.set(!*state)}>
            { words::fold(**is_unfolded, rows) }
        </button>
    }
}

/// Scrolls only the rows, and not the page around them.
fn scroll_to_selection() {
    let found =
        browser::find(".crash-test .rows").zip(browser::find(".crash-test td [aria-pressed=true]"));
    let Some((rows, cell)) = found else { return };
    let (frame, cell) = (rows.get_bounding_client_rect(), cell.get_bounding_client_rect());
    if cell.bottom() > frame.bottom() || cell.top() < frame.top() + cell.height() {
        rows.scroll_by_with_x_and_y(0.0, cell.top() - frame.top() - frame.height() / 2.0);
    }
}

fn reopening(actions: &Actions, only: Option<Node>, skipped: Vec<String>) -> Callback<MouseEvent> {
    let options = CrashOptions { only, skipped: Some(skipped) };
    actions.clicking(move |actions| crash_test::open(actions, options.clone()))
}

/// Draws the menu of the servers that can lose power.
fn victims(actions: &Actions, grid: &CrashGrid, servers: &[Node]) -> Html {
    let choice = |only: Option<Node>| {
        let label =
            only.map_or_else(|| words::ALL_SERVERS.spoken().to_owned(), |node| node.to_string());
        item("", label, Some(reopening(actions, only, grid.skipped.clone())))
    };
    let choices = std::iter::once(None).chain(servers.iter().copied().map(Some)).map(choice);
    menu("victims-menu", "", None, dropping(words::fails_on(grid.only)), choices.collect())
}

/// Draws a button for the disk of each server. The cluster's picture, which usually selects one, is not shown.
fn disks(actions: &Actions, servers: &[Node], selected: Option<Node>) -> Html {
    let disk = |&node: &Node| {
        let onclick = actions.changing(move || PageEvent::Select(node));
        html! {
            <button aria-pressed={(selected == Some(node)).to_string()} {onclick}>
                { node.to_string() }
            </button>
        }
    };
    html! { <p class="disks">{ words::DISK_OF.html() }{ for servers.iter().map(disk) }</p> }
}

/// Draws a row's disk operation. An fsync that can be skipped has its switch.
fn operation(
    actions: &Actions,
    grid: &CrashGrid,
    row: &CrashRow,
    servers: Option<Vec<Node>>,
) -> Html {
    let text = row.operation.spoken();
    let words = html! {
        <span>
            if let Some(servers) = servers {
                <span class="server-name">{ words::servers_can(servers) }{ " " }</span>
            }
            if let Some((before, after)) = text.split_once(words::FSYNC) {
                { before }
                <b>{ words::FSYNC }</b>
                { after }
            } else {
                { &text }
            }
            if row.is_extra {
                <small>{ words::EXTRA.html() }</small>
            }
        </span>
    };
    let Some(name) = &row.fsync else { return words };
    let checked = !grid.skips(row);
    let others = grid.skipped.iter().filter(|other| *other != name).cloned();
    let onclick =
        reopening(actions, grid.only, others.chain(checked.then(|| name.clone())).collect());
    html! {
        <label title={words::switch_title(name)}>
            <input type="checkbox" {checked} {onclick} />
            { words }
        </label>
    }
}

/// Draws the cell of a line. It stands for the selected row if the line has it, and otherwise for its first row.
fn cell(actions: &Actions, test: &CrashTestView, rows: &[usize], mode: CrashMode) -> Html {
    let row = test.selected.map(|(row, _)| row).filter(|row| rows.contains(row)).unwrap_or(rows[0]);
    let Some(cell) = test.grid.cell((row, mode)) else { return html! { <td class="pending" /> } };
    // A torn cell that passes says only how many runs it has.
    let has_detail = (mode != CrashMode::Torn || cell.verdict == CrashVerdict::Failed)
        && rows.iter().all(|row| {
            test.grid.cell((*row, mode)).is_some_and(|other| other.detail == cell.detail)
        });
    let (class, mark) = match cell.verdict {
        CrashVerdict::Done => ("done", "✓ "),
        CrashVerdict::NotDone => ("not-done", ""),
        CrashVerdict::Failed => ("failed", "✗ "),
    };
    let onclick = actions.sending(Command::CrashTest(CrashTestAct::Select((row, mode))));
    html! {
        <td {class}>
            <button
                aria-pressed={(test.selected == Some((row, mode))).to_string()}
                title={format!("{} ({})", cell.sentence.spoken(), cell.detail.spoken())}
                {onclick}
            >
                <b>
                    { mark }
                    { shortened(&cell.read.spoken(), READ_CHARS) }
                    { cell.differs.then_some(" †") }
                </b>
                if has_detail {
                    <small>{ cell.detail.html() }</small>
                }
            </button>
        </td>
    }
}
