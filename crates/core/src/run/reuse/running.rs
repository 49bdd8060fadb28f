//! What runs on a member. A snapshot has no processes and no settings of the kernel, so `--reuse`
//! compares them before it trusts one.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use banquet_network::sockets::parse_listeners;
use banquet_sdk::{Exec, Shell};
use banquet_sdk_tools::shell::container::REAPER;
use banquet_system::process::Collect;

use crate::event::Failure;
use crate::matrix::TimeLimit;
use crate::reuse::Running;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::members::member::Member;
use crate::run::members::runner::Runner;
use crate::timeline::members::FIRST_EPHEMERAL_PORT;

/// The command is among the processes that it lists, each time in the same way. The table of the
/// monitor grows with the traffic, and is not a setting of the machine.
const LIST: &str = "PATH=$PATH:/usr/sbin:/sbin
echo routes:$(wc -l </proc/net/route)
echo mounts:$(wc -l </proc/mounts)
echo firewall rules:$({ nft list ruleset || iptables -S; } 2>/dev/null | sed '/^table inet banquet_traffic /,/^}/d' | wc -l)
echo; grep -h ' 0A ' /proc/net/tcp /proc/net/tcp6
echo; cat /proc/[0-9]*/stat";

/// Nothing is known of Windows, or of the workstation itself.
pub(crate) async fn running(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<Running, Failure> {
    if member.instance.shell() != Shell::Posix || job.is_workstation(&member.instance) {
        return Ok(Running::default());
    }
    let said = Collect::default();
    let asking = async {
        let runner = Runner::new(job, Some(member), scope).await?;
        Ok(runner.exec(Exec::new(LIST), &said).await?)
    };
    let limit = TimeLimit::new(Duration::from_secs(60), "that of `--reuse`");
    scope
        .within(Some(&limit))
        .limit("listing the ports and processes", asking)
        .await?;
    let text = said.into_parts().0;
    let mut lines = text.lines();
    Ok(Running {
        settings: settings(lines.by_ref().take_while(|it| !it.is_empty())),
        ports: ports(lines.by_ref().take_while(|it| !it.is_empty())),
        programs: programs(lines),
    })
}

/// From lines such as `routes:3`.
fn settings<'a>(lines: impl Iterator<Item = &'a str>) -> BTreeMap<String, usize> {
    let setting = |line: &str| {
        let (what, count) = line.split_once(':')?;
        Some((what.to_owned(), count.trim().parse().ok()?))
    };
    lines.filter_map(setting).collect()
}

/// From lines of /proc/net/tcp.
fn ports<'a>(lines: impl Iterator<Item = &'a str>) -> BTreeSet<u16> {
    parse_listeners(lines)
        .iter()
        .map(std::net::SocketAddr::port)
        .filter(|it| *it < FIRST_EPHEMERAL_PORT)
        .collect()
}

/// From lines of /proc/PID/stat. The workers that a program forks come and go, and do not count.
/// Neither do the threads of the kernel, which a virtual machine shows.
fn programs<'a>(lines: impl Iterator<Item = &'a str>) -> BTreeMap<String, usize> {
    const PF_KTHREAD: u32 = 0x0020_0000;
    let process = |line: &'a str| {
        let (id, rest) = line.split_once(" (")?;
        let (name, rest) = rest.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        let (state, parent) = (fields.next()?, fields.next()?);
        let flags: u32 = fields.nth(4).and_then(|it| it.parse().ok()).unwrap_or(0);
        (state != "Z" && name != REAPER && flags & PF_KTHREAD == 0).then_some((id, (name, parent)))
    };
    let all: HashMap<_, _> = lines.filter_map(process).collect();
    let mut programs = BTreeMap::new();
    for (name, parent) in all.values() {
        // Process 1 adopts daemons.
        if *parent == "1" || all.get(parent).is_none_or(|it| it.0 != *name) {
            *programs.entry((*name).to_owned()).or_default() += 1;
        }
    }
    programs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn daemons_count_and_their_workers_do_not() {
        let stats = "1 (sh) S 0 1\n5 (sh) S 1 5\n7 (db) S 1 7\n8 (db) R 7 7\n9 (db) S 1 9\n\
                     10 (a) b) S 7 7\n11 (ended) Z 1 11\nrubbish\n\
                     12 (kworker/0:2-events) I 2 0 0 0 -1 69238880 0";
        let expected = [("a) b", 1), ("db", 2), ("sh", 2)].map(|it| (it.0.to_owned(), it.1));
        assert_eq!(programs(stats.lines()), expected.into());
    }
}
