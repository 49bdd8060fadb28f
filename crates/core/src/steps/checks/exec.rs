//! `exec`: a command on a member.

use std::collections::{BTreeMap, HashSet};
use std::sync::{Arc, Mutex};

use banquet_sdk::{Line, Output, Stream};
use banquet_sdk_tools::first_line;
use banquet_sdk_tools::process::Collect;
use banquet_sdk_tools::script::Host;
use banquet_sdk_tools::shell::stop_on_error_in_gate;
use banquet_sdk_tools::tool::shorten_line;

use super::command::{ENVIRONMENT, read_command, read_environment};
use super::forbidden::{Forbidden, Found, Search};
use super::http::pattern_of_step;
use crate::config::Value;
use crate::matrix::Expect;
use crate::step::*;

pub(crate) struct Exec {
    pub command: String,
    pub environment: BTreeMap<String, String>,
    pub expect: Expect,
    pub forbidden: Forbidden,
}

impl Declare for Exec {
    const FORM: Form = Form {
        meaning: "Runs a command on the member. Every other key is a setting of the \
                  transport for this step.",
        declared_keys: keys! {
            /// The command, for a shell of the member.
            command: Text;
            ENVIRONMENT;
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
            })]), default "0";
            TRANSPORT;
        },
        example: "- step: exec web1\n  command: uptime\n  expect: {exit_code: 0, matches: 'load average: \\d'}",
        needs: Some("command: COMMAND"),
        plugins: &[Kind::Transport],
        can_add_addresses: true,
        ..Form::check("exec MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let command = read_command(draft.word, fields)?;
        let environment = read_environment(fields);
        let (expect, forbidden) = read_expect(fields);
        Ok(Self {
            command,
            environment,
            expect,
            forbidden,
        })
    }
}

impl Describe for Exec {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(&self.command)
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        planned.describe_member(|_| self.command.clone())
    }

    fn expression_texts(&self) -> Vec<&str> {
        self.command().map(|it| it.texts()).unwrap_or_default()
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        let expected = self.expect.contains.iter().chain(&self.expect.matches);
        Some(UserCommand {
            environment: Some(&self.environment),
            expected: expected
                .chain(self.forbidden.texts())
                .map(String::as_str)
                .collect(),
            ..UserCommand::new(&self.command)
        })
    }

    fn has_expectation(&self) -> bool {
        self.expect != Expect::default() || self.forbidden != Forbidden::default()
    }

    fn review(&self, step: &Step, path: &[usize], _: &mut HashSet<String>) -> Option<WeakPass> {
        let expects_any_failure =
            step.options.expect_failure && step.options.failure_reason.is_none();
        let message = "`expect` beside `expect_failure: true` is not the reason of the failure: any failure passes";
        let help = "Write the reason as `expect_failure: {exit_code: …, contains: …}`, and remove `expect`.";
        (expects_any_failure && self.has_expectation())
            .then(|| WeakPass::new(WarningCode::IgnoredExpect, path, message.into(), help))
    }
}

#[async_trait]
impl Execute for Exec {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let scope = &cx.scope.for_check();
        let cx = cx.within(scope);
        let (machine, command) = (cx.machine()?, cx.expand_command(&self.command)?);
        // The command may outlast a member that the expectation names.
        let (contains, matches) = (
            self.expect.contains.as_ref().map(|it| cx.expand(it)),
            self.expect.matches.as_ref().map(|it| cx.expand(it)),
        );
        let mut context = machine.command_context().await?;
        for (name, value) in &self.environment {
            context.environment.insert(name.as_str(), cx.expand(value)?);
        }
        let connection = machine.connect().await?;
        let mut line = Host::instance(&context).prepare(&command)?;
        // `start` of a suite is not a check, and runs the same way in a gate.
        if !cx.is_start_command() {
            line = stop_on_error_in_gate(&line, context.shell(), &context.environment);
        }
        let output = KeptOutput {
            shown: context.output.clone(),
            kept: Collect::default(),
            search: Mutex::new(self.forbidden.start_search(cx)?),
        };
        let exec = banquet_sdk::Exec::new(line).env(&context.environment);
        let status = connection.exec(&exec, &output).await?;
        scope.capture(Some(status.0), "");
        scope.check_scripts()?;
        if status.0 != self.expect.exit_code {
            let message = format!("exit code {}, expected {}", status.0, self.expect.exit_code);
            let mut failure = mismatch(cx.step, &message)
                .with_verdict(status.is_own_code())
                .with_exit_code(Some(status.0));
            failure.hints.extend(
                first_line::on_machine(context.shell(), &command, &*connection, status).await,
            );
            return Err(failure);
        }
        if let Some(found) = locked(&output.search).finish() {
            return Err(forbidden_output(cx, &found));
        }
        check_output(
            cx.step,
            &output.kept.into_parts().0,
            contains.transpose()?,
            matches.transpose()?,
        )
    }
}

fn check_output(
    step: &Step,
    output: &str,
    contains: Option<String>,
    matches: Option<String>,
) -> Result<(), Failure> {
    if let Some(text) = contains
        && !output.contains(&text)
    {
        return Err(mismatch(
            step,
            &format!("standard output does not contain {text:?}"),
        ));
    }
    if let Some(pattern) = matches
        && !pattern_of_step(&pattern, step)?.is_match(output)
    {
        return Err(mismatch(
            step,
            &format!("standard output does not match {pattern:?}"),
        ));
    }
    Ok(())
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

fn read_expect(fields: &mut Fields<'_, '_>) -> (Expect, Forbidden) {
    let (mut expect, mut forbidden) = (Expect::default(), Forbidden::default());
    match fields.take("expect").map(|node| &node.value) {
        None => {}
        Some(Value::Scalar(_)) => expect.exit_code = fields.number("expect").unwrap_or_default(),
        Some(_) => {
            if let Some(mut inner) = fields.inner("expect") {
                expect.exit_code = inner.number("exit_code").unwrap_or_default();
                expect.contains = inner.text("contains");
                expect.matches = inner.pattern("matches");
                forbidden.not_contains = inner.text("not_contains");
                forbidden.not_matches = inner.pattern("not_matches");
                inner.finish("`expect`");
            }
        }
    }
    (expect, forbidden)
}

/// Shows what a command prints, and keeps the end of it for the expectation.
struct KeptOutput {
    shown: Arc<dyn Output>,
    kept: Collect,
    search: Mutex<Search>,
}

#[async_trait]
impl Output for KeptOutput {
    async fn line(&self, line: Line) {
        if line.stream == Stream::Out {
            locked(&self.search).add_line(&line.text);
        }
        self.kept.line(line.clone()).await;
        self.shown.line(line).await;
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn expect_beside_any_failure_is_a_weak_pass() {
        assert_planned(
            "{step: exec a, command: ls, expect: 2, expect_failure: true}",
            "warning[ignored-expect]",
        );
    }
}
