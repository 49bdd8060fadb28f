//! `upgrade`: moves members to a release of the project.

use std::collections::BTreeMap;
use std::time::Duration;

use banquet_sdk::releases::{COMMAND_VARIABLE, DeployOptions, Release, WORKING_TREE};

use crate::step::*;
use crate::steps::checks::run::{Run, read_release};
use crate::steps::faults::power::options::is_turned_off;

#[derive(Serialize)]
pub(crate) struct Upgrade {
    /// Empty for the working tree.
    to: Vec<String>,
    command: Option<String>,
    takes_dependencies: bool,
    waits: bool,
    job_delay: Option<Duration>,
    interruption: Option<Duration>,
}

impl Declare for Upgrade {
    const FORM: Form = Form {
        meaning: "Moves members to a release, and waits until they are `ready`. Services change as with \
                  `docker compose up`, and keep their data. Other members repeat their converges \
                  with the files of the release.",
        declared_keys: keys! {
            /// The release: a git ref, a directory, or variables as `NAME=VALUE`.
            to: RELEASE, default "the working tree";
            /// Whether the services and jobs in their `depends_on` move too.
            dependencies: Flag, default "true";
            /// With `false`, the step ends when they have started.
            wait: Flag, default "true";
            /// The jobs start when the services that do not wait for them are healthy, or else after this time.
            delay_jobs: DURATION;
            /// Kills each job after this time, then after twice that, and so on, until it ends by itself. Once it
            /// gets replies from another service, it is killed at each of these instead.
            interrupt_jobs: DURATION;
            /// The project's own command for the upgrade. It runs on the workstation, in the directory of the release.
            command: Text;
        },
        example: "- {step: upgrade web1, to: VERSION=2}\n- verify web1",
        syntax: Syntax::Groups(Sides::One),
        group: "converge",
        never_reused: Some("it reads the files of a release"),
        limits_itself: true,
        changes_release: true,
        accepts_requests: true,
        ..Form::new("upgrade MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let step = Self {
            to: read_release(fields, "to"),
            command: fields.command("command"),
            takes_dependencies: !is_turned_off(fields, "dependencies"),
            waits: !is_turned_off(fields, "wait"),
            job_delay: fields.span("delay_jobs"),
            interruption: fields.span("interrupt_jobs"),
        };
        if step.command.is_some() && (step.disturbs_jobs() || !step.waits) {
            return Err(incomplete(
                "`wait`, `delay_jobs` and `interrupt_jobs` have no effect on a `command`",
                "remove them, or the `command`",
            ));
        }
        Ok(step)
    }
}

impl Describe for Upgrade {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        if self.to.is_empty() {
            return String::new();
        }
        title.shorten(&format!("to {}", self.to.join(" ")))
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let members = planned.step.groups.concat().join(", ");
        let means = self
            .command
            .as_ref()
            .map(|command| format!(", with `{command}`"));
        let release = Release::describe_words(&self.to);
        vec![format!(
            "{members}: to {release}{}",
            means.unwrap_or_default()
        )]
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        self.command.as_deref().map(UserCommand::new)
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        requirements.require_release(&self.to);
        let Some((step, cluster)) = requirements.step.zip(requirements.cluster()) else {
            return;
        };
        let mut members = step.suites().filter_map(|suite| cluster.member(suite));
        if self.disturbs_jobs() && !members.any(|member| member.is_compose_service()) {
            requirements.refuse_file(
                format!("`{}`: only Compose services have jobs", step.text),
                "Remove `delay_jobs` and `interrupt_jobs`.",
            );
        }
    }
}

#[async_trait]
impl Execute for Upgrade {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let text = &cx.step.text;
        let planning = cx.cluster().plan_move(&self.to, self.takes_dependencies);
        let planned = cx.scope.limit(text, planning).await?;
        let Some(command) = &self.command else {
            let options = DeployOptions {
                waits: self.waits,
                job_delay: self.job_delay,
                interruption: self.interruption,
            };
            return cx.scope.limit(text, planned.perform(options)).await;
        };
        let release = planned.release();
        let name = Some(release.words.join(" ")).filter(|name| !name.is_empty());
        let variables = [
            ("KITCHEN_RELEASE", name.unwrap_or(WORKING_TREE.into())),
            ("KITCHEN_UPGRADE_MEMBERS", planned.list_suites().join(" ")),
            (COMMAND_VARIABLE, "1".into()),
        ];
        let run = Run {
            environment: BTreeMap::from(variables.map(|(name, value)| (name.into(), value))),
            command: borrow_script(command, release, cx),
            release: self.to.clone(),
            ..Run::default()
        };
        planned.hand_over(run.run(cx)).await
    }
}

impl Upgrade {
    fn disturbs_jobs(&self) -> bool {
        self.job_delay.is_some() || self.interruption.is_some()
    }
}

/// If the release lacks the script of `command`, that of the working tree must still deploy the release's files.
fn borrow_script(command: &str, release: &Release, cx: StepContext<'_>) -> String {
    let (script, arguments) = command.split_once(' ').unwrap_or((command, ""));
    let own = cx.workstation().project().root.join(script);
    if !script.contains('/') || !own.is_file() || release.root.join(script).exists() {
        return command.into();
    }
    format!("{} {arguments}", shell_words::quote(&own.to_string_lossy()))
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn plan_names_the_release() {
        assert_planned("upgrade a b", "a, b: to the working tree");
        assert_planned(
            "{rolling: {step: upgrade a, to: TAG=1.10}}",
            "a: to TAG=1.10",
        );
    }

    #[test]
    fn release_must_exist() {
        assert_refused("{step: upgrade a, to: ./missing}", "is not a directory");
    }

    #[test]
    fn jobs_need_compose_and_no_command() {
        assert_refused(
            "{step: upgrade a, delay_jobs: 1s}",
            "only Compose services have jobs",
        );
        assert_refused(
            "{step: upgrade a, command: x, wait: false}",
            "no effect on a `command`",
        );
    }
}
