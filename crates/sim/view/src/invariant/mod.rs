//! Invariants and their violations, as plain data. The code that checks them is in `sim::check`.

mod table;
mod violation;

pub use self::table::{INVARIANTS, Invariant, InvariantGroup, InvariantInfo};
pub use self::violation::{DiskRange, State, Violation};
