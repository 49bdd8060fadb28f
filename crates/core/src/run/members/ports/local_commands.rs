//! Lists the commands that a cluster will run on the workstation, before any of them does.

use std::sync::LazyLock;

use banquet_sdk::Placement;
use banquet_system::os;
use regex::Regex;

use super::address::read_scripts;
use crate::matrix::{Step, each};
use crate::plan::{Item, section_texts};
use crate::run::actions::hook_settings::list_local_hooks;
use crate::run::engine::job::Job;

static HOST_NETWORK: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"--net(work)?["', =]+host\b|host-gateway"#).expect("a valid pattern")
});
/// It finds the word at the beginning of a command, and not in a comment or a sentence.
static SUDO: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?m)^([^#\n]*([;&|(`"'=/{!]|\b(do|else|exec|if|then|time|xargs)\s))?\s*sudo\b"#)
        .expect("a valid pattern")
});

/// The texts of all local commands and tools. A tool without any has an empty one.
pub(super) fn list_local_commands(job: &Job<'_>) -> Vec<String> {
    let mut texts = Vec::new();
    for member in job.members.iter() {
        texts.extend(list_local_hooks(&member.instance));
    }
    let planned = job.task.items.iter().filter_map(|item| match item {
        Item::Step { node, .. } => Some(node),
        _ => None,
    });
    for node in planned.chain(job.task.cluster.iter().flat_map(|cluster| &cluster.steps)) {
        each(node, &mut |step| texts.extend(list_texts(job, step)));
    }
    texts.sort();
    texts.dedup();
    texts
}

fn list_texts(job: &Job<'_>, step: &Step) -> Vec<String> {
    let member = job.of_step(step).ok().map(|member| &*member.instance);
    let is_local = member.is_none_or(|instance| job.is_workstation(instance));
    if let Some((kind, member)) = step.form().user_code().zip(member) {
        let member = member.seen_by(Some(step));
        let plugin = member.plugin(kind);
        let local = [
            Placement::LocalCommand,
            Placement::LocalTool,
            Placement::LocalController,
        ];
        if !is_local && !local.contains(&job.registry().placement(kind, plugin)) {
            return Vec::new();
        }
        return vec![section_texts(&plugin.section).join(" ")];
    }
    if !is_local {
        return Vec::new();
    }
    let behavior = step.behavior();
    let mut texts = behavior
        .command()
        .map(|command| command.texts())
        .unwrap_or_default();
    texts.extend(behavior.deciding_command());
    texts.into_iter().map(String::from).collect()
}

/// The reason why one of the commands in `texts`, or a script that it names, would not work with redirected ports.
pub(super) fn find_obstacle_to_redirection(
    job: &Job<'_>,
    texts: &[String],
) -> Option<&'static str> {
    let root = &job.run.kitchen.project.root;
    let mut all = texts.to_vec();
    all.extend(texts.iter().flat_map(|text| read_scripts(text, root)));
    if all.iter().any(|text| HOST_NETWORK.is_match(text)) {
        Some("a command starts a container that uses the ports of the host")
    } else if !os::is_root() && all.iter().any(|text| SUDO.is_match(text)) {
        Some("a command uses `sudo`, which a redirection would disable")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sudo_counts_only_as_a_command() {
        for (script, is_found) in [
            ("sudo ./backup", true),
            ("set -e\n  sudo ./backup", true),
            ("make && /usr/bin/sudo ./backup", true),
            ("if sudo -n true; then :; fi", true),
            ("run(['sudo', 'true'])", true),
            ("# it needs no root; sudo would fail", false),
            ("echo 'please run sudo apt install curl'", false),
        ] {
            assert_eq!(SUDO.is_match(script), is_found, "{script}");
        }
    }
}
