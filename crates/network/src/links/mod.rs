//! Faults of a machine's links to its peers: packets that are cut off, lost or late.
//!
//! `rules` decides what the faults mean, for the script here and for drivers that set them.
//!
//! One script does and undoes all of it, wherever it runs: behind `Network::command_prefix` on the
//! workstation, or over the transport on the machine. It is declarative: it removes what an earlier
//! call added and adds what is wanted now, so that healing leaves exactly what was there before. All
//! of it lives in a table, chains and queues of our own.

#[cfg(all(test, target_os = "linux"))]
mod effect_tests;
mod hints;
pub mod holders;
mod iptables;
pub mod kernel;
mod limits;
mod nft;
pub mod rules;
mod script;
pub mod tap;

use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::link_control::PeerRule;
use banquet_sdk::{
    Context, Delay, Driver, Error, Exec, Filter, LinkFault, Links, Result, Shell, State, Stdin,
};
use banquet_sdk_tools::shell::powershell;
use banquet_system::process::{self, Collect};
pub use limits::{SharedLimit, share_limits, shared_limits};
use rules::{Action, Direction, Remote, Rule, Traffic, derive_rules};
pub use script::DRAIN_LIMIT;
use script::render_script;
pub use script::script;

/// Puts the links of a machine to its peers into the state `wanted`: as the driver does it, else by
/// the script, behind `Network::command_prefix` or over the transport.
/// `rules` must be empty unless the driver takes them.
pub async fn set(
    driver: &dyn Driver,
    cx: &Context,
    state: &mut State,
    wanted: &Links,
    rules: &[PeerRule],
) -> Result<()> {
    if driver.network().set(cx, state, wanted, rules).await? {
        Ok(())
    } else {
        let rules = derive_rules(wanted, &shared_limits(cx, wanted), &[]);
        by_script(driver, cx, state, &rules).await
    }
}

async fn by_script(driver: &dyn Driver, cx: &Context, state: &State, rules: &[Rule]) -> Result<()> {
    let said = Collect::default();
    let script = Stdin::bytes(render_script(rules));
    let status = match driver.network().command_prefix(cx, state).await? {
        Some(prefix) => process::run(process::shell(&prefix, "exec sh -s"), &script, &said).await?,
        None if cx.shell() == Shell::PowerShell => return by_firewall(cx, state, rules).await,
        None => {
            let connection = cx.connect(state).await?;
            // On a terminal the shell would be interactive.
            let mut exec = Exec::new("cat | sh -s");
            exec.user = Some("root".into());
            exec.stdin = script;
            connection.exec(&exec, &said).await?
        }
    };
    if status.success() {
        return Ok(());
    }
    let (_, err) = said.into_parts();
    let error = Error::machine(format!("set the rules of its links: {}", err.trim()));
    Err(error.hint(hints::advise_on_script(rules, status, &err)))
}

/// The firewall of Windows can only cut links: plans with other faults are refused.
async fn by_firewall(cx: &Context, state: &State, rules: &[Rule]) -> Result<()> {
    let code = powershell::script(
        include_str!("firewall.ps1"),
        &serde_json::json!({"cut": list_cut_addresses(rules)}),
    );
    let said = Collect::default();
    if cx
        .connect(state)
        .await?
        .exec(&Exec::new(code), &said)
        .await?
        .success()
    {
        return Ok(());
    }
    Err(Error::machine(format!(
        "set the rules of its firewall: {}",
        said.into_parts().1.trim()
    )))
}

fn list_cut_addresses(rules: &[Rule]) -> Vec<IpAddr> {
    let lists = rules.iter().filter_map(|rule| match rule {
        Rule {
            direction: Direction::Outgoing,
            remote: Remote::Addresses(addresses),
            traffic: Traffic::All,
            action: Action::Drop(100.0..),
        } => Some(addresses),
        _ => None,
    });
    lists.flatten().copied().collect()
}

/// Why this workstation's kernel and tools cannot set the fault in a network namespace of its own;
/// tried in one that vanishes again.
pub fn lacks(fault: LinkFault) -> Option<Error> {
    let peer = [IpAddr::from([127, 0, 0, 2])];
    let links = match fault {
        LinkFault::Cut => Links {
            cut: peer.into(),
            ..Links::default()
        },
        LinkFault::Drop => Links {
            peers: peer.into(),
            drop: Some(1.0),
            ..Links::default()
        },
        LinkFault::Filter => Links {
            filters: vec![Filter::Reset(peer[0]), Filter::Limit(peer[0], 1000)],
            ..Links::default()
        },
        LinkFault::Delay => Links {
            peers: peer.into(),
            delay: Some(Delay {
                by: Duration::from_millis(1),
                jitter: Duration::ZERO,
            }),
            ..Links::default()
        },
    };
    let script = format!(
        "echo started; ip link set lo up 2>/dev/null\n{}",
        script(&links)
    );
    let tried = std::process::Command::new("unshare")
        .args(["-rn", "sh", "-c", &script])
        .stdin(std::process::Stdio::null())
        .output();
    match tried {
        Ok(output) if output.status.success() => None,
        // The system forbids the namespace of this trial, which says nothing about the fault.
        Ok(output) if output.stdout.is_empty() => None,
        Ok(output) => {
            let said = String::from_utf8_lossy(&output.stderr);
            Some(
                Error::unsupported(format!("this workstation cannot do it: {}", said.trim()))
                    .hint(match fault {
                        LinkFault::Delay => {
                            "Delays need a kernel with netem (module sch_netem). `drop`, `pause` and `partition` do without."
                        }
                        _ => "Install nftables or iptables.",
                    }),
            )
        }
        Err(error) => {
            Some(Error::unsupported(format!("run unshare: {error}")).hint("Install util-linux."))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_firewall_gets_each_cut_address_once() {
        let links = Links {
            cut: vec![[10, 0, 0, 2].into(), [10, 0, 0, 3].into()],
            ..Links::default()
        };
        assert_eq!(
            list_cut_addresses(&derive_rules(&links, &[], &[])),
            links.cut
        );
    }
}
