//! What may make a path of the workstation before a step needs it: local hooks, and `run` steps.
//! Such a command whose own directory or program is missing makes nothing, and is reported.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::lenient::List;
use banquet_sdk::{Origin, PathKind, Section};
use banquet_sdk_tools::settings::{missing, missing_program};
use serde_json::Value;

use crate::matrix::{Action, Filter, Instance, Kind, Step};
use crate::plan::task::Subject;
use crate::plan::{Obstacle, Task};

/// Follows the work of a task in order.
#[derive(Debug, Default)]
pub(in crate::plan) struct Maker {
    /// The project's directory.
    root: PathBuf,
    /// Whether the task is that of an instance of no cluster.
    alone: bool,
    /// Whether something that ran may have made any path.
    may_have: bool,
    /// Settings that were looked at; kept, so that no others come to lie at their addresses.
    seen: HashMap<(Kind, usize, String), Arc<Section>>,
    /// Paths that are missing so far and stop nothing.
    pub doubts: Vec<Obstacle>,
    /// See [`Task::refused_settings`].
    pub refused_settings: Vec<Obstacle>,
}

impl Maker {
    /// At the begin: all members are made, and before that destroyed, whatever the items are.
    pub fn new(task: &Task, root: &Path) -> Self {
        let mut members = task.subject.members().iter();
        let made = |member: &Instance| {
            let actions = ["create", "destroy"];
            let keys = actions.iter().flat_map(|action| keys(&TIMINGS, action));
            let mut hooks = keys.into_iter().flat_map(|key| locals(member, &key));
            hooks.any(|hook| hook.missing(root).is_none())
        };
        Self {
            root: root.to_path_buf(),
            alone: matches!(task.subject, Subject::Instance(_)),
            may_have: members.any(|member| has_hooks(member) && made(member)),
            ..Self::default()
        }
    }

    /// Whether these settings are looked at for the first time on this platform.
    pub(crate) fn is_first_look(
        &mut self,
        kind: Kind,
        section: &Arc<Section>,
        platform: &str,
    ) -> bool {
        let key = (kind, Arc::as_ptr(section) as usize, platform.to_owned());
        self.seen.insert(key, section.clone()).is_none()
    }

    /// Records a problem that does not stop the task.
    pub fn warn(&mut self, warning: Obstacle) {
        warning.add_to(&mut self.doubts);
    }

    /// Whether a hook or a `run` step has run on the workstation by now.
    pub(crate) fn has_run_local_command(&self) -> bool {
        self.may_have
    }

    /// Hooks before `action`.
    pub fn before(
        &mut self,
        action: &Action,
        member: Option<&Instance>,
        found: &mut Vec<Obstacle>,
    ) {
        self.hooks(&["pre"], action, member, found);
    }

    /// `action` has ended, and its hooks.
    pub fn after(&mut self, action: &Action, member: Option<&Instance>, found: &mut Vec<Obstacle>) {
        self.hooks(&["post", "finally"], action, member, found);
    }

    /// `step` has run, or runs beside the following steps.
    pub(crate) fn beside(&mut self, step: &Step) {
        self.may_have |=
            Local::of_step(step).is_some_and(|local| local.missing(&self.root).is_none());
    }

    fn hooks(
        &mut self,
        timings: &[&str],
        action: &Action,
        member: Option<&Instance>,
        found: &mut Vec<Obstacle>,
    ) {
        let Some(member) = member.filter(|it| has_hooks(it)) else {
            return;
        };
        let mut all = keys(timings, action.form.word);
        if action.form.runs_tests {
            // It sets up what is not.
            all.extend(keys(&TIMINGS, "setup"));
        }
        for key in all {
            for hook in locals(member, &key) {
                let Some((pointer, reason)) = hook.missing(&self.root) else {
                    self.may_have = true;
                    continue;
                };
                let at = member.lifecycle.origin(&pointer).cloned();
                let place = at.as_ref().map(|at| format!(" ({at})")).unwrap_or_default();
                let first = found.len();
                found.push(missing_path(format!("hook {key}{place}: {reason}"), at));
                self.check(found, first);
            }
        }
    }

    /// What the command of a `run` step needs and is not there.
    pub fn run(&self, step: &Step) -> Option<Obstacle> {
        let local = Local::of_step(step)?;
        let text = &step.text;
        if let Some(problem) = banquet_system::os::find_shell_problem(local.command) {
            return Some(Obstacle::new(format!("`{text}`: {problem}"), Vec::new()).in_files());
        }
        let (key, reason) = local.missing(&self.root)?;
        let key = key.trim_start_matches('/');
        Some(missing_path(format!("`{key}` of `{text}`: {reason}"), None))
    }

    /// Takes those of `found` from `first` on that stop nothing, and those that are known.
    pub fn check(&mut self, found: &mut Vec<Obstacle>, first: usize) {
        for obstacle in found.split_off(first.min(found.len())) {
            let stops = !obstacle.missing || !(self.alone || self.may_have);
            let list = if stops { &mut *found } else { &mut self.doubts };
            obstacle.add_to(list);
        }
    }
}

pub(in crate::plan) fn missing_path(message: String, at: Option<Origin>) -> Obstacle {
    let hint = "Relative paths count from the directory of the configuration.";
    Obstacle {
        missing: true,
        ..Obstacle::new(message, vec![hint.into()]).in_files_at(at)
    }
}

const TIMINGS: [&str; 3] = ["pre", "post", "finally"];

fn has_hooks(member: &Instance) -> bool {
    !member.lifecycle.values.is_empty()
}

fn keys(timings: &[&str], action: &str) -> Vec<String> {
    let timings = timings.iter();
    timings.map(|timing| format!("{timing}_{action}")).collect()
}

/// A command of the workstation.
struct Local<'a> {
    command: &'a str,
    cwd: Option<&'a str>,
    /// JSON pointers of both.
    at: [String; 2],
}

impl<'a> Local<'a> {
    /// The command of `step`, if it changes the workstation.
    fn of_step(step: &'a Step) -> Option<Self> {
        if !step.form().changes_workstation {
            return None;
        }
        let command = step.behavior().command()?;
        Some(Self {
            command: command.line,
            cwd: command.cwd,
            at: ["/command".into(), "/cwd".into()],
        })
    }

    /// What is missing below `root`, with the pointer of the setting that names it.
    fn missing(&self, root: &Path) -> Option<(String, String)> {
        let [command, cwd] = &self.at;
        let directory = match self.cwd {
            None => root.to_path_buf(),
            Some(written) => match missing(written, root, PathKind::Directory) {
                Some(reason) => return Some((cwd.clone(), reason)),
                None => root.join(written),
            },
        };
        // What the directory is cannot be said.
        if !directory.is_dir() {
            return None;
        }
        let reason = missing_program(self.command, &directory)?;
        Some((command.clone(), reason))
    }
}

/// The commands that hooks of this key run on the workstation.
fn locals<'a>(member: &'a Instance, key: &str) -> Vec<Local<'a>> {
    let Some(written) = member.lifecycle.values.get(key) else {
        return Vec::new();
    };
    let all: Vec<(String, &Value)> = match written {
        Value::Array(list) => {
            let list = list.iter().enumerate();
            list.map(|(index, hook)| (format!("/{key}/{index}"), hook))
                .collect()
        }
        one => vec![(format!("/{key}"), one)],
    };
    let hooks = all.into_iter().filter_map(|(at, hook)| {
        if let Some(command) = hook.as_str() {
            let at = [at, String::new()];
            let cwd = None;
            return Some(Local { command, cwd, at });
        }
        runs_on(hook, &member.platform).then_some(())?;
        // A number is a command as well, which names no path.
        let local = hook.get("local").filter(|it| !it.is_null())?;
        Some(Local {
            command: local.as_str().unwrap_or_default(),
            cwd: hook.get("cwd").and_then(Value::as_str),
            at: [format!("{at}/local"), format!("{at}/cwd")],
        })
    });
    hooks.collect()
}

/// Whether a hook is for this platform. What is wrong with its filter is reported elsewhere.
fn runs_on(hook: &Value, platform: &str) -> bool {
    let words = |key: &str| -> Vec<String> {
        let written = hook.get(key).cloned().unwrap_or_default();
        serde_json::from_value::<List<String>>(written).map_or_else(|_| Vec::new(), |it| it.0)
    };
    let filter = Filter::new(&words("includes"), &words("excludes"));
    filter.is_ok_and(|filter| filter.lets(platform))
}
