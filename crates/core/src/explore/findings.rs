//! Turns symptoms into findings, and merges those that have one cause.

use std::collections::BTreeSet;

use super::catalog::hash;
use super::experiment::{Experiment, Fault, Rule};
use super::observation::{LineShapes, Observation};
use super::results::{Exploration, Finding, ServiceMap};
use super::stack::Stack;
use super::symptom::Symptom;
use super::template::DIRECTORY;

/// A file name must stay below the limits of file systems.
const NAME_LENGTH: usize = 120;

impl Finding {
    /// The shell command that runs the reproducer from the root of the project.
    pub fn reproduce_command(&self, program: &str) -> String {
        format!(
            "KITCHEN_YAML={} {program} test --destroy=always",
            self.reproducer
        )
    }

    pub(super) fn new(
        stack: &Stack,
        map: &ServiceMap,
        experiment: &Experiment,
        symptom: &Symptom,
    ) -> Self {
        let rule = symptom.rule;
        let (fault, name) = match rule {
            Rule::Stops if experiment.earlier.is_empty() => {
                (Fault::Stop, experiment.target.name.clone())
            }
            _ => (experiment.fault, experiment.name()),
        };
        let cumulative = !experiment.earlier.is_empty();
        let qualifier =
            if fault.extends_restart() && rule.is_related_to(Rule::Recovers) && !cumulative {
                format!(", fault: {}", fault.word())
            } else {
                String::new()
            };
        let hit = experiment
            .other
            .as_ref()
            .filter(|_| matches!(fault, Fault::Cut | Fault::Slow))
            .unwrap_or(&experiment.target);
        let hit = &hit.singles()[0];
        let member = if stack.is_named(&hit.members[0], &hit.service) {
            &hit.service
        } else {
            &hit.members[0]
        };
        let hit_members = experiment.rounds().flat_map(Experiment::members);
        Self {
            rule,
            fault,
            members: BTreeSet::from_iter(hit_members.chain(&symptom.members).cloned())
                .into_iter()
                .collect(),
            reproducer: format!("{DIRECTORY}/{}-{}.yml", rule.word(), file_stem(&name)),
            confirmed: false,
            message: symptom.message.clone(),
            hint: suggest(stack, experiment, rule),
            logs: Vec::from_iter(symptom.detail.clone()),
            accept: format!("{{rule: {}, member: {member}{qualifier}}}", rule.word()),
            shown_by: [(experiment.name(), experiment.fault)].into(),
            causes: experiment
                .rounds()
                .flat_map(|it| list_causes(map, it, rule))
                .collect(),
            cumulative,
        }
    }

    pub(super) fn add_logs(&mut self, stack: &Stack, seen: &Observation, usual: &LineShapes) {
        self.logs.extend(seen.unusual_lines(usual, &self.members));
        // Machines have their logs in files, of which the failure quotes the end.
        let machines = stack.members().filter(|it| !it.is_compose_service());
        let prefixes = Vec::from_iter(machines.map(|it| format!("{} | ", it.suite)));
        let hints = seen
            .failure()
            .into_iter()
            .flat_map(|it| &it.hints)
            .map(|it| it.trim());
        self.logs.extend(
            hints
                .filter(|line| prefixes.iter().any(|it| line.starts_with(it)))
                .map(String::from),
        );
        self.logs.dedup();
    }

    pub(super) fn is_accepted(&self, stack: &Stack) -> bool {
        stack.settings.accept.iter().any(|known| {
            known.rule == self.rule
                && known.fault.is_none_or(|it| it == self.fault.word())
                && self
                    .members
                    .iter()
                    .any(|it| stack.is_named(it, &known.member))
        })
    }

    /// Whether `experiment` would probably only show this finding again.
    pub(super) fn predicts(&self, experiment: &Experiment) -> bool {
        let is_restart = experiment.fault.switches_off() || experiment.fault.extends_restart();
        experiment.services().any(|it| self.causes.contains(it))
            && self.shown_by.values().any(|it| {
                (*it == experiment.fault && !experiment.is_of_edge())
                    || ((*it == Fault::Stop || self.cumulative) && is_restart)
            })
    }

    /// Whether it shows that a plain restart is enough for `known`.
    pub(super) fn simplifies(&self, known: &Self) -> bool {
        self.fault == Fault::Stop && known.fault.extends_restart() && known.explains(self)
    }

    /// Whether `new` is probably another symptom of the same bug.
    pub(super) fn explains(&self, new: &Self) -> bool {
        if !self.rule.is_related_to(new.rule) || self.causes.is_disjoint(&new.causes) {
            return false;
        }
        if !self.rule.is_related_to(Rule::Recovers)
            || self.cumulative
            || self.shown_by.values().any(|it| *it == Fault::Stop)
        {
            return true;
        }
        // A plain restart is harmless so far, so the bug may be in what a fault adds to that.
        match (self.fault, new.fault) {
            (_, Fault::Stop) => true,
            (Fault::EarlyStart, Fault::EarlyStart) => self.accept == new.accept,
            // Members that are off together start in any order, and may swap their addresses.
            (Fault::EarlyStart | Fault::NewAddress, _)
                if new.causes.len() > 1 && new.fault != Fault::Isolate =>
            {
                true
            }
            (known, new) => known == new || !(known.extends_restart() || new.extends_restart()),
        }
    }
}

impl Exploration {
    /// Returns whether a known finding explains `new`, and has taken its experiments.
    pub(super) fn merge_into_known(&mut self, new: &Finding) -> bool {
        let known = self
            .findings
            .iter_mut()
            .chain(&mut self.accepted)
            .find(|it| it.explains(new));
        known
            .map(|it| it.shown_by.extend(new.shown_by.clone()))
            .is_some()
    }
}

/// A digest stands for what the name loses, so that one reproducer does not replace another.
fn file_stem(experiment: &str) -> String {
    let is_kept = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
    let words = experiment
        .split(|it| !is_kept(it))
        .filter(|it| !it.is_empty());
    let stem = Vec::from_iter(words).join("-");
    if stem.len() <= NAME_LENGTH
        && experiment
            .chars()
            .all(|it| is_kept(it) || " ,>".contains(it))
    {
        stem
    } else {
        format!("{stem:.NAME_LENGTH$}-{:08x}", hash(experiment))
    }
}

/// The services of which the experiment deprives their clients.
fn list_causes(map: &ServiceMap, experiment: &Experiment, rule: Rule) -> BTreeSet<String> {
    let mut causes = BTreeSet::from_iter(experiment.services().cloned());
    match (experiment.fault, &experiment.other) {
        (Fault::Cut | Fault::Slow, Some(server)) => {
            causes.retain(|name| server.singles().iter().any(|it| it.service == *name));
        }
        // It also loses its own servers, or their connections time out.
        (Fault::Isolate | Fault::Pause, _) if rule.is_related_to(Rule::Recovers) => {
            let servers = experiment.services().flat_map(|it| map.servers_of(it));
            causes.extend(servers.cloned());
        }
        _ => {}
    }
    causes
}

fn suggest(stack: &Stack, experiment: &Experiment, rule: Rule) -> String {
    let mut hit = experiment
        .members()
        .filter_map(|it| stack.cluster.member(it));
    let unstarted = hit.find(|it| !it.is_compose_service() && it.service.start.is_empty());
    let usual = match (rule, experiment.fault, unstarted) {
        (Rule::Stops, ..) => {
            "the program has no handler for the signal, or a shell script starts it without `exec`"
        }
        (Rule::Answers, Fault::Slow, _) => "a request makes many round trips, and has no deadline",
        (Rule::Answers, ..) => "a client has no timeout",
        (Rule::FailsOver, ..) => {
            "a proxy or client neither checks its servers nor tries the next one"
        }
        (_, fault, Some(member)) if fault.switches_off() => {
            return format!(
                "The suite {} has no `start`. If no init system starts its service, add one.",
                member.suite
            );
        }
        _ if experiment.interrupts_requests() => {
            "an interrupted request leaves a partial write, or a lock"
        }
        _ if experiment.is_repeated() => {
            "each fault leaves something behind, such as a file or a leak"
        }
        _ if !experiment.earlier.is_empty() => {
            "the earlier fault does damage that stays hidden at first, for example by a cache"
        }
        _ if experiment.is_of_group() && !experiment.is_long() => {
            "the program survives the loss of each of these services, but not of all at once"
        }
        (_, Fault::Slow, _) => {
            "a limit, queue or circuit breaker does not recover from slow answers"
        }
        (_, Fault::Pause, _) if experiment.is_long() => {
            "a session or lease expires, and the program does not renew it"
        }
        (Rule::Recovers, Fault::Recreate, _) => "data is kept outside of a volume",
        (_, Fault::Recreate, _) => {
            "data is kept outside of a volume, or the setup works only once or in one order"
        }
        (Rule::Recovers, Fault::NewAddress, _) => "a client looks up the name only once",
        (_, Fault::EarlyStart, _) => "the program gives up if its first attempts to connect fail",
        (Rule::Returns, ..) => {
            "a lost connection ends the program, or a leftover file blocks its start"
        }
        _ if experiment.is_long() => "a client gives up, or waits too long between its attempts",
        (_, fault, _) if fault.switches_off() => {
            "a client keeps a dead connection, or data was only in memory"
        }
        _ => "a client keeps a broken connection, or does not release something after an error",
    };
    format!("A common cause: {usual}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_members_get_different_reproducers() {
        assert_eq!(file_stem("cut web > db, long"), "cut-web-db-long");
        let long = ["a", "b"].map(|end| "x".repeat(300) + end);
        for [first, second] in [["a_b", "a-b"], ["数据", "缓存"], [&long[0], &long[1]]] {
            assert_ne!(file_stem(first), file_stem(second));
            assert!(file_stem(first).len() < 200);
        }
    }
}
