//! A step that names several members, a pattern or a role. It becomes a concurrent block with one
//! step for each member.

use std::cell::RefCell;
use std::collections::HashSet;
use std::sync::Arc;

use crate::config::{Problem, Span};
use crate::matrix::model::options::{StepGroup, StepOptions};
use crate::matrix::model::step::{Block, Step, StepNode};

/// The step, read for every suite that it can mean. Each cluster takes those of its members.
pub(super) struct Group {
    pub text: String,
    /// Suites, patterns and roles.
    pub names: Vec<String>,
    pub span: Span,
    /// `create` and `destroy` need their members in the plan, so they do not choose at run time.
    pub can_choose: bool,
    /// Suites that become members because a pattern or a role matches them.
    pub recruits: Vec<Arc<Recruit>>,
    pub candidates: Vec<Candidate>,
}

/// A suite, and the platforms on which it exists.
pub(super) struct Recruit {
    pub suite: String,
    pub platforms: HashSet<String>,
}

pub(super) struct Candidate {
    pub suite: String,
    /// The last cluster takes it.
    pub step: RefCell<Option<Arc<Step>>>,
    /// Whether its plugin runs once for all members of the step.
    pub is_batch: bool,
    /// Reported only if the suite is a member: a pattern may also match suites of other clusters.
    pub problems: Vec<Problem>,
}

/// The block for `steps`, which all come from one line. `None` if there are no steps.
pub(super) fn into_block(
    steps: Vec<Arc<Step>>,
    mut group: StepGroup,
    is_batch: bool,
) -> Option<StepNode> {
    let first = steps.first()?;
    group.name.clone_from(&first.options.name);
    let group = Arc::new(group);
    let mut options = block_options(&first.options, &group);
    // With fewer members, a playbook would be another test: `run_once` would move to another host.
    let retries_together = is_batch && first.options.retries > 0;
    if retries_together {
        options.retries = first.options.retries;
        options.retry_wait = first.options.retry_wait;
        options.allow_failure = first.options.allow_failure;
    }
    let origin = first.origin.clone();
    let children = steps.into_iter().map(|mut shared| {
        let step = Arc::make_mut(&mut shared);
        let suite = step.suite.as_deref().unwrap_or_default();
        step.options.name = group.name.as_ref().map(|name| format!("{name}: {suite}"));
        step.options.group = Some(group.clone());
        step.options.repeat = None;
        if retries_together {
            (step.options.retries, step.options.allow_failure) = (0, false);
        }
        if options.limit.is_some() {
            (step.options.timeout, step.options.limit) = (None, None);
        }
        StepNode::Step(shared)
    });
    let block = Block::concurrent(children.collect());
    Some(StepNode::Block(Arc::new(Block {
        options,
        origin,
        ..block
    })))
}

/// The block repeats, so that the members begin each round together. All other options apply to
/// each member: with `expect_failure`, every one of them must fail.
fn block_options(step: &StepOptions, group: &Arc<StepGroup>) -> StepOptions {
    let limits_all_rounds = step.repeat.is_some_and(|repeat| repeat.times.is_none())
        && step.limit.as_ref().is_some_and(|limit| !limit.common);
    StepOptions {
        name: step.name.clone(),
        repeat: step.repeat,
        timeout: step.timeout.filter(|_| limits_all_rounds),
        limit: step.limit.clone().filter(|_| limits_all_rounds),
        accepted_warnings: step.accepted_warnings.clone(),
        group: Some(group.clone()),
        ..StepOptions::default()
    }
}
