//! Runs every contender's program for each case, in several rounds, and collects the results into a report.
//!
//! The speed of a shared machine can halve for seconds at a time. To cancel this out, each contender is compared with
//! this project's result from the same round, and the report uses the median of those ratios.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::shared::measure::Measurement;
use crate::{Area, Target, table};

/// Makes Node.js skip its baseline WebAssembly compiler and use only the optimizing compiler.
const NO_BASELINE: &str = "--no-liftoff";

/// A contender's role in the comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// This project's native build.
    Ours,
    /// This project's WebAssembly build.
    OursInWasm,
    /// Another implementation.
    Peer,
}

/// A program that measures all cases.
#[derive(Clone, Debug)]
pub struct Contender {
    /// The name shown in the report.
    pub name: String,
    /// The contender's role in the comparison.
    pub part: Part,
    program: String,
    before: Vec<String>,
    options: Vec<String>,
}

impl Contender {
    /// Returns the contender for the current executable.
    pub fn ourselves(area: &Area) -> Result<Self, String> {
        let program = std::env::current_exe().map_err(|error| format!("who am I: {error}"))?;
        Ok(Self {
            name: "ours".to_owned(),
            part: Part::Ours,
            program: program.to_string_lossy().into_owned(),
            before: vec!["measure".to_owned(), area.name.to_owned()],
            options: Vec::new(),
        })
    }

    /// Returns a contender for another implementation. Its program must accept
    /// `PROGRAM [OPTIONS] --filter F --budget-ms N` and print results in the same format as this program.
    pub fn peer(name: &str, program: &str, options: &str) -> Self {
        Self {
            name: name.to_owned(),
            part: Part::Peer,
            program: program.to_owned(),
            before: Vec::new(),
            options: options.split_whitespace().map(str::to_owned).collect(),
        }
    }

    /// Returns a contender that runs this project's cases as WebAssembly in Node.js. `folder` holds the `wasm-bindgen`
    /// output.
    pub fn wasm(area: &Area, folder: &str) -> Self {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("node.mjs");
        let script = script.to_string_lossy().into_owned();
        Self {
            name: "ours in wasm".to_owned(),
            part: Part::OursInWasm,
            program: "node".to_owned(),
            // Optimize from the start. Otherwise an unpredictable part of each case would run before background
            // compilation finishes.
            before: [NO_BASELINE, &script, folder, area.name].map(str::to_owned).to_vec(),
            options: Vec::new(),
        }
    }

    /// Runs the program once, for cases whose names contain `filter`.
    fn measure(&self, filter: &str, budget_ms: f64) -> Result<Vec<Measurement>, String> {
        let output = Command::new(&self.program)
            .args(&self.before)
            .args(&self.options)
            .args(["--filter", filter, "--budget-ms", &budget_ms.to_string()])
            .output()
            .map_err(|error| format!("cannot start {}: {error}", self.program))?;
        if !output.status.success() {
            let said = String::from_utf8_lossy(&output.stderr);
            return Err(format!("{} failed ({}): {said}", self.name, output.status));
        }
        let text = String::from_utf8_lossy(&output.stdout);
        let read =
            |line| Measurement::parse(line).ok_or_else(|| format!("{} printed: {line}", self.name));
        text.lines().map(read).collect()
    }
}

/// The parameters of a comparison run.
#[derive(Clone, Debug)]
pub struct Order {
    /// The programs to measure. This project's native build must be first.
    pub contenders: Vec<Contender>,
    /// Runs only the cases whose names contain this string.
    pub filter: String,
    /// Milliseconds of measured time for a case in one run of a program.
    pub budget_ms: f64,
    /// The number of times to run each program.
    pub repetitions: usize,
}

/// One case, with every contender's result.
#[derive(Clone, Debug)]
pub struct Row {
    /// The case's name.
    pub case: String,
    /// The case's performance target, if it has one.
    pub target: Option<Target>,
    /// One result per contender, or `None` if the contender does not implement the case.
    pub results: Vec<Option<Measurement>>,
    /// Each contender's time divided by this project's time, as the median over all rounds.
    pub ratios: Vec<Option<f64>>,
}

/// The results of a comparison run.
#[derive(Clone, Debug)]
pub struct Report {
    /// The name of the benchmark area.
    pub area: &'static str,
    /// A description of the machine.
    pub machine: String,
    /// Each contender's name and role.
    pub contenders: Vec<(String, Part)>,
    /// The number of rounds.
    pub repetitions: usize,
    /// One row for each case.
    pub rows: Vec<Row>,
}

/// The results of one round, in contender order.
type Round = Vec<Option<Measurement>>;

/// Runs each case on every contender in turn, for `order.repetitions` rounds.
pub fn gather(area: &'static Area, order: &Order) -> Result<Report, String> {
    let brief = order.contenders[0].measure(&order.filter, 0.0)?;
    if brief.is_empty() {
        return Err(format!("no case of {} has `{}` in its name", area.name, order.filter));
    }
    let mut found: Vec<(String, Vec<Round>)> =
        brief.into_iter().map(|one| (one.case, Vec::new())).collect();
    for number in 1..=order.repetitions.max(1) {
        eprintln!("round {number} of {}", order.repetitions);
        for (case, rounds) in &mut found {
            rounds.push(order.round(case)?);
        }
    }
    let row = |(case, rounds): (String, Vec<Round>)| {
        let target = area.targets.iter().find(|target| target.case == case).copied();
        Row::over_rounds(case, target, &rounds)
    };
    Ok(Report {
        area: area.name,
        machine: machine(),
        contenders: order.contenders.iter().map(|one| (one.name.clone(), one.part)).collect(),
        repetitions: order.repetitions,
        rows: found.into_iter().map(row).collect(),
    })
}

impl Order {
    fn round(&self, case: &str) -> Result<Round, String> {
        let measure = |contender: &Contender| {
            let found = contender.measure(case, self.budget_ms)?;
            Ok(found.into_iter().find(|one| one.case == case))
        };
        self.contenders.iter().map(measure).collect()
    }
}

fn median(numbers: impl Iterator<Item = f64>) -> Option<f64> {
    let mut sorted: Vec<f64> = numbers.collect();
    sorted.sort_by(f64::total_cmp);
    sorted.get(sorted.len() / 2).copied()
}

/// Combines rounds into one result, with the median of their medians and the lowest of their minimums.
fn over_rounds(rounds: &[&Measurement]) -> Option<Measurement> {
    Some(Measurement {
        median_ns: median(rounds.iter().map(|one| one.median_ns))?,
        min_ns: rounds.iter().map(|one| one.min_ns).fold(f64::INFINITY, f64::min),
        ..(*rounds.first()?).clone()
    })
}

impl Row {
    fn over_rounds(case: String, target: Option<Target>, rounds: &[Round]) -> Self {
        let contenders = 0..rounds.first().map_or(0, Vec::len);
        let all = |slot: usize| rounds.iter().filter_map(move |round| round[slot].as_ref());
        let ratio = |slot: usize| {
            let of_round = |round: &Round| {
                Some(round[slot].as_ref()?.median_ns / round[0].as_ref()?.median_ns)
            };
            median(rounds.iter().filter_map(of_round))
        };
        Self {
            case,
            target,
            results: contenders
                .clone()
                .map(|slot| over_rounds(&all(slot).collect::<Vec<_>>()))
                .collect(),
            ratios: contenders.map(ratio).collect(),
        }
    }

    /// Returns the result of this project's native build.
    pub fn ours(&self) -> Option<&Measurement> {
        self.results.first()?.as_ref()
    }

    /// Returns a contender's time divided by this project's time.
    pub fn ratio(&self, contender: usize) -> Option<f64> {
        *self.ratios.get(contender)?
    }

    /// Describes each limit in the target that this case missed.
    pub fn missed(&self, contenders: &[(String, Part)]) -> Vec<String> {
        let (Some(target), Some(ours)) = (self.target, self.ours()) else { return Vec::new() };
        let mut missed = Vec::new();
        if let Some(ns) = target.ns.filter(|ns| ours.median_ns > *ns) {
            missed.push(format!("above {ns} ns"));
        }
        if let Some(most) = target.bytes_per_entry
            && ours.bytes_per_entry.is_some_and(|bytes| bytes > most)
        {
            missed.push(format!("above {most} bytes"));
        }
        for (slot, (name, part)) in contenders.iter().enumerate() {
            let found = self.results.get(slot).and_then(Option::as_ref);
            if let (Part::OursInWasm, Some(ns), Some(found)) = (part, target.wasm_ns, found)
                && found.median_ns > ns
            {
                missed.push(format!("in wasm above {ns} ns"));
            }
            if let (Part::Peer, Some(times), Some(ratio)) =
                (part, target.times_peer, self.ratio(slot))
                && ratio < times
            {
                missed.push(format!("below {times} times {name}"));
            }
        }
        missed
    }
}

impl Report {
    /// Formats the report as a Markdown table.
    pub fn table(&self) -> String {
        table::render(self)
    }

    /// Formats the report as one JSON document.
    pub fn json(&self) -> String {
        let cases: Vec<Value> = self.rows.iter().map(|row| self.case_json(row)).collect();
        let document = json!({
            "area": self.area,
            "machine": self.machine,
            "repetitions": self.repetitions,
            "cases": cases,
        });
        format!("{document:#}\n")
    }

    fn case_json(&self, row: &Row) -> Value {
        let result = |(slot, (name, _)): (usize, &(String, Part))| {
            let found = row.results[slot].as_ref()?;
            Some(json!({
                "contender": name,
                "median_ns": found.median_ns,
                "min_ns": found.min_ns,
                "allocations": found.allocations,
                "bytes_per_entry": found.bytes_per_entry,
                "times_ours": row.ratio(slot),
            }))
        };
        let results: Vec<Value> = self.contenders.iter().enumerate().filter_map(result).collect();
        let target = row.target.map(|target| {
            json!({
                "ns": target.ns,
                "times_peer": target.times_peer,
                "bytes_per_entry": target.bytes_per_entry,
                "missed": row.missed(&self.contenders),
            })
        });
        json!({ "case": row.case, "target": target, "results": results })
    }
}

/// Describes the CPU model, the number of cores and the operating system.
fn machine() -> String {
    let info = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = info.lines().find_map(|line| line.strip_prefix("model name")?.split(": ").nth(1));
    let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    let system = (std::env::consts::OS, std::env::consts::ARCH);
    format!("{}, {cores} cores, {} {}", model.unwrap_or("unknown processor"), system.0, system.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(case: &str, median_ns: f64, min_ns: f64) -> Measurement {
        Measurement {
            case: case.to_owned(),
            median_ns,
            min_ns,
            allocations: 1.0,
            operations: 512,
            bytes_per_entry: None,
        }
    }

    #[test]
    fn a_printed_line_reads_back() {
        let plain = found("propose/16B", 12.5, 10.0);
        assert_eq!(Measurement::parse(&plain.line()).as_ref(), Some(&plain));
        let with_bytes = Measurement { bytes_per_entry: Some(32.25), ..plain };
        assert_eq!(Measurement::parse(&with_bytes.line()).as_ref(), Some(&with_bytes));
        assert_eq!(Measurement::parse("thread panicked"), None, "anything else is refused");
    }

    #[test]
    fn rounds_give_the_median_of_medians_and_the_least_minimum() {
        let rounds = [found("a", 30.0, 9.0), found("a", 10.0, 8.0), found("a", 20.0, 7.0)];
        assert_eq!(over_rounds(&rounds.each_ref()), Some(found("a", 20.0, 7.0)));
        assert_eq!(over_rounds(&[]), None, "nobody ran that");
    }

    #[test]
    fn contenders_are_compared_within_a_round() {
        // The machine runs at half speed in the second round and in the second half of the third round.
        let rounds = [(10.0, 40.0), (20.0, 80.0), (10.0, 80.0)].map(|(ours, other)| {
            vec![Some(found("a", ours, ours)), Some(found("a", other, other)), None]
        });
        let row = Row::over_rounds("a".to_owned(), None, &rounds);
        assert_eq!([0, 1, 2].map(|slot| row.ratio(slot)), [Some(1.0), Some(4.0), None]);
    }

    #[test]
    fn a_missed_target_says_which_part_of_it() {
        let target = Target { ns: Some(15.0), times_peer: Some(3.0), ..Target::of("a") };
        let contenders = [("ours".to_owned(), Part::Ours), ("other".to_owned(), Part::Peer)];
        let row = |ours, other| {
            let round = vec![Some(found("a", ours, ours)), Some(found("a", other, other))];
            Row::over_rounds("a".to_owned(), Some(target), &[round])
        };
        assert_eq!(row(15.0, 45.0).missed(&contenders), Vec::<String>::new());
        assert_eq!(row(16.0, 45.0).missed(&contenders), ["above 15 ns", "below 3 times other"]);
    }
}
