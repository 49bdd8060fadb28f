//! Test Kitchen's state machine (lib/kitchen/instance.rb, `FSM`).

use std::sync::Arc;

use crate::matrix::{Action, Instance};
use crate::plan::planner::Planner;
use crate::plan::request::{Command, Error, Options};
use crate::plan::{Item, Task};

/// All actions between the last one and `wanted`; one at or before the last is run again alone.
pub(in crate::plan) fn actions(last: Option<&str>, wanted: &str) -> Vec<Action> {
    let order = Action::lifecycle();
    let index = |word| {
        let found = order.iter().position(|action| action.form.word == word);
        found.unwrap_or(0)
    };
    let last = last.map_or(0, index);
    let wanted = index(wanted);
    let first = if wanted <= last { wanted } else { last + 1 };
    order[first..=wanted].to_vec()
}

impl Planner<'_> {
    pub(in crate::plan) fn instance(
        &self,
        mut task: Task,
        instance: &Arc<Instance>,
        command: Command,
        options: &Options,
    ) -> Result<Task, Error> {
        if options.from.is_some() || options.until.is_some() || options.resume {
            return Err(Error::NotACluster(instance.name.clone()));
        }
        let last = self.facts.last_actions.get(&instance.name);
        let last = last.map(String::as_str);
        let all = |actions: Vec<Action>| {
            let members = || vec![instance.clone()];
            let item = |action| Item::All {
                action,
                members: members(),
            };
            actions.into_iter().map(item).collect()
        };
        let (items, cleanup) = match command {
            Command::Test if options.failed && !self.facts.failed.contains(&instance.name) => {
                (Vec::new(), None)
            }
            Command::Test if options.keeps_machines() => {
                (all(actions(last, "verify")), Some(options.destroy))
            }
            Command::Test => (all(Action::lifecycle().into()), Some(options.destroy)),
            Command::Snapshot => (vec![Item::Snapshot(options.snapshot.clone())], None),
            Command::Restore => (vec![Item::Restore(options.snapshot.clone())], None),
            Command::Heal => (vec![Item::Heal], None),
            other => (all(actions(last, other.word())), None),
        };
        task.items = items;
        task.cleanup = cleanup;
        Ok(task)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_machine_of_test_kitchen() {
        let cases: [(Option<&str>, &str, &[_]); 9] = [
            (None, "create", &["create"]),
            (None, "verify", &["create", "converge", "setup", "verify"]),
            (Some("create"), "create", &["create"]),
            (Some("create"), "setup", &["converge", "setup"]),
            (Some("verify"), "verify", &["verify"]),
            (Some("verify"), "converge", &["converge"]),
            (Some("converge"), "destroy", &["destroy"]),
            (None, "destroy", &["destroy"]),
            (Some("destroy"), "create", &["create"]),
        ];
        for (last, wanted, expected) in cases {
            let actions = actions(last, wanted);
            let kinds: Vec<_> = actions.iter().map(|action| action.form.word).collect();
            assert_eq!(kinds, expected, "{last:?} to {wanted}");
        }
    }
}
