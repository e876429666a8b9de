//! Reduces ZooKeeper's responses to their [gist](Response).

use ::zookeeper::request::{OperationResult, Reply as Answer};
use ::zookeeper::{ClientStat, Code};
use files::report::excerpt;

use super::print::failed;
use super::{Ask, Command, Reply};
use crate::engine::Request as _;
use crate::view::{Items, Label, Response};

/// Returns the gist of a response to a command. `zxid` is the one in its header.
pub(crate) fn response(command: &Command, reply: &Reply, zxid: i64) -> Response {
    match reply {
        Reply::Answer(_) if command.sets_lasting_value() => Response::Written(zxid),
        Reply::Answer(answer) => of_answer(&command.ask, answer),
        Reply::Text(text) => Response::list(Items::Lines, text.lines()),
        Reply::Paths(paths) => Response::list(Items::Znodes, paths.iter()),
        Reply::Deleted(count) => Response::Deleted(*count),
        Reply::Quota { limits, stats, .. } => {
            Response::Quota(excerpt(limits.as_bytes()), excerpt(stats.as_bytes()))
        }
        Reply::Failed(code) => Response::failed(&failed(&command.ask, *code)),
        Reply::Refused(why) => Response::failed(why),
    }
}

fn of_answer(ask: &Ask, answer: &Answer) -> Response {
    match answer {
        Answer::Done => without_body(ask),
        Answer::Created { path, .. } => Response::Created(excerpt(path.as_bytes())),
        Answer::Stat(stat) if matches!(ask, Ask::SetAcl { .. }) => Response::AclSet(stat.aversion),
        Answer::Stat(stat) => of_stat(stat),
        Answer::Data { data, .. } => {
            let data = data.as_deref().unwrap_or_default();
            let is_config = matches!(ask, Ask::Config(_) | Ask::Reconfig(_)) && !data.is_empty();
            if is_config { members(data) } else { Response::Value(Label::value(data)) }
        }
        Answer::Acl { acl, .. } => {
            Response::list(Items::AclEntries, acl.iter().map(ToString::to_string))
        }
        Answer::Children { names, .. } => Response::list(Items::Children, names.iter()),
        Answer::Synced { .. } => Response::Synced,
        Answer::Multi(results) => multi(ask, results),
        Answer::MultiRead(results) => Response::Count(Items::Znodes, results.len() as u64),
        Answer::Ephemerals(paths) => Response::list(Items::Znodes, paths.iter()),
        Answer::Number(count) => Response::Count(Items::Znodes, count.unsigned_abs().into()),
        Answer::WhoAmI(all) => Response::list(
            Items::Identities,
            all.iter().map(|it| format!("{}:{}", it.scheme, it.id)),
        ),
    }
}

/// Lists every command, so that a new one must choose its response.
fn without_body(ask: &Ask) -> Response {
    match ask {
        Ask::Delete { .. } => Response::Deleted(1),
        Ask::Check { .. } => Response::Checked,
        Ask::AddWatch { .. } => Response::Watching(0),
        Ask::RemoveWatches(_) => Response::Unwatched,
        Ask::SetQuota { .. } => Response::QuotaSet,
        Ask::DeleteQuota(_) => Response::QuotaDeleted,
        Ask::Close => Response::Closed,
        Ask::AddAuth { .. } => Response::Accepted,
        // Their responses have a body, or come on the session's stream.
        Ask::Create(_)
        | Ask::Get(_)
        | Ask::List(_)
        | Ask::ListAll(_)
        | Ask::Stat(_)
        | Ask::Set { .. }
        | Ask::DeleteAll(_)
        | Ask::Multi(_)
        | Ask::GetAcl(_)
        | Ask::SetAcl { .. }
        | Ask::WhoAmI
        | Ask::Sync(_)
        | Ask::Ephemerals(_)
        | Ask::Count(_)
        | Ask::ListQuota(_)
        | Ask::Monitor
        | Ask::Dump
        | Ask::Summary
        | Ask::Settings
        | Ask::Config(_)
        | Ask::Reconfig(_)
        | Ask::Connect(_)
        | Ask::Vanish
        | Ask::Call(_) => Response::Count(Items::Lines, 0),
    }
}

fn of_stat(stat: &ClientStat) -> Response {
    Response::Stat {
        version: stat.version,
        bytes: stat.data_length.unsigned_abs().into(),
        children: stat.num_children.unsigned_abs().into(),
    }
}

/// Counts the lines `server.1=n1:2888:3888:participant;…` of a configuration.
fn members(config: &[u8]) -> Response {
    let config = String::from_utf8_lossy(config);
    let count = |role| config.lines().filter(|line| line.contains(role)).count() as u64;
    Response::Members(vec![
        (Items::Voters, count(":participant")),
        (Items::Observers, count(":observer")),
    ])
}

fn multi(ask: &Ask, results: &[OperationResult]) -> Response {
    // The other operations of a failed `multi` have the code 0, or `RuntimeInconsistency`.
    let cause = results.iter().find_map(|result| {
        let OperationResult::Error(number) = result else { return None };
        Code::from_number(*number).filter(|code| *code != Code::RuntimeInconsistency)
    });
    if let Some(code) = cause {
        return Response::RolledBack(code.to_string());
    }
    let asked = if let Ask::Multi(all) = ask { &all[..] } else { &[] };
    let mut parts = results.iter().zip(asked).map(|(result, ask)| match result {
        OperationResult::Created { path, .. } => Response::Created(excerpt(path.as_bytes())),
        OperationResult::Deleted => Response::Deleted(1),
        OperationResult::DataSet(_) => {
            Response::Wrote(excerpt(ask.path().unwrap_or_default().as_bytes()))
        }
        OperationResult::Checked => Response::Checked,
        OperationResult::Error(number) => Response::RolledBack(number.to_string()),
    });
    Response::transaction(None, &mut parts)
}
