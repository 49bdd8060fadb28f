//! Disturbs incoming packets without netem: starts, replaces and ends the packet holders of a machine.
//!
//! A holder is the process of `holder` in banquet-helper. A machine has one for each distinct disturbance.
//! `table` sends packets to them, `record` keeps them in the machine's state, and `trial` tests the
//! workstation's kernel. The driver only supplies a [`Launcher`].

mod record;
pub(super) mod table;
#[cfg(target_os = "linux")]
mod trial;

use std::io;
use std::time::Duration;

use banquet_sdk::link_control::Interfaces;
use banquet_sdk::{Error, Result, State, async_trait};
use tokio::time::{Instant, sleep};

use super::kernel;
use super::rules::{Rule, needs_holders};
use crate::monitor::Stack;
pub use record::{Holder, STATE_KEY, list_active};
pub use table::is_bound;
#[cfg(target_os = "linux")]
pub use trial::kernel_cannot_delay;

/// How long a holder may take to release its packets before it is killed.
const RELEASE_LIMIT: Duration = Duration::from_secs(30);
const RELEASE_INTERVAL: Duration = Duration::from_millis(5);
/// Far from the low numbers that programs choose for their own queues.
const FIRST_QUEUE: u16 = 0xba90;

/// Runs holders in the network namespace of one machine, and outside of its processes.
#[async_trait]
pub trait Launcher: Sync {
    /// A text that changes whenever the machine gets a new network namespace.
    fn boot_id(&self) -> String;

    /// Returns when the holder has bound its queue.
    async fn start(&self, holder: &Holder) -> Result<()>;

    /// Removes whatever is left of a holder, which may never have started.
    async fn remove(&self, holder: &Holder) -> Result<()>;
}

/// Like [`kernel::read_interfaces`], and also chooses between holders and netem.
pub async fn read_interfaces(stack: &dyn Stack) -> io::Result<Option<Interfaces>> {
    let Some(mut interfaces) = kernel::read_interfaces(stack).await? else {
        return Ok(None);
    };
    interfaces.prefers_disturbing_incoming =
        !interfaces.can_disturb_outgoing || table::is_supported(stack).await?;
    Ok(Some(interfaces))
}

/// Like [`kernel::apply`], and also replaces the rules that disturb incoming packets.
pub async fn apply(
    stack: &dyn Stack,
    launcher: &dyn Launcher,
    state: &mut State,
    rules: &[Rule],
) -> Result<bool> {
    // The filter's hooks come before the first packet is held, and go after the last one is released.
    if needs_holders(rules) {
        let had_filter = kernel::apply(stack, rules).await?;
        replace_holders(stack, launcher, state, rules).await?;
        Ok(had_filter)
    } else {
        replace_holders(stack, launcher, state, rules).await?;
        kernel::apply(stack, rules).await
    }
}

/// Sends nothing if there are neither old nor new holders.
async fn replace_holders(
    stack: &dyn Stack,
    launcher: &dyn Launcher,
    state: &mut State,
    rules: &[Rule],
) -> Result<()> {
    let mut obsolete = record::load(state);
    let mut wanted = assign_holders(stack, &launcher.boot_id(), &mut obsolete, rules).await?;
    if wanted.is_empty() && obsolete.is_empty() {
        return Ok(());
    }
    for holder in &mut obsolete {
        holder.is_active = false;
    }
    record::save(state, &[&wanted[..], &obsolete].concat())?;
    for holder in &mut wanted {
        if holder.is_active {
            continue;
        }
        table::create_chain(stack, &holder.chain(), holder.queue).await?;
        launcher.start(holder).await?;
        if !table::is_bound(stack, holder.queue).await? {
            return Err(Error::machine("the packet holder did not take its queue")
                .hint("Is the helper program from another version of the kitchen?"));
        }
        holder.is_active = true;
    }
    table::route_packets(stack, rules, &wanted, &obsolete).await?;
    for holder in &obsolete {
        wait_for_release(stack, holder).await?;
        launcher.remove(holder).await?;
    }
    if wanted.is_empty() {
        table::delete(stack).await?;
    }
    record::save(state, &wanted)
}

/// Removes the holders of a machine that is off.
pub async fn remove_all(launcher: &dyn Launcher, state: &mut State) -> Result<()> {
    for holder in record::load(state) {
        launcher.remove(&holder).await?;
    }
    record::save(state, &[])
}

/// The error of `check_rules` for an active holder that does not run.
pub fn explain_death() -> Error {
    Error::machine("the process that held its packets has ended, so they pass without the fault")
        .hint("This says nothing about the member. Was the process or the container banquet-holder-… killed, or did the member run `nft flush ruleset`?")
}

/// Machines do not run on the kernel of this workstation.
#[cfg(not(target_os = "linux"))]
pub fn kernel_cannot_delay() -> bool {
    false
}

/// The error of `Driver::lacks` for a kernel that cannot delay packets.
pub fn explain_missing_support() -> Error {
    Error::unsupported("the kernel has no netem and no NFQUEUE, so it cannot delay packets")
        .hint(table::MODULES_HINT)
}

/// One holder for each disturbance in `rules`. Those that can go on are taken out of `old`.
async fn assign_holders(
    stack: &dyn Stack,
    boot_id: &str,
    old: &mut Vec<Holder>,
    rules: &[Rule],
) -> Result<Vec<Holder>> {
    let mut wanted: Vec<Holder> = Vec::new();
    for settings in Vec::from_iter(rules.iter().filter_map(record::encode_settings)) {
        if wanted.iter().any(|it| it.settings == settings) {
            continue;
        }
        let fits = |it: &Holder| it.is_active_in(boot_id) && it.settings == settings;
        let found = old.iter().position(fits);
        if let Some(index) = found
            && table::is_bound(stack, old[index].queue).await?
        {
            wanted.push(old.remove(index));
        } else {
            let queue = find_free_queue(stack, &[&wanted[..], &old[..]].concat()).await?;
            wanted.push(Holder::new(boot_id, queue, settings));
        }
    }
    Ok(wanted)
}

async fn find_free_queue(stack: &dyn Stack, others: &[Holder]) -> Result<u16> {
    for queue in FIRST_QUEUE..=u16::MAX {
        if others.iter().all(|it| it.queue != queue) && !table::is_bound(stack, queue).await? {
            return Ok(queue);
        }
    }
    Err(Error::machine("no NFQUEUE number is free"))
}

async fn wait_for_release(stack: &dyn Stack, holder: &Holder) -> Result<()> {
    let deadline = Instant::now() + RELEASE_LIMIT;
    while Instant::now() < deadline && table::is_bound(stack, holder.queue).await? {
        sleep(RELEASE_INTERVAL).await;
    }
    Ok(())
}
