//! Tells the user if something other than a bug could explain a confirmed finding: the setup, the map, or the load.

use crate::explore::model::{
    Experiment, Finding, Observation, Phase, REDEPLOY, ServiceMap, Severity, Stack,
};
use crate::explore::rules::{FAILS_OVER, Symptom};
use crate::matrix::each;

impl Finding {
    /// Each caveat gets a line of the hint.
    pub(crate) fn add_caveats(&mut self, caveats: impl IntoIterator<Item = String>) {
        for caveat in caveats {
            if !self.hint.contains(&caveat) {
                self.hint = format!("{}\n{caveat}", self.hint).trim_start().into();
            }
        }
    }
}

/// The symptom needs all of these `faults`.
pub(crate) fn list_caveats(
    stack: &Stack,
    map: &ServiceMap,
    faults: &[Experiment],
    symptom: &Symptom,
    seen: &Observation,
) -> Vec<String> {
    let Some(last) = faults
        .last()
        .filter(|_| symptom.breach.severity == Severity::Damage)
    else {
        return Vec::from_iter(seen.overload.clone());
    };
    let mut caveats = Vec::from_iter(find_unrepeated_steps(stack, faults));
    let is_dropped = last.fault() == REDEPLOY && seen.trace.last_phase() == Phase::Fault;
    if symptom.rule.word == FAILS_OVER.word || is_dropped {
        caveats.extend(find_inferred_replicas(
            stack,
            map,
            &last.cast.target.members,
        ));
    }
    caveats
}

/// A new machine lacks what the commands of the setup have written outside of volumes.
fn find_unrepeated_steps(stack: &Stack, faults: &[Experiment]) -> Option<String> {
    let replacing = faults.iter().filter(|fault| fault.is_replacement());
    let replaced: Vec<&String> = replacing.flat_map(|fault| fault.cast.members()).collect();
    let mut steps = Vec::new();
    for node in &stack.cluster.steps[..stack.inherited] {
        each(node, &mut |step| {
            let name = format!("`{}`", step.text);
            let is_lost = replaced.iter().any(|suite| step.is_on(suite));
            if step.form().word == "exec" && is_lost && !steps.contains(&name) {
                steps.push(name);
            }
        });
    }
    let settings = &stack.settings;
    let is_replaced = |suite: &String| replaced.contains(&suite);
    if settings.prepare.is_some() && settings.from.as_ref().is_some_and(is_replaced) {
        steps.push("`--prepare`".into());
    }
    let steps = steps.join(" or ");
    (!steps.is_empty()).then(|| format!(
        "`recreate` repeats converges, but not {steps}. If that sets up the machine, move it into a converge. If it stores data, keep that in a volume."
    ))
}

/// Shards have the same program, ports and clients too. `members` belong to one service of `map`.
fn find_inferred_replicas(stack: &Stack, map: &ServiceMap, members: &[String]) -> Option<String> {
    let group = &map.service_of(members.first()?)?.members;
    let service = stack.outline.service_of(group.first()?);
    let is_one = service.is_some_and(|own| group.iter().all(|member| own.members.contains(member)));
    if group.len() < 2 || is_one || stack.settings.replicas.is_some() {
        return None;
    }
    Some(format!(
        "The kitchen has inferred that {} are replicas. If they are shards, which cannot stand in for each other, write `replicas: {{}}` in `explore`, or list only the real replicas there.",
        group.join(", ")
    ))
}
