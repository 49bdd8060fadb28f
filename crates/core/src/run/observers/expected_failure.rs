//! `expect_failure`: keeps the output of a step that must fail, and compares it with the reason.

use std::sync::{Arc, Mutex};

use banquet_system::Secrets;

use super::probe::pattern;
use crate::event::{Cause, Failure};
use crate::matrix::FailureReason;
use crate::run::mutex::locked;
use crate::verdict::rules::FailureOutput;

/// Bytes at the end of the output in which a reason is searched, and that the evidence keeps.
const SEARCHED_BYTES: usize = 1 << 20;
const EVIDENCE_BYTES: usize = 4 << 10;

/// Both output streams and the exit code of one attempt. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Captured(Arc<Mutex<FailureOutput>>);

impl Captured {
    pub fn add_line(&self, line: &str) {
        let text = &mut locked(&self.0).text;
        text.extend([line, "\n"]);
        if text.len() > 2 * SEARCHED_BYTES {
            *text = tail(text, SEARCHED_BYTES).to_owned();
        }
    }

    pub fn set_exit_code(&self, code: Option<i32>) {
        locked(&self.0).exit_code = code;
    }

    /// Takes over the output of a failed step inside of this block.
    pub fn absorb(&self, inner: &Self) {
        let inner = std::mem::take(&mut *locked(&inner.0));
        self.add_line(&inner.text);
        self.set_exit_code(inner.exit_code);
    }

    pub fn text(&self) -> String {
        tail(&locked(&self.0).text, SEARCHED_BYTES).to_owned()
    }

    pub fn summary(&self) -> FailureOutput {
        let output = locked(&self.0);
        FailureOutput {
            exit_code: output.exit_code,
            text: tail(&output.text, EVIDENCE_BYTES).to_owned(),
        }
    }

    /// Masks before it shortens, because the masker would not know a part of a secret.
    pub fn masked_summary(&self, secrets: &Secrets) -> FailureOutput {
        let output = locked(&self.0);
        FailureOutput {
            exit_code: output.exit_code,
            text: tail(&secrets.mask(&output.text), EVIDENCE_BYTES).to_owned(),
        }
    }

    /// Describes how the failure differs from `reason`, whose expressions are already replaced.
    pub fn find_mismatch(&self, reason: &FailureReason) -> Result<Option<String>, Failure> {
        let output = locked(&self.0);
        if let Some(wanted) = reason.exit_code.filter(|it| output.exit_code != Some(*it)) {
            return Ok(Some(match output.exit_code {
                Some(code) => format!("its exit code is {code}, not {wanted}"),
                None => format!("it has no exit code to compare with {wanted}"),
            }));
        }
        if let Some(wanted) = reason
            .contains
            .as_ref()
            .filter(|wanted| !output.text.contains(*wanted))
        {
            return Ok(Some(format!("its output does not contain {wanted:?}")));
        }
        let Some(wanted) = &reason.matches else {
            return Ok(None);
        };
        let regex = pattern(wanted)
            .map_err(|error| Failure::new(Cause::Config, format!("{wanted:?}: {error}")))?;
        Ok(
            (!regex.is_match(&output.text))
                .then(|| format!("its output does not match {wanted:?}")),
        )
    }
}

/// Says why `expect_failure` does not accept `failure`, and after a signal, what would.
pub(crate) fn explain_other_failure(failure: Failure, output: &Captured) -> Failure {
    const OTHER: &str =
        "`expect_failure` expects that the step itself says no, and this is another failure.";
    const SIGNALLED: i32 = 128;

    let code = failure.exit_code.or(locked(&output.0).exit_code);
    let is_signal = |code: &i32| (SIGNALLED + 1..=SIGNALLED + 64).contains(code);
    let Some(code) = code.filter(is_signal) else {
        return failure.hint(OTHER);
    };
    let signal = match code - SIGNALLED {
        9 => "SIGKILL".into(),
        15 => "SIGTERM, which the `timeout` of BusyBox sends".into(),
        number => format!("signal {number}"),
    };
    failure.hint(OTHER).hint(format!(
        "Exit code {code} stands for {signal}. If you expect that, write `expect_failure: {{exit_code: {code}}}`."
    ))
}

fn tail(text: &str, bytes: usize) -> &str {
    &text[text.ceil_char_boundary(text.len().saturating_sub(bytes))..]
}
