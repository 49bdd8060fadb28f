//! The questions that the planner, the verdict and `--reuse` ask a step. An answer that is the same
//! for all steps of a kind is a property of its `Form` instead.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use super::fault::DescribeFault;
use super::requirements::Requirements;
use crate::matrix::{Instance, Step, WeakPass};
use crate::plan::Task;
use crate::plan::title::TitleUse;
use crate::state::Impact;

pub(crate) trait Describe: Send + Sync {
    /// Follows the step's line in its title.
    fn title_detail(&self, _step: &Step, _title: TitleUse) -> String {
        String::new()
    }

    /// The lines below the step in `kitchen plan`.
    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        planned.describe_member(|member| format!("driver {}", member.driver.name))
    }

    /// The texts that can have expressions. They are checked before any machine is created.
    fn expression_texts(&self) -> Vec<&str> {
        self.command()
            .map(|command| command.texts())
            .unwrap_or_default()
    }

    /// Reports why it cannot run. The planner itself checks the plugins that the form lists.
    fn require(&self, _requirements: &mut Requirements<'_>) {}

    /// A weak pass that the file alone shows. `snapshots` has the names that earlier steps save.
    fn review(
        &self,
        _step: &Step,
        _path: &[usize],
        _snapshots: &mut HashSet<String>,
    ) -> Option<WeakPass> {
        None
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        None
    }

    /// For the verdict, which must not see the text.
    fn has_command(&self) -> bool {
        self.command().is_some()
    }

    /// The shell command whose exit code decides its result.
    fn deciding_command(&self) -> Option<&str> {
        self.command().map(|it| it.line)
    }

    /// Whether it demands more of its command than the exit code 0.
    fn has_expectation(&self) -> bool {
        false
    }

    fn request(&self) -> Option<Request<'_>> {
        None
    }

    /// The text of a check in which the verdict looks for mistakes.
    /// `member` has the settings of the step.
    fn question(&self, _member: Option<&Instance>) -> String {
        match self.command() {
            Some(command) => command.line.into(),
            None => self
                .expression_texts()
                .first()
                .copied()
                .unwrap_or_default()
                .into(),
        }
    }

    /// A file of the member in which only the lines since its last restart count.
    fn awaited_log(&self) -> Option<&str> {
        None
    }

    /// Whether it asks the driver for the health of a service.
    fn asks_driver(&self) -> bool {
        false
    }

    /// Whether it judges the exit code of its service.
    fn awaits_exit(&self) -> bool {
        false
    }

    /// Whether it goes on until the steps beside it have ended, although its form does not watch.
    fn lasts_throughout(&self) -> bool {
        false
    }

    /// The one fault that it sets, with the value of `for`.
    fn fault(&self) -> Option<(&dyn DescribeFault, Option<Duration>)> {
        None
    }

    /// Whether it ends such a fault of its members, or of all if it names none.
    fn ends_fault(&self, _impact: Impact) -> bool {
        false
    }
}

pub(crate) trait DescribeBlock: Send + Sync {
    /// The number of its first children that run beside the others, and end with them.
    fn background_count(&self) -> Option<usize> {
        None
    }

    /// The number of its last children that run only after a failure.
    fn fallback_count(&self) -> usize {
        0
    }

    /// The order of its children, for `kitchen plan`.
    fn describe_order(&self) -> String;
}

/// A shell command that a step runs on its member, or else on the workstation.
#[derive(Default)]
pub(crate) struct UserCommand<'a> {
    pub line: &'a str,
    /// Other commands that the step runs in the same place.
    pub further_lines: Vec<&'a str>,
    pub environment: Option<&'a BTreeMap<String, String>>,
    /// The texts that its output is compared with.
    pub expected: Vec<&'a str>,
    /// Relative to the project.
    pub cwd: Option<&'a str>,
    /// Whether the step replaces the expressions again when a member gets another address.
    pub follows_members: bool,
}

impl<'a> UserCommand<'a> {
    pub fn new(line: &'a str) -> Self {
        Self {
            line,
            ..Self::default()
        }
    }

    /// All parts that can have expressions.
    pub fn texts(&self) -> Vec<&'a str> {
        let variables = self.environment.into_iter().flat_map(BTreeMap::values);
        let mut texts = vec![self.line];
        texts.extend(variables.map(String::as_str));
        texts.extend(&self.expected);
        texts.extend(&self.further_lines);
        texts
    }
}

/// A connection that the kitchen itself makes for a step.
pub(crate) enum Request<'a> {
    /// To this port of the step's member.
    OwnPort(u16),
    /// To the step's member, with a URL such as `:8080/health`.
    OwnUrl(&'a str),
    /// To a URL or to `HOST:PORT`.
    Url(&'a str),
}

/// A step in its place in a plan.
pub(crate) struct PlannedStep<'a> {
    pub task: &'a Task,
    pub step: &'a Step,
    pub path: &'a [usize],
    /// With the settings of the step.
    pub member: Option<&'a Instance>,
}

impl PlannedStep<'_> {
    /// The line `INSTANCE: DETAIL`, if the step has a member.
    pub fn describe_member(&self, detail: impl FnOnce(&Instance) -> String) -> Vec<String> {
        Vec::from_iter(self.member.map(|it| format!("{}: {}", it.name, detail(it))))
    }

    /// The instances of its groups, with `separator` between the groups.
    pub fn describe_groups(&self, separator: &str) -> String {
        if !self.step.choices.is_empty() {
            return "members that are chosen when it runs".into();
        }
        let name = |suite: &String| {
            let member = self.task.cluster.as_ref().and_then(|it| it.member(suite));
            member.map_or(suite, |it| &it.name).clone()
        };
        let groups = self.step.groups.iter();
        Vec::from_iter(groups.map(|it| Vec::from_iter(it.iter().map(name)).join(", ")))
            .join(separator)
    }

    /// Whether it is in the background of a block.
    pub fn ends_with_block(&self) -> bool {
        self.task
            .cluster
            .as_ref()
            .is_some_and(|it| crate::plan::commands::in_force::ends_with_block(it, self.path))
    }
}
