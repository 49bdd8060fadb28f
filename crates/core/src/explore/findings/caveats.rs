//! Tells the user if something other than a bug could explain a confirmed finding: the setup, the map, or the load.

use super::judge::Symptom;
use crate::explore::experiments::experiment::{Effect, Experiment};
use crate::explore::lab::copy::Observation;
use crate::explore::results::{Finding, ServiceMap, Severity};
use crate::explore::rules::FAILS_OVER;
use crate::explore::stack::Stack;
use crate::matrix::each;

impl Finding {
    /// Each caveat gets a line of the hint.
    pub(in crate::explore) fn add_caveats(&mut self, caveats: impl IntoIterator<Item = String>) {
        for caveat in caveats {
            if !self.hint.is_empty() {
                self.hint.push('\n');
            }
            self.hint.push_str(&caveat);
        }
    }
}

/// `earlier` are the faults that ran before `experiment`, and that the symptom needs.
pub(super) fn list_caveats(
    stack: &Stack,
    map: &ServiceMap,
    experiment: &Experiment,
    earlier: &[Experiment],
    symptom: &Symptom,
    seen: &Observation,
) -> Vec<String> {
    let breach = &symptom.breach;
    let mut caveats = Vec::new();
    if breach.severity == Severity::Damage {
        let faults = earlier.iter().chain([experiment]);
        caveats.extend(find_unrepeated_steps(stack, faults));
        if symptom.rule.word == FAILS_OVER.word {
            caveats.extend(find_inferred_replicas(
                stack,
                map,
                &experiment.cast.target.members,
            ));
        }
    } else {
        caveats.extend(seen.load.describe_overload());
    }
    caveats
}

/// A new machine lacks what the commands of the setup have written outside of volumes.
fn find_unrepeated_steps<'a>(
    stack: &Stack,
    faults: impl Iterator<Item = &'a Experiment>,
) -> Option<String> {
    let replaced: Vec<&String> = faults
        .filter(|fault| fault.scenario.effect == Effect::Replaces)
        .flat_map(|fault| fault.cast.members())
        .collect();
    let mut steps = Vec::new();
    for node in &stack.cluster.steps[..stack.template.inherited] {
        each(node, &mut |step| {
            let name = format!("`{}`", step.text);
            if step.form().word == "exec"
                && replaced.iter().any(|suite| step.is_on(suite))
                && !steps.contains(&name)
            {
                steps.push(name);
            }
        });
    }
    let settings = &stack.settings;
    let is_replaced = |suite: &String| replaced.contains(&suite);
    if settings.prepare.is_some() && settings.from.as_ref().is_some_and(is_replaced) {
        steps.push("`--prepare`".into());
    }
    if steps.is_empty() {
        return None;
    }
    Some(format!(
        "`recreate` repeats converges, but not {}. If that sets up the machine, move it into a converge. If it stores data, keep that in a volume.",
        steps.join(" or ")
    ))
}

/// Shards have the same program, ports and clients too. `members` belong to one service of `map`.
pub(in crate::explore) fn find_inferred_replicas(
    stack: &Stack,
    map: &ServiceMap,
    members: &[String],
) -> Option<String> {
    let group = &map.service_of(members.first()?)?.members;
    let are_compose_replicas = stack
        .outline
        .service_of(group.first()?)
        .is_some_and(|service| group.iter().all(|member| service.members.contains(member)));
    if group.len() < 2 || are_compose_replicas || stack.settings.replicas.is_some() {
        return None;
    }
    Some(format!(
        "The kitchen has inferred that {} are replicas. If they are shards, which cannot stand in for each other, write `replicas: {{}}` in `explore`, or list only the real replicas there.",
        group.join(", ")
    ))
}
