//! The plain types that every layer uses. This module imports no other module.

mod client;
mod event;
mod quantity;
mod server;
mod span;

pub use self::client::{ClientId, ClientSelector, Outcome, RequestKind};
pub use self::event::{MarkKind, Tone};
pub use self::quantity::{
    MILLISECOND_NS, SECOND_NS, TIME_MAX_NS, decimal, parse_share, parse_size, parse_time,
    print_duration, print_share, print_size, print_time,
};
pub use self::server::{Node, RecordPosition, Role, Timer};
pub use self::span::Span;

/// The maximum size of a scenario.
pub const TEXT_BYTES_MAX: usize = 16 << 20;
