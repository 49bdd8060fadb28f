//! The plan for people (`kitchen plan`).

use std::fmt::Write;

use banquet_sdk::Section;
use banquet_sdk::wording::time;
use banquet_system::{Gather, Secrets};
use serde_json::Value;

use super::request::{Command, DestroyPolicy};
use super::title::title;
use crate::config::escaped;
use crate::matrix::{Instance, Kind, Step, StepNode, StepOptions, phases};
use crate::plan::api::describe::PlannedStep;
use crate::plan::{Item, Plan, Task};

/// Members, phases and steps; what each resolves to; where each configured value was written.
/// Values of secrets are masked.
pub fn render(plan: &Plan) -> String {
    let mut out = String::new();
    for (index, task) in plan.tasks.iter().enumerate() {
        if index > 0 {
            out.push('\n');
        }
        Printer(&mut out).task(plan.command, task);
    }
    out
}

struct Printer<'a>(&'a mut String);

impl Printer<'_> {
    fn line(&mut self, depth: usize, text: impl std::fmt::Display) {
        // Writing to a string cannot fail.
        let _ = writeln!(self.0, "{:width$}{text}", "", width = depth * 2);
    }

    fn task(&mut self, command: Command, task: &Task) {
        self.line(
            0,
            format_args!("{} {}", command.word(), task.subject.name()),
        );
        for obstacle in &task.obstacles {
            self.line(1, format_args!("cannot run: {}", obstacle.message));
            for hint in &obstacle.hints {
                self.line(2, hint);
            }
        }
        for warning in &task.warnings {
            self.line(1, format_args!("warning: {warning}"));
        }
        for warning in &task.weak_passes {
            self.line(1, warning);
            self.line(2, &warning.help);
        }
        self.line(1, "members");
        let cluster = task.cluster.as_ref();
        let is_combination = cluster.is_some_and(|cluster| !cluster.placement.choices.is_empty());
        for member in task.subject.members() {
            self.line(2, &member.name);
            if is_combination {
                self.line(3, format_args!("platform {}", member.platform));
            }
            self.plugins(member);
        }
        if !task.hosts.is_empty() {
            self.line(1, "hosts that will be reinstalled");
        }
        for host in &task.hosts {
            self.line(2, host);
        }
        self.line(1, "work");
        for left in &task.left {
            let (step, members) = (&left.step, left.members());
            self.line(
                2,
                format_args!("heal: `{step}` on {members}, left by an earlier run"),
            );
        }
        for item in &task.items {
            self.item(task, item);
        }
        match task.cleanup {
            Some(DestroyPolicy::Passing) => self.line(2, "if all passed: destroy all"),
            Some(DestroyPolicy::Always) => self.line(2, "in any case: destroy all"),
            Some(DestroyPolicy::Never) | None => {}
        }
    }

    fn plugins(&mut self, member: &Instance) {
        for kind in Kind::ALL {
            if kind == Kind::Verifier && member.has_idle_verifier() {
                continue;
            }
            let used = member.plugin(kind);
            let default = if used.named { "" } else { " (default)" };
            self.line(3, format_args!("{} {}{default}", kind.key(), used.name));
            let defaults = used.section.defaults();
            let mut written = Section::clone(&used.section);
            written.values.retain(|key, _| !defaults.contains_key(key));
            self.section(4, &written);
            for (key, value) in used.section.platform_defaults().iter().chain(defaults) {
                self.line(4, format_args!("{key}: {value}  (default)"));
            }
        }
        if !member.lifecycle.values.is_empty() {
            self.line(3, "lifecycle");
            self.section(4, &member.lifecycle);
        }
    }

    /// Each value with its place.
    fn section(&mut self, depth: usize, section: &Section) {
        let mut found = Gather::default();
        found.tree(&Value::Object(section.values.clone()));
        let secrets = Secrets::of(found);
        let mut leaves = Vec::new();
        for (key, value) in &section.values {
            collect(key, &format!("/{}", escaped(key)), value, &mut leaves);
        }
        for (name, pointer, value) in leaves {
            let value = value.to_string();
            let value = secrets.mask(&value);
            let place = section.origin(&pointer).map(|at| {
                let file = at.file.file_name().unwrap_or(at.file.as_os_str());
                format!("  [{}:{}]", file.display(), at.line)
            });
            let place = place.unwrap_or_default();
            self.line(depth, format_args!("{name}: {value}{place}"));
        }
    }

    fn item(&mut self, task: &Task, item: &Item) {
        let names = |members: &[std::sync::Arc<Instance>]| {
            let names: Vec<_> = members.iter().map(|it| it.name.as_str()).collect();
            names.join(", ")
        };
        match item {
            Item::Gossip(_) | Item::LateGossip
                if task
                    .subject
                    .members()
                    .iter()
                    .all(|it| it.is_compose_service()) => {}
            Item::Gossip(members) => {
                let phase = phases::action_title(phases::GOSSIP);
                self.line(2, format_args!("{phase}: {}", names(members)));
            }
            Item::All { action, members } => {
                self.line(2, format_args!("{}: {}", action.form.word, names(members)));
                if action.form.runs_tests {
                    for line in members.iter().flat_map(|it| task.describe_tests(it, None)) {
                        self.line(4, line);
                    }
                }
            }
            Item::LateGossip => {
                let phase = phases::action_title(phases::LATE_GOSSIP);
                self.line(2, format_args!("{phase}: all living members"));
            }
            Item::Heal if task.left.is_empty() => self.line(2, "heal: nothing is broken"),
            Item::Heal => {}
            Item::Snapshot(name) => self.line(2, format_args!("snapshot {name}")),
            Item::Restore(name) => self.line(2, format_args!("restore {name}")),
            Item::Step { number, node } => self.node(2, &[*number], task, node),
        }
    }

    fn node(&mut self, depth: usize, path: &[usize], task: &Task, node: &StepNode) {
        let numbers: Vec<String> = path.iter().map(usize::to_string).collect();
        let number = numbers.join(".");
        match node {
            StepNode::Step(step) => {
                let text = title(node);
                self.line(
                    depth,
                    format_args!("{number} {text}{}", options(&step.options)),
                );
                self.step(depth + 2, task, step, path);
            }
            StepNode::Block(block) => {
                let kind = block.behavior.describe_order();
                let group_title = block.options.group.as_ref().map(|_| title(node));
                let name = group_title.as_ref().or(block.options.name.as_ref());
                let name = name.map_or_else(|| kind.clone(), |name| format!("{name}: {kind}"));
                self.line(
                    depth,
                    format_args!("{number} {name}{}", options(&block.options)),
                );
                if !block.left_out().is_empty() {
                    let left = block.left_out().join(", ");
                    self.line(depth + 2, format_args!("run in part, left out: {left}"));
                }
                for (index, node) in block.children.iter().enumerate() {
                    let path = [path, &[block.number(index)]].concat();
                    self.node(depth + 1, &path, task, node);
                }
            }
        }
    }

    fn step(&mut self, depth: usize, task: &Task, step: &Step, path: &[usize]) {
        let member = task.member_of(step).map(|member| member.for_step(step));
        let planned = PlannedStep {
            task,
            step,
            path,
            member: member.as_ref(),
        };
        for line in step.behavior().plan_lines(&planned) {
            self.line(depth, line);
        }
        self.section(depth, &step.overrides);
    }
}

fn options(options: &StepOptions) -> String {
    let mut lines = Vec::new();
    if let Some(timeout) = options.timeout {
        lines.push(format!("timeout {}", time(timeout)));
    }
    if options.retries > 0 {
        let wait = if options.retry_wait.is_zero() {
            String::new()
        } else {
            format!(" after {}", time(options.retry_wait))
        };
        lines.push(format!("retries {}{wait}", options.retries));
    }
    if let Some(repeat) = options.repeat {
        lines.push(match (repeat.times, repeat.until_failure) {
            (Some(times), false) => format!("{times} rounds"),
            (Some(times), true) => format!("{times} rounds, until one fails"),
            (None, _) => "until a round fails".into(),
        });
    }
    for (set, word) in [
        (options.allow_failure, "may fail"),
        (options.expect_failure, "must fail"),
        (options.idempotent, "must change nothing"),
        (options.files_except.is_some(), "files are compared"),
        (options.allow_empty, "may find no test"),
    ] {
        if set {
            lines.push(word.into());
        }
    }
    if lines.is_empty() {
        String::new()
    } else {
        format!("  ({})", lines.join(", "))
    }
}

fn collect(name: &str, pointer: &str, value: &Value, into: &mut Vec<(String, String, Value)>) {
    match value {
        Value::Object(map) if !map.is_empty() => {
            for (key, value) in map {
                let pointer = format!("{pointer}/{}", escaped(key));
                collect(&format!("{name}.{key}"), &pointer, value, into);
            }
        }
        other => into.push((name.into(), pointer.into(), other.clone())),
    }
}
