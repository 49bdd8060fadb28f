//! Examples of plugins: the first of its kind in the README of its technology.

use banquet_core::matrix::Kind;

use super::excerpts::{Excerpts, TECHNOLOGIES};

/// The directory below `plugins/` in which the plugin is; none where it is somebody else's.
pub fn technology(kind: Kind, name: &str) -> Option<&'static str> {
    let wanted = match (kind, name) {
        (Kind::Provisioner, "dokken" | "policyfile_zero" | "nodes") => "chef",
        (_, "dokken") => "docker",
        (Kind::Transport, "sftp" | "rsync" | "speedy_ssh") => "ssh",
        (_, "localhost") => "exec",
        (Kind::Verifier, "cinc_auditor" | "cinc-auditor") => "inspec",
        (Kind::Verifier, "awspec") => "serverspec",
        (Kind::Provisioner, name) if name.starts_with("cinc_") => "chef",
        (_, name) => name.split('_').next().unwrap_or(name),
    };
    TECHNOLOGIES.into_iter().find(|known| *known == wanted)
}

/// A part of a kitchen.yml with the plugin.
pub fn example(kind: Kind, name: &str) -> Option<String> {
    let technology = technology(kind, name)?;
    let blocks = Excerpts::embedded().examples.remove(technology)?;
    let named: Vec<(&str, &str)> = blocks
        .iter()
        .filter_map(|block| Some((block.as_str(), plugin(block, kind)?)))
        .collect();
    if let Some((block, _)) = named.iter().find(|(_, own)| *own == name) {
        return Some((*block).to_owned());
    }
    // That of a plugin with another name or other defaults serves as well.
    let (block, other) = named.first()?;
    Some(block.replacen(&format!("name: {other}"), &format!("name: {name}"), 1))
}

/// The name of the plugin of this kind in `block`: `driver: {name: docker}`.
fn plugin(block: &str, kind: Kind) -> Option<&str> {
    let start = format!("{}:", kind.key());
    let mut lines = block.lines();
    let rest = lines.by_ref().find_map(|line| line.strip_prefix(&start))?;
    value_of_name(rest).or_else(|| lines.find_map(value_of_name))
}

/// What stands behind `name:`.
fn value_of_name(line: &str) -> Option<&str> {
    let (_, value) = line.split_once("name: ")?;
    value.split([',', '}', ' ']).next()
}
