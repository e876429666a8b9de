//! Filters between the socket and the HTTP/2 library, which make it behave like gRPC for Go.

pub(crate) mod authority;
pub(crate) mod deferred;
mod hpack;
pub(crate) mod pings;
