//! Decides what a call of `docker` or `docker-compose` does in a test.

use std::path::Path;

use banquet_stack::compose::Model;
use serde_json::json;

use super::arguments::Arguments;
use super::copy_call::CopyCall;
use super::redirection::{Caller, Redirection};
use super::{definitions, order};
use crate::compose::releases::list_needed_members;

/// They touch no container.
const FILE_COMMANDS: [&str; 9] = [
    "build", "config", "convert", "help", "ls", "publish", "pull", "push", "version",
];
const CONTAINER_COMMANDS: [&str; 17] = [
    "attach", "cp", "diff", "exec", "inspect", "kill", "logs", "pause", "port", "restart", "rm",
    "start", "stats", "stop", "top", "unpause", "wait",
];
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
const OTHER_ENGINE: [&str; 4] = ["-H", "--host", "-c", "--context"];
const NO_REMOVAL: &str = "a test cannot remove a member. For a new container, use `docker compose up -d --force-recreate SERVICE`.";
const NO_SCALING: &str =
    "a test cannot scale a service. Use the steps `create` and `destroy` on its replicas.";
const NO_WATCHING: &str =
    "`watch` cannot change the copy. Run `kitchen converge` after your edits.";
const NO_ATTACHING: &str = "the cluster runs already. Add `-d`, or wait for a service with `{step: wait SERVICE, exit_code: 0}`.";

#[derive(Debug)]
pub enum Translation {
    Unchanged,
    /// The real program gets these arguments.
    Call(Vec<String>),
    /// The running kitchen does these steps, and then Compose acts on the copy.
    OnCopy(Vec<String>, Option<CopyCall>),
    /// Succeeds with this remark.
    Skip(String),
    Refuse(String),
}

pub struct Translator<'a> {
    pub redirection: &'a Redirection,
    pub caller: &'a Caller,
    /// None while the cluster does not exist.
    pub model: Option<&'a Model>,
    /// The file that lists the members which this test's commands have stopped.
    pub stopped: &'a Path,
}

impl Translator<'_> {
    pub fn docker(&self, words: &[String]) -> Translation {
        let global = Arguments::parse("docker", words);
        let start = words.len() - global.operands.len()
            + usize::from(global.operands.first().is_some_and(|it| it == "container"));
        let Some((command, rest)) = words[start..].split_first() else {
            return Translation::Unchanged;
        };
        let translation = match command.as_str() {
            _ if names_other_engine(&global) => Translation::Unchanged,
            "compose" => self.compose(rest),
            _ => self.container_command(command, Arguments::parse(command, rest)),
        };
        match translation {
            Translation::Call(rest) => Translation::Call([&words[..=start], &rest].concat()),
            Translation::OnCopy(steps, Some(mut call)) => {
                call.global.splice(..0, words[..=start].iter().cloned());
                Translation::OnCopy(steps, Some(call))
            }
            other => other,
        }
    }

    pub fn compose(&self, words: &[String]) -> Translation {
        let (redirection, mut global) = (self.redirection, Arguments::parse("compose", words));
        let operands = std::mem::take(&mut global.operands);
        let is_upgrade = self.caller.is_upgrade();
        let is_for_copy = |command: &str| {
            !FILE_COMMANDS.contains(&command)
                || (is_upgrade && ["build", "pull", "push"].contains(&command))
        };
        let Some((command, rest)) = operands
            .split_first()
            .filter(|(command, _)| is_for_copy(command))
        else {
            return Translation::Unchanged;
        };
        let mut arguments = Arguments::parse(command, rest);
        let is_harmless = global.has(&["--dry-run"]) || arguments.has(&["--help", "--dry-run"]);
        if is_harmless
            || names_other_engine(&global)
            || !redirection.is_selected(&mut global, self.caller)
        {
            return Translation::Unchanged;
        } else if let Some(translation) = self.without_copy(command) {
            return translation;
        } else if ["pull", "push"].contains(&command.as_str()) {
            return Translation::Skip(format!(
                "skipped `{command}`: the kitchen provides the images that have a name"
            ));
        }
        // At its end, Compose stops all services that it has attached to.
        if let Some((_, Some(service))) = arguments
            .options
            .iter()
            .find(|(name, _)| name == "--exit-code-from" && !is_upgrade)
        {
            arguments.operands = vec![service.clone()];
        }
        let defined = match command.as_str() {
            "run" => arguments.operands.get(..1),
            "up" => Some(&arguments.operands[..]),
            _ => None,
        };
        let refusal = refuse(command, &arguments).map(String::from);
        if let Some(reason) = refusal
            .or_else(|| definitions::check_definitions(redirection, self.caller, words, defined?))
        {
            return Translation::Refuse(reason);
        }
        let (members, on_demand) = self.name_members(command, &mut arguments);
        let mut steps = Vec::new();
        if !is_upgrade {
            if (on_demand.is_empty() || !members.is_empty())
                && let Some(translation) = self.intercept(command, &arguments)
            {
                return translation;
            }
            if ["run", "up"].contains(&command.as_str()) && on_demand.is_empty() {
                let stopped = self.list_stopped_dependencies(&members, &arguments);
                if !stopped.is_empty() {
                    steps = order::plan_start(&redirection.outline, &stopped, &[]);
                }
                arguments.options.push(("--no-deps".into(), None));
            }
        }
        if command == "run" {
            redirection.redirect_volumes(&mut arguments);
        }
        let call = CopyCall {
            global: global.into_words(),
            command: command.clone(),
            arguments,
            on_demand,
            is_upgrade,
        };
        Translation::OnCopy(steps, Some(call))
    }

    /// In the copy, each replica is a service. Returns the members that are named, and the names that the copy lacks.
    fn name_members(&self, command: &str, arguments: &mut Arguments) -> (Vec<String>, Vec<String>) {
        let is_defined = |name: &String| {
            self.model
                .is_some_and(|model| model.services.contains_key(name))
        };
        let list_members = |name: &str| {
            let members = self.redirection.outline.members();
            let own = members.filter(|(service, _)| service.name == name);
            let members: Vec<String> = own
                .map(|(_, member)| member.into())
                .filter(is_defined)
                .collect();
            if members.is_empty() {
                vec![name.into()]
            } else {
                members
            }
        };
        let index = arguments
            .take(&["--index"])
            .pop()
            .and_then(|text| text.parse::<usize>().ok());
        let mut named = Vec::new();
        if index.is_some() || ["attach", "cp", "exec", "port", "run"].contains(&command) {
            let number = index.unwrap_or(1).max(1);
            replace_names(command, &mut arguments.operands, |name| {
                let member = list_members(name).into_iter().nth(number - 1);
                let member = member.unwrap_or_else(|| format!("{name}-{number}"));
                named.push(member.clone());
                member
            });
        } else {
            named.extend(
                arguments
                    .operands
                    .iter()
                    .flat_map(|name| list_members(name)),
            );
            arguments.operands.clone_from(&named);
        }
        named.into_iter().partition(is_defined)
    }

    fn container_command(&self, command: &str, mut arguments: Arguments) -> Translation {
        if !CONTAINER_COMMANDS.contains(&command) {
            return Translation::Unchanged;
        }
        let mut members = Vec::new();
        replace_names(command, &mut arguments.operands, |name| {
            let member = self.redirection.member_for_container(name);
            members.extend(member.clone());
            member.map_or_else(
                || name.into(),
                |member| self.redirection.container_of(&member),
            )
        });
        if members.is_empty() {
            return Translation::Unchanged;
        } else if let Some(translation) = self.without_copy(command) {
            return translation;
        } else if self.caller.is_upgrade() {
            return Translation::Call(arguments.into_words());
        }
        match self.find_action(command, &arguments) {
            Some(action) if members.len() == arguments.operands.len() => {
                self.plan_steps(action, &arguments, &members, false)
            }
            _ if command == "rm" => Translation::Refuse(NO_REMOVAL.into()),
            _ => Translation::Call(arguments.into_words()),
        }
    }

    /// For hooks before the creation of the cluster, or after its end.
    fn without_copy(&self, command: &str) -> Option<Translation> {
        let reason = format!(
            "the cluster does not exist now. To act on your own project, write `shared: [{}]` in `compose` of kitchen.yml.",
            self.redirection.outline.name
        );
        Some(match command {
            _ if self.model.is_some() => return None,
            _ if self.redirection.is_shared => Translation::Unchanged,
            "down" | "kill" | "logs" | "ps" | "rm" | "stop" | "up" => {
                Translation::Skip(format!("skipped `{command}`: {reason}"))
            }
            _ => Translation::Refuse(format!("refused `{command}`: {reason}")),
        })
    }

    fn intercept(&self, command: &str, arguments: &Arguments) -> Option<Translation> {
        match (command, &arguments.operands[..]) {
            ("down" | "rm", []) => Some(Translation::Skip(format!(
                "skipped `{command}`: the cluster keeps its containers and data until the kitchen removes it after the test"
            ))),
            ("down" | "rm", _) => Some(Translation::Refuse(NO_REMOVAL.into())),
            ("up", [_, ..]) if !arguments.has(&["-d", "--detach", "--wait"]) => None,
            _ => {
                let action = self.find_action(command, arguments)?;
                Some(self.plan_steps(action, arguments, &arguments.operands, true))
            }
        }
    }

    /// The step that does the same as `command`, if the running kitchen takes steps from this caller.
    fn find_action(&self, command: &str, arguments: &Arguments) -> Option<&'static str> {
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

    fn plan_steps(
        &self,
        action: &str,
        arguments: &Arguments,
        named: &[String],
        follows_dependencies: bool,
    ) -> Translation {
        let outline = &self.redirection.outline;
        if let Some(unknown) = named.iter().find(|name| outline.service_of(name).is_none()) {
            return Translation::Refuse(format!(
                "{unknown} is not a member of the cluster. If it is a service, name it in a call of its own."
            ));
        }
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
        if steps.is_empty() && action == "resume" {
            return Translation::Refuse("the service is not paused".into());
        }
        let steps = steps.into_iter().map(|step| add_keys(step, arguments));
        Translation::OnCopy(steps.collect(), None)
    }

    /// No names stand for all members.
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

/// The reason why the copy cannot do `command`.
fn refuse(command: &str, arguments: &Arguments) -> Option<&'static str> {
    let is_detached = arguments.has(&["-d", "--detach", "--wait", "--no-start"]);
    match command {
        _ if command == "scale" || arguments.has(&["--scale"]) => Some(NO_SCALING),
        _ if command == "watch" || arguments.has(&["--watch"]) => Some(NO_WATCHING),
        "up" if arguments.operands.is_empty()
            && !is_detached
            && !arguments.has(&["--exit-code-from"]) =>
        {
            Some(NO_ATTACHING)
        }
        _ => None,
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

fn names_other_engine(global: &Arguments) -> bool {
    global.options.iter().any(|(name, value)| {
        OTHER_ENGINE.contains(&name.as_str()) && value.as_deref() != Some("default")
    })
}

/// Replaces the names of services or containers among the operands of `command`.
fn replace_names(command: &str, operands: &mut [String], mut replace: impl FnMut(&str) -> String) {
    let count = if ["exec", "port", "run", "top"].contains(&command) {
        1
    } else {
        operands.len()
    };
    for operand in operands.iter_mut().take(count) {
        if command != "cp" {
            *operand = replace(operand);
        } else if let Some((name, path)) = operand.split_once(':') {
            *operand = format!("{}:{path}", replace(name));
        }
    }
}

#[cfg(test)]
mod tests {
    use banquet_stack::compose::Outline;

    use super::*;

    /// A call of Compose is shown without the options that choose the copy.
    fn translate(line: &str, has_copy: bool) -> String {
        let root = tempfile::tempdir().unwrap();
        for name in ["compose.yaml", "other.yaml"] {
            std::fs::write(root.path().join(name), "").unwrap();
        }
        let parse =
            |services| Model::from_json(json!({"name": "shop", "services": services})).unwrap();
        let original = parse(json!({"web": {"scale": 2}, "db": {"container_name": "pg"}}));
        let copy = parse(json!({"web-1": {}, "web-2": {}, "db": {}}));
        let (variable, line) = line
            .strip_prefix("upgrade: ")
            .map_or(("KITCHEN_STEP_SOCKET", line), |rest| {
                (banquet_sdk::releases::COMMAND_VARIABLE, rest)
            });
        let translator = Translator {
            redirection: &Redirection {
                files: vec![root.path().join("compose.yaml")],
                outline: Outline::from_model(&original).unwrap(),
                copy_name: "copy".into(),
                ..Redirection::default()
            },
            caller: &Caller {
                directory: root.path().into(),
                variables: [(variable.into(), "s".into())].into(),
                ..Caller::default()
            },
            model: has_copy.then_some(&copy),
            stopped: &root.path().join("stopped"),
        };
        match translator.docker(&shell_words::split(line).unwrap()) {
            Translation::Call(words) => words.join(" "),
            Translation::OnCopy(_, Some(call)) => {
                [call.global, vec![call.command], call.arguments.into_words()]
                    .concat()
                    .join(" ")
            }
            Translation::OnCopy(steps, None) => steps.concat(),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn only_calls_for_the_project_are_changed() {
        for (line, expected) in [
            (
                "compose exec -Tu web web ls -l web",
                "compose exec -T -u=web web-1 ls -l web",
            ),
            (
                "compose -f ./compose.yaml exec --index 2 web ls",
                "compose exec web-2 ls",
            ),
            (
                "compose -pshop logs web -n 5",
                "compose logs -n=5 web-1 web-2",
            ),
            ("compose cp web web:/a", "compose cp web web-1:/a"),
            (
                "container exec -i pg ls pg",
                "container exec -i copy-db ls pg",
            ),
            (
                "restart -t 1 shop-web-2",
                r#"{"step":"reboot web-2","stop_timeout":"1s"}"#,
            ),
            ("compose -f other.yaml down", "Unchanged"),
            ("compose -p other down", "Unchanged"),
            ("exec other ls pg", "Unchanged"),
            ("run pg", "Unchanged"),
            ("upgrade: compose down -v", "compose down -v"),
            (
                "upgrade: compose up -dV web",
                "compose up -d -V web-1 web-2",
            ),
            ("upgrade: rm -f pg", "rm -f copy-db"),
            ("container", "Unchanged"),
        ] {
            assert_eq!(translate(line, true), expected, "{line}");
        }
    }

    #[test]
    fn calls_without_a_counterpart_are_refused() {
        for line in [
            "compose up -d --scale web=0",
            "--context default compose rm -sf db",
        ] {
            assert!(translate(line, true).starts_with("Refuse"), "{line}");
        }
    }

    #[test]
    fn private_project_is_left_alone_without_a_copy() {
        assert!(translate("compose down -v", false).starts_with("Skip"));
        assert!(translate("exec pg dropdb shop", false).starts_with("Refuse"));
    }
}
