//! The result of each member, from the report that `callback.py` writes.

use std::time::Duration;

use banquet_sdk::{CaseStatus, Changes, Converged, Error, Result, SkipReason, TestCase};
use serde::Deserialize;

const COMMAND_NOT_FOUND: i32 = 127;

/// Messages of Ansible that mean that a task is wrong, and not the host.
const MISTAKES: [&str; 6] = [
    "undefined variable",
    "is undefined",
    "Unsupported parameters for",
    "missing required arguments",
    "No such file or directory: b'",
    "Error executing command",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Ok,
    Skipped,
    /// It failed under `ignore_errors`, `ignore_unreachable` or `rescue`.
    Ignored,
    Failed,
    Unreachable,
}

/// Modules that print, keep books or collect data. They pass whatever the state of the host is.
const PASSIVE_MODULES: [&str; 13] = [
    "debug",
    "set_fact",
    "set_stats",
    "group_by",
    "meta",
    "pause",
    "include",
    "validate_argument_spec",
    "stat",
    "find",
    "service_facts",
    "package_facts",
    "listen_ports_facts",
];

/// What decides whether a task fails.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum FailureRule {
    #[default]
    Module,
    /// `failed_when` or `until`.
    Condition,
    /// `ignore_errors`, or `failed_when: false`.
    Never,
}

/// One task on one host.
#[derive(Debug, Deserialize)]
struct Task {
    host: String,
    name: String,
    action: String,
    status: Status,
    changed: bool,
    run_once: bool,
    /// The hosts of `delegate_to`, and with `run_once` all of its play.
    #[serde(default)]
    other_hosts: Vec<String>,
    #[serde(default)]
    failure_rule: FailureRule,
    /// Whether it was skipped because it is switched off, or meant for other hosts.
    #[serde(default)]
    was_deselected: bool,
    message: Option<String>,
    /// The exit code of the task's command, or of the first failed item of its loop, unless it is 0.
    exit_code: Option<i32>,
    seconds: f64,
}

#[derive(Debug, Default, Deserialize)]
pub struct Results {
    tasks: Vec<Task>,
    /// Whether a failure ended the playbook for hosts that had not failed themselves.
    was_stopped: bool,
    omissions: Vec<Omission>,
}

/// A play that did not run on hosts for which it was written.
#[derive(Debug, Deserialize)]
struct Omission {
    play: String,
    hosts: Vec<String>,
    /// The name in `hosts` that is both a suite and a role. Without one, the hosts are not members.
    ambiguous_name: Option<String>,
}

impl Omission {
    /// The reason and the remedy.
    fn explain(&self, playbook: &str) -> (String, String) {
        const MOST_LISTED_HOSTS: usize = 8;
        let mut hosts = self.hosts[..self.hosts.len().min(MOST_LISTED_HOSTS)].join(", ");
        if self.hosts.len() > MOST_LISTED_HOSTS {
            hosts += ", …";
        }
        let fact = format!(
            "the play `{}` of {playbook} did not run on {hosts}",
            self.play
        );
        let Some(name) = &self.ambiguous_name else {
            return (
                format!("{fact}: plays run only on members and on localhost"),
                "Make each host a suite, or reach it with `delegate_to` from a play for `localhost`.".into(),
            );
        };
        let others = self.hosts.join(":!");
        (
            format!("{fact}: `{name}` is a suite and a role, and Ansible takes it for the suite"),
            format!(
                "In `hosts`, write `all:&{name}` for the role, or `{name}:!{others}` for the suite alone. Or rename one of them."
            ),
        )
    }
}

/// One run of `ansible-playbook`.
#[derive(Debug)]
pub struct Report {
    pub playbook: String,
    /// The suites of the step. Any other host, such as `localhost`, works for all of them.
    pub members: Vec<String>,
    pub exit_code: i32,
    /// `None` if Ansible did not reach the end of the playbook.
    pub results: Option<Results>,
    /// The last lines of Ansible's standard error, indented.
    pub last_errors: String,
}

impl Task {
    fn has_failed(&self) -> bool {
        matches!(self.status, Status::Failed | Status::Unreachable)
    }

    /// Loading facts, variables and tasks does nothing to a host, so it counts only if it fails.
    fn is_work(&self) -> bool {
        const LOADING: [&str; 6] = [
            "gather_facts",
            "setup",
            "include_vars",
            "include_tasks",
            "include_role",
            "add_host",
        ];
        self.has_failed() || !LOADING.contains(&self.action.as_str())
    }

    /// Whether it has checked something.
    fn is_test(&self) -> bool {
        match (self.status, self.failure_rule) {
            (Status::Failed | Status::Unreachable, _) | (Status::Ok, FailureRule::Condition) => {
                true
            }
            (Status::Ignored, _) | (_, FailureRule::Never) => false,
            // `fail` with `when` passes by being skipped.
            (Status::Skipped, _) => self.action == "fail" && !self.was_deselected,
            (Status::Ok, FailureRule::Module) => {
                self.is_work() && !PASSIVE_MODULES.contains(&self.action.trim_start_matches("win_"))
            }
        }
    }

    fn describe_failure(&self) -> String {
        let message = self
            .message
            .as_deref()
            .unwrap_or_default()
            .replace('\n', "\n    ");
        format!("task `{}` on {}: {message}", self.name, self.host)
    }

    fn to_case(&self) -> TestCase {
        let message = self.message.clone().unwrap_or_default();
        let is_mistake = self.exit_code == Some(COMMAND_NOT_FOUND)
            || MISTAKES.iter().any(|it| message.contains(it));
        let mut case = match self.status {
            Status::Ok => TestCase::new(&self.name, CaseStatus::Passed),
            Status::Skipped | Status::Ignored => TestCase::new(&self.name, CaseStatus::Skipped),
            Status::Failed if !is_mistake => TestCase::failed(&self.name, &message),
            Status::Failed | Status::Unreachable => TestCase::broken(&self.name, &message),
        };
        if self.status == Status::Ignored {
            case.message = Some(format!("the playbook ignored its failure: {message}"));
        }
        case.exit_code = self.exit_code;
        case.duration = Duration::try_from_secs_f64(self.seconds).ok();
        case
    }
}

impl Report {
    /// Whether other hosts ran tasks, and `suite` had none.
    pub fn has_passed_over(&self, suite: &str) -> bool {
        self.exit_code == 0 && !self.tasks().is_empty() && self.tasks_for(suite).next().is_none()
    }

    /// A line for each play that missed hosts.
    pub fn converge_warnings(&self, suite: &str) -> Vec<String> {
        let describe = |omission: &Omission| {
            let (reason, remedy) = omission.explain(&self.playbook);
            format!("warning: {reason}. {remedy}")
        };
        self.omissions_for(suite).iter().map(describe).collect()
    }

    pub fn converge_result(&self, suite: &str, require_plays: bool) -> Result<Converged> {
        let changed = self.tasks_for(suite).filter(|task| task.changed);
        let mut changed: Vec<String> = changed.map(|task| task.name.clone()).collect();
        changed.dedup();
        if let Some(mut error) = self.converge_error(suite) {
            error.exit_code = Some(self.exit_code);
            return Err(if changed.is_empty() {
                error
            } else {
                error.with_changes(&changed)
            });
        }
        if require_plays && !self.tasks().iter().any(Task::is_work) {
            let message = format!(
                "no task of {} is for {}",
                self.playbook,
                self.members.join(" or ")
            );
            return Err(Error::action(message).hint(
                "`hosts` of a play takes suites, roles and `all`. Check `tags` too. `require_plays: false` allows a converge without tasks.",
            ));
        }
        let changes = if changed.is_empty() {
            Changes::Unchanged
        } else {
            Changes::Changed(changed)
        };
        Ok(Converged { changes })
    }

    pub fn test_cases(&self, suite: &str) -> Result<Vec<TestCase>> {
        if let Some(message) = self.playbook_error() {
            return Ok(vec![TestCase::broken(&self.playbook, message)]);
        }
        let failure = self.tasks_for(suite).find(|task| task.has_failed());
        if let Some(task) = failure.filter(|task| task.status == Status::Unreachable) {
            return Err(Error::machine(task.describe_failure()));
        }
        let mut cases = self.list_cases(suite);
        for omission in self.omissions_for(suite) {
            let (reason, remedy) = omission.explain(&self.playbook);
            let mut case = TestCase::new(format!("play {}", omission.play), CaseStatus::Skipped);
            case.skip(SkipReason::LeftOut { reason, remedy });
            cases.push(case);
        }
        if let Some(cause) = self.stopping_task().filter(|_| failure.is_none()) {
            let case = cause.to_case();
            cases.push(TestCase {
                name: format!("the rest of {}", self.playbook),
                message: Some(format!("stopped by {}", cause.describe_failure())),
                // Only a task that runs once is a check of this member too.
                broken: case.broken || !cause.run_once,
                ..case
            });
        }
        Ok(cases)
    }

    /// A passed case among them means that a task has checked the member.
    fn list_cases(&self, suite: &str) -> Vec<TestCase> {
        // The tests of `localhost` are listed once, but its failures count for every member.
        let is_first = self.members.first().is_some_and(|first| first == suite);
        let tasks = self.tasks_for(suite).filter(|task| task.is_work());
        let tasks = tasks.filter(|task| task.host == suite || is_first || task.has_failed());
        let mut cases: Vec<TestCase> = tasks.map(Task::to_case).collect();
        let Some(test) = self.find_test(suite) else {
            for case in cases
                .iter_mut()
                .filter(|it| it.status == CaseStatus::Passed)
            {
                case.skip(SkipReason::ChecksNothing);
            }
            return cases;
        };
        let has_work = || {
            self.tasks()
                .iter()
                .any(|task| task.status == Status::Ok && task.is_work())
        };
        if cases.iter().all(|it| it.status == CaseStatus::Skipped) && has_work() {
            cases.retain(|it| it.name != test.name);
            cases.push(TestCase::new(&test.name, CaseStatus::Passed));
        }
        cases
    }

    /// A task that has checked the member, perhaps in the name of another host.
    fn find_test(&self, suite: &str) -> Option<&Task> {
        let shared = self
            .tasks()
            .iter()
            .filter(|task| !task.has_failed() && task.other_hosts.iter().any(|it| it == suite));
        self.tasks_for(suite)
            .chain(shared)
            .find(|task| task.is_test())
    }

    fn converge_error(&self, suite: &str) -> Option<Error> {
        if let Some(message) = self.playbook_error() {
            return Some(Error::action(message));
        }
        let (task, context) = match self.tasks_for(suite).find(|task| task.has_failed()) {
            Some(task) => (task, "failed in"),
            None => (self.stopping_task()?, "was stopped by"),
        };
        let message = format!("{} {context} {}", self.playbook, task.describe_failure());
        Some(match task.status {
            Status::Unreachable => Error::lost(message),
            _ => Error::action(message),
        })
    }

    /// A failure that is not that of a task, such as a syntax error or a missing role.
    fn playbook_error(&self) -> Option<String> {
        let is_explained = self.exit_code == 0 || self.tasks().iter().any(Task::has_failed);
        (self.results.is_none() || !is_explained).then(|| {
            let Self { playbook, exit_code, last_errors, .. } = self;
            format!("Ansible cannot run the playbook {playbook} to its end (exit code {exit_code}){last_errors}")
        })
    }

    fn stopping_task(&self) -> Option<&Task> {
        let results = self
            .results
            .as_ref()
            .filter(|results| results.was_stopped)?;
        results.tasks.iter().rfind(|task| task.has_failed())
    }

    /// They concern the whole run, so only its first member reports them.
    fn omissions_for(&self, suite: &str) -> &[Omission] {
        match (&self.results, self.members.first()) {
            (Some(results), Some(first)) if first == suite => &results.omissions,
            _ => &[],
        }
    }

    fn tasks(&self) -> &[Task] {
        self.results.as_ref().map_or(&[], |results| &results.tasks)
    }

    fn tasks_for(&self, suite: &str) -> impl Iterator<Item = &Task> {
        let tasks = self.tasks().iter();
        tasks.filter(move |task| task.host == suite || !self.members.contains(&task.host))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_command_is_not_guessed_from_the_message() {
        for (message, is_missing) in [("exit code 127\nfrom `fail`", false), ("not found", true)] {
            let task = serde_json::json!({
                "host": "db", "name": "check", "action": "shell", "status": "failed", "seconds": 0,
                "changed": false, "run_once": false, "message": message, "exit_code": is_missing.then_some(127),
            });
            assert_eq!(
                Task::deserialize(task).unwrap().to_case().broken,
                is_missing
            );
        }
    }
}
