//! Ends an exploration whose commands make a member call a host outside of the cluster each time. It would send
//! thousands of requests there.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::lab::copy::Lab;
use super::scripts::writer::Writer;
use crate::event::Failure;
use crate::explore::model::{Observation, Phase, Stack, Trace, refuse, sleep};

/// A trial runs the check so often, and a workload of one write, which has two more around it.
const RUNS: u32 = 3;
/// A timer can fire during one trial by chance.
const TRIALS: usize = 2;
/// A worker may make the call after the command has ended.
const TAIL: Duration = Duration::from_secs(1);
const IDLE_TIME: Duration = Duration::from_secs(3);

/// A member, and the address and port of a server.
type Call = (String, String);

#[derive(Default)]
pub(super) struct Guard {
    /// The calls that have had their trial.
    judged: BTreeSet<Call>,
    /// The servers of each member, after the setup.
    pub hosts: BTreeMap<String, BTreeSet<String>>,
}

impl Guard {
    /// If `runs` show a new call, tests whether the commands cause it.
    pub async fn examine(
        &mut self,
        lab: &Lab<'_>,
        writer: &Writer<'_>,
        runs: &[Observation],
    ) -> Result<(), Failure> {
        let seen = runs
            .iter()
            .flat_map(|run| run.trace.count_outside_calls().into_keys());
        let new: Vec<Call> = seen.filter(|call| !self.judged.contains(call)).collect();
        if new.is_empty() {
            return Ok(());
        }
        self.judged.extend(new);
        let mut caused = BTreeMap::new();
        for trial in 0..TRIALS {
            let earlier = std::mem::replace(&mut caused, self.find_caused(lab, writer).await?);
            caused.retain(|member, _| {
                (trial == 0 || earlier.contains_key(member)) && !is_allowed(writer.stack, member)
            });
            if caused.is_empty() {
                return Ok(());
            }
        }
        Err(explain(writer.stack, &caused))
    }

    /// The members that call more often under the commands than without them, each with its servers. One service can
    /// have many addresses, so the calls of a member count together.
    async fn find_caused(
        &mut self,
        lab: &Lab<'_>,
        writer: &Writer<'_>,
    ) -> Result<BTreeMap<String, BTreeSet<String>>, Failure> {
        let mut lines = writer.checks(RUNS, Duration::ZERO);
        if !writer.stack.is_checked_by_work() {
            lines.push(writer.work_control(1));
        }
        lines.push(Phase::Control.line(sleep(TAIL)));
        let busy = lab
            .continue_with("calls to other hosts", writer, &lines)
            .await?
            .trace;
        let mut servers: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (member, server) in busy.count_outside_calls().into_keys() {
            self.judged.insert((member.clone(), server.clone()));
            self.hosts
                .entry(member.clone())
                .or_default()
                .insert(server.clone());
            servers.entry(member).or_default().insert(server);
        }
        if servers
            .keys()
            .all(|member| is_allowed(writer.stack, member))
        {
            return Ok(servers);
        }
        let lines = [Phase::Control.line(sleep(IDLE_TIME.max(busy.took)))];
        let idle = lab
            .continue_with("calls without work", writer, &lines)
            .await?
            .trace;
        let share = busy.took.div_duration_f64(idle.took);
        servers.retain(|member, _| {
            count(&busy, member) - share * count(&idle, member) > f64::from(RUNS) - 0.5
        });
        Ok(servers)
    }
}

fn count(trace: &Trace, member: &str) -> f64 {
    let calls = trace.count_outside_calls().into_iter();
    calls
        .filter(|((client, _), _)| client == member)
        .map(|(_, count)| count as f64)
        .sum()
}

fn is_allowed(stack: &Stack, member: &str) -> bool {
    let mut names = stack.settings.allow_outside.iter();
    names.any(|name| stack.is_named(member, name))
}

fn explain(stack: &Stack, caused: &BTreeMap<String, BTreeSet<String>>) -> Failure {
    let join =
        |names: BTreeSet<&str>, separator| names.into_iter().collect::<Vec<_>>().join(separator);
    let services: BTreeSet<&str> = caused
        .keys()
        .map(|member| stack.name_service(member))
        .collect();
    let servers = join(
        caused.values().flatten().map(String::as_str).collect(),
        " and ",
    );
    let commands = match (&stack.work, stack.is_checked_by_work()) {
        (None, _) => "run of the check",
        (_, true) => "`write`",
        _ => "`write` or check",
    };
    let message = format!(
        "each {commands} makes {} call {servers}, outside of the cluster. An exploration would do that thousands of times, so it has not begun",
        join(services.clone(), " and ")
    );
    let names = join(services, ",");
    refuse(message)
        .hint("Put a mock of that service into the cluster, and name it with `--outside`.")
        .hint(format!("If these calls do no harm, add `--allow-outside {names}`, or `allow_outside: [{names}]` to `explore` in kitchen.yml."))
}
