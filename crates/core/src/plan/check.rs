//! What keeps a plan from running, checked before anything runs. A new check of the settings of a
//! single instance also belongs in `screening.rs`.

use std::sync::Arc;

use banquet_sdk::{Context, Error, Power, Section};
use banquet_sdk_tools::lookup::look_up;
use banquet_sdk_tools::settings::missing_of;

use super::cluster::late;
use super::context;
use super::living::absent;
use super::lookup::{Sought, wrong_tests_dir};
use super::maker::Maker;
use super::obstacle::{Obstacle, no_machine};
use super::planner::Planner;
use super::request::Command;
use super::task::{Item, Subject, Task};
use super::workstation::report_missing_tool;
use crate::matrix::{Action, Instance, Kind, PluginUse, Shape, Step, StepNode, each};

/// What is looked at.
struct At<'a> {
    task: &'a Task,
    /// None where it is an action on all members.
    step: Option<&'a Step>,
}

impl Planner<'_> {
    /// Notes in `task` all that keeps it from running.
    pub(super) fn check(&self, task: &mut Task, command: Command) {
        let mut found = std::mem::take(&mut task.obstacles);

        let forgets = |items: &[Item]| {
            let first = items.first();
            matches!(first, Some(Item::All { action: Action::Destroy, members })
                if members.len() == task.subject.members().len())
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
                    for member in members {
                        self.plugin(member, Kind::Driver, &mut found);
                    }
                }
                Item::All { action, members } => {
                    for member in members {
                        maker.before(action, Some(member.as_ref()), &mut found);
                        let first = found.len();
                        let at = At { task, step: None };
                        self.action(&at, action, member, &mut maker, &mut found);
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
        self.recovery(task, &mut found);
        self.snapshots(task, &mut found);
        self.expressions(task, command, &mut found);
        // Other commands, and a part of the steps, find the machines that there are.
        let whole = task.begins_anew() && command == Command::Test;
        if let Some(cluster) = task.cluster.as_ref().filter(|_| whole) {
            absent(task, &late(cluster), &mut found);
        }
        task.doubts = maker.doubts;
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
                maker.after(&step.action, member, found);
                return;
            }
        };
        if !matches!(block.shape, Shape::Sequence(_)) {
            // What runs at the same time may come first.
            each(node, &mut |step| maker.beside(&step.action));
        }
        for node in block.shape.children() {
            self.in_order(task, node, maker, found);
        }
    }

    fn step(&self, task: &Task, step: &Arc<Step>, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        self.fault(task, step, found);
        self.tests_dir(step, found);
        if let Some(member) = task.member_of(step) {
            let member = member.for_step(step);
            // A verifier may test from the workstation. If it does not, the run refuses it.
            if member.has_no_machine() && step.checks() && step.action != Action::Verify {
                let Error { message, hints, .. } = no_machine();
                found.push(Obstacle::new(message, hints).in_files());
            }
            if matches!(&step.action, Action::Wait { condition, .. } if condition.is_of_service()) {
                found.extend(self.require_service(step, &member));
            }
            let step_at = At {
                task,
                step: Some(step),
            };
            self.action(&step_at, &step.action, &member, maker, found);
        }
        found.extend(maker.run(&step.action, &step.text));
    }

    fn require_service(&self, step: &Step, member: &Instance) -> Option<Obstacle> {
        let driver = self.registry.driver(&member.driver.name).ok()?;
        let message = format!("`{}`: {} is not a Compose service", step.text, member.suite);
        let hint = "`healthy`, and `log` without `file`, work only for services.".to_owned();
        let obstacle = Obstacle::new(message, vec![hint]).in_files();
        driver.as_services().is_none().then_some(obstacle)
    }

    fn action(
        &self,
        at: &At<'_>,
        action: &Action,
        instance: &Instance,
        maker: &mut Maker,
        found: &mut Vec<Obstacle>,
    ) {
        let in_cluster = matches!(at.task.subject, Subject::Cluster(_));
        let mut uses = |kind, found: &mut Vec<Obstacle>| self.uses(instance, kind, maker, found);
        match action {
            Action::Destroy => self.plugin(instance, Kind::Driver, found),
            Action::Create => {
                uses(Kind::Driver, found);
                // A machine that nobody can reach takes minutes to make.
                if in_cluster || instance.platform_type.os == "windows" {
                    uses(Kind::Transport, found);
                }
            }
            _ => {
                // The way to the member first, then what goes it.
                for kind in action.kind().form().plugins.iter().rev() {
                    uses(*kind, found);
                }
            }
        }
        match action.kind().user_code() {
            Some(Kind::Provisioner) => {
                self.provisioning(instance, maker, found);
                match at.step.map(|step| &step.options) {
                    Some(it) if it.files_except.is_some() => self.lists_files(instance, found),
                    Some(it) if it.idempotent => self.reports_changes(instance, found),
                    _ => {}
                }
            }
            Some(_) => self.tests(at, instance, maker, found),
            None => {}
        }
    }

    pub(super) fn plugin(&self, instance: &Instance, kind: Kind, found: &mut Vec<Obstacle>) {
        if let Some(unknown) = self.registry.unknown(kind, &instance.plugin(kind).name) {
            let obstacle = Obstacle::new(unknown.to_string(), vec![unknown.hint()]).in_files();
            obstacle.add_to(found);
        }
    }

    /// Whether the plugin is there, its settings are of its types, and what they name of the
    /// workstation is there.
    fn uses(&self, instance: &Instance, kind: Kind, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        self.plugin(instance, kind, found);
        let used = instance.plugin(kind);
        let section = &*used.section;
        if !maker.is_first_look(kind, section) {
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
                Kind::Transport => self.registry.transport(&used.name).map(|it| it.check(&cx)),
                Kind::Provisioner | Kind::Verifier => Ok(Ok(())),
            };
            wrong.extend(message.ok().and_then(Result::err));
            for warning in self.plugin_warnings(kind, &used.name, &cx) {
                maker.warn(Obstacle::of(kind, used, warning));
            }
        }
        wrong.extend(missing_of(&info.paths, section, &self.project.root));
        for error in wrong {
            checked(kind, used, error, found);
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
        let looked = match task.found_tests(&instance.name, step) {
            Some(found) => {
                cx.tests_name.clone_from(&found.name);
                Ok(())
            }
            None => {
                cx.tests_names = Sought::of(task, instance, step).names;
                look_up(&*verifier, &mut cx).map(|_| ())
            }
        };
        if let Err(error) = looked.and_then(|()| verifier.check(&cx)) {
            return checked(Kind::Verifier, used, error, found);
        }
        let tools = verifier.check_workstation(&cx);
        report_missing_tool(tools, Kind::Verifier, instance, maker, found);
    }

    fn provisioning(&self, instance: &Instance, maker: &mut Maker, found: &mut Vec<Obstacle>) {
        let used = &instance.provisioner;
        let Ok(provisioner) = self.registry.provisioner(&used.name) else {
            return;
        };
        let cx = context(self.project, instance, used.section.shared(), "");
        if let Err(error) = provisioner.check(&cx) {
            return checked(Kind::Provisioner, used, error, found);
        }
        let tools = provisioner.check_workstation(&cx);
        report_missing_tool(tools, Kind::Provisioner, instance, maker, found);
    }

    /// `tests_dir` names a directory that must be there.
    fn tests_dir(&self, step: &Step, found: &mut Vec<Obstacle>) {
        let project = self.project;
        if let Some((message, hint)) = wrong_tests_dir(step, &project.test_dir, &project.root) {
            found.push(Obstacle::new(message, vec![hint]).in_files_at(step.origin.clone()));
        }
    }

    fn lists_files(&self, instance: &Instance, found: &mut Vec<Obstacle>) {
        let name = &instance.driver.name;
        if self
            .registry
            .driver(name)
            .is_ok_and(|it| !it.capabilities().diff)
        {
            let member = &instance.name;
            let message =
                format!("`idempotent` on {member}: driver {name} cannot list changed files");
            let hint = "With `idempotent: true` the provisioner reports its changes.";
            found.push(Obstacle::new(message, vec![hint.into()]).in_files());
        }
    }

    fn reports_changes(&self, instance: &Instance, found: &mut Vec<Obstacle>) {
        let used = &instance.provisioner;
        let Ok(provisioner) = self.registry.provisioner(&used.name) else {
            return;
        };
        let cx = context(self.project, instance, used.section.shared(), "");
        if let Err(error) = provisioner.reports_changes(&cx) {
            found.push(Obstacle::new(
                format!("`idempotent` on {}: {}", instance.name, error.message),
                error.hints,
            ));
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
            if let Some(mut obstacle) = self.unswitchable(&*driver, member, Power::Reboot) {
                obstacle.message =
                    format!("`recover: reboot` of {}: {}", member.name, obstacle.message);
                found.push(obstacle);
            }
        }
    }
}

/// Notes what a plugin says of its settings, unless an expression may become something better.
fn checked(kind: Kind, used: &PluginUse, error: Error, found: &mut Vec<Obstacle>) {
    let open = if error.missing {
        error.message.contains("{{")
    } else if kind == Kind::Driver {
        // The run gives a driver its settings as they are written.
        false
    } else if kind == Kind::Provisioner && error.key.is_some() {
        // Other keys often hold Jinja for Ansible or Salt, which says nothing about this one.
        error.message.contains("{{") || has_expression_at_key(&used.section, &error)
    } else {
        let mut values = used.section.values.values();
        values.any(|value| value.to_string().contains("{{"))
    };
    let obstacle = Obstacle::of(kind, used, error);
    if !open && !found.contains(&obstacle) {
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
