//! `run`: a command on the workstation.

use std::collections::{BTreeMap, HashSet};

use banquet_sdk::releases::Release;
use banquet_sdk::{ExitStatus, Output, Stdin};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::shell::script::Host;
use banquet_sdk_tools::shell::{first_line, stop_locally_on_error};
use banquet_sdk_tools::tool::Watch;
use banquet_system::process;

use super::command::{ENVIRONMENT, read_command, read_environment};
use super::expectation::{EXPECT, Expect, ExpectedOutput, list_texts, read_expect, review_expect};
use super::reports::Reports;
use crate::step::*;

#[derive(Default, Serialize)]
pub(crate) struct Run {
    pub command: String,
    pub environment: BTreeMap<String, String>,
    pub cwd: Option<String>,
    pub reports: Reports,
    /// Empty for the working tree.
    pub release: Vec<String>,
    pub expect: Option<Expect>,
}

/// The words of the release at `key`.
pub(crate) fn read_release(fields: &mut Fields<'_, '_>, key: &'static str) -> Vec<String> {
    Release::normalize_words(fields.texts(key).unwrap_or_default())
}

impl Declare for Run {
    const FORM: Form = Form {
        meaning: "Runs a command on the workstation, which reaches the members. It must exit with 0, unless `expect` says otherwise.",
        declared_keys: keys! {
            /// The command, for a shell.
            command: Text;
            /// Directory of the command, relative to the project.
            cwd: Text, default "the project";
            /// The release whose directory and variables the command gets, in place of the project's.
            release: RELEASE, default "the working tree";
            ENVIRONMENT;
            EXPECT;
            /// JUnit reports that the command writes, relative to its directory. The kitchen removes old
            /// ones first, and reports each test in them.
            junit: NAMES;
            /// Whether the command prints TAP. The kitchen then reports each test in it.
            tap: Flag, default "false";
        },
        example: "- step: run\n  command: curl --fail http://{{peers.web1.ports.8080}}/",
        needs: Some("command: COMMAND"),
        limits_itself: true,
        changes_workstation: true,
        accepts_requests: true,
        ..Form::check("run")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let rest = draft.operand;
        if !rest.is_empty() {
            return Err(incomplete(
                format!("`run` acts on the workstation, and `{rest}` is no option of it"),
                "write `- step: run` and `command: …` below it. For a command on a member, write `- step: exec SUITE`",
            ));
        }
        Ok(Self {
            command: read_command(draft.word, fields)?,
            cwd: fields.text("cwd"),
            environment: read_environment(fields),
            reports: Reports {
                junit: fields.texts("junit").unwrap_or_default(),
                tap: fields.flag("tap"),
            },
            release: read_release(fields, "release"),
            expect: Some(read_expect(fields)).filter(|expect| *expect != Expect::default()),
        })
    }
}

impl Describe for Run {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(&self.command)
    }

    fn plan_lines(&self, _: &PlannedStep<'_>) -> Vec<String> {
        vec![format!("workstation: {}", self.command)]
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        requirements.require_release(&self.release);
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        Some(UserCommand {
            environment: Some(&self.environment),
            cwd: self.cwd.as_deref(),
            expected: self.expect.iter().flat_map(list_texts).collect(),
            ..UserCommand::new(&self.command)
        })
    }

    fn has_expectation(&self) -> bool {
        self.expect.is_some()
    }

    fn review(&self, step: &Step, path: &[usize], _: &mut HashSet<String>) -> Option<WeakPass> {
        review_expect(step, path).filter(|_| self.has_expectation())
    }
}

#[async_trait]
impl Execute for Run {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let run = |scope: Scope| async move {
            let scope = scope.for_check();
            scope
                .limit(&cx.step.text, self.run_command(cx.within(&scope)))
                .await
        };
        cx.workstation().accept_requests(run).await
    }
}

impl Run {
    async fn run_command(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let workstation = cx.workstation();
        workstation.forget_checkpoints()?;
        let command = cx.expand_command(&self.command)?;
        let release = workstation.locate_command(&self.release, &command).await?;
        let result = self.run_in_release(cx, &command, &release).await;
        workstation.finish_command(&release, result).await
    }

    async fn run_in_release(
        &self,
        cx: StepContext<'_>,
        command: &str,
        release: &Release,
    ) -> Result<(), Failure> {
        let (scope, workstation) = (cx.scope, cx.workstation());
        let (variables, project) = (workstation.variables(), workstation.project());
        let reports = &self.reports;
        let directory = self
            .cwd
            .as_ref()
            .map_or_else(|| release.root.clone(), |cwd| release.root.join(cwd));
        let line = Host::workstation(&project.kitchen(), &directory).prepare(command)?;
        let line = stop_locally_on_error(&line, &variables);
        let mut process = process::unlisted_shell(&cx.dialer().local_prefix(scope).await?, &line);
        process.current_dir(&directory);
        process.envs(&variables);
        workstation.set_release_variables(release, &mut process);
        for (name, value) in &self.environment {
            process.env(name, cx.expand(value)?);
        }
        let output = cx.report().output();
        reports.remove_old(&directory)?;
        let watch: Watch<'_, String> = Watch::new(&output, cases::keep);
        let output: &dyn Output = if reports.tap { &watch } else { &output };
        let expected = self
            .expect
            .as_ref()
            .map(|expect| ExpectedOutput::new(cx, expect, output));
        let exit = match expected.transpose()? {
            Some(expected) => {
                let status = process::run(process, &Stdin::Empty, &expected).await;
                let status = status.map_err(|error| Failure::of(Cause::Verify, error))?;
                scope.capture(Some(status.0), "");
                expected
                    .check_exit(cx.step, status)
                    .and_then(|()| expected.check_output(cx))
            }
            None => process::run(process, &Stdin::Empty, output)
                .await
                .and_then(|status| {
                    scope.capture(Some(status.0), "");
                    let ended = status.into_result(&format!("`{command}`"));
                    let why = || first_line::of_command(command, &directory, status);
                    ended.map_err(|error| error.with_hints(why()))
                })
                .map_err(|error| {
                    let code = error.exit_code.map(ExitStatus);
                    let ended = code.is_some_and(banquet_sdk::ExitStatus::is_own_code);
                    Failure::of(Cause::Verify, error).with_verdict(ended)
                }),
        };
        reports.judge(cx, &directory, watch.seen(), exit).await?;
        scope.check_scripts()
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn takes_no_member() {
        assert_refused("{step: run a, command: ls}", "acts on the workstation");
    }
}
