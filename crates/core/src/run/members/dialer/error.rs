//! Tells a closed port from a broken transport.

use banquet_sdk::{Error, ErrorKind};

use crate::event::Failure;

/// Why there is no stream to the member's port.
#[derive(Debug)]
pub(crate) enum DialError {
    /// The member does not accept connections on the port.
    Closed,
    /// The transport or the engine failed, so the state of the port is unknown.
    Broken(Failure),
}

/// Whether an error of `Connection::dial` is about the transport, and says nothing about the port.
pub(super) fn is_transport_failure(error: &Error) -> bool {
    match error.kind {
        ErrorKind::Timeout => false,
        ErrorKind::Machine => error.lost,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classification_ignores_the_message() {
        for message in ["open port 80 of helper-1", "Connection refused"] {
            assert!(!is_transport_failure(&Error::machine(message)));
            assert!(is_transport_failure(&Error::lost(message)));
            assert!(is_transport_failure(&Error::unsupported(message)));
        }
    }
}
