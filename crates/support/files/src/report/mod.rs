//! Engine-independent reports on a data directory, used by the CLI and the web app.
//!
//! Programs should read the enums and numbers. The texts are only for people.

mod damage;
mod date;
mod findings;
mod lost;
mod masking;
mod note;
mod overview;
mod piece;
mod proof;
mod text;
mod verification;
mod zxid;

pub use damage::{DamageAt, DamageKind, Follows};
pub use date::{JavaDate, date};
pub use findings::{Finding, Findings};
pub use lost::{Lost, LostKind};
pub use masking::{HIDDEN, overlap, wrong_bytes};
pub use note::{Note, NoteKind};
pub use overview::{Fact, Overview, Topic, fact};
pub use piece::{Field, Piece};
pub use proof::{Basis, Proof, Status, Through};
pub use text::{escaped, excerpt, is_printable, whole};
pub use verification::{
    Advice, Quorum, Remedy, RemedyKind, Served, Uncommitted, Verdict, Verification,
};
pub use zxid::Zxid;
