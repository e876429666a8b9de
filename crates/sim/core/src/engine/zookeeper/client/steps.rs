//! Runs a zkCli command as a sequence of requests. Each request depends on the previous response.

use std::collections::VecDeque;

use ::zookeeper::Acl;
use ::zookeeper::Code;
use ::zookeeper::request::{
    CreateMode, CreateNode, OperationResult, Read, Reply as Answer, Request, WatcherKind, Write,
};
use bytes::Bytes;

use crate::engine::zookeeper::command::{Ask, Create, Limit, ReadArguments};
use crate::engine::zookeeper::print::Reply;

/// The number of deletions that `deleteall` sends in one `multi`.
const DELETE_BATCH: usize = 1_000;

/// A command in progress.
#[derive(Clone, Debug)]
pub(super) struct CommandSteps {
    next: VecDeque<Step>,
    work: Work,
}

/// The result accumulated from the responses.
#[derive(Clone, Debug)]
enum Work {
    /// Only the last response matters.
    Last,
    /// The output of `ls -R`. A znode's children are listed together, before their descendants.
    List { lines: Vec<String>, watch: bool },
    /// Every node that `deleteall` has found, each after its parent.
    DeleteAll(Vec<String>),
    /// The limit that is set for a node.
    SetQuota { path: String, limit: Limit, most: i64 },
    /// The data of the two nodes that `listquota` prints.
    ListQuota { path: String, found: Vec<String> },
    /// Deletes childless znodes from the bottom up.
    DeleteQuota,
}

/// A request, and how its response is handled.
#[derive(Clone, Debug)]
struct Step {
    request: Request,
    /// An error code that counts as success, once `otherwise` has run.
    forgives: Option<Code>,
    /// The steps to run after the `forgives` error.
    otherwise: Vec<Step>,
    /// If set, a successful response ends the command with this error message.
    refuses: Option<String>,
    /// zkCli's message for a missing znode, if the command has a specific one.
    missing: Option<String>,
}

impl Step {
    fn new(request: Request) -> Step {
        Step { request, forgives: None, otherwise: Vec::new(), refuses: None, missing: None }
    }

    fn forgiving(request: Request, code: Code) -> Step {
        Step { forgives: Some(code), ..Step::new(request) }
    }

    fn requiring(request: Request, missing: String) -> Step {
        Step { missing: Some(missing), ..Step::new(request) }
    }
}

/// The next action after a response.
#[derive(Debug)]
pub(super) enum Next {
    Ask(Request),
    Done(Reply),
}

impl CommandSteps {
    /// Starts a command. Returns `None` for a command that sends no request in a session.
    #[expect(clippy::wildcard_enum_match_arm, reason = "most commands are one request")]
    pub(super) fn begin(ask: &Ask) -> Option<(CommandSteps, Request)> {
        let (steps, work) = match ask {
            Ask::ListAll(ReadArguments { path, watch, .. }) => {
                let root = Read::GetData { path: path.clone(), watch: *watch };
                let steps = vec![Step::new(Request::Read(root)), children_if_there(path, *watch)];
                (steps, Work::List { lines: vec![path.clone()], watch: *watch })
            }
            Ask::DeleteAll(path) => {
                (vec![Step::new(children(path, false))], Work::DeleteAll(vec![path.clone()]))
            }
            Ask::SetQuota { path, limit, most } => {
                let (limit, most) = (*limit, *most);
                (set_quota(path, limit, most), Work::SetQuota { path: path.clone(), limit, most })
            }
            Ask::ListQuota(path) => {
                (list_quota(path), Work::ListQuota { path: path.clone(), found: Vec::new() })
            }
            Ask::DeleteQuota(path) => (delete_quota(path), Work::DeleteQuota),
            Ask::Set { path, data, creates: true, .. } => {
                (vec![set_or_create(path, data, request(ask)?)], Work::Last)
            }
            _ => (vec![Step::new(request(ask)?)], Work::Last),
        };
        let first = steps.first()?.request.clone();
        Some((CommandSteps { next: steps.into(), work }, first))
    }

    /// Whether more requests may follow the one that is under way.
    pub(super) fn may_go_on(&self) -> bool {
        !matches!(self.work, Work::Last)
            || self.next.len() > 1
            || self.next.front().is_some_and(|step| !step.otherwise.is_empty())
    }

    /// Handles the response to the last request.
    pub(super) fn answered(&mut self, answer: Result<Answer, Code>) -> Next {
        let Some(mut step) = self.next.pop_front() else {
            return Next::Done(Reply::Answer(Answer::Done));
        };
        let last = match answer {
            Ok(_) if step.refuses.is_some() => {
                return Next::Done(Reply::Refused(step.refuses.unwrap_or_default()));
            }
            Err(code) if step.forgives != Some(code) => {
                let missing = step.missing.filter(|_| code == Code::NoNode);
                return Next::Done(missing.map_or(Reply::Failed(code), Reply::Refused));
            }
            Err(_) => {
                step.otherwise.drain(..).rev().for_each(|step| self.next.push_front(step));
                Answer::Done
            }
            Ok(answer) => answer,
        };
        if let Some(refused) = self.note(&step.request, &last) {
            return Next::Done(Reply::Refused(refused));
        }
        match self.next.front() {
            Some(step) => Next::Ask(step.request.clone()),
            None => Next::Done(self.result(last)),
        }
    }

    /// Records a response and queues its follow-up requests. Returns zkCli's error message if the command ends here.
    fn note(&mut self, asked: &Request, answer: &Answer) -> Option<String> {
        match (&mut self.work, asked, answer) {
            (_, Request::Read(Read::GetChildren { path, .. }), Answer::Children { names, .. }) => {
                let prefix = path.trim_end_matches('/');
                let below = names.iter().map(|name| format!("{prefix}/{name}")).collect();
                return self.found_children(path, below);
            }
            (Work::DeleteAll(_), _, Answer::Multi(results)) => {
                let has_failed = |result| matches!(result, &OperationResult::Error(_));
                return results
                    .iter()
                    .any(has_failed)
                    .then(|| "Failed to delete some node(s) in the subtree!".to_owned());
            }
            (Work::SetQuota { .. }, Request::Read(Read::Exists { path, .. }), Answer::Stat(_))
                if path.ends_with(LIMITS) =>
            {
                self.next.push_front(Step::new(data(path)));
            }
            (Work::SetQuota { limit, most, .. }, Request::Read(Read::GetData { path, .. }), _) => {
                let limits = limit.set_in(&text(answer), *most);
                let data = Some(limits.into());
                let set = Write::SetData { path: path.clone(), data, version: -1 };
                self.next.push_front(Step::new(Request::Write(set)));
            }
            (Work::ListQuota { found, .. }, _, Answer::Data { .. }) => found.push(text(answer)),
            _ => {}
        }
        None
    }

    /// Handles a znode's list of children.
    fn found_children(&mut self, path: &str, below: Vec<String>) -> Option<String> {
        match &mut self.work {
            Work::List { lines, watch } => {
                let steps = below.iter().rev().map(|path| children_if_there(path, *watch));
                steps.for_each(|step| self.next.push_front(step));
                lines.extend(below);
            }
            Work::DeleteAll(found) => {
                self.next.extend(below.iter().map(|path| Step::new(children(path, false))));
                found.extend(below);
                if self.next.is_empty() {
                    let all: Vec<Write> = found.iter().rev().cloned().map(deletion).collect();
                    let batches = all.chunks(DELETE_BATCH).map(<[_]>::to_vec);
                    self.next.extend(batches.map(|batch| Step::new(Request::Multi(batch))));
                }
            }
            Work::SetQuota { path: own, .. } => {
                let is_limited = below.iter().any(|path| path.ends_with(LIMITS));
                let limited = path.strip_prefix(::zookeeper::tree::QUOTA).unwrap_or_default();
                if is_limited && limited != own.trim_end_matches('/') {
                    return Some(format!("{own} has a child {limited} which has a quota"));
                }
                let steps = below.iter().rev().map(|path| children_if_there(path, false));
                steps.for_each(|step| self.next.push_front(step));
            }
            Work::DeleteQuota if below.is_empty() && path != ::zookeeper::tree::QUOTA => {
                let parent = path.rsplit_once('/').map_or("/", |(parent, _)| parent);
                self.next.push_back(Step::new(Request::Write(deletion(path.to_owned()))));
                self.next.push_back(Step::new(children(parent, false)));
            }
            Work::DeleteQuota | Work::Last | Work::ListQuota { .. } => {}
        }
        None
    }

    fn result(&mut self, last: Answer) -> Reply {
        match std::mem::replace(&mut self.work, Work::Last) {
            Work::Last => Reply::Answer(last),
            Work::List { lines, .. } => Reply::Paths(lines),
            Work::DeleteAll(found) => Reply::Deleted(found.len() as u64),
            Work::SetQuota { .. } | Work::DeleteQuota => Reply::Answer(Answer::Done),
            Work::ListQuota { path, found } => {
                let [limits, stats] = [0, 1].map(|at| found.get(at).cloned().unwrap_or_default());
                Reply::Quota { place: format!("{}/{LIMITS}", quota_path(&path)), limits, stats }
            }
        }
    }
}

/// A node's data as text.
fn text(answer: &Answer) -> String {
    let data = if let Answer::Data { data, .. } = answer { data.as_deref() } else { None };
    String::from_utf8_lossy(data.unwrap_or_default()).into_owned()
}

/// The request for a command that sends only one.
fn request(ask: &Ask) -> Option<Request> {
    Some(match ask {
        Ask::Create(_) | Ask::Set { .. } | Ask::Delete { .. } | Ask::Check { .. } => {
            Request::Write(write(ask)?)
        }
        Ask::Multi(all) => Request::Multi(all.iter().filter_map(write).collect()),
        Ask::Reconfig(reconfig) => Request::Reconfig(Box::new(reconfig.request())),
        Ask::Get(ReadArguments { path, watch, .. })
        | Ask::Config(ReadArguments { path, watch, .. }) => {
            Request::Read(Read::GetData { path: path.clone(), watch: *watch })
        }
        Ask::List(ReadArguments { path, watch, stat }) => {
            Request::Read(Read::GetChildren { path: path.clone(), watch: *watch, with_stat: *stat })
        }
        Ask::Stat(ReadArguments { path, watch, .. }) => {
            Request::Read(Read::Exists { path: path.clone(), watch: *watch })
        }
        Ask::GetAcl(ReadArguments { path, .. }) => {
            Request::Read(Read::GetAcl { path: path.clone() })
        }
        Ask::SetAcl { path, acl, version, .. } => {
            Request::SetAcl { path: path.clone(), acl: acl.clone(), version: *version }
        }
        Ask::AddAuth { scheme, credentials } => Request::Auth {
            scheme: scheme.clone(),
            credentials: Bytes::copy_from_slice(credentials.as_bytes()),
        },
        Ask::WhoAmI => Request::Read(Read::WhoAmI),
        Ask::Sync(path) => Request::Read(Read::Sync { path: path.clone() }),
        Ask::AddWatch { path, is_recursive } => {
            Request::Read(Read::AddWatch { path: path.clone(), is_recursive: *is_recursive })
        }
        Ask::RemoveWatches(path) => {
            Request::Read(Read::RemoveWatches { path: path.clone(), kind: WatcherKind::Any })
        }
        Ask::Ephemerals(prefix) => Request::Read(Read::GetEphemerals { prefix: prefix.clone() }),
        Ask::Count(path) => Request::Read(Read::GetAllChildrenNumber { path: path.clone() }),
        Ask::Close => Request::CloseSession,
        Ask::ListAll(_)
        | Ask::DeleteAll(_)
        | Ask::SetQuota { .. }
        | Ask::ListQuota(_)
        | Ask::DeleteQuota(_)
        | Ask::Monitor
        | Ask::Dump
        | Ask::Summary
        | Ask::Settings
        | Ask::Connect(_)
        | Ask::Call(_)
        | Ask::Vanish => return None,
    })
}

#[expect(clippy::wildcard_enum_match_arm, reason = "only these can be part of a multi")]
fn write(ask: &Ask) -> Option<Write> {
    Some(match ask {
        Ask::Create(create) => Write::Create { node: node(create), with_stat: create.ttl_ms > 0 },
        Ask::Set { path, data, version, .. } => {
            let data = Some(Bytes::copy_from_slice(data.as_bytes()));
            Write::SetData { path: path.clone(), data, version: *version }
        }
        Ask::Delete { path, version } => Write::Delete { path: path.clone(), version: *version },
        Ask::Check { path, version } => Write::Check { path: path.clone(), version: *version },
        _ => return None,
    })
}

/// Sets a znode's data. Creates the znode and its ancestors if they are missing.
fn set_or_create(path: &str, data: &str, set: Request) -> Step {
    let above = line(path).rev().skip(1).map(|parent| create(parent.to_owned(), None));
    let mut otherwise: Vec<Step> = above.collect();
    otherwise.reverse();
    // Another client may have created the znode first.
    let again = vec![Step::new(set.clone())];
    otherwise.push(Step { otherwise: again, ..create(path.to_owned(), Some(data.to_owned())) });
    Step { otherwise, ..Step::forgiving(set, Code::NoNode) }
}

/// Creates a node, unless it is there already.
fn create(path: String, data: Option<String>) -> Step {
    let create = Create { path, data, ..Create::default() };
    let write = Write::Create { node: node(&create), with_stat: false };
    Step::forgiving(Request::Write(write), Code::NodeExists)
}

fn node(create: &Create) -> CreateNode {
    let Create { path, data, acl, is_sequential, is_ephemeral, is_container, ttl_ms } = create;
    let mode = match (is_container, ttl_ms, is_ephemeral, is_sequential) {
        (true, ..) => CreateMode::Container,
        (_, 1.., _, false) => CreateMode::PersistentWithTtl { ttl_ms: *ttl_ms },
        (_, 1.., _, true) => CreateMode::PersistentSequentialWithTtl { ttl_ms: *ttl_ms },
        (_, _, true, true) => CreateMode::EphemeralSequential,
        (_, _, true, false) => CreateMode::Ephemeral,
        (_, _, false, true) => CreateMode::PersistentSequential,
        (_, _, false, false) => CreateMode::Persistent,
    };
    let data = data.as_ref().map(|data| Bytes::copy_from_slice(data.as_bytes()));
    let acl = if acl.is_empty() { vec![Acl::world(Acl::ALL)] } else { acl.clone() };
    CreateNode { path: path.clone(), data, acl, mode }
}

fn children(path: &str, watch: bool) -> Request {
    Request::Read(Read::GetChildren { path: path.to_owned(), watch, with_stat: false })
}

/// A znode that has been deleted in the meantime counts as having no children.
fn children_if_there(path: &str, watch: bool) -> Step {
    Step::forgiving(children(path, watch), Code::NoNode)
}

fn deletion(path: String) -> Write {
    Write::Delete { path, version: -1 }
}

// ---- quotas ----

const LIMITS: &str = "zookeeper_limits";
const STATS: &str = "zookeeper_stats";

fn quota_path(path: &str) -> String {
    format!("{}{}", ::zookeeper::tree::QUOTA, path.trim_end_matches('/'))
}

fn exists(path: String) -> Request {
    Request::Read(Read::Exists { path, watch: false })
}

fn data(path: &str) -> Request {
    Request::Read(Read::GetData { path: path.to_owned(), watch: false })
}

/// Runs `otherwise` if the znode does not exist.
fn if_absent(path: String, otherwise: Vec<Step>) -> Step {
    Step { otherwise, ..Step::forgiving(exists(path), Code::NoNode) }
}

/// The path and its ancestors, from the top down.
fn line(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    let ends = path.char_indices().skip(1).filter(|(_, char)| *char == '/').map(|(at, _)| at);
    let ends: Vec<usize> = ends.chain([path.len()]).collect();
    ends.into_iter().map(|end| &path[..end])
}

/// Follows `SetQuotaCommand.createQuota`: allows only one quota on any path from the root, and creates the quota's
/// znodes one by one. Other existing limits are kept.
fn set_quota(path: &str, limit: Limit, most: i64) -> Vec<Step> {
    let place = quota_path(path);
    let mut steps =
        vec![Step::requiring(exists(path.to_owned()), format!("{path} does not exist."))];
    steps.push(children_if_there(&place, false));
    let above = line(path).rev().skip(1);
    steps.extend(above.map(|parent| Step {
        refuses: Some(format!("{path} has a parent {parent} which has a quota")),
        ..Step::forgiving(exists(format!("{}/{LIMITS}", quota_path(parent))), Code::NoNode)
    }));
    steps.extend(line(path).map(quota_path).map(|part| {
        let create = create(part.clone(), None);
        if_absent(part, vec![create])
    }));
    let limits = format!("{place}/{LIMITS}");
    let stats = create(format!("{place}/{STATS}"), Some("count=0,bytes=0".to_owned()));
    let own = create(limits.clone(), Some(limit.set_in("", most)));
    steps.push(if_absent(limits, vec![own, stats]));
    steps
}

fn list_quota(path: &str) -> Vec<Step> {
    let place = quota_path(path);
    let missing = format!("absolute path is {place}/{LIMITS}\nquota for {path} does not exist.");
    let read = |name| Step::requiring(data(&format!("{place}/{name}")), missing.clone());
    vec![read(LIMITS), read(STATS)]
}

/// Follows `DelQuotaCommand.delQuota`: also deletes the ancestor znodes that only this quota needed.
fn delete_quota(path: &str) -> Vec<Step> {
    let place = quota_path(path);
    let limits = format!("{place}/{LIMITS}");
    let missing = format!("Quota does not exist for {path}");
    let nodes = [limits.clone(), format!("{place}/{STATS}")];
    let nodes = nodes.map(|path| Step::new(Request::Write(deletion(path))));
    let first = Step::requiring(exists(limits), missing);
    let last = Step::new(children(&place, false));
    [first].into_iter().chain(nodes).chain([last]).collect()
}
