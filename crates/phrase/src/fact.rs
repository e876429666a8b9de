//! How `say!` tells a value that is said from one that is only displayed.
//!
//! It calls `(&Value(x)).fact()`. Method lookup finds [`OfSay`] without a further reference, and so prefers it.

use std::fmt::Display;

use crate::Say;

/// What fills a hole of a pattern.
pub enum Fact<'a> {
    /// A phrase of its own.
    Said(&'a dyn Say),
    /// The same text in every language.
    Shown(&'a dyn Display),
}

pub struct Value<'a, T>(pub &'a T);

pub trait OfSay<'a> {
    fn fact(&self) -> Fact<'a>;
}

impl<'a, T: Say> OfSay<'a> for Value<'a, T> {
    fn fact(&self) -> Fact<'a> {
        Fact::Said(self.0)
    }
}

pub trait OfDisplay<'a> {
    fn fact(&self) -> Fact<'a>;
}

impl<'a, T: Display> OfDisplay<'a> for &Value<'a, T> {
    fn fact(&self) -> Fact<'a> {
        Fact::Shown(self.0)
    }
}
