//! Parses etcd's command line and `ETCD_…` variables, with the rules and messages of Go's `flag` package.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

use super::table::{self, Effect, Flag, Type};
use super::urls::Url;

/// Why the flags do not lead to a server.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum FlagError {
    /// The user asked for help.
    Help,
    /// The command line is malformed.
    Usage(String),
    /// A variable is invalid or conflicts with a flag, or an argument is not a flag.
    Invalid(String),
}

/// The flags that were given, in either form. Every value is valid for the type of its flag.
#[derive(Debug, Default)]
pub(super) struct Flags {
    values: BTreeMap<&'static str, String>,
    unknown_variables: Vec<String>,
}

impl Flags {
    pub(super) fn parse(
        arguments: &[OsString],
        variables: impl Iterator<Item = (OsString, OsString)>,
    ) -> Result<Flags, FlagError> {
        let mut flags = Flags::default();
        let text = |argument: &OsString| {
            let invalid = |_| FlagError::Usage(format!("{} is not UTF-8", argument.display()));
            argument.clone().into_string().map_err(invalid)
        };
        let mut arguments = arguments.iter().map(text).collect::<Result<Vec<_>, _>>()?.into_iter();
        while let Some(argument) = arguments.next() {
            flags.read_flag(&argument, &mut arguments)?;
        }
        if !flags.is_true("version") {
            for (name, value) in variables {
                flags.read_variable(&name.to_string_lossy(), &value.to_string_lossy())?;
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
        self.values.insert(flag.name, normalized(flag.kind, &value).map_err(invalid)?);
        Ok(())
    }

    /// Like etcd, ignores an empty variable.
    fn read_variable(&mut self, variable: &str, value: &str) -> Result<(), FlagError> {
        let Some(name) = variable.strip_prefix("ETCD_").filter(|_| !value.is_empty()) else {
            return Ok(());
        };
        // Scripts and images use ETCD_VERSION for the release that they install.
        let flag = table::find(&name.to_lowercase().replace('_', "-"))
            .filter(|flag| flag.name != "version");
        let Some(flag) = flag else {
            self.unknown_variables.push(variable.to_owned());
            return Ok(());
        };
        let invalid = |reason| {
            FlagError::Invalid(format!("invalid value {value:?} for {variable}: {reason}"))
        };
        if self.values.insert(flag.name, normalized(flag.kind, value).map_err(invalid)?).is_some() {
            return Err(FlagError::Invalid(format!(
                "conflicting environment variable {variable} is shadowed by corresponding command-line flag (either \
                 unset environment variable or disable flag)"
            )));
        }
        Ok(())
    }

    /// Fails for the first flag whose effect the stand-in cannot give. Otherwise returns the warnings to log.
    pub(super) fn check(&self) -> Result<Vec<String>, String> {
        for flag in table::flags() {
            if let Effect::Refused(reason) = flag.effect
                && self.text(flag.name) != default(flag)
            {
                return Err(format!("--{} is refused: {reason}", flag.name));
            }
        }
        let unknown = self
            .unknown_variables
            .iter()
            .map(|name| format!("unrecognized environment variable {name}"));
        // Patroni's tests pass this flag even when they use only the v3 API.
        let v2 = self
            .is_true("enable-v2")
            .then(|| "--enable-v2 has no effect: the v2 API is not supported".to_owned());
        Ok(unknown.chain(v2).collect())
    }

    /// Returns the value, if the flag was given.
    pub(super) fn given(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// Returns the value or the default. A duration is a number of nanoseconds.
    pub(super) fn text(&self, name: &str) -> String {
        self.given(name).map_or_else(
            || default(table::find(name).expect("the table has this flag")),
            str::to_owned,
        )
    }

    pub(super) fn is_true(&self, name: &str) -> bool {
        self.text(name) == "true"
    }

    /// Returns a number or duration, unless it is 0, with which etcd selects its default.
    pub(super) fn nonzero(&self, name: &str) -> Option<i64> {
        self.text(name).parse().ok().filter(|number| *number != 0)
    }

    /// Returns the items of a comma-separated list.
    pub(super) fn list(&self, name: &str) -> Vec<String> {
        let text = self.text(name);
        text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
    }

    pub(super) fn data_dir(&self) -> PathBuf {
        let given = self.given("data-dir").filter(|path| !path.is_empty());
        given.map_or_else(|| format!("{}.etcd", self.text("name")).into(), PathBuf::from)
    }
}

fn default(flag: Flag) -> String {
    normalized(flag.kind, flag.default).unwrap_or_default()
}

/// Validates a value, and returns it in a form that can be compared.
fn normalized(kind: Type, value: &str) -> Result<String, String> {
    let parsed = match kind {
        Type::Bool => match value {
            "1" | "t" | "T" | "true" | "TRUE" | "True" => Some("true".to_owned()),
            "0" | "f" | "F" | "false" | "FALSE" | "False" => Some("false".to_owned()),
            _ => None,
        },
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

/// Parses a Go duration, such as `1h30m` or `1.5s`.
pub(super) fn duration_ns(text: &str) -> Option<i64> {
    if text == "0" {
        return Some(0);
    }
    let duration: jiff::SignedDuration = text.parse().ok()?;
    i64::try_from(duration.as_nanos()).ok().filter(|ns| *ns >= 0)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Parses words that are flags, or variables if they start with `ETCD_`.
    pub(in crate::stand_in) fn parse(line: &str) -> Result<Flags, FlagError> {
        let (variables, flags): (Vec<_>, Vec<_>) =
            line.split_whitespace().partition(|word| word.starts_with("ETCD_"));
        let variables = variables.iter().filter_map(|word| word.split_once('='));
        let flags: Vec<OsString> = flags.into_iter().map(Into::into).collect();
        Flags::parse(&flags, variables.map(|(name, value)| (name.into(), value.into())))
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
            assert_eq!(parse(line).unwrap().data_dir(), PathBuf::from("a.etcd"), "{line}");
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
        assert!(
            matches!(parse("--name a ETCD_NAME=a"), Err(FlagError::Invalid(text)) if text.starts_with("conflicting"))
        );
    }

    #[test]
    fn a_refused_flag_is_accepted_with_its_default_value() {
        let check = |line| parse(line).unwrap().check();
        assert_eq!(
            check("--wal-dir= --enable-pprof=0 --grpc-keepalive-min-time 5000ms --max-wals 9"),
            Ok(Vec::new())
        );
        assert_eq!(
            check("-wal-dir a"),
            Err("--wal-dir is refused: the stand-in does not have this feature".to_owned())
        );
        assert!(
            check("ETCD_MAX_TXN_OPS=1024").unwrap_err().starts_with("--max-txn-ops is refused")
        );
        assert_eq!(
            check("ETCD_VERSION=3.5.17").unwrap(),
            ["unrecognized environment variable ETCD_VERSION"]
        );
    }

    #[test]
    fn every_default_is_valid() {
        for flag in table::flags().filter(|flag| !flag.default.is_empty()) {
            assert!(normalized(flag.kind, flag.default).is_ok(), "{flag:?}");
        }
    }
}
