//! Formats commands as the scenario lines that they are parsed from.

use std::fmt;

use serde::{Serialize, Serializer};

use super::{Ask, Command, Create, ReadArguments, call, others};
use crate::scenario::arguments::{arguments, flag};
use crate::scenario::word::quoted;

/// Traces and saved metadata store a command as its scenario line.
impl Serialize for Command {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // With `collect_str`, postcard would quote the data twice.
        serializer.serialize_str(&self.to_string())
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(client) = &self.client {
            write!(f, "as {} ", quoted(client))?;
        }
        self.ask.fmt(f)
    }
}

impl fmt::Display for Ask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.verb())?;
        match self {
            Ask::Create(create) => create.fmt(f),
            Ask::Get(look) | Ask::List(look) | Ask::Stat(look) | Ask::GetAcl(look) => look.fmt(f),
            Ask::ListAll(look) => {
                f.write_str(" -R")?;
                look.fmt(f)
            }
            Ask::Set { path, data, version, stat, creates } => {
                flag(f, "-p", *creates)?;
                flag(f, "-s", *stat)?;
                print_version(f, *version)?;
                print_words(f, [path.as_str(), data])
            }
            Ask::Delete { path, version } => {
                print_version(f, *version)?;
                print_words(f, [path.as_str()])
            }
            Ask::Check { path, version } => write!(f, " {} {version}", quoted(path)),
            Ask::Multi(all) => {
                all.iter().try_for_each(|one| write!(f, " {}", quoted(&one.to_string())))
            }
            Ask::SetAcl { path, acl, version, stat } => {
                flag(f, "-s", *stat)?;
                print_version(f, *version)?;
                print_words(f, [path.as_str(), &others::print_acl(acl)])
            }
            Ask::AddAuth { scheme, credentials } => print_words(f, [scheme.as_str(), credentials]),
            Ask::AddWatch { path, is_recursive } => {
                f.write_str(if *is_recursive { "" } else { " -m PERSISTENT" })?;
                print_words(f, [path.as_str()])
            }
            Ask::SetQuota { path, limit, most } => {
                write!(f, " {} {most} {}", limit.option(), quoted(path))
            }
            Ask::DeleteAll(path)
            | Ask::Sync(path)
            | Ask::RemoveWatches(path)
            | Ask::Ephemerals(path)
            | Ask::Count(path)
            | Ask::ListQuota(path)
            | Ask::DeleteQuota(path) => print_words(f, [path.as_str()]),
            Ask::Call(frame) => call::print(frame, f),
            Ask::Connect(session) => session.print_options(f),
            Ask::Config(look) => {
                flag(f, "-s", look.stat)?;
                flag(f, "-w", look.watch)
            }
            Ask::Reconfig(reconfig) => reconfig.fmt(f),
            Ask::WhoAmI
            | Ask::Monitor
            | Ask::Dump
            | Ask::Summary
            | Ask::Settings
            | Ask::Close
            | Ask::Vanish => Ok(()),
        }
    }
}

impl fmt::Display for Create {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        flag(f, "-s", self.is_sequential)?;
        flag(f, "-e", self.is_ephemeral)?;
        flag(f, "-c", self.is_container)?;
        if self.ttl_ms > 0 {
            write!(f, " -t {}", self.ttl_ms)?;
        }
        let acl = (!self.acl.is_empty()).then(|| others::print_acl(&self.acl));
        // The ACL is the third argument, so it needs a data argument before it.
        let data = self.data.as_deref().or(acl.as_ref().map(|_| ""));
        print_words(f, [Some(self.path.as_str()), data, acl.as_deref()].into_iter().flatten())
    }
}

impl fmt::Display for ReadArguments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        flag(f, "-s", self.stat)?;
        flag(f, "-w", self.watch)?;
        print_words(f, [self.path.as_str()])
    }
}

fn print_version(f: &mut fmt::Formatter<'_>, version: i32) -> fmt::Result {
    if version == -1 { Ok(()) } else { write!(f, " -v {version}") }
}

fn print_words<'a>(
    f: &mut fmt::Formatter<'_>,
    words: impl IntoIterator<Item = &'a str>,
) -> fmt::Result {
    arguments(f, words)
}
