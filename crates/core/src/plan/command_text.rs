//! Reads the user's shell commands, so that the verdict and the engine get their properties as data.

use std::collections::HashMap;
use std::sync::LazyLock;

use banquet_sdk::{Placement, Shell};
use banquet_sdk_tools::shell::Commands;
use banquet_sdk_tools::shell::script::{SimpleCommand, simple_commands};
use banquet_system::os::IS_WINDOWS;
use regex::Regex;

use crate::expression::{OUTPUTS, ROOTS};
use crate::matrix::{Action, Cluster, Instance, Step, StepNode};
use crate::registry::Registry;
use crate::timeline::outline::CommandFacts;

/// Programs that connect to the host of a URL among their arguments.
const CLIENTS: [&str; 10] = [
    "curl",
    "wget",
    "git",
    "psql",
    "pg_isready",
    "mysqlsh",
    "redis-cli",
    "mongosh",
    "etcdctl",
    "ldapsearch",
];

/// The command that decides the result of an action, if a POSIX shell runs it.
pub(crate) fn posix_command(
    registry: &Registry,
    action: &Action,
    member: Option<&Instance>,
    step: Option<&Step>,
) -> Option<String> {
    let (command, shell) = deciding_command(registry, action, member, step)?;
    shell
        .map_or(!IS_WINDOWS, |shell| shell == Shell::Posix)
        .then_some(command)
}

/// The command that decides the result of an action, and its shell unless it runs on the workstation.
/// It may be the `command` of a provisioner or verifier.
pub(super) fn deciding_command(
    registry: &Registry,
    action: &Action,
    member: Option<&Instance>,
    step: Option<&Step>,
) -> Option<(String, Option<Shell>)> {
    if let Some((kind, member)) = action.form.user_code().zip(member) {
        let changed = member.seen_by(step);
        let plugin = changed.plugin(kind);
        let command = plugin.section.values.get("command")?.as_str()?;
        let is_remote = registry.placement(kind, plugin) != Placement::LocalCommand;
        return Some((command.into(), is_remote.then(|| member.shell())));
    }
    let command = step?.behavior().deciding_command()?;
    Some((command.into(), member.map(Instance::shell)))
}

/// The directory in which the command of [`posix_command`] starts, relative to the project. `None` if
/// it runs on a member.
pub(super) fn local_directory(
    registry: &Registry,
    action: &Action,
    member: Option<&Instance>,
    step: Option<&Step>,
) -> Option<String> {
    let Some(member) = member else {
        let behavior = step?.behavior();
        let cwd = behavior.command().and_then(|command| command.cwd);
        return Some(cwd.unwrap_or_default().into());
    };
    let kind = action.form.user_code()?;
    let member = member.seen_by(step);
    let plugin = member.plugin(kind);
    let options = plugin.section.values.get("shellout_opts");
    let cwd = options.and_then(|options| options.get("cwd")?.as_str());
    (registry.placement(kind, plugin) == Placement::LocalCommand)
        .then(|| cwd.unwrap_or_default().into())
}

/// The facts of each step that must fail, or is in a block that must, by its path.
pub(super) fn classify_expected_failures(cluster: &Cluster) -> HashMap<Vec<usize>, CommandFacts> {
    let mut facts = HashMap::new();
    cluster.visit_nodes(&mut |path, node| {
        if node.options().expect_failure {
            node.visit(&mut path.to_vec(), &mut |path, node| {
                if let StepNode::Step(step) = node {
                    facts.insert(path.to_vec(), classify(cluster, step));
                }
            });
        }
    });
    facts
}

fn classify(cluster: &Cluster, step: &Step) -> CommandFacts {
    let member = step.suite.as_ref().and_then(|suite| cluster.member(suite));
    let behavior = step.behavior();
    let text = behavior.question(member.map(|it| it.for_step(step)).as_ref());
    let commands = simple_commands(&text);
    let clients = commands.iter().filter(|it| runs_one_of(it, &CLIENTS));
    let urls = clients
        .flat_map(|it| &it.words)
        .chain(behavior.request().map(|_| &text));
    let suite_of = |name: &str| {
        let by_instance = || cluster.members.iter().find(|it| it.name == name);
        cluster
            .member(name)
            .or_else(by_instance)
            .map(|it| it.suite.clone())
    };
    let unknown_host = urls
        .filter_map(|it| short_host_name(it))
        .find(|it| suite_of(it).is_none());
    CommandFacts {
        misspelt_expression: misspelt_expression(&text, cluster.has_outputs()),
        unknown_host: unknown_host.map(String::from),
        runs_curl: commands.iter().any(|it| runs_one_of(it, &["curl"])),
        named_suites: host_words(&text).filter_map(suite_of).collect(),
    }
}

/// Whether the program of `command`, or one that it starts as `sudo` does, is among `programs`.
pub(crate) fn runs_one_of(command: &SimpleCommand, programs: &[&str]) -> bool {
    const KEYWORDS: [&str; 9] = [
        "!", "{", "if", "then", "elif", "else", "while", "until", "do",
    ];
    const WRAPPERS: [&str; 6] = ["sudo", "env", "timeout", "time", "busybox", "xargs"];
    let mut names = command
        .words
        .iter()
        .skip_while(|it| KEYWORDS.contains(&it.as_str()) || it.contains('='))
        .map(|it| Shell::Posix.file_name(it));
    names.next().is_some_and(|first| {
        programs.contains(&first)
            || (WRAPPERS.contains(&first) && names.any(|it| programs.contains(&it)))
    })
}

/// The words of `text` that could be the name of a member.
pub(crate) fn host_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric() && it != '-' && it != '_')
        .filter(|it| !it.is_empty())
}

/// Braces with an unknown first word stay in the command as text, for the sake of other tools.
fn misspelt_expression(command: &str, has_outputs: bool) -> Option<String> {
    static EXPRESSION: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?:^|[^\\])(\{\{\s*([A-Za-z_][\w-]*)\.[\w.-]+\s*\}\})")
            .expect("a constant pattern")
    });
    let mut all = EXPRESSION.captures_iter(command);
    let is_known =
        |word: &str| word == "this" || ROOTS.contains(&word) || (has_outputs && word == OUTPUTS);
    Some(all.find(|it| !is_known(&it[2]))?[1].into())
}

/// The host of `url` if it has no dot, and so can only be meant as a member.
fn short_host_name(url: &str) -> Option<&str> {
    static URL: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"^(?:--[\w-]+=)?[\w+]+://(?:[^/@\s]*@)?([A-Za-z][\w-]*)(?:[:/]|$)")
            .expect("a constant pattern")
    });
    Some(URL.captures(url)?.get(1)?.as_str()).filter(|host| *host != "localhost")
}
