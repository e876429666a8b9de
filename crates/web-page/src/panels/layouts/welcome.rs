//! Welcome: a live cluster with one automatic write, a button that crashes its leader, and three entry points.

use files::report::Piece;
use gloo::timers::callback::Timeout;
use phrase::Text;
use sim_view::{Node, Trail};
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, navigation, use_actions, walk};
use crate::model::address::Address;
use crate::model::engine::ENGINES;
use crate::model::layout::Drawer;
use crate::model::page::{Page, PageEvent};
use crate::model::scenarios::featured;
use crate::model::trail::{Passed, WriteStep as Step};
use crate::model::view_model::ViewModel;
use crate::model::welcome::{Phase, down};
use crate::panels::cluster_view::motion::SharedMotion;
use crate::panels::cluster_view::{ClusterDiagram, Purpose};
use crate::panels::glyph::drawn;
use crate::panels::logs::Cluster;
use crate::panels::menu::action_button;
use crate::panels::notices::notices;
use crate::panels::text::{around, button, link, within};
use crate::words::{self, EngineText};
use web_protocol::{Command, Speed};

/// Time to look at the idle cluster before the automatic write.
const WRITE_AFTER_MS: u32 = 1_200;
/// Rows of the record that are shown, and bytes in each.
const ROWS: usize = 4;
const ROW_BYTES: usize = 16;

pub(super) fn welcome(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    let scene = page.scene.as_ref().filter(|_| !page.navigation.is_loading);
    let heading = around(
        "header",
        "",
        vec![within("h1", "", words::HEADLINE), within("p", "", words::INTRODUCTION)],
    );
    let lab =
        scene.map_or_else(|| super::starting(page), |scene| lab(actions, page, scene, motion));
    let side = scene.map(|scene| side(actions, page, scene)).unwrap_or_default();
    [
        notices(actions, page),
        around("section", "lab", vec![heading, lab]),
        around("aside", "side", side),
        doors(),
    ]
    .into_iter()
    .collect()
}

fn engine() -> &'static EngineText {
    EngineText::of(&ENGINES[0])
}

fn write(actions: &Actions) {
    let line = engine().first_write.to_owned();
    actions.ask(|id| Command::Console { id, at: None, line, drive: false });
}

fn lab(actions: &Actions, page: &Page, scene: &ViewModel, motion: &SharedMotion) -> Html {
    let (phase, is_playing) = (page.tour.phase(scene), scene.playback.playing);
    let fault = |class, label: String, line: Option<String>| {
        let onclick = line.map(|line| {
            actions.clicking(move |actions| {
                actions.perform(line.clone());
                actions.send(Command::Play { speed: None });
            })
        });
        html! { <button {class} disabled={onclick.is_none()} {onclick}>{ label }</button> }
    };
    let fault = match down(scene) {
        Some(node) => {
            fault("big strong restart", words::restart(node), Some(format!("restart {node}")))
        }
        None => fault(
            "big strong crash",
            words::CRASH_LEADER.to_string(),
            scene.leader.map(|leader| format!("crash {leader}")),
        ),
    };
    let record = scene
        .trail
        .as_ref()
        .filter(|trail| trail.steps.iter().any(|step| step.record.is_some()))
        .map(|trail| trail.request);
    html! {
        <>
            <Driver speed={is_playing.then(|| phase.speed())} should_write={is_playing && scene.trail.is_none() && matches!(phase, Phase::Idle(_))} {record} />
            <ClusterDiagram scene={scene.clone()} motion={motion.clone()} purpose={Purpose::Welcome { has_labels: matches!(phase, Phase::Idle(_) | Phase::Writing(_) | Phase::Committed) }} />
            <footer>
                <p class="phase" aria-live="polite">{ words::phase(phase) }</p>
                { fault }
                <button class="big" disabled={scene.leader.is_none()} onclick={actions.clicking(write)}>{ words::WRITE_KEY.spoken() }</button>
                { action_button(actions, Possible::on(page), Action::Play, "big plain pause", if is_playing { words::PAUSE } else { words::PLAY }) }
            </footer>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct DriverProps {
    /// None while the run is paused.
    speed: Option<Speed>,
    should_write: bool,
    /// The last request, once it has a record.
    record: Option<u64>,
}

/// Sets the speed, makes the first write, and fetches the record of each write.
#[component]
fn Driver(props: &DriverProps) -> Html {
    let actions = use_actions();
    let (paced, writer) = (actions.clone(), actions.clone());
    use_effect_with(props.speed, move |&speed| {
        if speed.is_some() {
            paced.send(Command::Play { speed });
        }
    });
    use_effect_with(props.should_write, move |should| {
        let timer = should.then(|| Timeout::new(WRITE_AFTER_MS, move || write(&writer)));
        move || drop(timer)
    });
    use_effect_with(props.record, move |request| {
        if request.is_some() {
            wasm_bindgen_futures::spawn_local(walk::fetch_record(actions.clone()));
        }
    });
    Html::default()
}

fn side(actions: &Actions, page: &Page, scene: &ViewModel) -> Vec<Html> {
    let mut cluster = Cluster::of(scene);
    cluster.focus.collapsed = page.tour.bootstrap.unwrap_or(u64::MAX);
    let logs = vec![
        within("h2", "", words::RAFT_LOGS),
        within("p", "", words::COMMIT_RULE),
        cluster.picture(None),
    ];
    let (trail, stages) = (scene.trail.as_deref(), page.walk.way(scene).stages);
    let writer = stages
        .iter()
        .find(|one| one.stage == Step::Record && one.is_passed())
        .and_then(|one| one.node);
    let step_through = actions.clicking(|actions| {
        navigation::open_workbench(actions);
        actions.dispatch(PageEvent::Drawer(Some(Drawer::WritePath)));
        walk::go(actions, 0, true);
    });
    let title = [
        Some(words::trail(sim_view::RequestKind::Write).into()),
        trail.map(|_| button("link", words::WALK, step_through)),
    ];
    vec![
        around("section", "logs", logs),
        record(trail.zip(writer).zip(page.walk.record.as_deref())),
        around(
            "section",
            "",
            vec![around("h2", "", title.into_iter().flatten().collect()), path(trail, &stages)],
        ),
    ]
}

fn record(written: Option<((&Trail, Node), &Piece)>) -> Html {
    let Some(((trail, node), record)) = written else {
        return around(
            "section",
            "",
            vec![
                within("h2", "", words::record_title(None)),
                within("p", "", words::NO_RECORD_YET),
                within("pre", "dump", ""),
            ],
        );
    };
    let title = within("h2", "", words::record_title(trail.index));
    around(
        "section",
        "",
        vec![
            title,
            within("p", "", words::record_text(node)),
            html! { <pre class="dump" tabindex="0">{ for dump(record, &trail.command) }</pre> },
        ],
    )
}

/// Draws a hex dump in which the key and the value of the command are marked.
fn dump(record: &Piece, command: &str) -> Vec<Html> {
    let bytes = &record.bytes[..record.bytes.len().min(ROWS * ROW_BYTES)];
    let find = |word: &str| {
        bytes
            .windows(word.len())
            .position(|part| part == word.as_bytes())
            .map(|at| at..at + word.len())
    };
    let marked: Vec<_> = command.split_whitespace().skip(1).filter_map(find).collect();
    let mut parts = Vec::new();
    for (start, row) in (0..).step_by(ROW_BYTES).zip(bytes.chunks(ROW_BYTES)) {
        let tag = |at: usize, plain| {
            if marked.iter().any(|range| range.contains(&at)) { "mark" } else { plain }
        };
        let sign = |byte: u8| if byte.is_ascii_graphic() { char::from(byte) } else { '.' };
        parts.push(within("i", "", format!("{:<6}", record.offset + start as u64)));
        parts.extend(
            (start..)
                .zip(row)
                .map(|(at, byte)| within(tag(at, "span"), "byte", format!("{byte:02x}"))),
        );
        parts.push(" ".repeat(1 + 3 * (ROW_BYTES - row.len())).into());
        parts.extend(
            (start..).zip(row).map(|(at, byte)| within(tag(at, "i"), "", sign(*byte).to_string())),
        );
        parts.push("\n".into());
    }
    parts
}

/// Draws the write path. Before the first write, it has only the names of its steps.
fn path(trail: Option<&Trail>, stages: &[Passed]) -> Html {
    const STEPS: [Step; 7] = [
        Step::Request,
        Step::Entry,
        Step::Record,
        Step::Synced,
        Step::Committed,
        Step::Revision,
        Step::Reply,
    ];
    let step = |step: Step| {
        let passed = stages.iter().find(|one| {
            one.stage == step && one.standing != crate::model::trail::StepStatus::Ahead
        });
        let fact = match (step, trail) {
            (Step::Request, Some(trail)) => trail.command.clone(),
            _ => passed.map(|passed| words::stage_fact(engine(), passed)).unwrap_or_default(),
        };
        let after = passed.and_then(words::stage_after).unwrap_or_default();
        let class = passed.map_or("", |passed| words::standing(passed.standing));
        around(
            "li",
            class,
            vec![
                within("b", "", engine().stage(step)),
                within("span", "", fact),
                within("span", "tag", after),
            ],
        )
    };
    around("ol", "went", STEPS.map(step).into())
}

fn doors() -> Html {
    let story = |name: &str| Address::Story { name: name.to_owned(), step: None };
    let (failover, paths) = featured().next().unwrap_or_default();
    let checks = (0..15).map(|at| {
        let shape =
            if at == 8 { "class=\"X\" d=\"M-6-6L6 6M6-6L-6 6\"" } else { "d=\"M-5 0l3.5 4L5-4\"" };
        format!(
            "<path transform=\"translate({} {})\" {shape}/>",
            16 + at % 5 * 22,
            23 + at / 5 * 22
        )
    });
    let figure = |class, inside: &str| {
        drawn(format!(
            "<svg class=\"{class}\" viewBox=\"0 0 120 90\" aria-hidden=\"true\">{inside}</svg>"
        ))
    };
    let jello = "<text x=\"60\" y=\"28\">hello</text><text x=\"60\" y=\"49\" font-size=\"11\">011010<tspan>1</tspan>0</text><text x=\"60\" y=\"74\" class=\"after\"><tspan>j</tspan>ello</text>";
    let door = |address: Address, figure: Html, [kind, title, text]: [Text; 3]| {
        let words = around(
            "div",
            "",
            vec![within("span", "cap", kind), within("b", "", title), within("p", "", text)],
        );
        link("door", &address, [within("figure", "", figure), words].into_iter().collect::<Html>())
    };
    around(
        "nav",
        "doors",
        vec![
            door(story(failover), super::gallery::picture(paths), words::TO_STORY),
            door(
                Address::Sample(words::FLIPPED_SAMPLE.to_owned()),
                figure("jello", jello),
                words::TO_DISK,
            ),
            door(
                story(words::BROKEN),
                figure("checks", &checks.collect::<String>()),
                words::TO_BROKEN,
            ),
        ],
    )
}
