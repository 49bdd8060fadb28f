//! Why a connection could not be made, and whether trying again may help.

use banquet_sdk::Error;

/// Whether the same attempt may succeed later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Retry {
    /// Never: the configuration or a host key is wrong.
    Never,
    /// The machine may still be booting.
    Booting,
    /// The server refuses the user; a fresh machine may still be setting up its keys.
    Refused,
    /// The host name does not resolve.
    Unresolved,
}

/// A failed attempt.
#[derive(Debug)]
pub(crate) struct Failure {
    pub retry: Retry,
    pub error: Error,
}

impl Failure {
    pub fn never(error: Error) -> Self {
        Self {
            retry: Retry::Never,
            error,
        }
    }

    pub fn again(error: Error) -> Self {
        Self {
            retry: Retry::Booting,
            error,
        }
    }

    pub fn refused(error: Error) -> Self {
        Self {
            retry: Retry::Refused,
            error,
        }
    }
}
