//! Checks of the workstation: before a run for `kitchen doctor`, and during one for broken infrastructure.

use banquet_sdk::{Context, Error, Finding, Result};

use crate::images::sources::Sources;
use crate::machine::accelerator;
use crate::machine::record::Record;
use crate::programs::Programs;
use crate::settings::Settings;
use crate::store::files::{check_free_space, read_json};
use crate::store::members::{Member, RECORD, root};

pub async fn examine(cx: &Context) -> Vec<Finding> {
    let checking = async {
        let settings = Settings::of(cx)?;
        let programs = Programs::find(cx, &settings, settings.architecture(cx))?;
        programs.check_version().await?;
        let sources = Sources::of(cx, &settings)?;
        sources.check_files()?;
        if sources.needs_installed_firmware() {
            programs.find_uefi()?;
        }
        check_free_space(&root(cx))?;
        match accelerator::choose(cx, &settings).obstacle {
            Some(obstacle) => Err(Error::machine(format!(
                "machines are emulated, which is slow: {obstacle}"
            ))
            .hint("`accelerator: tcg` accepts emulation. KVM needs access to /dev/kvm, and in a virtual machine nested virtualisation.")),
            None => Ok(()),
        }
    };
    checking
        .await
        .err()
        .map(Finding::from)
        .into_iter()
        .collect()
}

/// Fails if something outside of the kitchen and the guests has harmed the cluster of `member`.
pub async fn check_cluster(member: &Member) -> Result<()> {
    check_free_space(member.network())?;
    member.switch().finish_exit().await;
    for neighbour in member.neighbours() {
        let qemu = neighbour.qemu();
        qemu.finish_exit().await;
        if qemu.is_running() {
            if member.switch().has_crashed() {
                return Err(Error::machine("the switch of the cluster was killed")
                    .hint("`kitchen step CLUSTER 'start all'` starts it again."));
            }
            continue;
        }
        let errors = qemu.last_errors();
        let was_ended = qemu.was_killed();
        let record = read_json::<Record>(&neighbour.file(RECORD))?;
        if was_ended && record.is_some_and(|it| it.is_on && it.is_complete) {
            let name = neighbour
                .identity()
                .map(|it| it.instance)
                .unwrap_or_default();
            let reason = if errors.is_empty() {
                "it was killed"
            } else {
                &errors
            };
            return Err(Error::machine(format!("QEMU of {name} has ended without a step: {reason}"))
                .hint("The workstation may have run out of memory, or was restarted. `kitchen destroy` removes the rest."));
        }
    }
    Ok(())
}
