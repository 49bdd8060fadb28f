//! Tries a sandbox for `kitchen doctor`, and reports its limits.

use std::sync::Arc;

use banquet_sdk::{Context, Driver, Finding, Result, State};

use super::client::Helper;
use super::limits::{self, Limits};
use super::restriction;
use crate::Config;
use crate::labels::new_id;

/// Makes an instance and removes it again: what fails is what is wrong.
pub async fn diagnose(driver: &dyn Driver, helper: &Helper, cx: &Context) -> Result<Vec<Finding>> {
    let mut trial = cx.clone();
    trial.identity.cluster = None;
    trial.identity.instance = format!("doctor-{}", new_id());
    trial.section = Arc::default();
    let mut state = State::in_memory();
    let made = driver.create(&trial, &mut state).await;
    let limits = Limits::from_state(&state);
    driver.destroy(&trial, &mut state).await?;
    let Err(error) = made else {
        return Ok(report_limits(cx, limits).await);
    };
    let advice = error
        .hints
        .into_iter()
        .chain(restriction::needed_profile(helper, cx).await);
    Ok(vec![Finding {
        message: error.message,
        advice: Vec::from_iter(advice).join("\n"),
    }])
}

/// Says which users a sandbox has. Only a `rootfs` that it cannot change is a problem.
async fn report_limits(cx: &Context, limits: Option<Limits>) -> Vec<Finding> {
    let Some(limits) = limits else {
        cx.note("The sandbox is created by root, and has all users.")
            .await;
        return Vec::new();
    };
    cx.note(limits.describe_users()).await;
    let rootfs = cx.config::<Config>().ok().map(|it| it.rootfs);
    let rootfs = rootfs.filter(|it| it != "host").map(|it| cx.root.join(it));
    Vec::from_iter(rootfs.and_then(|it| limits::check_rootfs(&it)))
}
