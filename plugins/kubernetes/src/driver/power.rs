//! Switches a member. Kubernetes cannot stop a pod and keep its disk, so a script inside ends or
//! freezes the processes. With a claim, the pod itself is deleted and created again.

use banquet_sdk::{Context, Error, Power, Result, State};
use banquet_sdk_tools::shell::single_quote;
use banquet_system::process::Collect;

use super::member::Member;
use super::settings::Settings;
use super::{create, manifest, remove};
use crate::pod::{OFF, PAUSED, Phase, Pod};

/// Why members with these settings cannot be switched so.
pub fn lacks(cx: &Context, settings: &Settings, power: Power) -> Option<Error> {
    let ends_processes = matches!(power, Power::Stop | Power::Kill | Power::Reboot);
    let is_inside = power == Power::Pause || (ends_processes && settings.claim.is_none());
    let reason = if is_inside && manifest::has_sidecars(&manifest::planned(cx).ok()?) {
        "the other containers of the pod would go on"
    } else if is_inside && ends_processes && settings.boots() {
        "a pod whose systemd ends loses its disk"
    } else {
        return None;
    };
    Some(Error::unsupported(reason).hint(
        "Use a fault with `process`. With `keep` and `claim`, `kill`, `stop` and `reboot` replace the whole pod.",
    ))
}

pub async fn switch(member: &Member<'_>, state: &mut State, power: Power) -> Result<()> {
    if let Some(error) = lacks(member.cx, &member.settings, power) {
        return Err(error);
    }
    if matches!(power, Power::Pause | Power::Resume) || !member.has_claim(state).await? {
        let pod = Pod::noted(&member.api, state).ok_or_else(Pod::missing)?;
        return inside(member, &pod, power).await;
    }
    let found = member.pod(state).await?;
    let running = found.filter(|(pod, found)| matches!(pod.phase(Some(found)), Phase::Running));
    match (running, power) {
        (Some((pod, _)), Power::Start) => return inside(member, &pod, power).await,
        (Some((pod, _)), Power::Kill) => inside(member, &pod, power).await?,
        (Some((pod, _)), _) => shut_down(member, &pod).await?,
        (None, _) => {}
    }
    remove::pods(member, state).await?;
    if matches!(power, Power::Start | Power::Reboot) {
        create::create(member, state).await?;
    }
    Ok(())
}

async fn shut_down(member: &Member<'_>, pod: &Pod) -> Result<()> {
    let asked = inside(member, pod, Power::Stop).await;
    if !member.settings.boots() {
        return asked;
    }
    // systemd can be faster than the answer.
    asked.or_else(|error| if error.lost { Ok(()) } else { Err(error) })?;
    let ends = pod
        .watch(None)
        .until(|it| !matches!(pod.phase(it), Phase::Running));
    member
        .in_time(format!("shutting {} down", pod.object), ends)
        .await
        .map(drop)
}

/// Runs a function of `power.sh`.
async fn inside(member: &Member<'_>, pod: &Pod, power: Power) -> Result<()> {
    let settings = &member.settings;
    let code = format!(
        "off={OFF} paused={PAUSED} boots={} run_command={}\n{}is_alone && power_{}",
        if settings.boots() { "yes" } else { "" },
        single_quote(settings.run_command.as_deref().unwrap_or_default()),
        include_str!("power.sh"),
        format!("{power:?}").to_lowercase(),
    );
    let (connection, said) = (member.connection(pod), Collect::default());
    let status = member
        .in_time(
            format!("switching {}", pod.object),
            connection.run_code(&code, &said),
        )
        .await?;
    let (out, err) = said.into_parts();
    if !status.success() {
        let cause = Some(err.trim()).filter(|it| !it.is_empty());
        return Err(
            Error::machine(cause.unwrap_or("a process does not obey its signal"))
                .while_doing(&pod.object),
        );
    }
    if out.contains("audible") && settings.claim.is_none() {
        let note = "the address still answers, and refuses connections: silence needs `cap_add: NET_ADMIN` and nft or iptables";
        member.cx.note(note).await;
    }
    Ok(())
}
