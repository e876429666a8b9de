//! etcd's workloads: simulated clients that generate their own requests.

mod mix;
mod operator;

pub use mix::{CLIENTS_MAX, Distribution, Mix, Pace, Weights, ZIPF_KEYS_MAX};
pub use operator::Operator;
