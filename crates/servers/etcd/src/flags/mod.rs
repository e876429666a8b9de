//! Parses etcd's command line and `ETCD_…` variables, with the rules and messages of Go's `flag` package.

mod initial_cluster;
mod release;
pub mod table;
mod url;

use ordered::Map;

pub use self::initial_cluster::InitialCluster;
use self::release::is_outdated;
use self::table::{Flag, Type};
pub use self::url::Url;

/// Why the flags do not lead to a server.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum FlagError {
    /// The user asked for help.
    #[error("flag: help requested")]
    Help,
    /// The command line is malformed.
    #[error("{0}")]
    Usage(String),
    /// A variable is invalid, or an argument is not a flag.
    #[error("{0}")]
    Invalid(String),
    /// This variable sets a flag that the command line sets too.
    #[error(
        "conflicting environment variable {0} is shadowed by corresponding command-line flag (either unset \
         environment variable or disable flag)"
    )]
    Conflict(String),
}

impl From<String> for FlagError {
    fn from(message: String) -> FlagError {
        FlagError::Invalid(message)
    }
}

/// The flags that were given, in either form. Every value is valid for the type of its flag.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Flags {
    values: Map<&'static str, String>,
    unknown_variables: Vec<String>,
    /// The flags that etcd 3.7 lacks in the spelling that was given: an argument's name, or a variable.
    outdated: Vec<(&'static str, String)>,
}

impl Flags {
    /// Parses a command line and an environment.
    pub fn parse(arguments: &[String], variables: &[(String, String)]) -> Result<Flags, FlagError> {
        let mut flags = Flags::default();
        let mut arguments = arguments.iter().cloned();
        while let Some(argument) = arguments.next() {
            flags.read_flag(&argument, &mut arguments)?;
        }
        if !flags.is_true("version") {
            for (name, value) in variables {
                flags.read_variable(name, value)?;
            }
        }
        Ok(flags)
    }

    fn read_flag(
        &mut self,
        argument: &str,
        rest: &mut impl Iterator<Item = String>,
    ) -> Result<(), FlagError> {
        let not_a_flag =
            |argument: &str| FlagError::Invalid(format!("'{argument}' is not a valid flag"));
        if argument == "--" {
            return rest.next().map_or(Ok(()), |next| Err(not_a_flag(&next)));
        }
        let spelled = argument.strip_prefix("--").or_else(|| argument.strip_prefix('-'));
        let spelled =
            spelled.filter(|name| !name.is_empty()).ok_or_else(|| not_a_flag(argument))?;
        let (name, value) =
            spelled.split_once('=').map_or((spelled, None), |(name, value)| (name, Some(value)));
        let flag = table::find(name).ok_or_else(|| match name {
            "h" | "help" => FlagError::Help,
            _ => FlagError::Usage(format!("flag provided but not defined: -{name}")),
        })?;
        let value = match value {
            Some(value) => value.to_owned(),
            None if flag.kind == Type::Bool => "true".to_owned(),
            None => rest
                .next()
                .ok_or_else(|| FlagError::Usage(format!("flag needs an argument: -{name}")))?,
        };
        let invalid = |reason| {
            FlagError::Usage(format!("invalid value {value:?} for flag -{name}: {reason}"))
        };
        if !is_ignored(flag, &value) || self.given(flag.name).is_none() {
            self.values.insert(flag.name, normalized(flag.kind, &value).map_err(invalid)?);
        }
        self.outdated.extend(is_outdated(name).then(|| (flag.name, name.to_owned())));
        Ok(())
    }

    /// Like etcd, ignores an empty variable.
    fn read_variable(&mut self, variable: &str, value: &str) -> Result<(), FlagError> {
        let Some(name) = variable.strip_prefix("ETCD_").filter(|_| !value.is_empty()) else {
            return Ok(());
        };
        // Scripts and images use ETCD_VERSION for the release that they install.
        let name = name.to_ascii_lowercase().replace('_', "-");
        let flag = table::find(&name).filter(|flag| flag.name != "version");
        let Some(flag) = flag else {
            self.unknown_variables.push(variable.to_owned());
            return Ok(());
        };
        let invalid = |reason| {
            FlagError::Invalid(format!("invalid value {value:?} for {variable}: {reason}"))
        };
        self.outdated.extend(is_outdated(&name).then(|| (flag.name, variable.to_owned())));
        if self.values.insert(flag.name, normalized(flag.kind, value).map_err(invalid)?).is_some() {
            return Err(FlagError::Conflict(variable.to_owned()));
        }
        Ok(())
    }

    /// Returns the `ETCD_…` variables that name no flag.
    pub fn unknown_variables(&self) -> &[String] {
        &self.unknown_variables
    }

    /// Returns the flags that were given, each as `--NAME=VALUE`.
    pub fn arguments(&self) -> Vec<String> {
        let argument = |(name, value): (&&str, &String)| {
            let is_duration = table::find(name).is_some_and(|flag| flag.kind == Type::Duration);
            format!("--{name}={value}{}", if is_duration { "ns" } else { "" })
        };
        self.values.iter().map(argument).collect()
    }

    /// Whether the flag has another value than its default.
    pub fn is_changed(&self, flag: Flag) -> bool {
        self.text(flag.name) != default(flag)
    }

    /// Returns the value, if the flag was given.
    pub fn given(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// Returns the value or the default. A duration is a number of nanoseconds.
    pub fn text(&self, name: &str) -> String {
        let flag = table::find(name).expect("the table has this flag");
        let given = self.given(name).filter(|value| !is_ignored(flag, value));
        given.map_or_else(|| default(flag), str::to_owned)
    }

    /// Whether a switch is on.
    pub fn is_true(&self, name: &str) -> bool {
        self.text(name) == "true"
    }

    /// Returns a number or duration, unless it is 0, with which etcd selects its default.
    pub fn nonzero(&self, name: &str) -> Option<i64> {
        self.text(name).parse().ok().filter(|number| *number != 0)
    }

    /// Returns the items of a comma-separated list.
    pub fn list(&self, name: &str) -> Vec<String> {
        let text = self.text(name);
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
    }

    /// Returns the path of the data directory.
    pub fn data_dir(&self) -> String {
        let given = self.given("data-dir").filter(|path| !path.is_empty());
        given.map_or_else(|| format!("{}.etcd", self.text("name")), str::to_owned)
    }
}

/// An empty list of URLs leaves the default or an earlier value in place, although its flag counts as given.
fn is_ignored(flag: Flag, value: &str) -> bool {
    flag.kind == Type::Urls && value.is_empty()
}

fn default(flag: Flag) -> String {
    normalized(flag.kind, flag.default).unwrap_or_default()
}

/// Validates a value, and returns it in a form that can be compared.
fn normalized(kind: Type, value: &str) -> Result<String, String> {
    let parsed = match kind {
        Type::Bool => switch(value).map(|is_on| is_on.to_string()),
        Type::Number => value.parse::<i64>().ok().map(|number| number.to_string()),
        Type::Duration => duration_ns(value).map(|ns| ns.to_string()),
        Type::Urls if !value.is_empty() => {
            value.split(',').try_for_each(|url| Url::parse(url.trim()).map(drop))?;
            Some(value.to_owned())
        }
        Type::Urls | Type::Text => Some(value.to_owned()),
    };
    parsed.ok_or_else(|| "parse error".to_owned())
}

/// Parses a boolean as Go does.
pub fn switch(value: &str) -> Option<bool> {
    match value {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// Parses a Go duration, such as `1h30m` or `1.5s`.
pub fn duration_ns(text: &str) -> Option<i64> {
    const UNITS: [(&str, u128); 7] = [
        ("ns", 1),
        ("us", 1_000),
        ("µs", 1_000),
        ("ms", 1_000_000),
        ("s", 1_000_000_000),
        ("m", 60_000_000_000),
        ("h", 3_600_000_000_000),
    ];
    let is_number = |letter: char| letter.is_ascii_digit() || letter == '.';
    let (mut rest, mut sum) = (text.strip_prefix('+').unwrap_or(text), 0_u128);
    if rest.is_empty() || rest == "0" {
        return (rest == "0").then_some(0);
    }
    while !rest.is_empty() {
        let (number, after) = rest.split_at(rest.find(|letter| !is_number(letter))?);
        let (unit, after) = after.split_at(after.find(is_number).unwrap_or(after.len()));
        let (_, unit_ns) = UNITS.iter().find(|(name, _)| *name == unit)?;
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        let digits: u128 = [whole, fraction].concat().parse().ok()?;
        let scale = 10_u128.checked_pow(u32::try_from(fraction.len()).ok()?)?;
        sum = sum.checked_add(digits.checked_mul(*unit_ns)? / scale)?;
        rest = after;
    }
    i64::try_from(sum).ok()
}

/// Formats a duration as Go does below a minute, such as `37.299051ms`.
pub fn print_duration(ns: u64) -> String {
    let (digits, unit) = match ns {
        ..1_000_000 => (3, "µs"),
        1_000_000..1_000_000_000 => (6, "ms"),
        _ => (9, "s"),
    };
    let scale = 10_u64.pow(digits);
    let number = format!("{}.{:02$}", ns / scale, ns % scale, digits as usize);
    format!("{}{unit}", number.trim_end_matches('0').trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses words that are flags, or variables if they start with `ETCD_`.
    fn parse(line: &str) -> Result<Flags, FlagError> {
        let (variables, flags): (Vec<_>, Vec<_>) =
            line.split_whitespace().partition(|word| word.starts_with("ETCD_"));
        let variables = variables.iter().filter_map(|word| word.split_once('='));
        let variables: Vec<_> =
            variables.map(|(name, value)| (name.into(), value.into())).collect();
        Flags::parse(&flags.into_iter().map(Into::into).collect::<Vec<_>>(), &variables)
    }

    #[test]
    fn a_flag_has_one_dash_or_two_an_equals_sign_or_a_space_or_is_a_variable() {
        for line in [
            "--name a",
            "-name a",
            "--name=a",
            "-name=a",
            "ETCD_NAME=a",
            "--name b --name a --",
            "-name a ETCD_NAME=",
        ] {
            assert_eq!(parse(line).unwrap().data_dir(), "a.etcd", "{line}");
        }
        for (line, expected) in
            [("--pre-vote", true), ("--pre-vote=F", false), ("ETCD_PRE_VOTE=1", true)]
        {
            assert_eq!(parse(line).unwrap().is_true("pre-vote"), expected, "{line}");
        }
        for line in [
            "--corrupt-check-time 1m30s",
            "-experimental-corrupt-check-time=1.5m",
            "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=90000ms",
        ] {
            assert_eq!(
                parse(line).unwrap().nonzero("corrupt-check-time"),
                Some(90_000_000_000),
                "{line}"
            );
        }
    }

    #[test]
    fn errors_have_the_messages_of_etcd() {
        let usage = |text: &str| FlagError::Usage(text.to_owned());
        let other = |text: &str| FlagError::Invalid(text.to_owned());
        for (line, expected) in [
            ("--bogus", usage("flag provided but not defined: -bogus")),
            ("--experimental-name a", usage("flag provided but not defined: -experimental-name")),
            ("--name", usage("flag needs an argument: -name")),
            (
                "--snapshot-count=x",
                usage("invalid value \"x\" for flag -snapshot-count: parse error"),
            ),
            (
                "--listen-client-urls=foo",
                usage(
                    "invalid value \"foo\" for flag -listen-client-urls: URL scheme must be http, https, unix, or unixs: foo",
                ),
            ),
            ("--pre-vote false", other("'false' is not a valid flag")),
            (
                "ETCD_SNAPSHOT_COUNT=x",
                other("invalid value \"x\" for ETCD_SNAPSHOT_COUNT: parse error"),
            ),
            ("--name a -h", FlagError::Help),
        ] {
            assert_eq!(parse(line).unwrap_err(), expected);
        }
        let conflict = parse("--name a ETCD_NAME=a").unwrap_err();
        assert_eq!(conflict, FlagError::Conflict("ETCD_NAME".to_owned()));
        assert!(conflict.to_string().starts_with("conflicting environment variable ETCD_NAME is "));
    }

    #[test]
    fn durations_are_those_of_go() {
        let valid = [("0", 0), ("1.5s", 1_500_000_000), ("1m.5ms", 60_000_500_000), ("+7ns", 7)];
        for (text, ns) in valid {
            assert_eq!(duration_ns(text), Some(ns), "{text}");
        }
        for text in ["1.5s", "10s", "37.299051ms", "500µs"] {
            assert_eq!(print_duration(duration_ns(text).unwrap().unsigned_abs()), text);
        }
        for text in ["", "+", "5", "s", "-1s", "1 s", "1.2.3s", "1d", "9999999999999h"] {
            assert_eq!(duration_ns(text), None, "{text}");
        }
    }

    #[test]
    fn arguments_parse_to_the_same_flags() {
        let flags = parse("-name a --pre-vote ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=1m").unwrap();
        assert_eq!(Flags::parse(&flags.arguments(), &[]).unwrap().values, flags.values);
    }

    #[test]
    fn every_default_is_valid() {
        for flag in table::flags().filter(|flag| !flag.default.is_empty()) {
            assert!(normalized(flag.kind, flag.default).is_ok(), "{flag:?}");
        }
    }

    #[test]
    fn empty_urls_leave_the_default_or_the_earlier_value() {
        let urls = |line| parse(line).unwrap().list("advertise-client-urls");
        assert_eq!(urls("--advertise-client-urls="), ["http://localhost:2379"]);
        assert_eq!(
            urls("--advertise-client-urls=http://a:1 --advertise-client-urls="),
            ["http://a:1"]
        );
        assert_eq!(
            urls("--advertise-client-urls= --advertise-client-urls=http://a:1"),
            ["http://a:1"]
        );
    }
}
