//! What every run of the tests reads of the fuzzed inputs.

mod corpus;
mod damage;
mod network;
