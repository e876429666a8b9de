//! Users and roles, of which there are none yet: what a server answers that has authentication off.

use bytes::Bytes;
use etcd::request::Reply;
use prost::Message as _;

use super::messages::HeaderResponse;
use super::{ask, asks, status};
use crate::connection::Client;
use crate::grpc::{Code, Status};

pub(super) async fn answer(client: &Client, method: &str) -> Result<Bytes, Status> {
    let words = match method {
        "AuthDisable" | "AuthStatus" | "UserList" | "RoleList" => return header(client).await,
        "Authenticate" => "authentication is not enabled",
        "AuthEnable" => "root user does not exist",
        "UserGet" | "UserDelete" | "UserChangePassword" | "UserGrantRole" | "UserRevokeRole" => {
            "user name not found"
        }
        "RoleGet" | "RoleDelete" | "RoleGrantPermission" | "RoleRevokePermission" => {
            "role name not found"
        }
        _ => {
            let words = format!("{method}: simulated servers have no users and roles yet");
            return Err(Status::new(Code::Unimplemented, words));
        }
    };
    Err(status::of(&format!("etcdserver: {words}")))
}

/// An answer without anything but its header.
async fn header(client: &Client) -> Result<Bytes, Status> {
    let reply = ask(client, None, asks("Maintenance/Status", Bytes::new())).await?;
    let header = if let Reply::Status(status) = reply { Some(status.header.into()) } else { None };
    Ok(HeaderResponse { header }.encode_to_vec().into())
}
