//! Decides what a call of `docker` or `docker-compose` does in a test.

use banquet_sdk::releases::TARGET_VARIABLE;
use serde_json::json;

use super::arguments::Arguments;
use super::redirection::{Caller, Redirection};
use super::{definitions, order};

/// They touch no container.
const FILE_COMMANDS: [&str; 9] = [
    "build", "config", "convert", "help", "ls", "publish", "pull", "push", "version",
];
const CONTAINER_COMMANDS: [&str; 16] = [
    "attach", "cp", "diff", "exec", "inspect", "kill", "logs", "pause", "restart", "rm", "start",
    "stats", "stop", "top", "unpause", "wait",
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
const NO_ATTACHING: &str = "the cluster runs already. Add `-d`, or wait for a service with `{step: wait SERVICE, exit_code: 0}`.";

#[derive(Debug, PartialEq, Eq)]
pub enum Translation {
    Unchanged,
    /// The real program gets these arguments.
    Call(Vec<String>),
    /// The running kitchen does these steps.
    Steps(Vec<String>),
    Print(String),
    /// Succeeds with this remark.
    Skip(String),
    Refuse(String),
}

pub struct Translator<'a> {
    pub redirection: &'a Redirection,
    pub caller: &'a Caller,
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
            other => other,
        }
    }

    pub fn compose(&self, words: &[String]) -> Translation {
        let (redirection, mut global) = (self.redirection, Arguments::parse("compose", words));
        let operands = std::mem::take(&mut global.operands);
        // In an upgrade, the kitchen has the images already, and the user's tags must not move.
        let is_skipped = |command: &str| {
            self.find_upgrade_target().is_some() && ["build", "pull"].contains(&command)
        };
        let Some((command, rest)) = operands
            .split_first()
            .filter(|it| !FILE_COMMANDS.contains(&it.0.as_str()) || is_skipped(it.0))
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
        } else if is_skipped(command) {
            return Translation::Skip(format!(
                "skipped `{command}`: the kitchen provides the images of the release"
            ));
        }
        // At its end, Compose stops all services that it has attached to.
        if let Some((_, Some(service))) = arguments
            .options
            .iter()
            .find(|it| it.0 == "--exit-code-from")
        {
            arguments.operands = vec![service.clone()];
        }
        let defined = match command.as_str() {
            "run" => arguments.operands.get(..1),
            "up" => Some(&arguments.operands[..]),
            _ => None,
        };
        if let Some(reason) = defined
            .and_then(|it| definitions::check_definitions(redirection, self.caller, words, it))
        {
            return Translation::Refuse(reason);
        }
        self.name_members(command, &mut arguments);
        if let Some(translation) = self.intercept(command, &arguments) {
            return translation;
        }
        if command == "run" {
            redirection.redirect_volumes(&mut arguments);
        }
        // Dependencies may be off on purpose.
        if ["run", "up"].contains(&command.as_str()) {
            arguments.options.push(("--no-deps".into(), None));
        }
        let directory = redirection.files.first().and_then(|it| it.parent());
        let mut words = global.into_words();
        words.extend(directory.map(|it| format!("--project-directory={}", it.display())));
        words.extend(
            redirection
                .env_files
                .iter()
                .map(|file| format!("--env-file={}", file.display())),
        );
        words.push(format!("--project-name={}", redirection.copy_name));
        words.push(format!("--file={}", redirection.copy_file.display()));
        Translation::Call([words, vec![command.clone()], arguments.into_words()].concat())
    }

    /// In the copy, each replica is a service.
    fn name_members(&self, command: &str, arguments: &mut Arguments) {
        let index = arguments
            .take(&["--index"])
            .pop()
            .and_then(|it| it.parse::<usize>().ok());
        let one = |service: &str| {
            let number = index.unwrap_or(1).max(1);
            self.redirection
                .members_of(service)
                .get(number - 1)
                .cloned()
                .unwrap_or_else(|| format!("{service}-{number}"))
        };
        if index.is_some() || ["attach", "cp", "exec", "port", "run"].contains(&command) {
            replace_names(command, &mut arguments.operands, one);
        } else {
            arguments.operands = arguments
                .operands
                .iter()
                .flat_map(|it| self.redirection.members_of(it))
                .collect();
        }
    }

    fn container_command(&self, command: &str, mut arguments: Arguments) -> Translation {
        if command != "port" && !CONTAINER_COMMANDS.contains(&command) {
            return Translation::Unchanged;
        }
        let mut members = Vec::new();
        replace_names(command, &mut arguments.operands, |name| {
            let member = self.redirection.member_for_container(name);
            members.extend(member.clone());
            member.map_or_else(|| name.into(), |it| self.redirection.container_of(&it))
        });
        if let ("port", [member], [_, port]) = (command, &members[..], &arguments.operands[..]) {
            return self.print_port(member, port);
        }
        if members.is_empty() || command == "port" {
            return Translation::Unchanged;
        }
        let step = self
            .find_action(command, &arguments)
            .map(|action| self.plan_steps(action, &arguments, &members, false))
            .filter(|_| members.len() == arguments.operands.len());
        self.without_copy(command)
            .or(step)
            .or_else(|| (command == "rm").then(|| Translation::Refuse(NO_REMOVAL.into())))
            .unwrap_or_else(|| Translation::Call(arguments.into_words()))
    }

    /// For hooks before the creation of the cluster, or after its end.
    fn without_copy(&self, command: &str) -> Option<Translation> {
        let reason = format!(
            "the cluster does not exist now. To act on your own project, write `shared: [{}]` in `compose` of kitchen.yml.",
            self.redirection.outline.name
        );
        Some(match command {
            _ if self.redirection.copy_file.exists() => return None,
            _ if self.redirection.is_shared => Translation::Unchanged,
            "down" | "kill" | "logs" | "ps" | "rm" | "stop" | "up" => {
                Translation::Skip(format!("skipped `{command}`: {reason}"))
            }
            _ => Translation::Refuse(format!("refused `{command}`: {reason}")),
        })
    }

    fn intercept(&self, command: &str, arguments: &Arguments) -> Option<Translation> {
        match (command, &arguments.operands[..]) {
            ("port", [member, port])
                if !arguments
                    .options
                    .iter()
                    .any(|it| it.1.as_deref() == Some("udp")) =>
            {
                Some(self.print_port(member, port))
            }
            ("down" | "rm", []) => Some(Translation::Skip(format!(
                "skipped `{command}`: the cluster keeps its containers and data until the kitchen removes it after the test"
            ))),
            ("down" | "rm", _) => Some(Translation::Refuse(NO_REMOVAL.into())),
            _ if command == "scale" || arguments.has(&["--scale"]) => {
                Some(Translation::Refuse(NO_SCALING.into()))
            }
            ("up", []) if !arguments.has(&["-d", "--detach", "--wait"]) => {
                Some(Translation::Refuse(NO_ATTACHING.into()))
            }
            ("up", _) if !arguments.has(&["-d", "--detach", "--wait"]) => None,
            ("up", named) if self.find_upgrade_target().is_some() => {
                let members = if named.is_empty() {
                    "all".into()
                } else {
                    named.join(", ")
                };
                let step = json!({
                    "step": format!("upgrade {members}"),
                    "to": self.find_upgrade_target(),
                    "dependencies": !arguments.has(&["--no-deps"]),
                });
                Some(Translation::Steps(vec![step.to_string()]))
            }
            _ => {
                let action = self.find_action(command, arguments)?;
                Some(self.plan_steps(action, arguments, &arguments.operands, true))
            }
        }
    }

    /// Set if the caller is the project's own command for an upgrade.
    fn find_upgrade_target(&self) -> Option<Vec<String>> {
        serde_json::from_str(self.caller.variables.get(TARGET_VARIABLE)?).ok()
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
            return Translation::Refuse(format!("no such service: {unknown}"));
        }
        let running = || self.redirection.list_running(self.caller);
        let steps = match action {
            "resume" => order::plan_resume(outline, named, &running()),
            _ if !follows_dependencies => vec![format!("{action} {}", named.join(", "))],
            "start" => order::plan_start(outline, named, &running()),
            "reboot" => order::plan_restart(outline, named, !arguments.has(&["--no-deps"])),
            _ => order::plan_other(outline, named, action),
        };
        if steps.is_empty() && action == "resume" {
            return Translation::Refuse("the service is not paused".into());
        }
        Translation::Steps(
            steps
                .into_iter()
                .map(|step| add_keys(step, arguments))
                .collect(),
        )
    }

    fn print_port(&self, member: &str, port: &str) -> Translation {
        let suite = member
            .replace(|it: char| !it.is_ascii_alphanumeric(), "_")
            .to_ascii_uppercase();
        let name = format!("KITCHEN_{suite}_PORT_{}", port.trim_end_matches("/tcp"));
        match self.caller.variables.get(&name) {
            Some(address) => Translation::Print(address.clone()),
            None => Translation::Refuse(format!(
                "port {port} of {member} is unknown: {name} is not set"
            )),
        }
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

    /// A call is shown without the paths of the copy.
    fn translate(line: &str, copy_file: &str) -> String {
        let root = tempfile::tempdir().unwrap();
        for name in ["compose.yaml", "other.yaml", "copy.json"] {
            std::fs::write(root.path().join(name), "").unwrap();
        }
        let model = json!({"name": "shop", "services": {"web": {"scale": 2}, "db": {"container_name": "pg"}}});
        let redirection = &Redirection {
            files: vec![root.path().join("compose.yaml")],
            outline: Outline::from_model(&model).unwrap(),
            copy_name: "copy".into(),
            copy_file: root.path().join(copy_file),
            ..Redirection::default()
        };
        let caller = &Caller {
            directory: root.path().into(),
            variables: [("KITCHEN_STEP_SOCKET".into(), "s".into())].into(),
            ..Caller::default()
        };
        match (Translator {
            redirection,
            caller,
        })
        .docker(&shell_words::split(line).unwrap())
        {
            Translation::Call(mut words) => {
                words.retain(|it| !it.contains(root.path().to_str().unwrap()));
                words.join(" ")
            }
            Translation::Steps(steps) => steps.concat(),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn only_calls_for_the_project_are_changed() {
        for (line, expected) in [
            (
                "compose exec -Tu web web ls -l web",
                "compose --project-name=copy exec -T -u=web web-1 ls -l web",
            ),
            (
                "compose -f ./compose.yaml exec --index 2 web ls",
                "compose --project-name=copy exec web-2 ls",
            ),
            (
                "compose -pshop logs web -n 5",
                "compose --project-name=copy logs -n=5 web-1 web-2",
            ),
            (
                "compose cp web web:/a",
                "compose --project-name=copy cp web web-1:/a",
            ),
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
            ("container", "Unchanged"),
        ] {
            assert_eq!(translate(line, "copy.json"), expected, "{line}");
        }
    }

    #[test]
    fn calls_without_a_counterpart_are_refused() {
        for line in [
            "compose up -d --scale web=0",
            "--context default compose rm -sf db",
        ] {
            assert!(translate(line, "copy.json").starts_with("Refuse"), "{line}");
        }
    }

    #[test]
    fn private_project_is_left_alone_without_a_copy() {
        assert!(translate("compose down -v", "missing").starts_with("Skip"));
        assert!(translate("exec pg dropdb shop", "missing").starts_with("Refuse"));
    }
}
