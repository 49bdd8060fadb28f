//! Groups the members that change, and finds the orders in which a deployment can move them.

use std::collections::BTreeSet;

use banquet_stack::compose::Lifetime;
use indexmap::IndexMap;

use crate::explore::model::{Exploration, Stack, Upgrade};

/// The changed members of one service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unit {
    pub name: String,
    pub members: Vec<String>,
    pub is_job: bool,
    /// The members that must move before it.
    pub needs: BTreeSet<String>,
}

impl Unit {
    /// Its first member, and then the others.
    pub fn list_turns(&self) -> Vec<Vec<String>> {
        let (first, others) = self.members.split_at(1);
        let mut turns = vec![first.to_vec(), others.to_vec()];
        turns.retain(|members| !members.is_empty());
        turns
    }

    pub fn follows(&self, other: &Self) -> bool {
        self.name != other.name && other.members.iter().any(|own| self.needs.contains(own))
    }
}

/// In the order of the cluster. A member that the new release lacks is in none.
pub(crate) fn list_units(stack: &Stack, upgrade: &Upgrade, results: &Exploration) -> Vec<Unit> {
    let mut units: IndexMap<&String, Unit> = IndexMap::new();
    for suite in stack
        .suites()
        .filter(|own| upgrade.changes.contains_key(*own))
    {
        let service = stack.outline.service_of(suite);
        let measured = results.map.service_of(suite).map(|own| &own.name);
        let name = measured.or(service.map(|own| &own.name)).unwrap_or(suite);
        let unit = units.entry(name).or_default();
        unit.name.clone_from(name);
        unit.members.push(suite.clone());
        unit.is_job = results.not_covered.finished_jobs.contains(suite)
            || service.is_some_and(|service| service.lifetime == Lifetime::OneShot);
        unit.needs.extend(list_needed(stack, suite));
    }
    units.into_values().collect()
}

/// A service has its `depends_on`. Another member follows those that the setup converges in an earlier step.
fn list_needed(stack: &Stack, suite: &str) -> Vec<String> {
    if let Some(service) = stack.outline.service_of(suite) {
        let needed = stack.outline.list_dependencies(service).into_iter();
        return needed.flat_map(|other| other.members.clone()).collect();
    }
    let first_converge = |suite: &str| {
        let mut nodes = stack.cluster.steps.iter();
        nodes.position(|node| node.has(&|step| step.form().provisions && step.is_on(suite)))
    };
    let own = first_converge(suite);
    let is_earlier = |other: &&String| first_converge(other).is_some_and(|step| Some(step) < own);
    stack.suites().filter(is_earlier).cloned().collect()
}

/// One order and its reverse, as far as the units allow. Each pair is then tried both ways. Jobs run as early as
/// they can, because a late one is an experiment of its own.
pub(crate) fn list_orders(units: &[Unit]) -> Vec<Vec<&Unit>> {
    let reversed = sort(units.iter().rev().collect());
    let mut orders = vec![sort(units.iter().collect()), reversed];
    orders.dedup();
    orders
}

fn sort(mut pending: Vec<&Unit>) -> Vec<&Unit> {
    let mut order = Vec::new();
    while !pending.is_empty() {
        let next = pending.iter().enumerate().min_by_key(|(_, unit)| {
            let is_blocked = pending.iter().any(|other| unit.follows(other));
            let leads_to_job = pending.iter().any(|job| job.is_job && job.follows(unit));
            (is_blocked, !unit.is_job && !leads_to_job)
        });
        let index = next.map_or(0, |(index, _)| index);
        order.push(pending.remove(index));
    }
    order
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each text is a unit and those that it needs. `migrate` is a job.
    fn describe_orders(texts: &[&str]) -> Vec<String> {
        let read = |text: &&str| {
            let mut words = text.split(' ').map(String::from);
            let name = words.next().unwrap();
            Unit {
                members: vec![name.clone()],
                is_job: name == "migrate",
                needs: words.collect(),
                name,
            }
        };
        let units: Vec<Unit> = texts.iter().map(read).collect();
        let describe = |order: &Vec<&Unit>| {
            let names: Vec<&str> = order.iter().map(|unit| unit.name.as_str()).collect();
            names.join(" ")
        };
        list_orders(&units).iter().map(describe).collect()
    }

    #[test]
    fn independent_services_move_in_both_orders_after_the_job() {
        assert_eq!(
            describe_orders(&["app", "db", "migrate db", "worker"]),
            ["db migrate app worker", "db migrate worker app"]
        );
    }

    #[test]
    fn chain_has_one_order() {
        assert_eq!(
            describe_orders(&["web app db", "app db", "db"]),
            ["db app web"]
        );
    }
}
