//! Lets `say!` distinguish arguments that implement `Say` from arguments that only implement `Display`.
//!
//! The macro calls `(&Value(x)).fact()`. Method lookup prefers [`OfSay`], because it applies without an extra autoref.

use std::fmt::Display;

use crate::Say;

/// An argument for a placeholder in a pattern.
pub enum Fact<'a> {
    /// A nested message, which is translated too.
    Said(&'a dyn Say),
    /// Plain text, which is the same in every language.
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
