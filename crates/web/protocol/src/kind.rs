//! The kinds of run, and what each allows.
//!
//! The worker's run holds its [`RunKind`] with the data of that kind, and the page gets the same value without data.
//! A new kind needs a variant, a row of [`RunKind::rules`] and its [`Source`] here, its data and constructor in the
//! worker's `run/kind.rs`, and an arm for that source in the worker's `shell/opening.rs`.
//!
//! A run's kind can change:
//!
//! - A challenge, an exercise or a rehearsal ends when the workbench or a script changes its run.
//! - A scenario becomes live when it follows a cluster, and a recording when that cluster is gone.
//! - No store or file has the kind. A saved run is the user's own and an opened file is a scenario, unless the run has
//!   real requests or foreign disks. So a kind that may hold secrets must be recognizable by its worlds.

use serde::{Deserialize, Serialize};

use crate::Booted;
use crate::directory::Backup;

/// What [`Request::Open`](crate::Request::Open) opens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// A scenario, which is paused at its start, or a link, which is paused at its point in time.
    Text(String),
    /// The session file that comes with the command. If its disks come from opened data
    /// directories, the run starts paused.
    File(Option<Booted>),
    /// Copies of the user's files, for a rehearsal in the terminal.
    Backup(Backup),
}

/// What a run is. Whether it is stored at the moment is its [`StorageStatus`](crate::StorageStatus).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RunKind<Game = (), Terminal = (), Mirror = ()> {
    /// The user's cluster.
    #[default]
    Own,
    /// The cluster that Welcome shows.
    Welcome,
    /// The run of a link, story, draft or session file, or a recovery from a crash test. An edit is a branch of it.
    Scenario,
    /// An attempt at a challenge.
    Challenge(Game),
    /// An attempt at an exercise in the terminal.
    Exercise(Terminal),
    /// The terminal, with copies of the user's own files.
    Rehearsal(Terminal),
    /// A run with the requests of real programs.
    Recording,
    /// Servers whose disks no scenario reproduces, such as a booted data directory.
    Disks,
    /// The mirror of a cluster in `quorarium lab --clients`.
    Live(Mirror),
}

/// How a kind of run gets into the list of saved clusters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Saved {
    /// From its start, unless the browser has no storage.
    Always,
    /// As a new cluster: at the user's first change, or only on request if it may hold secrets.
    AsCopy,
    /// Only when the workbench takes it over. A change is no work that the user could lose.
    Never,
}

/// What a kind of run allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "it is a row of a table")]
pub struct Rules {
    /// How it is saved.
    pub saved: Saved,
    /// Whether the workbench lists its steps.
    pub is_listed: bool,
    /// Whether the user can change its steps and settings.
    pub is_editable: bool,
    /// Whether a link can carry it.
    pub is_shareable: bool,
    /// Whether it has real data, which must not stay in the browser unasked.
    pub may_hold_secrets: bool,
}

impl<Game, Terminal, Mirror> RunKind<Game, Terminal, Mirror> {
    /// Returns the kind's row of the table.
    pub fn rules(&self) -> Rules {
        #[rustfmt::skip]
        let (saved, is_listed, is_editable, is_shareable, may_hold_secrets) = match self {
            //                     saved          listed editable shareable secrets
            Self::Own          => (Saved::Always, true,  true,    true,     false),
            Self::Welcome      => (Saved::Never,  true,  true,    true,     false),
            Self::Scenario     => (Saved::AsCopy, true,  true,    true,     false),
            Self::Challenge(_) |
            Self::Exercise(_)  => (Saved::AsCopy, false, false,   true,     false),
            Self::Rehearsal(_) => (Saved::AsCopy, false, false,   false,    true),
            Self::Recording    => (Saved::AsCopy, true,  true,    true,     true),
            Self::Disks        => (Saved::AsCopy, true,  false,   false,    true),
            Self::Live(_)      => (Saved::AsCopy, false, false,   true,     true),
        };
        Rules { saved, is_listed, is_editable, is_shareable, may_hold_secrets }
    }

    /// Returns the kind as the page gets it.
    pub fn without_data(&self) -> RunKind {
        match self {
            Self::Own => RunKind::Own,
            Self::Welcome => RunKind::Welcome,
            Self::Scenario => RunKind::Scenario,
            Self::Challenge(_) => RunKind::Challenge(()),
            Self::Exercise(_) => RunKind::Exercise(()),
            Self::Rehearsal(_) => RunKind::Rehearsal(()),
            Self::Recording => RunKind::Recording,
            Self::Disks => RunKind::Disks,
            Self::Live(_) => RunKind::Live(()),
        }
    }
}
