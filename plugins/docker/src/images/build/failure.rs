//! Classifies the text with which an engine reports a failed build.

use banquet_sdk::{Error, ErrorKind};

use crate::engine::client::Engine;
use crate::images::prepare::SCRIPT_NAME;

pub struct BuildError {
    pub error: Error,
    /// Whether the script of `prepare` failed, so that the image may still work without it.
    pub is_in_preparation: bool,
}

impl<E: Into<Error>> From<E> for BuildError {
    fn from(error: E) -> Self {
        Self {
            error: error.into(),
            is_in_preparation: false,
        }
    }
}

/// A wrong Dockerfile is an error of the configuration, which a build server must not retry.
pub fn classify(
    engine: &Engine,
    error: bollard::errors::Error,
    saw_network_error: bool,
) -> BuildError {
    let mut error = engine.error("build the image", error);
    if !saw_network_error && is_wrong_dockerfile(&error.message) {
        error.kind = ErrorKind::Config;
    }
    if error.message.contains("no active session") {
        error.kind = ErrorKind::Config;
        error = error.hint(
            "The kitchen gives BuildKit no secrets, ssh agent or credentials. If an image is \
             missing, pull it first. Otherwise run `docker build` yourself, and name its result in `image`.",
        );
    }
    // Engines quote the instruction that failed.
    let is_in_preparation = error.message.contains(SCRIPT_NAME);
    BuildError {
        error,
        is_in_preparation,
    }
}

/// Whether the engine's message about a build blames an instruction of the Dockerfile.
fn is_wrong_dockerfile(message: &str) -> bool {
    const SIGNS: [&str; 16] = [
        "returned a non-zero code",
        "did not complete successfully",
        "parse error",
        "unknown instruction",
        "no build stage",
        "file not found in build context",
        "no source files were specified",
        "building at step",
        "executor failed running",
        "failed to compute cache key",
        "failed to calculate checksum",
        "target stage",
        "failed to process \"",
        "circular dependency",
        "unsupported mount type",
        "invalid chmod",
    ];
    let message = message.to_lowercase();
    SIGNS.iter().any(|sign| message.contains(sign)) && !is_network_error(&message)
}

/// Whether a line of a build's output reports a problem that a second build may not have.
pub fn is_network_error(line: &str) -> bool {
    const SIGNS: [&str; 11] = [
        "temporary failure",
        "could not resolve",
        "could not connect",
        "failed to fetch",
        "failed to download",
        "timed out",
        "connection reset",
        "network is unreachable",
        "service unavailable",
        "too many requests",
        "no space left on device",
    ];
    let line = line.to_lowercase();
    SIGNS.iter().any(|sign| line.contains(sign))
}
