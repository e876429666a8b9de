//! Dialogs that create a run: the new cluster form and the scenario editor.

mod caret;
mod editor;
mod fresh;

pub(crate) use editor::Editor;
pub(crate) use fresh::Fresh;
