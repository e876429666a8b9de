//! Maps errors to gRPC statuses. Go clients compare both the code and the message.

use etcd::release::{Rule, Version};
use etcd::request::RequestError;
use sim::engine::ClientError;

use super::grpc::{Code, Status};
use crate::driver::RunEnded;

impl From<RequestError> for Status {
    fn from(error: RequestError) -> Status {
        Status::new(error.code(), error.to_string())
    }
}

impl From<ClientError> for Status {
    fn from(error: ClientError) -> Status {
        let code = match &error {
            ClientError::Etcd(error) => error.code(),
            ClientError::Canceled => Code::Cancelled,
            ClientError::Disconnected | ClientError::ConnectionLoss => Code::Unavailable,
        };
        Status::new(code, error.to_string())
    }
}

impl From<RunEnded> for Status {
    fn from(error: RunEnded) -> Status {
        Status::new(Code::Unavailable, error.to_string())
    }
}

/// Returns the status of an auth error for the maintenance calls that older releases answer with Go's own error.
pub(super) fn of_maintenance(
    error: &ClientError,
    method: &str,
    version: Version,
) -> Option<Status> {
    let ClientError::Etcd(RequestError::Auth(error)) = error else { return None };
    let call = method.strip_prefix("Maintenance/")?;
    let is_raw = matches!(call, "Defragment" | "Snapshot" | "Hash" | "HashKV")
        && !version.has(Rule::MAINTENANCE_ERRORS_HAVE_CODES);
    let text =
        error.to_string().replace("etcdserver:", "auth:").replace("name not found", "not found");
    is_raw.then(|| Status::new(Code::Unknown, text))
}

/// Returns the status that a release sends for a server's error.
pub(super) fn in_release(error: ClientError, version: Version) -> Status {
    let is_learner = error == ClientError::Etcd(RequestError::NotSupportedForLearner);
    let status = Status::from(error);
    if is_learner && version.has(Rule::LEARNER_FAILS_PRECONDITION) {
        return Status { code: Code::FailedPrecondition, ..status };
    }
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_have_the_codes_that_clients_of_go_compare() {
        let code = |error: RequestError| Status::from(error).code;
        assert_eq!(code(RequestError::Compacted), Code::OutOfRange);
        assert_eq!(code(RequestError::LeaseNotFound), Code::NotFound);
        assert_eq!(code(RequestError::EmptyKey), Code::InvalidArgument);
        assert_eq!(code(RequestError::NotLeader), Code::FailedPrecondition);
        assert_eq!(code(RequestError::TimeoutLeaderFailure), Code::Unavailable);
        assert_eq!(code(RequestError::Corrupt), Code::DataLoss);
        // etcd omits these errors from its table, so clients see UNKNOWN.
        assert_eq!(code(RequestError::MemberNotEnoughStarted), Code::Unknown);
        assert_eq!(code(RequestError::TooManyRequests), Code::Unknown);
    }
}
