//! Decides whether a run may contain a credential or a Kubernetes Secret. `serve` then prints its link only on request.
//!
//! The input is the scenario that the link would contain, so it does not matter whether a line came from a client, the
//! control port or a file.
//!
//! | engine | credentials |
//! |---|---|
//! | etcd | passwords, password hashes and tokens |
//! | ZooKeeper | `addauth`, password hashes in ACLs, `superDigest`, and undecoded frames such as SASL's |
//!
//! A user name is not a credential. Neither is the password of a ZooKeeper session, which anyone can compute from the
//! session ID. A password in an ordinary value or in prose is not recognized.

use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::request::{CompareTarget, Operation, Request as EtcdRequest, Txn};
use etcd_datadir::masking::may_be_secret;
use kubernetes::decode::{DecodeError, decode_metadata};
use prost::Message as _;
use sim::engine::etcd::Command as EtcdCommand;
use sim::engine::zookeeper::Ask;
use sim::engine::{Command, Settings};
use sim::scenario::{
    Action, ClientCall, ClusterSpec, Expected, Received, Scenario, Statement, Write, parse_command,
};
use zookeeper::Acl;
use zookeeper::request::{Request as ZookeeperRequest, Write as ZookeeperWrite};
use zookeeper::server::ClientMessage;

/// The ACL schemes whose ID is only a name. A `digest` ID has a password hash, and an `auth` ID often has a password.
const NAMING_SCHEMES: [&str; 4] = ["world", "ip", "x509", "sasl"];

/// Whether any line of a scenario may contain a credential or a Kubernetes Secret.
pub(super) fn in_scenario(scenario: &Scenario) -> bool {
    let cluster = &scenario.cluster;
    matches!(&cluster.engine, Settings::Zookeeper(settings) if settings.super_digest.is_some())
        || scenario.lines.iter().any(|line| in_statement(&line.statement, cluster))
}

fn in_statement(statement: &Statement, cluster: &ClusterSpec) -> bool {
    match statement {
        Statement::At(_, action) => in_action(action, cluster),
        Statement::Say(_, cue, _) => cue.when.iter().any(|when| in_condition(&when.what, cluster)),
        Statement::AtEnd(expectation) => in_condition(&expectation.what, cluster),
        // A link has no commented-out command.
        Statement::Comment(_) | Statement::End(_) => false,
    }
}

fn in_action(action: &Action, cluster: &ClusterSpec) -> bool {
    match action {
        Action::Client(action) => in_command(&action.command),
        Action::External(action) => {
            matches!(&action.does, ClientCall::Ask { command, .. } if in_command(command))
        }
        Action::Expect(expectation) => in_condition(&expectation.what, cluster),
        Action::Load(_) | Action::Fault(_) | Action::Bug(_) | Action::Host(_) => false,
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other conditions have no value")]
fn in_condition(condition: &Expected, cluster: &ClusterSpec) -> bool {
    match condition {
        Expected::Value { key, value }
        | Expected::Holds { key, value, .. }
        | Expected::Watch(Received::Put { key, value })
        | Expected::WriteStored(_, Write { key, value })
        | Expected::WriteCommitted(_, Write { key, value }) => in_value(key, value),
        // If the command names the key of a Secret, the response may be its value.
        Expected::Answer { command, text } => {
            let action = parse_command(command, cluster.context());
            in_value(command, text) || action.is_ok_and(|action| in_action(&action, cluster))
        }
        _ => false,
    }
}

fn in_command(command: &Command) -> bool {
    match command {
        Command::Etcd(command) => in_etcd_command(command),
        Command::Zookeeper(command) => in_zookeeper_command(&command.ask),
    }
}

/// Whether a stored value may be a Kubernetes Secret.
fn in_value(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> bool {
    may_be_secret(key.as_ref(), value.as_ref())
        || match decode_metadata(value.as_ref()) {
            Ok(object) => object.is_secret(),
            // The kind of such an object is unknown.
            Err(DecodeError::Encrypted(_) | DecodeError::TooLarge | DecodeError::TooDeep) => true,
            Err(_) => false,
        }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other requests have no value or password")]
fn in_etcd_command(command: &EtcdCommand) -> bool {
    // The Common Name of a certificate is stored in place of the token.
    if let EtcdCommand::Call(call) = command
        && !call.token().is_empty()
        && call.common_name().is_none()
    {
        return true;
    }
    sim::engine::etcd::call(command).is_some_and(|request| match request {
        EtcdRequest::Put(put) => in_value(put.key, put.value),
        EtcdRequest::Txn(txn) => in_txn(&txn),
        EtcdRequest::Auth(encoded) => {
            has_password(InternalRaftRequest::decode(encoded).expect("the call has decoded it"))
        }
        _ => false,
    })
}

/// The protobuf decoder limits how deep transactions nest.
fn in_txn(txn: &Txn) -> bool {
    let in_compares = txn.compares.iter().any(|compare| {
        matches!(&compare.target, CompareTarget::Value(value) if in_value(&compare.key, value))
    });
    in_compares
        || txn.success.iter().chain(&txn.failure).any(|operation| match operation {
            Operation::Put(put) => in_value(&put.key, &put.value),
            Operation::Txn(nested) => in_txn(nested),
            Operation::Range(_) | Operation::DeleteRange(_) => false,
        })
}

fn has_password(request: InternalRaftRequest) -> bool {
    let fields = [
        request.authenticate.map(|login| [login.password, login.simple_token]),
        request.auth_user_add.map(|user| [user.password, user.hashed_password]),
        request.auth_user_change_password.map(|user| [user.password, user.hashed_password]),
    ];
    fields.iter().flatten().flatten().any(|field| !field.is_empty())
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands have no data or ACL")]
fn in_zookeeper_command(ask: &Ask) -> bool {
    match ask {
        Ask::AddAuth { .. } => true,
        Ask::Create(create) => {
            in_acl(&create.acl) || create.data.iter().any(|data| in_value(&create.path, data))
        }
        Ask::Set { path, data, .. } => in_value(path, data),
        Ask::SetAcl { acl, .. } => in_acl(acl),
        Ask::Multi(asks) => asks.iter().any(in_zookeeper_command),
        Ask::Call(call) => in_zookeeper_frame(call.message()),
        _ => false,
    }
}

fn in_zookeeper_frame(message: &ClientMessage) -> bool {
    match message {
        ClientMessage::Request { request, .. } => match request {
            ZookeeperRequest::Auth { .. } => true,
            ZookeeperRequest::Write(write) => in_zookeeper_write(write),
            ZookeeperRequest::Multi(writes) => writes.iter().any(in_zookeeper_write),
            ZookeeperRequest::SetAcl { acl, .. } => in_acl(acl),
            ZookeeperRequest::Read(_)
            | ZookeeperRequest::CloseSession
            | ZookeeperRequest::Reconfig(_) => false,
        },
        // The link has the frame's bytes, although the server has not decoded them.
        ClientMessage::Unknown { .. } | ClientMessage::Invalid { .. } => true,
        ClientMessage::Connect(_) | ClientMessage::Ping | ClientMessage::Close => false,
    }
}

fn in_zookeeper_write(write: &ZookeeperWrite) -> bool {
    match write {
        ZookeeperWrite::Create { node, .. } => {
            in_acl(&node.acl) || node.data.iter().any(|data| in_value(&node.path, data))
        }
        ZookeeperWrite::SetData { path, data, .. } => data.iter().any(|data| in_value(path, data)),
        ZookeeperWrite::Delete { .. } | ZookeeperWrite::Check { .. } => false,
    }
}

fn in_acl(acl: &[Acl]) -> bool {
    acl.iter().any(|entry| !entry.id.is_empty() && !NAMING_SCHEMES.contains(&entry.scheme.as_str()))
}
