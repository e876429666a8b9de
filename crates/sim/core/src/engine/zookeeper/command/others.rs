//! The commands for ACLs, watches and server status.

use ::zookeeper::Acl;
use phrase::{Text, text};

use super::nodes::{look, only};
use super::{Ask, client, only_path, path, version};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words};

const ACL: Text = text!("an ACL such as `world:anyone:cdrwa` or `auth::r,ip:10.0.0.0/8:rw`");

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "getAcl",
        group: Group::Client,
        usage: "getAcl [-s] PATH",
        help: text!("shows a znode's ACL"),
        example: "getAcl /config",
        parse: |words, _| client(words, |words| look(words).map(Ask::GetAcl)),
    },
    Verb {
        name: "setAcl",
        group: Group::Client,
        usage: "setAcl [-s] [-v VERSION] PATH ACL",
        help: text!("sets a znode's ACL: c create, d delete children, r read, w write, a admin"),
        example: "setAcl /config world:anyone:r",
        parse: |words, _| client(words, set_acl),
    },
    Verb {
        name: "addauth",
        group: Group::Client,
        usage: "addauth digest USER:PASSWORD",
        help: text!("authenticates the client for ACLs"),
        example: "addauth digest ann:secret",
        parse: |words, _| client(words, add_auth),
    },
    Verb {
        name: "whoami",
        group: Group::Client,
        usage: "whoami",
        help: text!("shows the client's identities"),
        example: "whoami",
        parse: |words, _| client(words, |_| Ok(Ask::WhoAmI)),
    },
    Verb {
        name: "sync",
        group: Group::Client,
        usage: "sync PATH",
        help: text!("waits until the server has applied earlier writes"),
        example: "sync /",
        parse: |words, _| client(words, |words| only(words).map(Ask::Sync)),
    },
    Verb {
        name: "addWatch",
        group: Group::Client,
        usage: "addWatch [-m PERSISTENT|PERSISTENT_RECURSIVE] PATH",
        help: text!("watches a znode and its subtree until `removewatches`"),
        example: "addWatch /config",
        parse: |words, _| client(words, add_watch),
    },
    Verb {
        name: "removewatches",
        group: Group::Client,
        usage: "removewatches PATH",
        help: text!("removes the client's watches on a znode"),
        example: "removewatches /config",
        parse: |words, _| client(words, |words| only(words).map(Ask::RemoveWatches)),
    },
    Verb {
        name: "getEphemerals",
        group: Group::Client,
        usage: "getEphemerals [PREFIX]",
        help: text!("lists the session's ephemeral znodes"),
        example: "getEphemerals /workers",
        parse: |words, _| client(words, ephemerals),
    },
    Verb {
        name: "getAllChildrenNumber",
        group: Group::Client,
        usage: "getAllChildrenNumber PATH",
        help: text!("counts a znode's descendants"),
        example: "getAllChildrenNumber /",
        parse: |words, _| client(words, |words| only(words).map(Ask::Count)),
    },
    Verb {
        name: "mntr",
        group: Group::Client,
        usage: "mntr",
        help: text!("shows the server's metrics"),
        example: "mntr",
        parse: |words, _| client(words, |_| Ok(Ask::Monitor)),
    },
    Verb {
        name: "srvr",
        group: Group::Client,
        usage: "srvr",
        help: text!("shows the server's role and last zxid"),
        example: "srvr",
        parse: |words, _| client(words, |_| Ok(Ask::Summary)),
    },
    Verb {
        name: "conf",
        group: Group::Client,
        usage: "conf",
        help: text!("shows the server's settings"),
        example: "conf",
        parse: |words, _| client(words, |_| Ok(Ask::Settings)),
    },
    Verb {
        name: "dump",
        group: Group::Client,
        usage: "dump",
        help: text!("lists sessions and their ephemeral znodes"),
        example: "dump",
        parse: |words, _| client(words, |_| Ok(Ask::Dump)),
    },
];

fn set_acl(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &["-s"], &["-v"])?;
    arguments.at_most(2)?;
    Ok(Ask::SetAcl {
        path: path(arguments.required(0, text!("expected" => "a path"))?)?,
        acl: acl(arguments.required(1, ACL)?)?,
        version: version(&arguments)?,
        stat: arguments.has("-s"),
    })
}

fn add_auth(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &[], &[])?;
    let [scheme, credentials] =
        arguments.plain(1, [text!("a scheme such as `digest`"), Text::of("`user:password`")])?;
    Ok(Ask::AddAuth {
        scheme: scheme.unwrap_or_default(),
        credentials: credentials.unwrap_or_default(),
    })
}

fn add_watch(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &[], &["-m"])?;
    let modes = [("PERSISTENT_RECURSIVE", true), ("PERSISTENT", false)];
    Ok(Ask::AddWatch {
        is_recursive: arguments.one_of("-m", &modes)?,
        path: only_path(&arguments)?,
    })
}

fn ephemerals(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &[], &[])?;
    arguments.at_most(1)?;
    Ok(Ask::Ephemerals(arguments.word(0).map_or_else(|| "/".to_owned(), |word| word.text.clone())))
}

/// `SCHEME:ID:PERMISSIONS,…`; an id may have colons.
pub(super) fn acl(word: &Word) -> Result<Vec<Acl>, Problem> {
    let one = |text: &str| {
        let (scheme, rest) = text.split_once(':')?;
        let (id, letters) = rest.rsplit_once(':')?;
        let perm = |letter| match letter {
            'r' => Some(Acl::READ),
            'w' => Some(Acl::WRITE),
            'c' => Some(Acl::CREATE),
            'd' => Some(Acl::DELETE),
            'a' => Some(Acl::ADMIN),
            _ => None,
        };
        let perms = letters.chars().try_fold(0, |perms, letter| Some(perms | perm(letter)?))?;
        Some(Acl { perms, scheme: scheme.to_owned(), id: id.to_owned() })
    };
    let all: Option<Vec<Acl>> = word.text.split(',').map(one).collect();
    all.ok_or_else(|| word.problem(text!("invalid ACL"), ACL))
}

pub(super) fn print_acl(acl: &[Acl]) -> String {
    acl.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}
