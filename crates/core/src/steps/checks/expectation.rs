//! `expect`, which says what must come of the command of `exec` or `run`.

use std::sync::Mutex;

use banquet_sdk::{ExitStatus, Line, Output, Stream};
use banquet_sdk_tools::tool::shorten_line;
use banquet_system::process::Collect;

use super::forbidden::{Forbidden, Found, Search};
use super::http::pattern_of_step;
use crate::config::Value;
use crate::step::*;

pub(super) const EXPECT: Key = key! {
    /// The expected result. A number is an exit code.
    expect: Either(&[Integer, Object(keys! {
        /// The exit code.
        exit_code: Integer, default "0";
        /// Text in the standard output.
        contains: TEXT_OR_NUMBER;
        /// A regular expression that matches the standard output.
        matches: Text;
        /// Text that is nowhere in the standard output.
        not_contains: TEXT_OR_NUMBER;
        /// A regular expression that matches nowhere in the standard output.
        not_matches: Text;
    })]), default "0"
};

/// The key `expect`: the exit code and the output that a command must have.
#[derive(Default, PartialEq, Serialize)]
pub(crate) struct Expect {
    /// The exit code with which the command must end.
    pub exit_code: i32,
    /// Standard output contains this; may hold expressions.
    pub contains: Option<String>,
    /// Standard output matches this regular expression.
    pub matches: Option<String>,
    #[serde(flatten)]
    pub forbidden: Forbidden,
}

pub(super) fn read_expect(fields: &mut Fields<'_, '_>) -> Expect {
    let mut expect = Expect::default();
    match fields.take("expect").map(|node| &node.value) {
        None => {}
        Some(Value::Scalar(_)) => expect.exit_code = fields.number("expect").unwrap_or_default(),
        Some(_) => {
            if let Some(mut inner) = fields.inner("expect") {
                expect.exit_code = inner.number("exit_code").unwrap_or_default();
                expect.contains = inner.text("contains");
                expect.matches = inner.pattern("matches");
                expect.forbidden.not_contains = inner.text("not_contains");
                expect.forbidden.not_matches = inner.pattern("not_matches");
                inner.finish("`expect`");
            }
        }
    }
    expect
}

/// The texts that can have expressions.
pub(super) fn list_texts(expect: &Expect) -> Vec<&str> {
    let expected = expect.contains.iter().chain(&expect.matches);
    expected
        .chain(expect.forbidden.texts())
        .map(String::as_str)
        .collect()
}

/// The warning for an `expect` on `step`, if any failure passes there.
pub(super) fn review_expect(step: &Step, path: &[usize]) -> Option<WeakPass> {
    let expects_any_failure = step.options.expect_failure && step.options.failure_reason.is_none();
    let message = "`expect` beside `expect_failure: true` is not the reason of the failure: any failure passes";
    let help =
        "Write the reason as `expect_failure: {exit_code: …, contains: …}`, and remove `expect`.";
    expects_any_failure
        .then(|| WeakPass::new(WarningCode::IgnoredExpect, path, message.into(), help))
}

/// Shows what a command prints, and keeps the end of it for the expectation.
pub(super) struct ExpectedOutput<'a> {
    shown: &'a dyn Output,
    kept: Collect,
    search: Mutex<Search>,
    exit_code: i32,
    contains: Option<Result<String, Failure>>,
    matches: Option<Result<String, Failure>>,
}

impl<'a> ExpectedOutput<'a> {
    /// Call it before the command, which may outlast a member that the expectation names.
    pub fn new(
        cx: StepContext<'_>,
        expect: &Expect,
        shown: &'a dyn Output,
    ) -> Result<Self, Failure> {
        Ok(Self {
            shown,
            kept: Collect::default(),
            search: Mutex::new(expect.forbidden.start_search(cx)?),
            exit_code: expect.exit_code,
            contains: expect.contains.as_ref().map(|text| cx.expand(text)),
            matches: expect.matches.as_ref().map(|text| cx.expand(text)),
        })
    }

    pub fn check_exit(&self, step: &Step, status: ExitStatus) -> Result<(), Failure> {
        if status.0 == self.exit_code {
            return Ok(());
        }
        let message = format!("exit code {}, expected {}", status.0, self.exit_code);
        Err(mismatch(step, &message)
            .with_verdict(status.is_own_code())
            .with_exit_code(Some(status.0)))
    }

    pub fn check_output(self, cx: StepContext<'_>) -> Result<(), Failure> {
        if let Some(found) = locked(&self.search).finish() {
            return Err(forbidden_output(cx, &found));
        }
        let output = self.kept.into_parts().0;
        let emptiness = if output.trim().is_empty() {
            ": it is empty"
        } else {
            ""
        };
        if let Some(text) = self.contains.transpose()?
            && !output.contains(&text)
        {
            let message = format!("standard output does not contain {text:?}{emptiness}");
            return Err(mismatch(cx.step, &message));
        }
        if let Some(pattern) = self.matches.transpose()?
            && !pattern_of_step(&pattern, cx.step)?.is_match(&output)
        {
            let message = format!("standard output does not match {pattern:?}{emptiness}");
            return Err(mismatch(cx.step, &message));
        }
        Ok(())
    }
}

#[async_trait]
impl Output for ExpectedOutput<'_> {
    async fn line(&self, line: Line) {
        if line.stream == Stream::Out {
            locked(&self.search).add_line(&line.text);
        }
        self.kept.line(line.clone()).await;
        self.shown.line(line).await;
    }
}

fn forbidden_output(cx: StepContext<'_>, found: &Found) -> Failure {
    // Masked first, because the masker does not recognise a part of a secret.
    let line = cx.report().mask(&found.line);
    mismatch(
        cx.step,
        &format!(
            "standard output {}: {}",
            found.description,
            shorten_line(&line)
        ),
    )
}

fn mismatch(step: &Step, message: &str) -> Failure {
    Failure::verdict(Cause::Verify, format!("{}: {message}", step.text))
}
