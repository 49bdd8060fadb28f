//! What each command does to a cluster (the table "Commands on a cluster").

use std::collections::HashSet;
use std::sync::Arc;

use super::{in_force, resume};
use crate::matrix::{Action, Block, Cluster, Effect, Instance, Part, Step, StepNode, each};
use crate::plan::planner::Planner;
use crate::plan::request::{Command, DestroyPolicy, Error, Options};
use crate::plan::task::Subject;
use crate::plan::title::title;
use crate::plan::{Item, Obstacle, Task};

impl Planner<'_> {
    pub(in crate::plan) fn cluster(
        &self,
        cluster: &Arc<Cluster>,
        command: Command,
        options: &Options,
    ) -> Result<Task, Error> {
        let mut task = Task::new(Subject::Cluster(cluster.clone()), Some(cluster.clone()));
        task.resumes = options.resume;
        match command {
            Command::Create => self.creation(initial(cluster), &mut task),
            Command::Converge => self.converge(cluster, &mut task),
            Command::Setup => {
                let mut members = cluster.members.clone();
                members.retain(|member| !member.comes_or_goes() || self.facts.exists(&member.name));
                self.must_exist(members.iter(), &mut task);
                task.items.push(all(Action::setup(), members));
            }
            Command::Verify => self.verify(cluster, &mut task),
            Command::Destroy => task
                .items
                .push(all(Action::destroy(), self.all_there_is(cluster))),
            Command::Heal => task.items.push(Item::Heal),
            Command::Snapshot => task.items.push(Item::Snapshot(options.snapshot.clone())),
            Command::Restore => task.items.push(Item::Restore(options.snapshot.clone())),
            Command::Test if options.failed => self.failed(cluster, &mut task),
            Command::Test => {
                task.cleanup = Some(options.destroy);
                if options.keeps_machines() {
                    self.creation_where_missing(cluster, &mut task);
                } else {
                    task.items
                        .push(all(Action::destroy(), self.all_there_is(cluster)));
                    self.creation(initial(cluster), &mut task);
                }
                let (mut from, until) = self.range(cluster, options, &mut task.warnings)?;
                if options.resume && from <= until {
                    from = in_force::last_healthy(cluster, from);
                }
                task.warnings.extend(in_force::missed(cluster, from));
                if until < cluster.steps.len() && options.destroy != DestroyPolicy::Never {
                    task.warnings.push(format!("the machines are destroyed after step {until}: add `--destroy=never` to keep them"));
                }
                let steps = cluster.steps.iter().enumerate();
                task.items.extend(
                    steps
                        .map(|(index, node)| (index + 1, node.clone()))
                        .filter(|(number, _)| (from..=until).contains(number))
                        .map(|(number, node)| Item::Step { number, node }),
                );
            }
        }
        Ok(task)
    }

    /// The members, and what was made as a member and the configuration has not any more.
    fn all_there_is(&self, cluster: &Cluster) -> Vec<Arc<Instance>> {
        let strays = self.facts.strays.members_of(&cluster.name);
        cluster.members.iter().chain(strays).cloned().collect()
    }

    /// The phases of creation.
    fn creation(&self, members: Vec<Arc<Instance>>, task: &mut Task) {
        if !members.is_empty() {
            task.items.push(Item::Gossip(members.clone()));
            task.items.push(all(Action::create(), members));
        }
        task.items.push(Item::LateGossip);
    }

    /// The phases of creation for those that do not exist; what is still valid is not done again.
    fn creation_where_missing(&self, cluster: &Cluster, task: &mut Task) {
        let mut missing = initial(cluster);
        missing.retain(|member| !self.facts.exists(&member.name));
        let gossiped = self.facts.records.get(&cluster.name);
        if !missing.is_empty() || !gossiped.is_some_and(|record| record.gossiped) {
            self.creation(missing, task);
        }
    }

    /// All `converge` steps, the `wait` and `approve` steps before them, and the `create` steps of
    /// members that do not exist. Living services that no step converges come first.
    fn converge(&self, cluster: &Cluster, task: &mut Task) {
        self.creation_where_missing(cluster, task);
        let services = self.list_unconverged_services(cluster);
        if !services.is_empty() {
            task.items.push(all(Action::converge(), services));
        }
        let mut there: HashSet<String> =
            initial(cluster).iter().map(|it| it.suite.clone()).collect();
        there.extend(
            cluster
                .members
                .iter()
                .filter(|member| self.facts.exists(&member.name))
                .map(|member| member.suite.clone()),
        );
        let mut steps = numbered(cluster, &mut |step| match (step.form(), &step.suite) {
            (form, Some(suite)) if form.adds_member => there.insert(suite.clone()),
            (form, _) => form.provisions || form.polls || form.needs_person,
        });
        let converges = |step: &Step| step.form().provisions;
        while steps.last().is_some_and(|item| !contains(item, &converges)) {
            steps.pop();
        }
        task.items.extend(steps);
    }

    /// A service needs no step to get its code when it is created. Without one, it would keep that code for ever.
    fn list_unconverged_services(&self, cluster: &Cluster) -> Vec<Arc<Instance>> {
        let mut services = cluster.members.clone();
        services.retain(|member| {
            let converges = |step: &Step| step.form().provisions && step.is_on(&member.suite);
            member.is_compose_service()
                && member.provisioner.name == member.driver.name
                && self.facts.exists(&member.name)
                && !cluster.steps.iter().any(|node| node.has(&converges))
        });
        services
    }

    /// The `verify` steps and the waits after the last converge, unless they depend on a fault.
    fn verify(&self, cluster: &Cluster, task: &mut Task) {
        let independent = super::verify::independent_checks(cluster);
        let exists = |step: &Step| {
            step.suites()
                .filter_map(|it| cluster.member(it))
                .all(|it| self.facts.exists(&it.name))
        };
        let is_kept = |step: &Step| {
            independent.contains(&std::ptr::from_ref(step))
                && (step.form().runs_tests || exists(step))
        };
        let mut suites = HashSet::new();
        task.items = numbered(cluster, &mut |step| {
            suites.extend(step.suite.clone().filter(|_| is_kept(step)));
            is_kept(step)
        });
        if suites.is_empty() {
            task.omits_all_checks = cluster.steps.iter().any(StepNode::checks);
            let name = &cluster.multisuite;
            let has_verify = cluster
                .steps
                .iter()
                .any(|node| node.has(&|it| it.form().runs_tests));
            let kind = if has_verify {
                " that works without its faults"
            } else {
                ""
            };
            task.warnings.push(format!("nothing is tested: `{name}` has no `verify` step on {}{kind}; `kitchen test` runs all its steps", cluster.platform));
        }
        let named = |member: &&Arc<Instance>| suites.contains(&member.suite);
        self.must_exist(cluster.members.iter().filter(named), task);
        task.warnings.extend(self.describe_failed_converge(cluster));
        let (mut skipped, mut seen) = (Vec::new(), HashSet::new());
        for node in &cluster.steps {
            each(node, &mut |step| {
                if matters(step) && !is_kept(step) {
                    let title = title(&StepNode::Step(step.clone()));
                    if seen.insert(title.clone()) {
                        skipped.push(title);
                    }
                }
            });
        }
        if !skipped.is_empty() {
            task.warnings.push(format!(
                "`verify` leaves these steps to `kitchen test`: {}",
                skipped.join(", ")
            ));
        }
    }

    /// After a failed converge, `verify` tests old or half-installed software.
    fn describe_failed_converge(&self, cluster: &Cluster) -> Option<String> {
        let record = self.facts.records.get(&cluster.name)?;
        let ended = record.steps.iter().find(|step| !step.passed)?;
        let node = cluster.steps.get(ended.number.checked_sub(1)?)?;
        let has_failed = |suite: &str| {
            cluster
                .member(suite)
                .is_some_and(|member| self.facts.failed.contains(&member.name))
        };
        let is_converge = !node.has(&|step| !step.form().provisions);
        if !is_converge || !node.has(&|step| step.suites().any(|suite| has_failed(suite))) {
            return None;
        }
        Some(format!(
            "step {} ({}) failed in the last run, so the machines may be out of date: run `kitchen converge {}`",
            ended.number, ended.title, cluster.name
        ))
    }

    /// The step that failed in the last run, from the faults on under which it failed. Of a block of
    /// `verify` steps, only those of the members that failed.
    fn failed(&self, cluster: &Cluster, task: &mut Task) {
        let ended = self
            .facts
            .records
            .get(&cluster.name)
            .into_iter()
            .flat_map(|it| &it.steps);
        let failed = ended.filter(|it| !it.passed).map(|it| it.number).min();
        let Some(until) = failed.filter(|it| (1..=cluster.steps.len()).contains(it)) else {
            return;
        };
        let has_failed = |step: &Step| {
            step.suites()
                .filter_map(|it| cluster.member(it))
                .any(|it| self.facts.failed.contains(&it.name))
        };
        for number in in_force::last_healthy(cluster, until)..=until {
            let whole = &cluster.steps[number - 1];
            let only_verifies = !whole.has(&|it| !it.form().runs_tests)
                && !whole
                    .all_options()
                    .iter()
                    .any(|options| options.expect_failure);
            let part = retain_steps(whole, &mut |step| has_failed(step))
                .filter(|_| only_verifies && number == until);
            task.items.push(Item::Step {
                number,
                node: part.unwrap_or_else(|| whole.clone()),
            });
        }
        if until < cluster.steps.len() {
            task.warnings.push(format!(
                "the steps after step {until} do not run: `--resume` runs them"
            ));
        }
    }

    fn must_exist<'m>(&self, members: impl Iterator<Item = &'m Arc<Instance>>, task: &mut Task) {
        // A state that cannot be read has its own obstacle.
        let is_missing = |name| !self.facts.exists(name) && !self.facts.broken.contains_key(name);
        for member in members.filter(|&member| is_missing(member.name.as_str())) {
            let cluster = task.subject.name().to_owned();
            task.obstacles.push(Obstacle::new(
                format!("{} was never created", member.name),
                vec![format!("Run `kitchen converge {cluster}` before.")],
            ));
        }
    }

    /// Numbers of the first and the last step to run.
    fn range(
        &self,
        cluster: &Cluster,
        options: &Options,
        warnings: &mut Vec<String>,
    ) -> Result<(usize, usize), Error> {
        let last = cluster.steps.len();
        let from = match (&options.from, options.resume) {
            (Some(step), _) => find_step_number(cluster, step)?,
            (None, true) => {
                let record = self.facts.records.get(&cluster.name);
                let ended = record.map_or(&[][..], |record| &record.steps);
                resume::find_first_step(cluster, ended, warnings)?
            }
            (None, false) => 1,
        };
        let until = match &options.until {
            Some(step) => find_step_number(cluster, step)?,
            None => last,
        };
        if until < from && from <= last {
            return Err(Error::NoSteps {
                cluster: cluster.name.clone(),
                from,
                until,
            });
        }
        Ok((from, until))
    }
}

/// Whether a cluster whose step is left out is tested less: the step checks, or breaks or removes
/// what the tests then meet.
fn matters(step: &Step) -> bool {
    let effect = step.form().effect;
    step.checks() || effect != Effect::None
}

fn all(action: Action, members: Vec<Arc<Instance>>) -> Item {
    Item::All { action, members }
}

/// The members that a cluster begins with: those of its first release, unless their first step is `create`.
fn initial(cluster: &Cluster) -> Vec<Arc<Instance>> {
    let late = late(cluster);
    let release = cluster.first_release();
    let members = cluster.members.iter();
    members
        .filter(|member| !late.contains(&member.suite) && member.is_in_release(&release))
        .cloned()
        .collect()
}

/// The suites whose first step is `create`.
pub(in crate::plan) fn late(cluster: &Cluster) -> HashSet<String> {
    let mut late = HashSet::new();
    let mut seen = HashSet::new();
    for node in &cluster.steps {
        each(node, &mut |step| {
            for suite in step.suites().filter(|_| !step.chooses_members()) {
                if seen.insert(suite.clone()) && step.form().adds_member {
                    late.insert(suite.clone());
                }
            }
        });
    }
    late
}

fn contains(item: &Item, wanted: &impl Fn(&Step) -> bool) -> bool {
    matches!(item, Item::Step { node, .. } if node.has(wanted))
}

/// The steps that `keep` keeps, each under its own number; blocks that become empty vanish.
fn numbered(cluster: &Cluster, keep: &mut impl FnMut(&Step) -> bool) -> Vec<Item> {
    let steps = cluster.steps.iter().enumerate();
    steps
        .filter_map(|(index, node)| {
            Some(Item::Step {
                number: index + 1,
                node: retain_steps(node, keep)?,
            })
        })
        .collect()
}

fn retain_steps(node: &StepNode, keep: &mut impl FnMut(&Step) -> bool) -> Option<StepNode> {
    let block = match node {
        StepNode::Step(step) => return keep(step).then(|| node.clone()),
        StepNode::Block(block) => block,
    };
    let mut part = Part {
        title: title(node),
        ..Part::default()
    };
    let mut children = Vec::new();
    for (child, number) in block.children.iter().zip(1..) {
        let kept = retain_steps(child, keep);
        match &kept {
            None => part.left_out.push(title(child)),
            Some(StepNode::Block(inner)) => part.left_out.extend_from_slice(inner.left_out()),
            Some(StepNode::Step(_)) => {}
        }
        part.numbers.extend(kept.is_some().then_some(number));
        children.push(kept);
    }
    Some(StepNode::Block(Arc::new(Block {
        part: (!part.left_out.is_empty()).then_some(part),
        ..block.with_only(&children)?
    })))
}

/// The number of the step that `step` means: a number, a name, or a step's text.
pub fn find_step_number(cluster: &Cluster, step: &str) -> Result<usize, Error> {
    let steps = &cluster.steps;
    let by_number = step.parse().ok().filter(|n| (1..=steps.len()).contains(n));
    let named = |node: &StepNode| match node {
        StepNode::Step(it) => it.text == step || it.options.name.as_deref() == Some(step),
        StepNode::Block(it) => it.options.name.as_deref() == Some(step),
    };
    let by_name = || {
        steps
            .iter()
            .position(|node| named(node) || title(node) == step)
    };
    by_number
        .or_else(|| by_name().map(|index| index + 1))
        .ok_or_else(|| Error::UnknownStep {
            cluster: cluster.name.clone(),
            step: step.into(),
            steps: steps
                .iter()
                .enumerate()
                .map(|(index, node)| format!("  {} {}", index + 1, title(node)))
                .collect(),
        })
}
