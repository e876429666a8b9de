//! Shapes: what a role, a message or a button looks like without any colour.

use yew::prelude::*;

use crate::page::model::scene::Part;
pub(crate) use crate::page::words::Icon;

/// A drawing as markup: a tenth of the code that its elements would take. Only numbers and the page's own words may be in
/// it, since nothing is escaped.
pub(crate) fn drawn(markup: String) -> Html {
    Html::from_html_unchecked(markup.into())
}

/// A path of a drawing.
pub(crate) fn path(class: &str, shape: &str) -> String {
    format!("<path class=\"{class}\" d=\"{shape}\"/>")
}

/// The outline of a role's glyph around the origin, `size` from centre to tip.
pub(crate) fn role_path(part: Part, size: f64) -> String {
    match part {
        Part::Leader => polygon(&[(0.0, -1.0), (1.0, 0.0), (0.0, 1.0), (-1.0, 0.0)], size),
        Part::Candidate | Part::PreCandidate => {
            polygon(&[(0.0, -0.95), (1.0, 0.8), (-1.0, 0.8)], size)
        }
        Part::Follower | Part::Booting | Part::New => circle(size * 0.85),
        Part::Learner => polygon(&[(-0.8, -0.8), (0.8, -0.8), (0.8, 0.8), (-0.8, 0.8)], size),
        Part::Down | Part::Failed => {
            let k = size * 0.75;
            format!("M-{k} -{k}L{k} {k}M{k} -{k}L-{k} {k}")
        }
    }
}

/// The outline of a message's shape around the origin.
pub(crate) fn message_path(class: &str) -> &'static str {
    match class {
        "append" => {
            "M-5.5 -8h11a2.5 2.5 0 0 1 2.5 2.5v11a2.5 2.5 0 0 1 -2.5 2.5h-11a2.5 2.5 0 0 1 -2.5 -2.5v-11a2.5 2.5 0 0 1 2.5 -2.5z"
        }
        "snapshot" => {
            "M-12 -14h24a2.5 2.5 0 0 1 2.5 2.5v23a2.5 2.5 0 0 1 -2.5 2.5h-24a2.5 2.5 0 0 1 -2.5 -2.5v-23a2.5 2.5 0 0 1 2.5 -2.5z"
        }
        "vote" => "M0 -11.5L10.5 7.5L-10.5 7.5z",
        "client" => "M-5 -8.5L5 -8.5L10 0L5 8.5L-5 8.5L-10 0z",
        _ => "M-7.5 0a7.5 7.5 0 1 0 15 0a7.5 7.5 0 1 0 -15 0",
    }
}

fn polygon(corners: &[(f64, f64)], size: f64) -> String {
    let corner = |(n, (x, y)): (usize, &(f64, f64))| {
        format!("{}{:.1} {:.1}", if n == 0 { 'M' } else { 'L' }, x * size, y * size)
    };
    corners.iter().enumerate().map(corner).chain(["z".to_owned()]).collect()
}

fn circle(r: f64) -> String {
    format!("M-{r} 0a{r} {r} 0 1 0 {d} 0a{r} {r} 0 1 0 -{d} 0", d = r * 2.0)
}

/// A role's glyph among words.
pub(crate) fn role_inline(part: Part) -> Html {
    html! {
        <svg class={classes!("glyph-inline", part.class())} viewBox="-8 -8 16 16" aria-hidden="true">
            <path d={role_path(part, 6.0)} />
        </svg>
    }
}

impl Icon {
    /// The picture.
    pub(crate) fn draw(self) -> Html {
        let (lines, solid) = self.strokes();
        html! { <svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d={lines} /><path class="solid" d={solid} /></svg> }
    }

    /// What is drawn as lines, and what is filled.
    fn strokes(self) -> (&'static str, &'static str) {
        match self {
            Icon::Play => ("", "M4.5 2.6v10.8L13.2 8z"),
            Icon::Pause => ("", "M4 3h2.8v10H4zM9.2 3H12v10H9.2z"),
            Icon::Step => ("", "M3.5 3v10L10 8zM11 3h1.8v10H11z"),
            Icon::Back => ("", "M12.5 3v10L6 8zM5 3H3.2v10H5z"),
            Icon::MarkBefore => ("", "M8 3v10L2 8zM14 3v10L8 8z"),
            Icon::MarkAfter => ("", "M8 3v10l6-5zM2 3v10l6-5z"),
            Icon::Share => ("M8 10V2m0 0L5 5m3-3 3 3M3.5 8.5v4.7h9V8.5", ""),
            Icon::Source => ("M5.5 4 1.8 8l3.7 4M10.5 4l3.7 4-3.7 4", ""),
            Icon::Home => ("M2.2 8 8 2.6 13.8 8M4 6.8v6.4h8V6.8", ""),
            Icon::Scenarios => ("M2 3.5h5v4H2zM9 3.5h5v4H9zM2 9.5h5v4H2zM9 9.5h5v4H9z", ""),
            Icon::Open => ("M2 12.8V3.4h4l1.4 1.8H14v7.6z", ""),
            Icon::ThemeAuto => {
                ("M8 2.5a5.5 5.5 0 0 1 0 11a5.5 5.5 0 0 1 0-11", "M8 2.5a5.5 5.5 0 0 1 0 11z")
            }
            Icon::ThemeLight => (
                "M8 5.2a2.8 2.8 0 0 1 0 5.6a2.8 2.8 0 0 1 0-5.6M8 1.2v1.4M8 13.4v1.4M1.2 8h1.4M13.4 8h1.4M3.2 3.2l1 1M11.8 11.8l1 1M12.8 3.2l-1 1M4.2 11.8l-1 1",
                "",
            ),
            Icon::ThemeDark => ("M13 9.6A5.6 5.6 0 1 1 6.4 3a4.6 4.6 0 0 0 6.6 6.6z", ""),
            Icon::Help => (
                "M8 2a6 6 0 0 1 0 12a6 6 0 0 1 0-12M6.2 6.2a1.9 1.9 0 1 1 2.6 1.9c-.6.3-.8.6-.8 1.2",
                "M8 10.5a.8 .8 0 0 1 0 1.6a.8 .8 0 0 1 0-1.6",
            ),
            Icon::Power => ("M5 4.2a5 5 0 1 0 6 0M8 1.8v5.4", ""),
            Icon::Close => ("M4 4l8 8M12 4l-8 8", ""),
        }
    }
}

/// The name's own picture: three servers, one of them leads.
pub(crate) fn mark() -> Html {
    html! {
        <svg viewBox="0 0 32 32" aria-hidden="true">
            <circle class="mark-ring" cx="16" cy="17.5" r="10" />
            <circle class="mark-follower" cx="7.3" cy="22.5" r="4" />
            <circle class="mark-follower" cx="24.7" cy="22.5" r="4" />
            <path class="mark-leader" d="M16 1.5 22 7.5 16 13.5 10 7.5z" />
        </svg>
    }
}
