//! `conformance DIR` runs the data-driven tests in a directory. It exits with code 1 if any test failed or none ran, and
//! with code 2 if the directory is missing.

use std::path::Path;
use std::process::ExitCode;

fn main() -> ExitCode {
    let Some(folder) = std::env::args().nth(1) else {
        eprintln!("usage: conformance DIR");
        return ExitCode::from(2);
    };
    let Some(report) = conformance::run_dir(Path::new(&folder)) else {
        eprintln!("conformance: {folder} is not a directory");
        return ExitCode::from(2);
    };
    println!("{report}");
    ExitCode::from(u8::from(!report.is_success()))
}
