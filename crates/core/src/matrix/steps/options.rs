//! What every step and block may have.

use crate::config::key::{Key, PLATFORM_FILTER, key, key_names, keys};
use crate::matrix::model::options::{FailureReason, Repeat, StepOptions};
use crate::matrix::values::acceptance::read_accepted_codes;
use crate::matrix::values::fields::{Fields, Incomplete, incomplete};

/// The key of a map that is a single step.
pub(crate) const STEP_KEY: Key = key! {
    /// The step as a line: an action and what it concerns (`converge web`, `run`, `sleep 5s`). Keys
    /// beside it that are not listed are settings of the plugin that the action uses.
    step: Text
};

/// Options of every step and block. Add new ones at the end.
pub(crate) const OPTION_KEYS: &[Key] = keys! {
    /// A label for reports, `--from` and `--until`. A verify step uses the test directory with this
    /// name, if it has tests.
    name: Text;
    /// Time limit for one attempt.
    timeout: DURATION, default "`step_timeout` of `kitchen`, otherwise none; wait: 60s; approve: 1h";
    /// Number of further attempts after a failure. A step that passes on a later attempt is flaky.
    retries: Count, default "0";
    /// Pause before each further attempt.
    retry_wait: DURATION, default "0";
    /// Number of rounds. Every round must pass.
    repeat: Count, default "1";
    /// Stops at the first round that fails. It needs `repeat` or `timeout`, and passes if no round
    /// fails.
    until: Word("failure");
    /// A failure is only a warning.
    allow_failure: Flag, default "false";
    /// The step must fail. A map gives the reason, and a number the exit code.
    expect_failure: Either(&[Flag, Integer, Object(keys! {
        /// The exit code of its command.
        exit_code: Integer;
        /// Text in its standard output or standard error.
        contains: TEXT_OR_NUMBER;
        /// A regular expression that matches its standard output or standard error.
        matches: Text;
    })]), default "false";
    /// With `--reuse`, a later run can go on after this step.
    checkpoint: Flag, default "false";
    /// `false`: with `--reuse`, this step and all after it still run.
    reuse: Flag, default "true";
    /// More files and directories on which the step depends, for `--reuse` and `kitchen watch`.
    reads: NAMES;
    /// Platforms that run it, or combinations such as `{client: debian-12}`.
    includes: PLATFORM_FILTER, default "all";
    /// Platforms or combinations that do not run it.
    excludes: PLATFORM_FILTER, default "none";
    /// Codes of the warnings about weak passes that are not reported for this step.
    accept_warnings: NAMES;
    /// `false`: `kitchen test --mutate` never leaves out this step, and does not expect it to fail.
    mutate: Flag, default "true";
};

/// Options of every step and block.
pub const OPTIONS: [&str; OPTION_KEYS.len()] = key_names(OPTION_KEYS);

/// Takes the options out of `fields`.
pub(super) fn options(fields: &mut Fields<'_, '_>) -> Result<StepOptions, Incomplete> {
    fields.declare(OPTION_KEYS);
    fields.take("includes");
    fields.take("excludes");
    let limit = fields.limit("timeout");
    let failure_reason = failure_reason(fields)?;
    let mut options = StepOptions {
        name: fields.text("name").map(|name| name.replace('\n', " ")),
        timeout: limit.as_ref().map(|limit| limit.length),
        limit,
        retries: fields.number("retries").unwrap_or_default(),
        retry_wait: fields.duration("retry_wait").unwrap_or_default(),
        allow_failure: fields.flag("allow_failure"),
        expect_failure: failure_reason.is_some() || fields.flag("expect_failure"),
        checkpoint: fields.flag("checkpoint"),
        always: fields.take("reuse").is_some() && !fields.flag("reuse"),
        reads: fields.texts("reads"),
        failure_reason,
        accepted_warnings: read_accepted_codes(fields),
        is_exempt_from_mutation: fields.take("mutate").is_some() && !fields.flag("mutate"),
        ..StepOptions::default()
    };
    if fields.take("retries").is_none() {
        fields.report_idle(
            "retry_wait",
            "without `retries`",
            "Add `retries: N`, or remove it.",
        );
    }
    options.repeat = repeat(fields, &options)?;
    Ok(options)
}

/// `expect_failure: {exit_code, contains, matches}`; `None` for `true` and `false`.
fn failure_reason(fields: &mut Fields<'_, '_>) -> Result<Option<FailureReason>, Incomplete> {
    let node = fields.take("expect_failure");
    if node.is_some_and(|node| node.to_json().as_u64().is_some_and(|code| code > 0)) {
        return Ok(Some(FailureReason {
            exit_code: fields.number("expect_failure"),
            ..FailureReason::default()
        }));
    }
    let is_map = node.is_some_and(|node| node.as_map().is_some());
    let Some(mut inner) = is_map.then(|| fields.inner("expect_failure")).flatten() else {
        return Ok(None);
    };
    let reason = FailureReason {
        exit_code: inner.number("exit_code"),
        contains: inner.text("contains"),
        matches: inner.pattern("matches"),
    };
    inner.finish("`expect_failure`");
    if reason == FailureReason::default() {
        return Err(incomplete(
            "`expect_failure` has no reason",
            "give `exit_code`, `contains` or `matches`, or write `expect_failure: true`",
        ));
    }
    Ok(Some(reason))
}

fn repeat(
    fields: &mut Fields<'_, '_>,
    options: &StepOptions,
) -> Result<Option<Repeat>, Incomplete> {
    let times: Option<u32> = fields.number("repeat");
    let until = fields.text("until");
    match (until.as_deref(), times) {
        (Some("failure"), None) if options.timeout.is_none() => Err(incomplete(
            "`until: failure` may never end",
            "give `repeat: ROUNDS` or `timeout: DURATION` as well; passing until then is passing",
        )),
        (Some("failure"), _) => Ok(Some(Repeat {
            times,
            until_failure: true,
        })),
        (Some(other), _) => Err(incomplete(
            format!("`until` must be `failure`, and is `{other}`"),
            "to try again until the step passes, use `retries`. `until: failure` repeats it while it passes",
        )),
        (None, Some(0)) => Err(incomplete(
            "`repeat` must be 1 or more, and is 0",
            "write `repeat: ROUNDS`",
        )),
        (None, Some(_)) => Ok(Some(Repeat {
            times,
            until_failure: false,
        })),
        (None, None) => Ok(None),
    }
}
