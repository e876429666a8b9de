//! SVG shapes for roles, messages and buttons. Each is recognizable without color.

use yew::prelude::*;

use crate::model::view_model::Part;
pub(crate) use crate::words::Icon;

/// Renders SVG from raw markup, which takes a tenth of the code of Yew elements. Nothing is escaped, so pass only
/// numbers and built-in text.
pub(crate) fn drawn(markup: String) -> Html {
    Html::from_html_unchecked(markup.into())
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

/// Draws a role's glyph inline with text.
pub(crate) fn role_inline(part: Part) -> Html {
    html! {
        <svg
            class={classes!("glyph-inline", part.class())}
            viewBox="-8 -8 16 16"
            aria-hidden="true"
        >
            <path d={role_path(part, 6.0)} />
        </svg>
    }
}

impl Icon {
    pub(crate) fn draw(self) -> Html {
        let (lines, solid) = self.strokes();
        html! {
            <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
                <path d={lines} />
                <path class="solid" d={solid} />
            </svg>
        }
    }

    /// Returns the stroked path and the filled path.
    fn strokes(self) -> (&'static str, &'static str) {
        match self {
            Icon::Open => ("M2 12.8V3.4h4l1.4 1.8H14v7.6z", ""),
            Icon::Close => ("M4 4l8 8M12 4l-8 8", ""),
        }
    }
}

/// Draws the logo: three servers, one of them the leader.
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
