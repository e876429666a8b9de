//! etcd's flags that the `cluster` line takes beside its own shorter settings.
//!
//! Each has etcd's meaning ([`flags`]), and is printed as the shorter setting, so a cluster has one canonical line. Only
//! `auto-compaction-mode` is printed as given: it decides what a retention means that is set later.

use ::etcd::server::Retention;
use phrase::{say, text};

use super::flags;
use super::settings::{Settings, print_retention};
use crate::engine::Flags as _;
use crate::scenario::error::Problem;
use crate::scenario::word::Word;

/// etcd's `--auto-compaction-mode`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompactionMode {
    /// The retention is a duration, or a number of hours.
    Periodic,
    /// The retention is a number of revisions.
    Revision,
}

impl CompactionMode {
    pub(super) fn parse(word: &Word) -> Result<CompactionMode, Problem> {
        let found = [Self::Periodic, Self::Revision].into_iter().find(|it| it.name() == word.text);
        let expected = text!("expected" => "`periodic` or `revision`");
        found.ok_or_else(|| word.problem(text!("problem" => "unknown value"), expected))
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            CompactionMode::Periodic => "periodic",
            CompactionMode::Revision => "revision",
        }
    }

    fn of(retention: Retention) -> CompactionMode {
        match retention {
            Retention::Period(_) => CompactionMode::Periodic,
            Retention::Revisions(_) => CompactionMode::Revision,
        }
    }
}

/// Returns the other keys that a new value of `key` replaces.
pub(super) fn replaced_by(key: &str) -> &'static [&'static str] {
    match key {
        "catch-up" => &["snapshot-catchup-entries"],
        "snapshot-catchup-entries" => &["catch-up"],
        "quota" => &["quota-backend-bytes"],
        "quota-backend-bytes" => &["quota"],
        "auto-compaction" => &["auto-compaction-retention", "auto-compaction-mode"],
        "auto-compaction-retention" => &["auto-compaction"],
        _ => &[],
    }
}

impl Settings {
    /// Applies one of etcd's flags, and returns false for any other key. The mode must come before the retention.
    pub(super) fn set_flag(&mut self, key: &str, value: &Word) -> Result<bool, Problem> {
        let (own_key, own_value) = match key {
            "snapshot-catchup-entries" => {
                // etcd takes 0 for the default.
                ("catch-up", (value.text.parse() != Ok(0_u64)).then(|| value.text.clone()))
            }
            "quota-backend-bytes" => (
                "quota",
                value.text.parse().map_or_else(|_| Some(value.text.clone()), flags::quota),
            ),
            "auto-compaction-retention" => ("auto-compaction", self.retention_of(value)?),
            _ => return Ok(false),
        };
        own_value.map_or(Ok(true), |text| self.set(own_key, &value.part(&text, 0)))
    }

    fn retention_of(&self, value: &Word) -> Result<Option<String>, Problem> {
        let mode = self.compaction_mode.unwrap_or(CompactionMode::Periodic);
        let expected = match mode {
            CompactionMode::Periodic => text!("a number of hours, or a duration such as `30m`"),
            CompactionMode::Revision => {
                text!("a number of revisions, because of `auto-compaction-mode=revision`")
            }
        };
        flags::retention(mode.name(), &value.text)
            .map_err(|_| value.problem(text!("invalid retention"), expected))
    }

    /// Rejects a value of `auto-compaction` that contradicts the mode.
    pub(super) fn check_mode(&self, retention: Retention, value: &Word) -> Result<(), Problem> {
        let Some(mode) = self.compaction_mode.filter(|it| *it != CompactionMode::of(retention))
        else {
            return Ok(());
        };
        let what = say!(
            "`auto-compaction={}` conflicts with `auto-compaction-mode={}`",
            value.text,
            mode.name()
        );
        let expected = text!("a duration in periodic mode, or a number in revision mode");
        Err(Problem::new(value.column, what, expected))
    }

    /// Returns a flag's value for these settings. `None` if it is unset, or if no value would mean the same.
    pub(super) fn flag(&self, key: &str) -> Option<String> {
        let default = Settings::default();
        match key {
            "snapshot-catchup-entries" => Some(self.catch_up_entries)
                .filter(|entries| ![0, default.catch_up_entries].contains(entries))
                .map(|entries| entries.to_string()),
            "quota-backend-bytes" => (self.quota_bytes != default.quota_bytes)
                .then(|| self.quota_bytes.cast_signed().to_string()),
            "auto-compaction-retention" => {
                let mode = self.compaction_mode.unwrap_or(CompactionMode::Periodic);
                self.auto_compaction
                    .filter(|it| CompactionMode::of(*it) == mode)
                    .map(print_retention)
            }
            _ => None,
        }
    }
}
