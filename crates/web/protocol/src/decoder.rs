//! The messages between the UI and the decoder.
//!
//! Once the decoder has posted `"ready"`, the UI sends arrays:
//!
//! ```text
//! ["open", name, [[path, file], …], folder]    the files that the directory viewer has opened
//! ["compare", name, [[path, file], …], ""]     a second file
//! [tab, action, value]                         a tab's number, an element's ACTION attribute, and an input's value
//! [tab, action, file]                          the same for an input whose file is an EncryptionConfiguration
//! ```
//!
//! An empty action requests the tab, and masks a revealed Secret. The decoder posts postcard-encoded [`Reply`]s.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::element::Element;

/// The action that moves the window of a list. Its value is `FIRST ROWS`.
pub const SCROLL: &str = "scroll";

/// The action that shows an object in the Objects tab. Its value is the key in etcd.
pub const OPEN: &str = "open";

/// A tab that the decoder lays out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Tab {
    /// What fills the database, and the findings.
    Overview,
    /// The list of objects, and the selected object.
    Objects,
    /// The differences between two files or two revisions.
    Compare,
}

/// A message from the decoder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// How much of a file has been read, as an estimate in percent.
    Progress(u32),
    /// The files contain no objects after all.
    NoObjects,
    /// The objects cannot be read, for this reason.
    Failed(Phrase),
    /// An action failed, for this reason. The tab stays as it is.
    Refused(Phrase),
    /// The files are open.
    Overview(Box<Overview>),
    /// The whole content of a tab.
    Screen(Tab, Box<Element>),
    /// The user followed a link to the Objects tab.
    ShowObjects,
    /// The user wants to export the files without these keys, one per line.
    ExportWithout(String),
    /// Bytes to download.
    Download {
        /// The file name.
        name: String,
        /// The content.
        bytes: Vec<u8>,
    },
    /// Text for the clipboard.
    Copy {
        /// A file name, in case the browser denies access to the clipboard.
        name: String,
        /// The content.
        text: String,
        /// The confirmation for the user.
        done: Phrase,
    },
}

/// The decoder's part of the Overview tab. The page adds the directory viewer's verdict.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overview {
    /// What the files are, such as "Kubernetes snapshot".
    pub kind: Phrase,
    /// The number of objects that the API server cannot decode.
    pub errors: u64,
    /// A clause about those objects. Empty if there are none.
    pub problem: Phrase,
    /// A sentence on what the API server will do about them.
    pub consequence: Phrase,
    /// The numbers beside the verdict.
    pub facts: Element,
    /// Everything below the verdict.
    pub body: Element,
}
