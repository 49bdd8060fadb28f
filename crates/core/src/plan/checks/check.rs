//! What keeps a plan from running, checked before anything runs. A new check of the settings of a
//! single instance also belongs in `screening.rs`.

use banquet_sdk::{Context, Error, Power, Section};
use banquet_sdk_tools::settings::missing_of;
use banquet_sdk_tools::tool::lookup::look_up;
use banquet_stack::release::find_release;

use super::living::absent;
use super::maker::Maker;
use super::uncertain::ignoring_expressions;
use super::workstation::report_missing_tool;
use crate::matrix::{Action, Instance, Kind, PluginUse, Step, StepNode, each};
use crate::plan::api::abilities::Abilities;
use crate::plan::api::requirements::Requirements;
use crate::plan::commands::cluster::late;
use crate::plan::lookup::wrong_tests_dir;
use crate::plan::obstacle::{Obstacle, no_machine};
use crate::plan::planner::Planner;
use crate::plan::request::Command;
use crate::plan::task::Subject;
use crate::plan::{Item, Task, context};

/// What is looked at.
struct At<'a> {
    task: &'a Task,
    /// None where it is an action on all members.
    step: Option<&'a Step>,
}

impl Planner<'_> {
    /// Notes in `task` all that keeps it from running.
    pub(in crate::plan) fn check(&self, task: &mut Task, command: Command) {
        let mut found = std::mem::take(&mut task.obstacles);

        let forgets = |items: &[Item]| {
            let first = items.first();
            matches!(first, Some(Item::All { action, members })
                if action.form.removes_member && members.len() == task.subject.members().len())
        };
        if command != Command::Destroy && !forgets(&task.items) {
            let names = task.subject.members().iter().map(|it| it.name.as_str());
            let names = names.chain([task.subject.name()]);
            found.extend(names.filter_map(|name| self.facts.broken.get(name).cloned()));
        }
        let mut maker = Maker::new(task, &self.project.root);
        for item in &task.items {
            match item {
                Item::Gossip(members) => {
                    let release = task.cluster.as_ref().map(|cluster| cluster.first_release());
                    if let Err(error) =
                        find_release(&release.unwrap_or_default(), &self.project.root)
                    {
                        Obstacle::new(error.message, error.hints).add_to(&mut found);
                    }
                    for member in members {
                        self.plugin(member, Kind::Driver, &mut found);
                    }
                }
                Item::All { action, members } => {
                    for member in members {
                        maker.before(action, Some(member.as_ref()), &mut found);
                        let first = found.len();
                        let at = At { task, step: None };
                        self.action(&at, action, Some(member), &mut maker, &mut found);
                        maker.check(&mut found, first);
                        maker.after(action, Some(member.as_ref()), &mut found);
                    }
                }
                Item::Step { node, .. } => {
                    self.in_order(task, node, &mut maker, &mut found);
                }
                Item::LateGossip | Item::Heal | Item::Snapshot(_) | Item::Restore(_) => {}
            }
        }
        if command != Command::Destroy {
            for warning in self.network_warnings(task) {
                maker.warn(warning);
            }
        }
        if command == Command::Test {
            found.extend(self.unreachable_members(task));
            self.check_ready_requests(task, &mut maker, &mut found);
        }
        self.recovery(task, &mut found);
        self.snapshots(task, &mut found);
        self.expressions(task, command, &mut found);
        // Other commands, and a part of the steps, find the machines that there are.
        let whole = task.begins_anew() && command == Command::Test;
        if let Some(cluster) = task.cluster.as_ref().filter(|_| whole) {
            absent(task, &late(cluster), &mut found);
        }
        task.doubts = maker.doubts;
        task.refused_settings = maker.refused_settings;
        self.hosts(task, &mut found);
        super::approvals::check(task, command, &mut found);
        found.dedup();
        let message = task.doubts.iter().map(|doubt| doubt.message.clone());
        task.warnings.extend(message);
        // For `test` and `verify` it is a weak pass.
        if task.cluster.is_some()
            && !matches!(command, Command::Destroy | Command::Test | Command::Verify)
        {
            task.warnings.extend(task.missing_driver());
        }
        task.obstacles = found;
    }

    /// The `ready` of a suite is used after faults, even if no step waits for it.
    fn check_ready_requests(&self, task: &Task, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        for member in task.subject.members() {
            let ready = member.service.ready.as_ref();
            let Some(step) = ready.filter(|step| step.behavior().request().is_some()) else {
                continue;
            };
            let first = found.len();
            step.behavior().require(&mut Requirements {
                planner: self,
                task,
                maker,
                found,
                step: Some(step),
                member: Some(member),
            });
            for obstacle in &mut found[first..] {
                obstacle.at.clone_from(&step.origin);
            }
        }
    }

    /// The steps of `node` in the order in which they may make what later ones need.
    fn in_order(&self, task: &Task, node: &StepNode, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        let block = match node {
            StepNode::Block(block) => block,
            StepNode::Step(step) => {
                let member = task.member_of(step).map(AsRef::as_ref);
                maker.before(&step.action, member, found);
                let first = found.len();
                self.step(task, step, maker, found);
                for obstacle in found.iter_mut().skip(first).filter(|it| it.at.is_none()) {
                    obstacle.at.clone_from(&step.origin);
                }
                maker.check(found, first);
                maker.beside(step);
                maker.after(&step.action, member, found);
                return;
            }
        };
        if !block.form.is_sequential {
            // What runs at the same time may come first.
            each(node, &mut |step| maker.beside(step));
        }
        for node in &block.children {
            self.in_order(task, node, maker, found);
        }
    }

    fn step(&self, task: &Task, step: &Step, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        self.tests_dir(step, found);
        let member = task.member_of(step).map(|it| it.for_step(step));
        // A verifier may test from the workstation. If it does not, the run refuses it.
        if member.as_ref().is_some_and(Instance::has_no_machine)
            && step.checks()
            && !step.form().runs_tests
        {
            let Error { message, hints, .. } = no_machine();
            found.push(Obstacle::new(message, hints).in_files());
        }
        let at = At {
            task,
            step: Some(step),
        };
        self.action(&at, &step.action, member.as_ref(), maker, found);
        found.extend(maker.run(step));
    }

    fn action(
        &self,
        at: &At<'_>,
        action: &Action,
        member: Option<&Instance>,
        maker: &mut Maker,
        found: &mut Vec<Obstacle>,
    ) {
        if let Some(instance) = member {
            // The transport is last in the form, and its problems come first.
            for kind in action.form.plugins.iter().rev() {
                self.uses(instance, *kind, maker, found);
            }
            match action.form.user_code() {
                Some(Kind::Provisioner) => self.provisioning(instance, maker, found),
                Some(_) => self.tests(at, instance, maker, found),
                None => {}
            }
        }
        let At { task, step } = *at;
        let behavior = &action.behavior;
        behavior.require(&mut Requirements {
            planner: self,
            task,
            maker,
            found,
            step,
            member,
        });
    }

    pub(in crate::plan) fn plugin(
        &self,
        instance: &Instance,
        kind: Kind,
        found: &mut Vec<Obstacle>,
    ) {
        if let Some(unknown) = self.registry.unknown(kind, &instance.plugin(kind).name) {
            let obstacle = Obstacle::new(unknown.to_string(), vec![unknown.hint()]).in_files();
            obstacle.add_to(found);
        }
    }

    /// Whether the plugin is there, its settings are of its types, and what they name of the
    /// workstation is there.
    pub(in crate::plan) fn uses(
        &self,
        instance: &Instance,
        kind: Kind,
        maker: &mut Maker,
        found: &mut Vec<Obstacle>,
    ) {
        self.plugin(instance, kind, found);
        let used = instance.plugin(kind);
        let section = &*used.section;
        if !maker.is_first_look(kind, section, &instance.platform) {
            return;
        }
        let Some(info) = self.registry.info(kind, &used.name) else {
            return;
        };
        let mut wrong = info.type_errors(section);
        wrong.retain(|error| kind == Kind::Driver || !has_expression_at_key(section, error));
        if wrong.is_empty() {
            let cx = context(self.project, instance, section.clone(), "");
            let message = match kind {
                Kind::Driver => self.registry.driver(&used.name).map(|it| it.check(&cx)),
                Kind::Transport => self
                    .registry
                    .transport(&used.name)
                    .map(|it| ignoring_expressions(&cx, |cx| it.check(cx))),
                Kind::Provisioner | Kind::Verifier => Ok(Ok(())),
            };
            wrong.extend(message.ok().and_then(Result::err));
            for warning in self.plugin_warnings(kind, &used.name, &cx) {
                maker.warn(Obstacle::of(kind, used, warning));
            }
        }
        wrong.extend(missing_of(&info.paths, section, &self.project.root));
        for error in wrong {
            checked(kind, used, error, maker, found);
        }
    }

    fn plugin_warnings(&self, kind: Kind, name: &str, cx: &Context) -> Vec<Error> {
        let warnings = match kind {
            Kind::Driver => self.registry.driver(name).map(|it| it.warnings(cx)),
            Kind::Transport => self.registry.transport(name).map(|it| it.warnings(cx)),
            Kind::Provisioner => self.registry.provisioner(name).map(|it| it.warnings(cx)),
            Kind::Verifier => self.registry.verifier(name).map(|it| it.warnings(cx)),
        };
        warnings.unwrap_or_default()
    }

    fn tests(
        &self,
        at: &At<'_>,
        instance: &Instance,
        maker: &mut Maker,
        found: &mut Vec<Obstacle>,
    ) {
        let At { task, step } = *at;
        let used = &instance.verifier;
        let Ok(verifier) = self.registry.verifier(&used.name) else {
            return;
        };
        let mut cx = context(self.project, instance, used.section.shared(), "");
        if let Some(tests) = task.found_tests(&instance.name, step) {
            cx.tests_name.clone_from(&tests.name);
        } else {
            cx.tests_names = task.sought(instance, step).names;
            if look_up(&*verifier, &mut cx).is_err() {
                let lookup =
                    ignoring_expressions(&cx, |cx| look_up(&*verifier, &mut cx.clone()).map(drop));
                return lookup
                    .unwrap_or_else(|error| checked(Kind::Verifier, used, error, maker, found));
            }
        }
        if let Err(error) = ignoring_expressions(&cx, |cx| verifier.check(cx)) {
            return checked(Kind::Verifier, used, error, maker, found);
        }
        let tools = ignoring_expressions(&cx, |cx| verifier.check_workstation(cx));
        report_missing_tool(self.registry, tools, Kind::Verifier, instance, maker, found);
    }

    fn provisioning(&self, instance: &Instance, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        let used = &instance.provisioner;
        let Ok(provisioner) = self.registry.provisioner(&used.name) else {
            return;
        };
        let cx = context(self.project, instance, used.section.shared(), "");
        if let Err(error) = ignoring_expressions(&cx, |cx| provisioner.check(cx)) {
            return checked(Kind::Provisioner, used, error, maker, found);
        }
        let tools = ignoring_expressions(&cx, |cx| provisioner.check_workstation(cx));
        report_missing_tool(
            self.registry,
            tools,
            Kind::Provisioner,
            instance,
            maker,
            found,
        );
    }

    /// `tests_dir` names a directory that must be there.
    fn tests_dir(&self, step: &Step, found: &mut Vec<Obstacle>) {
        let project = self.project;
        if let Some((message, hint)) = wrong_tests_dir(step, &project.test_dir, &project.root) {
            found.push(Obstacle::new(message, vec![hint]).in_files_at(step.origin.clone()));
        }
    }

    /// `create: {recover: reboot}` needs drivers that can reboot.
    fn recovery(&self, task: &Task, found: &mut Vec<Obstacle>) {
        let Subject::Cluster(cluster) = &task.subject else {
            return;
        };
        let recover = cluster.settings.values.get("create");
        let recover = recover.and_then(|create| create.get("recover"));
        if recover.and_then(|it| it.as_str()) != Some("reboot") {
            return;
        }
        for member in &cluster.members {
            let Ok(driver) = self.registry.driver(&member.driver.name) else {
                continue;
            };
            let abilities = Abilities {
                project: self.project,
                driver: &*driver,
                member,
                is_candidate: false,
                registry: self.registry,
                cluster,
                sides: &[],
            };
            if let Err(error) = abilities.require_power(Power::Reboot, &[]) {
                let message = format!("`recover: reboot` of {}: {}", member.name, error.message);
                found.push(Obstacle::new(message, error.hints));
            }
        }
    }
}

/// Notes what a plugin says of its settings, unless an expression may become something better.
fn checked(
    kind: Kind,
    used: &PluginUse,
    error: Error,
    maker: &mut Maker,
    found: &mut Vec<Obstacle>,
) {
    let open = if error.missing || kind == Kind::Driver {
        // The run gives a driver its settings as they are written.
        false
    } else if kind == Kind::Provisioner && error.key.is_some() {
        // Other keys often hold Jinja for Ansible or Salt, which says nothing about this one.
        has_expression_at_key(&used.section, &error)
    } else {
        let mut values = used.section.values.values();
        values.any(|value| value.to_string().contains("{{"))
    };
    // With the key `name`, the plugin cannot work on this instance at all.
    let needs_no_place = kind == Kind::Provisioner || error.key.as_deref() == Some("/name");
    let obstacle = Obstacle::of(kind, used, error);
    if !open && !found.contains(&obstacle) {
        maker
            .refused_settings
            .extend(needs_no_place.then(|| obstacle.clone()));
        found.push(obstacle);
    }
}

/// Whether the setting that `error` is about has an expression, whose value is not known yet.
fn has_expression_at_key(section: &Section, error: &Error) -> bool {
    let key = error.key.as_deref().unwrap_or_default();
    let value = section
        .values
        .get(key.split('/').nth(1).unwrap_or_default());
    value.is_some_and(|value| value.to_string().contains("{{"))
}
