//! Serves `Downgrade`, which etcd has since 3.5. A downgrade can be validated and canceled, but not started, because all
//! servers of a simulated cluster run the same release.
//!
//! Source: etcd release-3.6, `server/etcdserver/v3_server.go`.

use bytes::Bytes;
use etcd::proto::calls::HashKvRequest;
use etcd::release::{Rule, Version};

use super::grpc::{Code, Status};
use super::messages::{DowngradeRequest, DowngradeResponse};
use super::queue::{encoded, read};
use super::{ask, current_status, health, internal_call, settings};
use crate::client::Client;

const VALIDATE: i32 = 0;
const ENABLE: i32 = 1;
const CANCEL: i32 = 2;

pub(super) async fn answer(client: &Client, message: Bytes) -> Result<Bytes, Status> {
    let DowngradeRequest { action, version: target } = read(message)?;
    // A hash of no revisions needs the same permission, and has no effect.
    let nothing = encoded(&HashKvRequest { revision: -1 });
    ask(client, None, internal_call("Maintenance/HashKV", nothing)).await?;
    health::can_read(client, false, None).await?;
    let own = settings(client).version;
    let names_minor = own.has(Rule::DOWNGRADE_NAMES_MINOR);
    match action {
        VALIDATE => validate(own, &target)?,
        ENABLE => {
            validate(own, &target)?;
            return Err(Status::new(
                Code::Unimplemented,
                "a simulated cluster cannot be downgraded",
            ));
        }
        CANCEL if names_minor => {}
        CANCEL => {
            return Err(Status::new(
                Code::FailedPrecondition,
                "etcdserver: no inflight downgrade job",
            ));
        }
        _ => return Err(Status::new(Code::Unknown, "etcdserver: unknown method")),
    }
    let version =
        if names_minor { format!("3.{}", own.minor) } else { own.of_cluster().to_string() };
    Ok(encoded(&DowngradeResponse { header: Some(current_status(client)?.header.into()), version }))
}

/// The target must be the previous minor version, with or without a patch.
fn validate(own: Version, target: &str) -> Result<(), Status> {
    let invalid = |text| Err(Status::new(Code::InvalidArgument, format!("etcdserver: {text}")));
    let release = target.split(['-', '+']).next().unwrap_or_default();
    let numbers: Option<Vec<u64>> = release.split('.').map(|number| number.parse().ok()).collect();
    match numbers.as_deref() {
        Some(&[3, minor] | &[3, minor, _]) if minor == u64::from(own.minor - 1) => Ok(()),
        Some([_, _] | [_, _, _]) => invalid("invalid downgrade target version"),
        _ => invalid("wrong downgrade target version format"),
    }
}
