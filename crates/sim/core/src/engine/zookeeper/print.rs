//! Formats responses as zkCli prints them.

use ::zookeeper::request::{OperationResult, Reply as Answer};
use ::zookeeper::{Acl, ClientStat, Code};
use phrase::Phrase;

use super::command::{Ask, Command};
use crate::base::Node;

const NO_QUORUM: &str = "No quorum of new config is connected and up-to-date with the leader of last committed config \
                         - try invoking reconfiguration after new servers are connected and synced";
const IN_PROGRESS: &str =
    "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)";

/// The result of a client command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The server's answer.
    Answer(Answer),
    /// The server's response to a four-letter word.
    Text(String),
    /// The paths that `ls -R` has found.
    Paths(Vec<String>),
    /// `deleteall` has deleted this many znodes.
    Deleted(u64),
    /// What `listquota` has read.
    Quota {
        /// The path of the znode with the limits.
        place: String,
        /// The data of that znode.
        limits: String,
        /// The data of the znode with the counts.
        stats: String,
    },
    /// The server rejected the request with this code.
    Failed(Code),
    /// The client rejected the command with this message.
    Refused(String),
}

/// What zkCli prints: standard output, or its error line.
pub(crate) fn print(command: &Command, _: Node, reply: &Reply) -> Result<Phrase, String> {
    let printed = match reply {
        Reply::Answer(answer) if matches!(command.ask, Ask::Reconfig(_)) => {
            let answer = answered(answer, is_with_stat(&command.ask));
            Ok(format!("Committed new configuration:\n{answer}"))
        }
        Reply::Answer(answer) => Ok(answered(answer, is_with_stat(&command.ask))),
        Reply::Text(text) => Ok(text.clone()),
        Reply::Paths(paths) => Ok(paths.join("\n")),
        Reply::Deleted(_) => Ok(String::new()),
        Reply::Quota { place, limits, stats } => {
            let path = command.ask.path().unwrap_or_default();
            Ok(format!(
                "absolute path is {place}\nOutput quota for {path} {limits}\nOutput stat for {path} {stats}"
            ))
        }
        Reply::Failed(code) => Err(failed(&command.ask, *code)),
        Reply::Refused(why) => Err(why.clone()),
    };
    printed.map(Phrase::from)
}

/// Always returns `None`, since every client message renews the session.
pub(crate) fn renewed_s(_: &Reply) -> Option<u64> {
    None
}

/// Formats a response as zkCli prints it.
pub fn answered(answer: &Answer, with_stat: bool) -> String {
    let with = |text: String, shown: bool, stat: &ClientStat| {
        let lines = [Some(text).filter(|text| !text.is_empty()), shown.then(|| stat.to_string())];
        lines.into_iter().flatten().collect::<Vec<_>>().join("\n")
    };
    match answer {
        Answer::Done => String::new(),
        Answer::Created { path, .. } => format!("Created {path}"),
        Answer::Stat(found) => with(String::new(), with_stat, found),
        Answer::Data { data, stat } => {
            let text = data.as_deref().map_or("null".into(), String::from_utf8_lossy);
            with(text.into_owned(), with_stat, stat)
        }
        Answer::Acl { acl, stat } => {
            let acl: Vec<String> = acl.iter().map(list_entry).collect();
            with(acl.join("\n"), with_stat, stat)
        }
        Answer::Children { names, stat } => {
            let names = list(names);
            stat.as_ref().map_or_else(|| names.clone(), |stat| with(names.clone(), true, stat))
        }
        Answer::Synced { .. } => "Sync is OK".to_owned(),
        Answer::Multi(results) => results.iter().map(operation).collect::<Vec<_>>().join("\n"),
        Answer::MultiRead(results) => format!("{} answers", results.len()),
        Answer::Ephemerals(paths) => list(paths),
        Answer::Number(number) => number.to_string(),
        Answer::WhoAmI(identities) => {
            let lines = identities.iter().map(|one| format!("{}: {}", one.scheme, one.id));
            std::iter::once("Auth scheme: User".to_owned())
                .chain(lines)
                .collect::<Vec<_>>()
                .join("\n")
        }
    }
}

fn is_with_stat(ask: &Ask) -> bool {
    matches!(ask, Ask::Get(look) | Ask::GetAcl(look) | Ask::Config(look) if look.stat)
        || matches!(ask, Ask::Reconfig(reconfig) if reconfig.stat)
        || matches!(
            ask,
            Ask::Stat(_) | Ask::Set { stat: true, .. } | Ask::SetAcl { stat: true, .. }
        )
}

fn list(names: &[String]) -> String {
    format!("[{}]", names.join(", "))
}

/// `'world,'anyone`, then the permissions.
fn list_entry(acl: &Acl) -> String {
    let all = acl.to_string();
    let perms = all.rsplit(':').next().unwrap_or_default();
    format!("'{},'{}\n: {perms}", acl.scheme, acl.id)
}

fn operation(result: &OperationResult) -> String {
    match result {
        OperationResult::Created { path, .. } => format!("Created {path}"),
        OperationResult::Deleted => "Deleted".to_owned(),
        OperationResult::DataSet(stat) => format!("Set, version {}", stat.version),
        OperationResult::Checked => "Checked".to_owned(),
        OperationResult::Error(0) => "Not done".to_owned(),
        OperationResult::Error(number) => match Code::from_number(*number) {
            Some(Code::RuntimeInconsistency) | None => "Not tried".to_owned(),
            Some(code) => format!("Failed: {code}"),
        },
    }
}

/// Formats an error as `CliWrapperException` does.
pub(super) fn failed(ask: &Ask, code: Code) -> String {
    let path = ask.path().unwrap_or_default();
    let words = match code {
        Code::NoWatcher => "KeeperErrorCode = No such watcher for ",
        Code::NoNode => "Node does not exist: ",
        Code::NoChildrenForEphemerals => "Ephemerals cannot have children: ",
        Code::NodeExists => "Node already exists: ",
        Code::NotEmpty => "Node not empty: ",
        Code::BadVersion => "version No is not valid : ",
        Code::InvalidAcl => "Acl is not valid : ",
        Code::NoAuth => "Insufficient permission : ",
        Code::BadArguments => "Arguments are not valid : ",
        Code::QuotaExceeded => "Quota has exceeded : ",
        Code::Unimplemented => "KeeperErrorCode = Unimplemented for ",
        Code::ReconfigDisabled => return "KeeperErrorCode = Reconfig is disabled".to_owned(),
        Code::NewConfigNoQuorum => return NO_QUORUM.to_owned(),
        Code::ReconfigInProgress => return IN_PROGRESS.to_owned(),
        Code::AuthFailed
        | Code::RuntimeInconsistency
        | Code::MarshallingError
        | Code::SessionExpired
        | Code::SessionMoved => return code.to_string(),
    };
    format!("{words}{path}")
}
