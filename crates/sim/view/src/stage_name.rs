//! Identifies a stage, whatever its words are.
//!
//! Scenarios, saved edits and links store a variant's identifier, so keep that when the words change. 0.9.0 stored its English words,
//! which have the same letters.

use std::fmt;

use phrase::{Phrase, Say, Text, text};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

macro_rules! stage_names {
    ($($name:ident: $words:expr,)*) => {
        /// The kind of a stage.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[expect(missing_docs, reason = "the table has each one's words")]
        pub enum StageName {
            $($name,)*
        }

        /// In the order of the variants.
        const TABLE: &[(StageName, &str, Text)] = &[$((StageName::$name, stringify!($name), $words),)*];
    };
}

stage_names! {
    Acknowledgment: text!("stage" => "Acknowledgment"),
    AlreadyThere: text!("stage" => "Already there"),
    Append: text!("stage" => "Append"),
    AppendRefused: text!("stage" => "Append refused"),
    Appended: text!("stage" => "Appended"),
    Applied: text!("stage" => "Applied"),
    Apply: text!("stage" => "Apply"),
    Armed: text!("stage" => "Armed"),
    BetterVote: text!("stage" => "Better vote"),
    BitFlipped: text!("stage" => "Bit flipped"),
    Cancelled: text!("stage" => "Cancelled"),
    CatchUp: text!("stage" => "Catch up"),
    CheckFailed: text!("stage" => "Check failed"),
    CheckPassed: text!("stage" => "Check passed"),
    CleanUp: text!("stage" => "Clean up"),
    ClientGone: text!("stage" => "Client gone"),
    Command: text!("stage" => "Command"),
    CommitEnded: text!("stage" => "Commit ended"),
    CommitLost: text!("stage" => "Commit lost"),
    CommitNotice: text!("stage" => "Commit notice"),
    Committed: text!("stage" => "Committed"),
    Connected: text!("stage" => "Connected"),
    Copied: text!("stage" => "Copied"),
    CopyLost: text!("stage" => "Copy lost"),
    DatabaseReplaced: text!("stage" => "Database replaced"),
    DatabaseSaved: text!("stage" => "Database saved"),
    Disarmed: text!("stage" => "Disarmed"),
    DiskErased: text!("stage" => "Disk erased"),
    DiskFault: text!("stage" => "Disk fault"),
    Elected: text!("stage" => "Elected"),
    Election: text!("stage" => "Election"),
    EntriesKept: text!("stage" => "Entries kept"),
    ErrorLogged: text!("stage" => "Error logged"),
    Exit: text!("stage" => "Exit"),
    Failed: text!("stage" => "Failed"),
    FileReplaced: text!("stage" => "File replaced"),
    FirstBatch: text!("stage" => "First batch"),
    FsyncOff: text!("stage" => "fsync off"),
    FsyncOn: text!("stage" => "fsync on"),
    GroupCommit: text!("stage" => "Group commit"),
    Healed: text!("stage" => "Healed"),
    Heartbeat: text!("stage" => "Heartbeat"),
    Ignored: text!("stage" => "Ignored"),
    InTheDatabase: text!("stage" => "In the database"),
    IndexCompacted: text!("stage" => "Index compacted"),
    Isolated: text!("stage" => "Isolated"),
    LeaderFound: text!("stage" => "Leader found"),
    LearnerAdded: text!("stage" => "Learner added"),
    LeftOut: text!("stage" => "Left out"),
    LoadSnapshot: text!("stage" => "Load snapshot"),
    LogCompacted: text!("stage" => "Log compacted"),
    LogRolled: text!("stage" => "Log rolled"),
    MembersChanged: text!("stage" => "Members changed"),
    Message: text!("stage" => "Message"),
    MetaSynced: text!("stage" => "Meta synced"),
    MetaWritten: text!("stage" => "Meta written"),
    NewEpoch: text!("stage" => "New epoch"),
    NewFile: text!("stage" => "New file"),
    NewSegment: text!("stage" => "New segment"),
    NoQuorum: text!("stage" => "No quorum"),
    NoReply: text!("stage" => "No reply"),
    NoSuchZnode: text!("stage" => "No such znode"),
    NotApplied: text!("stage" => "Not applied"),
    NotDurable: text!("stage" => "Not durable"),
    OldFileKept: text!("stage" => "Old file kept"),
    OtherMetaPage: text!("stage" => "Other meta page"),
    PagesCopied: text!("stage" => "Pages copied"),
    PagesNotSynced: text!("stage" => "Pages not synced"),
    PagesSynced: text!("stage" => "Pages synced"),
    Parents: text!("stage" => "Parents"),
    Partition: text!("stage" => "Partition"),
    PowerCut: text!("stage" => "Power cut"),
    PreVote: text!("stage" => "Pre-vote"),
    Prepared: text!("stage" => "Prepared"),
    Prerequisite: text!("stage" => "Prerequisite"),
    Purged: text!("stage" => "Purged"),
    Read: text!("stage" => "Read"),
    Ready: text!("stage" => "Ready"),
    RebuildIndex: text!("stage" => "Rebuild index"),
    RecordedInTheWal: text!("stage" => "Recorded in the WAL"),
    Rejection: text!("stage" => "Rejection"),
    Removed: text!("stage" => "Removed"),
    Repaired: text!("stage" => "Repaired"),
    ReplayLog: text!("stage" => "Replay log"),
    ReplayWal: text!("stage" => "Replay WAL"),
    Reply: text!("stage" => "Reply"),
    Result: text!("stage" => "Result"),
    RowsDeleted: text!("stage" => "Rows deleted"),
    Scheduled: text!("stage" => "Scheduled"),
    SegmentDeleted: text!("stage" => "Segment deleted"),
    SegmentNotStarted: text!("stage" => "Segment not started"),
    Sent: text!("stage" => "Sent"),
    Skipped: text!("stage" => "Skipped"),
    SlowedDown: text!("stage" => "Slowed down"),
    Snapshot: text!("stage" => "Snapshot"),
    SnapshotDeleted: text!("stage" => "Snapshot deleted"),
    SnapshotDue: text!("stage" => "Snapshot due"),
    SnapshotIgnored: text!("stage" => "Snapshot ignored"),
    SnapshotInstalled: text!("stage" => "Snapshot installed"),
    SnapshotLost: text!("stage" => "Snapshot lost"),
    SnapshotSent: text!("stage" => "Snapshot sent"),
    SnapshotSkipped: text!("stage" => "Snapshot skipped"),
    SnapshotStarted: text!("stage" => "Snapshot started"),
    SnapshotWritten: text!("stage" => "Snapshot written"),
    Start: text!("stage" => "Start"),
    Synced: text!("stage" => "Synced"),
    Timeout: text!("stage" => "Timeout"),
    TornRecord: text!("stage" => "Torn record"),
    TransferDiscarded: text!("stage" => "Transfer discarded"),
    Unknown: text!("stage" => "Unknown"),
    Unwatched: text!("stage" => "Unwatched"),
    Vote: text!("stage" => "Vote"),
    VoteRefused: text!("stage" => "Vote refused"),
    VoteRequest: text!("stage" => "Vote request"),
    VoterAdded: text!("stage" => "Voter added"),
    Waiting: text!("stage" => "Waiting"),
    WatchEvent: text!("stage" => "Watch event"),
    Watching: text!("stage" => "Watching"),
    WriteLost: text!("stage" => "Write lost"),
    Written: text!("stage" => "Written"),
}

impl StageName {
    /// Returns its one to four words.
    pub fn words(self) -> Text {
        TABLE[self as usize].2
    }

    /// Returns its word in a scenario, such as `index-compacted`.
    pub fn word(self) -> String {
        let mut word = String::new();
        for letter in self.identifier().chars() {
            if letter.is_ascii_uppercase() && !word.is_empty() {
                word.push('-');
            }
            word.push(letter.to_ascii_lowercase());
        }
        word
    }

    pub(crate) fn identifier(self) -> &'static str {
        TABLE[self as usize].1
    }

    /// Lists all stages.
    pub fn all() -> impl Iterator<Item = StageName> {
        TABLE.iter().map(|(name, ..)| *name)
    }

    /// No run has the stage `Unknown`, so a fault that names another release's stage keeps its delay.
    pub(crate) fn of_stored(stored: &str) -> StageName {
        let letters: String = stored.chars().filter(char::is_ascii_alphabetic).collect();
        let row = TABLE.iter().find(|(_, identifier, _)| identifier.eq_ignore_ascii_case(&letters));
        row.map_or(StageName::Unknown, |(name, ..)| *name)
    }
}

impl Say for StageName {
    fn say(&self) -> Phrase {
        self.words().say()
    }
}

impl fmt::Display for StageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.words().fmt(f)
    }
}

impl Serialize for StageName {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.identifier())
    }
}

impl<'de> Deserialize<'de> for StageName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Phrase::deserialize(deserializer).map(|stored| StageName::of_stored(&stored))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reopened(stored: &impl Serialize) -> StageName {
        postcard::from_bytes(&postcard::to_vec(stored).unwrap()).unwrap()
    }

    #[test]
    fn identifiers_and_the_words_of_0_9_0_open() {
        for (name, ..) in TABLE {
            assert_eq!(reopened(name), *name);
        }
        for (words, name) in [
            ("In the database", StageName::InTheDatabase),
            ("Pre-vote", StageName::PreVote),
            ("Replay WAL", StageName::ReplayWal),
            ("fsync off", StageName::FsyncOff),
            ("Something else", StageName::Unknown),
        ] {
            assert_eq!(reopened(&Phrase::of(&format!("stage\u{4}{words}"), &[])), name);
        }
    }
}
