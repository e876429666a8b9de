//! Reads the stand-in's flags, and tells which of them it supports.

use std::ffi::OsString;
use std::fmt::Write as _;

use etcd::flags::table::{Effect, flags};
pub(super) use etcd::flags::{FlagError, Flags};

/// Parses the process's arguments and variables.
pub(super) fn parse(
    arguments: &[OsString],
    variables: impl Iterator<Item = (OsString, OsString)>,
) -> Result<Flags, FlagError> {
    let text = |argument: &OsString| {
        let invalid = |_| FlagError::Usage(format!("{} is not UTF-8", argument.display()));
        argument.clone().into_string().map_err(invalid)
    };
    let lossy = |text: OsString| text.to_string_lossy().into_owned();
    let variables: Vec<_> = variables.map(|(name, value)| (lossy(name), lossy(value))).collect();
    Flags::parse(&arguments.iter().map(text).collect::<Result<Vec<_>, _>>()?, &variables)
}

/// Fails for the first flag whose effect the stand-in cannot give. Otherwise returns the warnings to log.
pub(super) fn check(given: &Flags) -> Result<Vec<String>, String> {
    // A template with an unset variable gives this. It makes a difference only to a client that sends a password.
    let has_no_tokens = given.given("auth-token") == Some("");
    for flag in flags().filter(|flag| !(has_no_tokens && flag.name == "auth-token")) {
        if let Effect::Refused(reason) = flag.effect
            && given.is_changed(flag)
        {
            return Err(format!("--{} is refused: {reason}", flag.name));
        }
    }
    let unknown = given
        .unknown_variables()
        .iter()
        .map(|name| format!("unrecognized environment variable {name}"));
    // Patroni's tests pass this flag even when they use only the v3 API.
    let v2 = given
        .is_true("enable-v2")
        .then(|| "--enable-v2 has no effect: the v2 API is not supported".to_owned());
    let tokens = has_no_tokens.then(|| "an empty --auth-token has no effect: the stand-in issues simple tokens, where etcd issues none".to_owned());
    Ok(unknown.chain(v2).chain(tokens).collect())
}

/// Returns the help text. Harnesses search it for lines that start with a flag, so a refused flag is listed without
/// its dashes.
pub(super) fn help() -> String {
    let mut text = "Usage: etcd [FLAG]...\n\nA simulated etcd by Quorarium. A flag takes one dash or two. It can also be a \
                    variable: --data-dir is ETCD_DATA_DIR.\n\nIt does not mask passwords, tokens or values: a recording \
                    contains every request, including Kubernetes Secrets.\n".to_owned();
    let mut effect = None;
    for flag in flags() {
        if effect.replace(flag.effect) != Some(flag.effect) {
            let _ = match flag.effect {
                Effect::Applied => writeln!(text, "\nSupported:"),
                Effect::None => writeln!(text, "\nAccepted, without an effect:"),
                Effect::Refused(reason) => writeln!(text, "\nRefused, because {reason}:"),
            };
        }
        let dashes = if matches!(flag.effect, Effect::Refused(_)) { "" } else { "--" };
        let default =
            if flag.default.is_empty() { String::new() } else { format!(" '{}'", flag.default) };
        let other = if flag.is_experimental { " (also with the prefix experimental-)" } else { "" };
        let _ = writeln!(text, "  {dashes}{}{default}{other}", flag.name);
    }
    text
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
        super::parse(&flags, variables.map(|(name, value)| (name.into(), value.into())))
    }

    #[test]
    fn a_refused_flag_is_accepted_with_its_default_value() {
        let check = |line| check(&parse(line).unwrap());
        assert_eq!(
            check("--wal-dir= --enable-distributed-tracing=0 --max-learners 01 --max-wals 9"),
            Ok(Vec::new())
        );
        assert_eq!(
            check("-wal-dir a"),
            Err("--wal-dir is refused: the stand-in does not have this feature".to_owned())
        );
        assert!(check("ETCD_AUTH_TOKEN=jwt").unwrap_err().starts_with("--auth-token is refused"));
        assert_eq!(
            check("ETCD_VERSION=3.5.17").unwrap(),
            ["unrecognized environment variable ETCD_VERSION"]
        );
    }
}
