//! Transaction type names, as ZooKeeper prints them (`Request.op2String`).

use super::{Txn, number};

impl Txn {
    /// Returns the name of the transaction type.
    pub fn name(&self) -> &'static str {
        match self.kind() {
            number::CREATE => "create",
            number::DELETE => "delete",
            number::SET_DATA => "setData",
            number::SET_ACL => "setACL",
            number::CHECK => "check",
            number::MULTI => "multi",
            number::CREATE2 => "create2",
            number::RECONFIG => "reconfig",
            number::CREATE_CONTAINER => "createContainer",
            number::DELETE_CONTAINER => "deleteContainer",
            number::CREATE_TTL => "createTTL",
            number::CREATE_SESSION => "createSession",
            number::CLOSE_SESSION => "closeSession",
            _ => "error",
        }
    }
}
