//! The colors of a run's values.
//!
//! A value has its [usual color](Color::of), unless one of the five values written before it has that color. It then
//! takes a free one, so neighbors in a log never look alike. A color depends only on the earlier writes of the run, so it
//! is the same on every server, at every later time, and after a reload. With only six colors, older values repeat them.

use serde::{Deserialize, Serialize};

use crate::{Color, Label};

/// The values that a run has written, oldest first, each with its color.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Palette(Vec<(String, Color)>);

impl Palette {
    /// Notes the next write.
    pub fn add(&mut self, label: Label) {
        let Label::Put { value, .. } = label else { return };
        let usual = Color::of(&value);
        if usual == Color::Slate || self.0.iter().any(|(known, _)| *known == value) {
            return;
        }
        let recent = &self.0[self.0.len().saturating_sub(Color::HASHED.len() - 1)..];
        let is_free = |color: &Color| recent.iter().all(|(_, taken)| taken != color);
        // `blue` must be blue.
        let color = if is_free(&usual) || Color::named(&value).is_some() {
            usual
        } else {
            Color::HASHED.into_iter().find(is_free).expect("five values leave one of six colors")
        };
        self.0.push((value, color));
    }

    /// Returns the color of a value in the form of [`Label::value`].
    pub fn of_value(&self, value: &str) -> Color {
        let known = self.0.iter().find(|(known, _)| known == value);
        known.map_or_else(|| Color::of(value), |(_, color)| *color)
    }

    /// Returns the color of a command.
    pub fn of(&self, label: &Label) -> Color {
        if let Label::Put { value, .. } = label { self.of_value(value) } else { Color::Slate }
    }
}
