//! Tests of the terminal and the exercises.

mod exercises;
mod programs;
mod real;
mod session;
mod transcripts;
mod tutorials;
