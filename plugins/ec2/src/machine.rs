//! A machine as EC2 reports it: found by id or by tags, waited for, removed.

use std::sync::OnceLock;
use std::time::Instant;

use aws_sdk_ec2::types::{Filter, Instance, InstanceStateName};
use banquet_network::addresses;
use banquet_sdk::{Context, Error, Result, State, Status};
use banquet_sdk_tools::provider::cloud;
use base64::Engine;
use base64::prelude::BASE64_STANDARD as BASE64;

use crate::client::Account;
use crate::errors::{Cause, Refusal};
use crate::settings::Settings;
use crate::tags::Owner;
use crate::values::Interface;

/// State key: what the machine is asked for with, noted before the call and struck out after it.
pub const TOKEN: &str = "ec2_client_token";

/// State key, as kitchen-ec2's.
pub const ID: &str = "server_id";

/// The machine `id`; none where EC2 does not know it.
pub async fn find(account: &Account, id: &str) -> Result<Option<Instance>> {
    let asked = account.client.describe_instances().instance_ids(id).send();
    match asked.await.map_err(Refusal::from) {
        Ok(answer) => {
            let all = answer.reservations.unwrap_or_default().into_iter();
            Ok(all.flat_map(|it| it.instances.unwrap_or_default()).next())
        }
        Err(refusal) if refusal.cause() == Cause::Absent => Ok(None),
        Err(refusal) => Err(account.error("look at the machine", &refusal)),
    }
}

/// All machines that pass these filters and are not gone.
pub async fn list(account: &Account, filters: Vec<Filter>) -> Result<Vec<Instance>> {
    let request = account.client.describe_instances();
    let mut pages = request
        .set_filters(Some(filters))
        .into_paginator()
        .items()
        .send();
    let mut found = Vec::new();
    while let Some(reservation) = pages.next().await {
        let reservation = reservation.map_err(account.doing("list the machines"))?;
        found.extend(reservation.instances.unwrap_or_default());
    }
    Ok(found)
}

/// The word for what a machine does.
pub fn state_of(machine: &Instance) -> InstanceStateName {
    let state = machine.state().and_then(|state| state.name());
    state.cloned().unwrap_or(InstanceStateName::Pending)
}

/// Whether it is there, or will be.
pub fn is_alive(machine: &Instance) -> bool {
    !matches!(
        state_of(machine),
        InstanceStateName::Terminated | InstanceStateName::ShuttingDown
    )
}

/// In the contract's words.
pub fn status(machine: &Instance) -> Status {
    match state_of(machine) {
        InstanceStateName::Terminated | InstanceStateName::ShuttingDown => Status::Absent,
        InstanceStateName::Stopped | InstanceStateName::Stopping => Status::Stopped,
        _ => Status::Running,
    }
}

/// Waits until the machine is in state `wanted`, and has an address if that is running. One that
/// dies meanwhile is the error, with what it said.
pub async fn until(
    account: &Account,
    cx: &Context,
    settings: &Settings,
    id: &str,
    wanted: InstanceStateName,
) -> Result<Instance> {
    let doing = format!("waiting for machine {id} to be {wanted}");
    // For a moment after a start, EC2 may still report the machine as stopped.
    let first_seen_stopped = OnceLock::new();
    let stays_stopped = || {
        let seen_before = first_seen_stopped.get().map(Instant::elapsed);
        first_seen_stopped.get_or_init(Instant::now);
        let limit = settings.consistency_wait.0.min(settings.patience() / 2);
        seen_before.is_some_and(|it| it >= limit)
    };
    let probe = || async {
        // EC2 may not know its own machine for a moment.
        let Some(machine) = find(account, id).await? else {
            return Ok(None);
        };
        let state = state_of(&machine);
        let addressed = wanted != InstanceStateName::Running || address(&machine, None).is_some();
        if state == wanted {
            return Ok(addressed.then_some(machine));
        }
        let dead = !is_alive(&machine)
            || (wanted == InstanceStateName::Running
                && state == InstanceStateName::Stopped
                && stays_stopped());
        if dead {
            Err(died(&machine, id))
        } else {
            Ok(None)
        }
    };
    let found = cx.poll(
        &doing,
        settings.retryable_sleep.0,
        settings.patience(),
        probe,
    );
    let found = found.await;
    if wanted == InstanceStateName::Running && found.is_err() && !cx.cancel.is_cancelled() {
        show_console(account, cx, id).await;
    }
    found
}

fn died(machine: &Instance, id: &str) -> Error {
    let reason = machine.state_reason();
    let code = reason.and_then(|it| it.code()).unwrap_or_default();
    let why = reason.and_then(|it| it.message()).unwrap_or_default();
    let why = match (why, code) {
        ("", "") => "EC2 gives no reason".into(),
        ("", code) => code.to_owned(),
        (why, code) if why.starts_with(code) => why.to_owned(),
        (why, code) => format!("{why} ({code})"),
    };
    let state = state_of(machine);
    let error = Error::machine(format!("start machine {id}: it is {state}: {why}"));
    match code {
        code if code.contains("Capacity") || code.contains("Spot") => {
            error.hint("Try later, or list several values for `instance_type` and `subnet_id`.")
        }
        code if code.contains("Volume") => {
            error.hint("Check the quota of volumes, and the key that they are encrypted with.")
        }
        _ => error.hint("The image or the user data may switch the machine off."),
    }
}

/// What a machine that did not start has printed, as far as EC2 reports.
async fn show_console(account: &Account, cx: &Context, id: &str) {
    let asked = account.client.get_console_output().instance_id(id).send();
    let Ok(answer) = asked.await else { return };
    let text = answer.output().unwrap_or_default();
    let text = BASE64.decode(text).unwrap_or_default();
    cloud::show_console(cx, id, &String::from_utf8_lossy(&text)).await;
}

/// Where the kitchen connects: what the section wants, else the first that there is.
pub fn address(machine: &Instance, interface: Option<Interface>) -> Option<&str> {
    let of = |interface| match interface {
        Interface::Dns => machine.public_dns_name(),
        Interface::Public => machine.public_ip_address(),
        Interface::Private => machine.private_ip_address(),
        Interface::PrivateDns => machine.private_dns_name(),
        Interface::Id => machine.instance_id(),
    };
    let usual = [Interface::Dns, Interface::Public, Interface::Private];
    let mut all = interface.into_iter().chain(usual);
    all.find_map(|interface| of(interface).filter(|it| !it.is_empty()))
        .or_else(|| machine.ipv6_address())
}

/// Writes down where the machine is. Public addresses change whenever it is started.
pub fn note_addresses(machine: &Instance, settings: &Settings, state: &mut State) -> Result<()> {
    let at = address(machine, settings.interface).unwrap_or_default();
    state.set("hostname", at);
    let peers = machine.private_ip_address().unwrap_or(at);
    state.set("address", peers);
    state.set(addresses::STATE_KEY, public_addresses(machine));
    state.checkpoint()
}

/// EC2 translates these addresses, so the machine's own kernel does not list them.
fn public_addresses(machine: &Instance) -> Vec<&str> {
    let interfaces = machine.network_interfaces().iter();
    let mut all: Vec<&str> = interfaces
        .flat_map(|interface| interface.private_ip_addresses().iter())
        .filter_map(|address| address.association()?.public_ip())
        .chain(machine.public_ip_address())
        .collect();
    all.sort_unstable();
    all.dedup();
    all
}

/// Removes the machines that `list` finds, until it finds none. EC2 may list a machine that it is
/// still making, and say of it that there is none to remove.
pub async fn remove<L>(
    account: &Account,
    cx: &Context,
    settings: &Settings,
    list: impl FnMut() -> L,
) -> Result<()>
where
    L: Future<Output = Result<Vec<String>>>,
{
    let remove = |id: String| async move {
        let asked = account.client.terminate_instances().instance_ids(&id);
        match asked.send().await.map_err(Refusal::from) {
            Err(refusal) if refusal.cause() == Cause::Absent => return Ok(()),
            asked => asked.map_err(|refusal| account.error("remove the machine", &refusal))?,
        };
        let gone = || async {
            Ok(unless_gone(find(account, &id).await?)
                .is_none()
                .then_some(()))
        };
        let (interval, limit) = (settings.retryable_sleep.0, settings.patience());
        let doing = format!("removing machine {id}");
        cx.poll(&doing, interval, limit, gone).await
    };
    let removing = |id| cx.note(format!("removing machine {id}"));
    let limit = settings.patience();
    banquet_sdk_tools::provider::removal::remove_listed(
        cx, "machines", limit, list, remove, removing,
    )
    .await
}

/// Removes the machine `id`, which is known to be ours.
pub async fn remove_one(
    account: &Account,
    cx: &Context,
    settings: &Settings,
    id: &str,
) -> Result<()> {
    let list = || async {
        let found = unless_gone(find(account, id).await?);
        Ok(found.into_iter().collect())
    };
    remove(account, cx, settings, list).await
}

/// Removes all machines that bear the instance's tags. Where a request may have been cut off, EC2
/// gets a moment to report it.
pub async fn remove_all(
    account: &Account,
    cx: &Context,
    settings: &Settings,
    owner: &Owner,
    state: &State,
) -> Result<()> {
    let tagged = || async {
        let found = list(account, owner.machines()).await?.into_iter();
        Ok::<_, Error>(
            found
                .filter_map(|it| unless_gone(Some(it)))
                .collect::<Vec<_>>(),
        )
    };
    if is_unheard_of(account, cx, owner, state).await? {
        let any = || async { Ok(tagged().await?.pop()) };
        cloud::appears(cx, settings.consistency_wait.0, any).await?;
    }
    remove(account, cx, settings, tagged).await
}

/// Whether there may be a machine that EC2 does not report yet. Says so where the one that the
/// state names is somebody else's.
async fn is_unheard_of(
    account: &Account,
    cx: &Context,
    owner: &Owner,
    state: &State,
) -> Result<bool> {
    let was_cut_off = cx.after_crash || state.str(TOKEN).is_some();
    let Some(id) = state.str(ID) else {
        return Ok(was_cut_off);
    };
    match find(account, id).await? {
        Some(machine) if !owner.owns(machine.tags()) => {
            let text = format!("machine {id} does not bear this instance's tags: it is left alone");
            cx.note(text).await;
            Ok(was_cut_off)
        }
        Some(_) => Ok(was_cut_off),
        // An address is noted once the machine runs.
        None => Ok(was_cut_off || state.str("hostname").is_none()),
    }
}

/// The id of a machine that is there in whatever state.
fn unless_gone(machine: Option<Instance>) -> Option<String> {
    let there = machine.filter(|it| state_of(it) != InstanceStateName::Terminated);
    there?.instance_id
}

#[cfg(test)]
mod tests {
    use aws_sdk_ec2::types::{InstanceState, StateReason};

    use super::*;

    fn machine() -> aws_sdk_ec2::types::builders::InstanceBuilder {
        Instance::builder()
            .instance_id("i-1")
            .public_dns_name("")
            .public_ip_address("203.0.113.1")
            .private_ip_address("10.0.0.1")
            .private_dns_name("ip-10-0-0-1.ec2.internal")
    }

    #[test]
    fn the_first_address_that_there_is() {
        let named = machine().public_dns_name("ec2.example").build();
        assert_eq!(address(&named, None), Some("ec2.example"));
        let machine = machine().build();
        for (interface, at) in [
            (None, "203.0.113.1"),
            (Some(Interface::Dns), "203.0.113.1"),
            (Some(Interface::Private), "10.0.0.1"),
            (Some(Interface::PrivateDns), "ip-10-0-0-1.ec2.internal"),
            (Some(Interface::Id), "i-1"),
        ] {
            assert_eq!(address(&machine, interface), Some(at), "{interface:?}");
        }
        assert_eq!(address(&Instance::builder().build(), None), None);
    }

    #[test]
    fn why_a_machine_died_is_said_once() {
        let died_of = |code: &str, message: &str| {
            let state = InstanceState::builder().name(InstanceStateName::Terminated);
            let reason = StateReason::builder().code(code).message(message);
            let machine = machine().state(state.build()).state_reason(reason.build());
            died(&machine.build(), "i-1")
        };
        let code = "Client.VolumeLimitExceeded";
        let error = died_of(code, "Client.VolumeLimitExceeded: too many");
        assert_eq!(
            error.message,
            "start machine i-1: it is terminated: Client.VolumeLimitExceeded: too many"
        );
        assert!(error.hints[0].contains("quota"));
        let error = died_of("Server.SpotInstanceTermination", "taken back");
        assert!(
            error
                .message
                .ends_with("taken back (Server.SpotInstanceTermination)")
        );
    }
}
