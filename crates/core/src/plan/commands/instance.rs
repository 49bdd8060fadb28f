//! Test Kitchen's state machine (lib/kitchen/instance.rb, `FSM`).

use std::sync::Arc;

use crate::compat::LIFECYCLE;
use crate::matrix::{Action, Instance};
use crate::plan::planner::Planner;
use crate::plan::request::{Command, Error, Options};
use crate::plan::task::{Item, Subject, Task};

fn index(word: &str) -> usize {
    let mut order = LIFECYCLE.iter();
    let found = order.position(|action| action.form().word == word);
    found.unwrap_or(0)
}

/// All actions between the last one and `wanted`; one at or before the last is run again alone.
pub(in crate::plan) fn actions(last: Option<&str>, wanted: &str) -> Vec<Action> {
    let (last, wanted) = (last.map_or(0, index), index(wanted));
    let first = if wanted <= last { wanted } else { last + 1 };
    LIFECYCLE[first..=wanted].to_vec()
}

impl Planner<'_> {
    pub(in crate::plan) fn instance(
        &self,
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
            Command::Test => (all(LIFECYCLE.to_vec()), Some(options.destroy)),
            Command::Snapshot => (vec![Item::Snapshot(options.snapshot.clone())], None),
            Command::Restore => (vec![Item::Restore(options.snapshot.clone())], None),
            Command::Heal => (vec![Item::Heal], None),
            other => (all(actions(last, other.word())), None),
        };
        let mut clusters = self.matrix.clusters.iter();
        let cluster = clusters.find(|it| instance.cluster.as_ref() == Some(&it.name));
        Ok(Task {
            items,
            cleanup,
            ..Task::new(Subject::Instance(instance.clone()), cluster.cloned())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_machine_of_test_kitchen() {
        use Action::{Converge, Create, Destroy, Setup, Verify};
        let cases: [(Option<&str>, &str, &[Action]); 9] = [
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
            assert_eq!(actions(last, wanted), expected, "{last:?} to {wanted}");
        }
    }
}
