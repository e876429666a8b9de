//! Draws the pictures of the gallery's featured stories from their runs, and checks `www/story-pictures.txt`.
//!
//! A picture is a timeline with one line for each server. Its axis counts role changes and messages instead of time,
//! because an election would be too short to see. `UPDATE_PICTURES=1` writes the file.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use sim::view::{Condition, Endpoint, MessageClass, NodeView, Query, Role};
use sim::{Scenario, World};
use sim_tools::viewer::Viewer;

const FEATURED: [&str; 9] = [
    "lost-leader",
    "figure-7",
    "figure-8",
    "split",
    "power-cut",
    "stale-read",
    "drifting-replica",
    "zookeeper-session",
    "ensemble-highest-zxid",
];
/// Size of a picture, and the margin above and below its lines.
const WIDTH: usize = 200;
const HEIGHT: usize = 64;
const MARGIN: usize = 12;
/// Most messages of one class in a picture.
const MESSAGES: usize = 18;
/// Room after a role change, in units of the room after a message.
const ROLE_ROOM: usize = 3;

/// Something to draw, with its class in the style sheet.
#[derive(Clone, Copy)]
enum Mark {
    Role { lane: usize, class: char },
    Message { from: usize, to: usize, class: char },
}

fn www() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../www")
}

fn role(node: &NodeView) -> char {
    match (&node.condition, node.role) {
        (Condition::Down | Condition::Failed { .. }, _) => 'D',
        (Condition::Up, Role::Leader) => 'L',
        (Condition::Up, Role::Candidate | Role::PreCandidate) => 'C',
        _ => 'F',
    }
}

/// Runs a story to its end. A standalone server gets a second line, for its clients.
fn marks(scenario: &Scenario) -> (usize, Vec<Mark>) {
    let mut world = World::of_scenario(scenario);
    let servers = world.machines().len();
    let lane = |end| match end {
        Endpoint::Node(node) => Some(node.index()),
        Endpoint::Client(_) | Endpoint::External(_) | Endpoint::Named(_) => {
            (servers == 1).then_some(1)
        }
    };
    let (mut roles, mut seen, mut marks) =
        (vec![' '; servers], std::collections::BTreeSet::new(), Vec::new());
    let mut has_run = vec![false; servers];
    marks.extend((servers == 1).then_some(Mark::Role { lane: 1, class: 'K' }));
    while world.now_ns() < scenario.ends_ns() && world.step().is_some() {
        let cluster = Viewer::new().view(&world, &Query::default()).cluster;
        for (lane, class) in cluster.nodes.iter().map(role).enumerate() {
            // Servers with a stated log are down until their first start.
            let class = if class == 'D' && !has_run[lane] { 'F' } else { class };
            has_run[lane] |= cluster.nodes[lane].condition == Condition::Up;
            if std::mem::replace(&mut roles[lane], class) != class {
                marks.push(Mark::Role { lane, class });
            }
        }
        for message in cluster.messages.iter().filter(|message| seen.insert(message.id)) {
            let kinds = [
                (MessageClass::Vote, 'v'),
                (MessageClass::Append, 'a'),
                (MessageClass::Request, 'r'),
            ];
            let class =
                kinds.iter().find(|(kind, _)| *kind == message.class && !message.is_response);
            if let (Some(&(_, class)), Some(from), Some(to)) =
                (class, lane(message.from), lane(message.to))
            {
                marks.push(Mark::Message { from, to, class });
            }
        }
    }
    (servers.max(2), thinned(marks))
}

/// Keeps evenly spaced messages of each class.
fn thinned(mut marks: Vec<Mark>) -> Vec<Mark> {
    for kind in ['v', 'a', 'r'] {
        let is_kind = |mark: &Mark| matches!(mark, Mark::Message { class, .. } if *class == kind);
        let (all, mut seen) = (marks.iter().filter(|mark| is_kind(mark)).count(), 0);
        marks.retain(|mark| {
            seen += usize::from(is_kind(mark));
            !is_kind(mark) || seen * MESSAGES / all != (seen - 1) * MESSAGES / all
        });
    }
    marks
}

fn picture(lanes: usize, marks: &[Mark]) -> String {
    let first = |lane| {
        marks.iter().position(|mark| matches!(mark, Mark::Role { lane: at, .. } if *at == lane))
    };
    let room = |(at, mark): (usize, &Mark)| match mark {
        Mark::Role { lane, .. } if first(*lane) == Some(at) => 0,
        Mark::Role { .. } => ROLE_ROOM,
        Mark::Message { .. } => 1,
    };
    let length = marks.iter().enumerate().map(room).sum::<usize>() + 2 * ROLE_ROOM;
    let y = |lane: usize| MARGIN + lane * (HEIGHT - 2 * MARGIN) / (lanes - 1);
    let (mut paths, mut open, mut used) = (BTreeMap::<char, String>::new(), vec![None; lanes], 0);
    let mut draw = |class, path: std::fmt::Arguments<'_>| {
        paths.entry(class).or_default().write_fmt(path).unwrap();
    };
    for (at, mark) in marks.iter().enumerate() {
        used += room((at, mark)).min(1);
        let x = 2 + used * (WIDTH - 4) / length;
        used += room((at, mark)).saturating_sub(1);
        match *mark {
            Mark::Message { from, to, class } => {
                draw(class, format_args!("M{x} {}L{} {}", y(from), x + 4, y(to)));
            }
            Mark::Role { lane, class } => {
                if let Some((before, start)) = open[lane].replace((class, x)) {
                    draw(before, format_args!("M{start} {}H{x}", y(lane)));
                }
                if class == 'D' {
                    draw('X', format_args!("M{} {}l4 5m0-5l-4 5", x - 2, y(lane) - 2));
                }
            }
        }
    }
    for (lane, (class, start)) in open.iter().flatten().enumerate() {
        draw(*class, format_args!("M{start} {}H{}", y(lane), WIDTH - 2));
    }
    // Messages are drawn under the lines of the servers.
    let order = "avrFKDCLX".chars().filter_map(|class| Some((class, paths.get(&class)?)));
    order.fold(String::new(), |all, (class, path)| {
        format!("{all}<path class=\"{class}\" d=\"{path}\"/>")
    })
}

#[test]
#[ignore = "long tier: takes a view after every event of nine stories"]
fn the_pictures_of_the_featured_stories_are_those_of_their_runs() {
    let line = |name: &str| {
        let text = std::fs::read_to_string(www().join(format!("scenarios/{name}.scn"))).unwrap();
        let (lanes, marks) = marks(&Scenario::parse(&text).unwrap());
        format!("{name} {}\n", picture(lanes, &marks))
    };
    let (drawn, file) = (FEATURED.map(line).concat(), www().join("story-pictures.txt"));
    if std::env::var_os("UPDATE_PICTURES").is_some() {
        std::fs::write(&file, &drawn).unwrap();
    }
    assert_eq!(std::fs::read_to_string(file).unwrap(), drawn, "UPDATE_PICTURES=1 draws them again");
}
