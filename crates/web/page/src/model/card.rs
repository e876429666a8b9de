//! The modal dialogs ("cards"). At most one is open at a time.

use std::rc::Rc;

use web_protocol::RequestId;

use super::engine::Engine;
use super::page::Page;
use super::sessions::Sessions;
use super::view_model::ViewModel;

#[derive(Debug, Clone)]
pub(crate) enum Card {
    /// Shortcuts and the legend.
    Help,
    /// The `MemoryStorage` playground.
    Sandbox,
    /// The list of invariants.
    Promises,
    Branches,
    /// The question before the unsaved runs are discarded.
    Discard,
    /// The settings of a new cluster.
    NewCluster,
    /// The scenario editor.
    Editor,
    /// The sessions of this browser.
    Sessions(Rc<Sessions>),
    /// The link to the run.
    Share(Share),
}

/// The state of the link in the Share dialog.
#[derive(Debug, Clone)]
pub(crate) enum Share {
    /// The worker is creating the link.
    Asked(RequestId),
    /// The link is ready.
    Made {
        /// `#s1=…`, or the address of a story.
        hash: String,
        /// The link with what the sender has taken out of the run, if there is any.
        with_original: Option<String>,
        /// Whether the user has yet to agree to a link with the requests of real clients.
        needs_consent: bool,
        /// Whether copying to the clipboard succeeded, once known.
        copied: Option<bool>,
        run: Rc<SharedRun>,
    },
    /// The link could not be created, for this reason.
    Refused(String),
}

/// A snapshot of the run at the time its link was created.
#[derive(Debug, Clone)]
pub(crate) struct SharedRun {
    pub(crate) engine: &'static Engine,
    /// The simulated release, if the engine has several.
    pub(crate) version: Option<Rc<str>>,
    /// The view at the link's point in time.
    pub(crate) scene: Option<ViewModel>,
    /// The picture on the screen.
    pub(crate) look: sim_view::Look,
}

impl SharedRun {
    pub(crate) fn of(page: &Page) -> SharedRun {
        SharedRun {
            engine: page.engine,
            version: page.version.clone(),
            scene: page.scene.clone(),
            look: page.look(),
        }
    }
}
