//! Test Kitchen's state machine (lib/kitchen/instance.rb, `FSM`).

use std::sync::Arc;

use crate::matrix::Instance;
use crate::plan::planner::Planner;
use crate::plan::request::{Command, Error, Options};
use crate::plan::tree::{Action, Item, StepTable, Task};

fn index(table: &StepTable, word: &str) -> usize {
    let mut order = table.lifecycle().into_iter();
    let found = order.position(|action| action.form.word == word);
    found.unwrap_or(0)
}

/// All actions between the last one and `wanted`; one at or before the last is run again alone.
pub(in crate::plan) fn actions(table: &StepTable, last: Option<&str>, wanted: &str) -> Vec<Action> {
    let last = last.map_or(0, |word| index(table, word));
    let wanted = index(table, wanted);
    let first = if wanted <= last { wanted } else { last + 1 };
    table.lifecycle().map(Action::clone)[first..=wanted].to_vec()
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
            Command::Test if options.keeps_machines() => (
                all(actions(task.table, last, "verify")),
                Some(options.destroy),
            ),
            Command::Test => (
                all(task.table.lifecycle().map(Action::clone).into()),
                Some(options.destroy),
            ),
            Command::Snapshot => (vec![Item::Snapshot(options.snapshot.clone())], None),
            Command::Restore => (vec![Item::Restore(options.snapshot.clone())], None),
            Command::Heal => (vec![Item::Heal], None),
            other => (all(actions(task.table, last, other.word())), None),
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
        use crate::matrix::ActionKind::{Converge, Create, Destroy, Setup, Verify};
        let cases: [(Option<&str>, &str, &[_]); 9] = [
            (None, "create", &[Create]),
            (None, "verify", &[Create, Converge, Setup, Verify]),
            (Some("create"), "create", &[Create]),
            (Some("create"), "setup", &[Converge, Setup]),
            (Some("verify"), "verify", &[Verify]),
            (Some("verify"), "converge", &[Converge]),
            (Some("converge"), "destroy", &[Destroy]),
            (None, "destroy", &[Destroy]),
            (Some("destroy"), "create", &[Create]),
        ];
        for (last, wanted, expected) in cases {
            let actions = actions(&crate::compat::tree::TABLE, last, wanted);
            let kinds: Vec<_> = actions.iter().map(|action| action.kind).collect();
            assert_eq!(kinds, expected, "{last:?} to {wanted}");
        }
    }
}
