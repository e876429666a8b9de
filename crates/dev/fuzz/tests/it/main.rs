//! Deterministic tests that run the fuzz targets as part of the normal test suite.

mod corpus;
mod damage;
mod edits;
