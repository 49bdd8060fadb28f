//! Chooses the steps for a command of a test that stops or starts members.

use std::path::Path;

use serde_json::json;

use super::arguments::Arguments;
use super::order;
use super::redirection::{Caller, Redirection};
use crate::compose::releases::list_needed_members;

/// The steps for the commands that would otherwise look like interference from outside.
const STEPS: [(&str, &str); 7] = [
    ("kill", "kill"),
    ("pause", "pause"),
    ("restart", "reboot"),
    ("start", "start"),
    ("stop", "stop"),
    ("unpause", "resume"),
    ("up", "start"),
];
const RENEWS_VOLUMES: [&str; 2] = ["-V", "--renew-anon-volumes"];

#[derive(Clone, Copy)]
pub struct StepPlanner<'a> {
    pub redirection: &'a Redirection,
    pub caller: &'a Caller,
    /// The file that lists the members which this test's commands have stopped.
    pub stopped: &'a Path,
}

impl StepPlanner<'_> {
    /// The step that does the same as `command`, if the running kitchen takes steps from this caller.
    pub fn find_action(&self, command: &str, arguments: &Arguments) -> Option<&'static str> {
        let is_other_signal = |(name, value): &(String, Option<String>)| {
            ["-s", "--signal"].contains(&name.as_str())
                && !matches!(value.as_deref(), Some("9" | "KILL" | "SIGKILL"))
        };
        if !self.caller.variables.contains_key("KITCHEN_STEP_SOCKET")
            || arguments.options.iter().any(is_other_signal)
        {
            return None;
        }
        let step = STEPS.iter().find(|it| it.0 == command)?.1;
        let recreates = arguments.has(&["--force-recreate"]) || arguments.has(&RENEWS_VOLUMES);
        Some(if recreates { "recreate" } else { step })
    }

    /// No names stand for all members.
    pub fn plan(
        &self,
        action: &str,
        arguments: &Arguments,
        named: &[String],
        follows_dependencies: bool,
    ) -> Vec<String> {
        let outline = &self.redirection.outline;
        if ["stop", "kill"].contains(&action) {
            self.remember_stopped(named);
        }
        let running = || self.redirection.list_running(self.caller);
        let steps = match action {
            "resume" => order::plan_resume(outline, named, &running()),
            _ if !follows_dependencies => vec![format!("{action} {}", named.join(", "))],
            "start" => {
                let stopped = self.list_stopped_dependencies(named, arguments);
                order::plan_start(outline, &[named, &stopped].concat(), &running())
            }
            "reboot" => order::plan_restart(outline, named, !arguments.has(&["--no-deps"])),
            _ => order::plan_other(outline, named, action),
        };
        steps
            .into_iter()
            .map(|step| add_keys(step, arguments))
            .collect()
    }

    /// The steps that come before `members` run in another way than by a step.
    pub fn plan_dependencies(&self, members: &[String], arguments: &Arguments) -> Vec<String> {
        let stopped = self.list_stopped_dependencies(members, arguments);
        if stopped.is_empty() {
            return stopped;
        }
        order::plan_start(&self.redirection.outline, &stopped, &[])
    }
    fn remember_stopped(&self, named: &[String]) {
        let members = self.redirection.outline.members().map(|(_, member)| member);
        let mut text = std::fs::read_to_string(self.stopped).unwrap_or_default();
        for member in
            members.filter(|member| named.is_empty() || named.iter().any(|name| name == member))
        {
            text += &format!("{member}\n");
        }
        // Without the file, a later command only starts fewer dependencies.
        let _ = std::fs::write(self.stopped, text);
    }

    /// The dependencies that Compose would start. One that a step has taken down stays off, because that is its purpose.
    fn list_stopped_dependencies(&self, members: &[String], arguments: &Arguments) -> Vec<String> {
        let outline = &self.redirection.outline;
        let stopped = std::fs::read_to_string(self.stopped).unwrap_or_default();
        if stopped.is_empty() || arguments.has(&["--no-deps"]) {
            return Vec::new();
        }
        let running = self.redirection.list_running(self.caller);
        let services = members
            .iter()
            .filter_map(|member| outline.service_of(member));
        let mut needed: Vec<String> = services
            .flat_map(|service| list_needed_members(outline, service))
            .collect();
        needed.retain(|member| {
            stopped.lines().any(|line| line == member)
                && !running.contains(member)
                && !members.contains(member)
        });
        needed.sort();
        needed.dedup();
        needed
    }
}

/// Gives a step that shuts members down the keys for the options of its command.
fn add_keys(step: String, arguments: &Arguments) -> String {
    if !["stop ", "reboot ", "recreate "]
        .iter()
        .any(|action| step.starts_with(action))
    {
        return step;
    }
    let mut keys = json!({"step": step});
    if step.starts_with("recreate ") && !arguments.has(&RENEWS_VOLUMES) {
        keys["anonymous_volumes"] = "keep".into();
    }
    for (name, value) in &arguments.options {
        let seconds = value.as_ref().and_then(|text| text.parse::<u32>().ok());
        if let ("-t" | "--time" | "--timeout", Some(seconds)) = (name.as_str(), seconds) {
            keys["stop_timeout"] = format!("{seconds}s").into();
        }
    }
    keys.to_string()
}
