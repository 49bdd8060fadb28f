//! `exec`: a command on a member.

use std::collections::{BTreeMap, HashSet};

use banquet_sdk_tools::shell::script::Host;
use banquet_sdk_tools::shell::{first_line, stop_on_error, stop_on_error_or_false};

use super::command::{ENVIRONMENT, read_command, read_environment};
use super::expectation::{EXPECT, Expect, ExpectedOutput, list_texts, read_expect, review_expect};
use crate::step::*;

#[derive(Default, Serialize)]
pub(crate) struct Exec {
    pub command: String,
    pub environment: BTreeMap<String, String>,
    pub expect: Expect,
}

impl Declare for Exec {
    const FORM: Form = Form {
        meaning: "Runs a command on the member. Every other key is a setting of the \
                  transport for this step.",
        declared_keys: keys! {
            /// The command, for a shell of the member.
            command: Text;
            ENVIRONMENT;
            EXPECT;
            TRANSPORT;
        },
        example: "- step: exec web1\n  command: uptime\n  expect: {exit_code: 0, matches: 'load average: \\d'}",
        needs: Some("command: COMMAND"),
        plugins: &[Kind::Transport],
        can_add_addresses: true,
        ..Form::check("exec MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self {
            command: read_command(draft.word, fields)?,
            environment: read_environment(fields),
            expect: read_expect(fields),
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

    fn command(&self) -> Option<UserCommand<'_>> {
        Some(UserCommand {
            environment: Some(&self.environment),
            expected: list_texts(&self.expect),
            ..UserCommand::new(&self.command)
        })
    }

    fn has_expectation(&self) -> bool {
        self.expect != Expect::default()
    }

    fn review(&self, step: &Step, path: &[usize], _: &mut HashSet<String>) -> Option<WeakPass> {
        review_expect(step, path).filter(|_| self.has_expectation())
    }
}

#[async_trait]
impl Execute for Exec {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let scope = &cx.scope.for_check();
        let cx = cx.within(scope);
        let (machine, command) = (cx.machine()?, cx.expand_command(&self.command)?);
        let mut context = machine.command_context().await?;
        for (name, value) in &self.environment {
            context.environment.insert(name.as_str(), cx.expand(value)?);
        }
        let connection = machine.connect().await?;
        let mut line = Host::instance(&context).prepare(&command)?;
        // `start` of a suite is not a check, and runs as it is.
        if !cx.is_start_command() {
            let make_strict = if self.has_expectation() {
                stop_on_error
            } else {
                stop_on_error_or_false
            };
            line = make_strict(&line, context.shell(), &context.environment);
        }
        let output = ExpectedOutput::new(cx, &self.expect, &*context.output)?;
        let exec = banquet_sdk::Exec::new(line).env(&context.environment);
        let status = connection.exec(&exec, &output).await?;
        scope.capture(Some(status.0), "");
        scope.check_scripts()?;
        if let Err(failure) = output.check_exit(cx.step, status) {
            let why = first_line::on_machine(context.shell(), &command, &*connection, status).await;
            return Err(failure.with_hints(why));
        }
        output.check_output(cx)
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
