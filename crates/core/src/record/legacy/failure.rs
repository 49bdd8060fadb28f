//! Reads a stored failure. Releases up to 0.3.0 wrote no `kind`, so their messages tell it.

use serde::{Deserialize, Deserializer};

use crate::event::{Cause, Failure, FailureKind};

#[derive(Deserialize)]
struct StoredFailure {
    cause: Cause,
    kind: Option<FailureKind>,
    message: String,
    #[serde(default)]
    hints: Vec<String>,
    #[serde(default)]
    verdict: bool,
    exit_code: Option<i32>,
}

impl<'de> Deserialize<'de> for Failure {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stored = StoredFailure::deserialize(deserializer)?;
        Ok(Self {
            cause: stored.cause,
            kind: stored.kind.unwrap_or_else(|| infer_kind(&stored.message)),
            message: stored.message,
            hints: stored.hints,
            verdict: stored.verdict,
            exit_code: stored.exit_code,
        })
    }
}

fn infer_kind(message: &str) -> FailureKind {
    if message.starts_with("a gate allows no weak or flaky pass, and this one has") {
        FailureKind::Gate
    } else if message.starts_with("all steps passed, but") {
        FailureKind::Warning
    } else if message.contains("the kitchen itself stood still for") {
        FailureKind::Stalled
    } else if message.contains("failed for another reason than expected") {
        FailureKind::OtherReason
    } else {
        FailureKind::Ordinary
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn missing_kind_comes_from_the_message() {
        for (message, kind) in [
            (
                "a gate allows no weak or flaky pass, and this one has 2 warnings",
                FailureKind::Gate,
            ),
            ("all steps passed, but db went down", FailureKind::Warning),
            (
                "the kitchen itself stood still for 3s, so this proves nothing: no answer",
                FailureKind::Stalled,
            ),
            (
                "verify db failed for another reason than expected: its exit code is 1, not 2",
                FailureKind::OtherReason,
            ),
            ("exit code 1: all steps passed, but", FailureKind::Ordinary),
        ] {
            let stored = json!({"cause": "verify", "message": message});
            let failure: Failure = serde_json::from_value(stored).unwrap();
            assert_eq!(failure.kind, kind, "{message}");
        }
    }

    #[test]
    fn stored_kind_wins_over_the_message() {
        let failure = Failure::verdict(Cause::Verify, "all steps passed, but the log is empty")
            .with_exit_code(Some(3))
            .hint("Read the log.");
        let stored = serde_json::to_value(&failure).unwrap();
        assert_eq!(serde_json::from_value::<Failure>(stored).unwrap(), failure);
    }
}
