//! The element tree in which the directory viewer and the decoder lay out their views. The page only draws it.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

/// The attribute that holds the action of a button or input. Only the decoder parses its value.
pub const ACTION: &str = "data-action";
/// The attribute that holds `flex-grow`. The page's security policy forbids the `style` attribute.
pub const GROW: &str = "data-grow";
/// The attribute that holds a button's [`Link`](crate::directory::Link).
pub const LINK: &str = "data-link";
/// On the root of the Objects tab: the key of the object that the user has selected, for the address.
pub const OBJECT: &str = "data-object";

/// The attributes that the page draws. None of them loads a URL or runs a script.
pub const ATTRIBUTES: [&str; 17] = [
    ACTION,
    GROW,
    LINK,
    OBJECT,
    "aria-label",
    "aria-pressed",
    "checked",
    "class",
    "data-line",
    "disabled",
    "placeholder",
    "role",
    "selected",
    "tabindex",
    "title",
    "type",
    "value",
];

/// An HTML element. Names and values from the files appear only in `text` and in attribute values.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Element {
    /// The tag name.
    pub tag: String,
    /// If not empty, the page replaces the element whenever its key changes. That resets its scroll position.
    pub key: String,
    /// Names from [`ATTRIBUTES`], with their values.
    pub attributes: Vec<(String, Phrase)>,
    /// The text. The children follow it, or replace its first `SLOT`.
    pub text: Phrase,
    /// Whether text between backticks is code.
    pub has_code: bool,
    /// The inner elements.
    pub children: Vec<Element>,
    /// Set if the children are the visible part of a long list.
    pub rows: Option<Rows>,
}

/// The position of a window in a long list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rows {
    /// The number of rows in the list.
    pub total: u64,
    /// The first row of the window, counted from 0.
    pub first: u64,
    /// The row to keep in view.
    pub selected: Option<u64>,
}

impl Element {
    /// Creates an empty element. The class may be empty.
    pub fn new(tag: &str, class: &str) -> Element {
        Element { tag: tag.into(), ..Element::default() }.set_if(!class.is_empty(), "class", class)
    }

    /// Returns the value of an attribute.
    pub fn attribute(&self, name: &str) -> Option<&Phrase> {
        self.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }

    /// Appends children.
    #[must_use]
    pub fn with(mut self, children: impl IntoIterator<Item = Element>) -> Element {
        self.children.extend(children);
        self
    }

    /// Sets an attribute.
    #[must_use]
    pub fn set(mut self, name: &str, value: impl Into<Phrase>) -> Element {
        debug_assert!(ATTRIBUTES.contains(&name), "the page does not draw {name}");
        self.attributes.push((name.into(), value.into()));
        self
    }

    /// Sets an attribute if `is_wanted` is true.
    #[must_use]
    pub fn set_if(self, is_wanted: bool, name: &str, value: &str) -> Element {
        if is_wanted { self.set(name, value) } else { self }
    }

    /// Sets the key that identifies the element among its siblings.
    #[must_use]
    pub fn keyed(self, key: String) -> Element {
        Element { key, ..self }
    }

    /// Makes the element send an encoded action.
    #[must_use]
    pub fn acting(self, action: String) -> Element {
        self.set(ACTION, action)
    }

    /// Sets the element's share of the space in its parent.
    #[must_use]
    pub fn growing(self, share: u64) -> Element {
        self.set(GROW, share.to_string())
    }

    /// Lets the keyboard scroll the element.
    #[must_use]
    pub fn scrolling(self, label: Phrase) -> Element {
        self.set("tabindex", "0").set("role", "group").set("aria-label", label)
    }
}
