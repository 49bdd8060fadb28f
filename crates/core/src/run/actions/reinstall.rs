//! The step `reinstall`.

use super::install::expand;
use crate::event::{Cause, Failure};
use crate::matrix::{ActionKind, Kind, Step};
use crate::run::engine::context::context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::fault::rejoin_after_reinstall;

pub(super) async fn reinstall(job: &Job<'_>, step: &Step, scope: &Scope) -> Result<(), Failure> {
    let member = job.of_step(step)?;
    let driver = job.driver_of(member)?;
    let installer = driver.as_installer().ok_or_else(|| {
        let message = format!(
            "{}: driver {} cannot reinstall",
            step.text, member.instance.driver.name
        );
        Failure::new(Cause::Config, message)
    })?;
    let work = Work::step(step, &member.instance, job.task);
    let busy = job.exclude_actions(member).await;
    // Whether it succeeds or not, the old system is lost.
    let mut state = member.state();
    state.set("last_action", ActionKind::Create.word());
    state.set("last_attempted_action", ActionKind::Reinstall.word());
    state.remove("host_name");
    let cx = context(job, &work, Kind::Driver, &state, scope).await?;
    let failed = |error| Failure::driver(error, &cx);
    state.checkpoint().map_err(failed)?;
    member.connection.forget().await;
    let expand = |text: &str| expand(job, &member.instance, text);
    let installed = installer.reinstall(&cx, &mut state, &expand).await;
    member.connection.forget_unless_opening();
    installed.map_err(failed)?;
    drop(busy);
    rejoin_after_reinstall(job, member, scope).await
}
