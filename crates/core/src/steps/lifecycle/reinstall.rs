//! `reinstall`.

use super::create::Create;
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Reinstall;

impl Declare for Reinstall {
    const FORM: Form = Form {
        meaning: "Installs the member's host again, so that it needs a new converge. Needs the \
                  driver `metal`. Every other key is a setting of the driver, such as `boot`.",
        example: "- {step: reinstall web1, boot: {append: release=2}}\n- converge web1\n- verify web1",
        plugins: &[Kind::Driver],
        group: "create",
        never_reused: Some("the driver has no snapshots"),
        installs_host: true,
        ..Form::new("reinstall MEMBERS")
    };

    fn read(_: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        Ok(Self)
    }
}

impl Describe for Reinstall {
    fn require(&self, requirements: &mut Requirements<'_>) {
        let Some((step, member)) = requirements.step.zip(requirements.member) else {
            return;
        };
        let driver = requirements.registry().builtin_driver(&member.driver.name);
        if driver.is_none_or(|it| it.installer().is_none()) {
            let hint = "Use the driver metal, or the steps `destroy` and `create`.";
            requirements.refuse_file(describe_refusal(step, member), hint);
        }
    }
}

#[async_trait]
impl Execute for Reinstall {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let machine = cx.machine()?;
        let result = machine
            .lifecycle()
            .replace_system(install(&machine, cx.step))
            .await;
        result.map_err(|failure| failure.of_driver(cx.step))
    }
}

async fn install(machine: &Machine<'_>, step: &Step) -> Result<(), Failure> {
    let (member, driver) = (machine.member, machine.driver()?);
    let installer = driver
        .installer()
        .ok_or_else(|| Failure::new(Cause::Config, describe_refusal(step, &member.instance)))?;
    // Whether it succeeds or not, the old system is lost.
    let mut state = member.state();
    state.set("last_action", Create::FORM.word);
    state.set("last_attempted_action", Reinstall::FORM.word);
    state.remove("host_name");
    let cx = machine.plugin_context(Kind::Driver, &state).await?;
    let failed = |error| Failure::driver(error, &cx);
    state.checkpoint().map_err(failed)?;
    member.connection.forget().await;
    let expand = |text: &str| machine.lifecycle().expand_install_file(text);
    let installed = installer.reinstall(&cx, &mut state, &expand).await;
    member.connection.forget_unless_opening();
    installed.map_err(failed)
}

fn describe_refusal(step: &Step, member: &Instance) -> String {
    format!(
        "{}: driver {} cannot reinstall",
        step.text, member.driver.name
    )
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn needs_a_driver_with_an_installer() {
        assert_refused("reinstall a", "driver dummy cannot reinstall");
    }
}
