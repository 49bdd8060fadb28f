//! `create`: the work of the driver, and the recovery of a machine that has come up broken.

use banquet_sdk::power_control::Switch;
use banquet_sdk::{Power, State, wording};
use serde_json::Value;

use crate::plan::{Subject, Task};
use crate::state::made_with;
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Create;

impl Declare for Create {
    const FORM: Form = Form {
        meaning: "Creates the member. If this is the first step of its suite, the member is not \
                  created with the rest of the cluster (scale-out). After a `destroy`, it is \
                  created again. All members then learn about it.",
        example: "- create web2\n- converge web2",
        doing: Some("Creating"),
        done: Some("created"),
        group: "create",
        limits_itself: true,
        adds_member: true,
        installs_host: true,
        shared_case: Some("create"),
        ..Form::new("create MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl Describe for Create {
    fn require(&self, requirements: &mut Requirements<'_>) {
        requirements.require_settings(Kind::Driver);
        // It can take minutes to create a machine that nobody can reach.
        if requirements.is_in_cluster()
            || requirements
                .member
                .is_some_and(|it| it.platform_type.os == "windows")
        {
            requirements.require_settings(Kind::Transport);
        }
    }
}

#[async_trait]
impl Execute for Create {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        cx.cluster()
            .add_member(cx.machine()?.lifecycle().run_with_hooks())
            .await
    }

    async fn perform(&self, machine: &Machine<'_>, state: &mut State) -> Result<(), Failure> {
        let recovery = read_recovery(machine.task())?;
        let mut retries = 0;
        loop {
            let Err(mut failure) = create(machine, state).await else {
                return Ok(());
            };
            if is_retryable(&failure) && recovery.recover.is_some() {
                match reboot(machine, state, failure).await {
                    Ok(()) => return Ok(()),
                    Err(again) => failure = again,
                }
            }
            if !is_retryable(&failure) || retries == recovery.retries {
                return Err(failure);
            }
            retries += 1;
            report_retry(machine, "made anew", failure).await;
            machine.lifecycle().remove_machine(state).await?;
        }
    }
}

/// The setting `create` of a multisuite.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(default)]
struct Recovery {
    /// How often a member that did not come up is created again.
    retries: u32,
    /// Tried before each of these retries, and before the final failure.
    recover: Option<Recover>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
enum Recover {
    Reboot,
}

fn is_retryable(failure: &Failure) -> bool {
    matches!(failure.cause, Cause::Infrastructure | Cause::Timeout)
}

fn read_recovery(task: &Task) -> Result<Recovery, Failure> {
    let settings = task.cluster.as_ref().map(|cluster| &cluster.settings);
    let Some(create) = settings.and_then(|section| section.values.get("create")) else {
        return Ok(Recovery::default());
    };
    banquet_sdk::lenient::from_value(Value::clone(create)).map_err(|error| {
        let place = settings.and_then(|it| it.origin("/create"));
        let place = place.map(|at| format!(" ({at})")).unwrap_or_default();
        Failure::new(
            Cause::Config,
            format!(
                "`create`{place}: {}",
                wording::serde_error(&error.to_string())
            ),
        )
        .hint("Write `create: {retries: 2, recover: reboot}`.")
    })
}

/// A member of a cluster must also be reachable.
async fn create(machine: &Machine<'_>, state: &mut State) -> Result<(), Failure> {
    let driver = machine.driver()?;
    let cx = machine.plugin_context(Kind::Driver, state).await?;
    machine.lifecycle().before_creation().await?;
    let is_service = machine.as_service().is_some();
    // A service that does not come up fails the test, as one that exits later does.
    let cause = if is_service {
        Cause::Verify
    } else {
        Cause::Infrastructure
    };
    let expand = |text: &str| machine.lifecycle().expand_install_file(text);
    let created = match (driver.installer(), driver.modules()) {
        (Some(installer), _) => installer.install(&cx, state, &expand).await,
        (None, Some(modules)) => {
            let together = Box::pin(machine.lifecycle().gather(&cx)).await;
            modules.create_together(&cx, state, &together).await
        }
        (None, None) => driver.create(&cx, state).await,
    };
    created.map_err(|error| Failure::plugin(cause, error, &cx, Kind::Driver))?;
    // A converge applies the new settings of services and modules.
    let keeps_settings = !is_service && driver.modules().is_none() && !machine.is_workstation();
    if keeps_settings && !machine.member.lives() {
        let digests = made_with::digests(&machine.member.instance, &cx.root);
        state.set(made_with::KEY, digests);
    }
    for (key, value) in state.values() {
        if let Some(value) = value.as_str() {
            cx.output.debug(|| format!("state {key}: {value}")).await;
        }
    }
    if is_service {
        machine.lifecycle().mark_service_new();
    } else if matches!(machine.task().subject, Subject::Cluster(_)) {
        // As in Test Kitchen, an instance outside of clusters connects when an action needs it.
        machine.connect_with(state).await?;
    }
    Ok(())
}

async fn reboot(machine: &Machine<'_>, state: &mut State, failure: Failure) -> Result<(), Failure> {
    let driver = machine.driver()?;
    if !driver.can_switch(Switch::Plain(Power::Reboot)) {
        return Err(failure);
    }
    report_retry(machine, "rebooted", failure).await;
    let cx = machine.plugin_context(Kind::Driver, state).await?;
    let rebooted = driver
        .switch(&cx, state, Switch::Plain(Power::Reboot))
        .await;
    rebooted.map_err(|error| Failure::driver(error, &cx))?;
    create(machine, state).await
}

async fn report_retry(machine: &Machine<'_>, remedy: &str, failure: Failure) {
    let event = |place| EventKind::ActionRetried {
        place,
        action: machine.work.action.form.word.into(),
        remedy: remedy.into(),
        failure,
    };
    machine.report().send(event).await;
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn members_cannot_be_chosen_at_run_time() {
        assert_refused("'create any:*'", "needs its members before");
    }
}
