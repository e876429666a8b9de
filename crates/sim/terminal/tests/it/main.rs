//! Tests of the terminal and the exercises.

mod exercises;
mod leases;
mod programs;
mod real;
mod rehearsals;
mod releases;
mod session;
mod starts;
mod transcripts;
mod tutorials;
mod txn;
