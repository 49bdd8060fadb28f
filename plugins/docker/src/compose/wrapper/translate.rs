//! Decides what a call of `docker` or `docker-compose` does in a test.

use banquet_stack::compose::Model;

use super::arguments::Arguments;
use super::copy_call::CopyCall;
use super::definitions;
use super::redirection::{Caller, Redirection};
use super::steps::StepPlanner;

/// They touch no container.
const FILE_COMMANDS: [&str; 9] = [
    "build", "config", "convert", "help", "ls", "publish", "pull", "push", "version",
];
const CONTAINER_COMMANDS: [&str; 17] = [
    "attach", "cp", "diff", "exec", "inspect", "kill", "logs", "pause", "port", "restart", "rm",
    "start", "stats", "stop", "top", "unpause", "wait",
];
const OTHER_ENGINE: [&str; 4] = ["-H", "--host", "-c", "--context"];
const NO_REMOVAL: &str = "a test cannot remove a member. For a new container, use `docker compose up -d --force-recreate SERVICE`.";
const NO_SCALING: &str =
    "a test cannot scale a service. Use the steps `create` and `destroy` on its replicas.";
const NO_WIPING: &str = "`down -v` would delete the data, but a volume in memory stays until the cluster is destroyed. Remove `volumes: memory` to test that.";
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
    pub steps: StepPlanner<'a>,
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
            "run" | "system" | "volume" if self.caller.is_upgrade() => {
                self.model.map_or(Translation::Unchanged, |model| {
                    let words = self.redirection.redirect_volume_call(command, rest, model);
                    if words == rest {
                        Translation::Unchanged
                    } else {
                        Translation::Call(words)
                    }
                })
            }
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

        // The file has that number of replicas already.
        arguments.options.retain(|(name, value)| {
            name != "--scale" || !value.as_ref().is_some_and(|scale| self.has_scale(scale))
        });
        let mut of_profiles = Vec::new();
        if command == "build" && arguments.operands.is_empty() {
            of_profiles = definitions::list_built_services(self.caller, words);
            of_profiles.retain(|name| !self.is_defined(&self.list_members(name)[0]));
        }
        let defined = match command.as_str() {
            "run" => arguments.operands.get(..1),
            "build" if !of_profiles.is_empty() => None,
            "build" | "create" | "up" => Some(&arguments.operands[..]),
            _ => None,
        };
        let is_wiping = is_upgrade && command == "down" && arguments.has(&["-v", "--volumes"]);
        let refusal = refuse(command, &arguments)
            .or((is_wiping && redirection.has_memory_volumes).then_some(NO_WIPING))
            .map(String::from);
        if let Some(reason) = refusal
            .or_else(|| definitions::check_definitions(redirection, self.caller, words, defined?))
        {
            return Translation::Refuse(reason);
        }
        let (members, mut on_demand) = self.name_members(command, &mut arguments);
        on_demand.append(&mut of_profiles);
        let mut steps = Vec::new();
        if !is_upgrade {
            if let ([other, ..], false, Some(_)) = (
                &on_demand[..],
                members.is_empty(),
                self.steps.find_action(command, &arguments),
            ) {
                return Translation::Refuse(format!(
                    "{other} is not a member of the cluster. If it is a service, name it in a call of its own."
                ));
            } else if (on_demand.is_empty() || !members.is_empty())
                && let Some(translation) = self.intercept(command, &arguments)
            {
                return translation;
            }
            if ["run", "up"].contains(&command.as_str()) && on_demand.is_empty() {
                steps = self.steps.plan_dependencies(&members, &arguments);
                arguments.options.push(("--no-deps".into(), None));
            }
        }
        if command == "run" {
            redirection.redirect_volumes(&mut arguments);
        }
        let changed = redirection.list_changed_variables(self.caller).into_iter();
        let call = CopyCall {
            global: global.into_words(),
            command: command.clone(),
            arguments,
            on_demand,
            is_upgrade,
            variables: changed
                .map(|name| (name.into(), self.caller.variables[name].clone()))
                .collect(),
        };
        Translation::OnCopy(steps, Some(call))
    }

    fn is_defined(&self, name: &str) -> bool {
        self.model
            .is_some_and(|model| model.services.contains_key(name))
    }

    /// In the copy, each replica is a service. Any other name stays as it is.
    fn list_members(&self, name: &str) -> Vec<String> {
        let mut members: Vec<String> = Vec::new();
        for (service, member) in self.redirection.outline.members() {
            if service.name == name && self.is_defined(member) {
                members.push(member.into());
            }
        }
        if members.is_empty() {
            members.push(name.into());
        }
        members
    }

    /// `scale` is `SERVICE=NUMBER`.
    fn has_scale(&self, scale: &str) -> bool {
        scale
            .split_once('=')
            .is_some_and(|(name, number)| number.parse() == Ok(self.list_members(name).len()))
    }

    /// Replaces the services in `arguments` by their members. Returns those, and the names that the copy lacks.
    fn name_members(&self, command: &str, arguments: &mut Arguments) -> (Vec<String>, Vec<String>) {
        let index = arguments
            .take(&["--index"])
            .pop()
            .and_then(|text| text.parse::<usize>().ok());
        let mut named = Vec::new();
        if index.is_some() || ["attach", "cp", "exec", "port", "run"].contains(&command) {
            let number = index.unwrap_or(1).max(1);
            replace_names(command, &mut arguments.operands, |name| {
                let member = self.list_members(name).into_iter().nth(number - 1);
                let member = member.unwrap_or_else(|| format!("{name}-{number}"));
                named.push(member.clone());
                member
            });
        } else {
            named.extend(
                arguments
                    .operands
                    .iter()
                    .flat_map(|name| self.list_members(name)),
            );
            arguments.operands.clone_from(&named);
        }
        named.into_iter().partition(|name| self.is_defined(name))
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
        match self.steps.find_action(command, &arguments) {
            Some(action) if members.len() == arguments.operands.len() => {
                Translation::OnCopy(self.steps.plan(action, &arguments, &members, false), None)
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
                let action = self.steps.find_action(command, arguments)?;
                let steps = self
                    .steps
                    .plan(action, arguments, &arguments.operands, true);
                if steps.is_empty() && action == "resume" {
                    return Some(Translation::Refuse("the service is not paused".into()));
                }
                Some(Translation::OnCopy(steps, None))
            }
        }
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
    use serde_json::json;

    use super::*;

    /// A call of Compose is shown without the options that choose the copy.
    fn translate(line: &str, has_copy: bool) -> String {
        let root = tempfile::tempdir().unwrap();
        for name in ["compose.yaml", "other.yaml"] {
            std::fs::write(root.path().join(name), "").unwrap();
        }
        let parse = |volume, services| {
            let volumes = json!({"data": {"name": volume}});
            Model::from_json(json!({"name": "shop", "services": services, "volumes": volumes}))
                .unwrap()
        };
        let original = parse(
            "shop_data",
            json!({"web": {"scale": 2}, "db": {"container_name": "pg"}}),
        );
        let copy = parse("copy_data", json!({"web-1": {}, "web-2": {}, "db": {}}));
        let (variable, line) = line
            .strip_prefix("upgrade: ")
            .map_or(("KITCHEN_STEP_SOCKET", line), |rest| {
                (banquet_sdk::releases::COMMAND_VARIABLE, rest)
            });
        let redirection = &Redirection {
            files: vec![root.path().join("compose.yaml")],
            outline: Outline::from_model(&original).unwrap(),
            copy_name: "copy".into(),
            ..Redirection::default()
        };
        let caller = &Caller {
            directory: root.path().into(),
            variables: [(variable.into(), "s".into())].into(),
            ..Caller::default()
        };
        let stopped = &root.path().join("stopped");
        let translator = Translator {
            redirection,
            caller,
            model: has_copy.then_some(&copy),
            steps: StepPlanner {
                redirection,
                caller,
                stopped,
            },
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
            ("upgrade: compose up -d --scale web=2", "compose up -d"),
            (
                "upgrade: compose up -dV web",
                "compose up -d -V web-1 web-2",
            ),
            ("upgrade: rm -f pg", "rm -f copy-db"),
            (
                "upgrade: volume rm -f shop_data other",
                "volume rm -f copy_data other",
            ),
            (
                "upgrade: run --volume=shop_data:/a -v shop_data:/b tar shop_data",
                "run --volume=copy_data:/a -v copy_data:/b tar shop_data",
            ),
            ("upgrade: system prune -f", "Unchanged"),
            (
                "upgrade: volume prune -f",
                "volume prune -f --filter=label=com.docker.compose.project=copy",
            ),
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
