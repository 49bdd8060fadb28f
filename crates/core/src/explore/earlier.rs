//! The findings of earlier runs: those of the last results, and those that `kitchen accept` has stored.

use std::path::Path;

use super::findings::describe::file_stem;
use super::lab::accepted::{Accepted, list_accepted};
use super::lab::template::LAST_FILE;
use super::lab::workspace::Workspace;
use super::model::{Exploration, Finding, Status, hash, refuse};
use crate::event::Failure;

/// What `kitchen accept` has done. Each finding has the path of its reproducer in the directory of accepted ones.
#[derive(Default)]
pub struct Acceptance {
    pub added: Vec<Finding>,
    /// Those that are gone.
    pub removed: Vec<Finding>,
}

/// The findings that a run with the digest `settings` can test again. Those that fail a run come first.
pub(super) fn list_earlier(
    workspace: &Workspace,
    settings: &str,
    part: Option<(usize, usize)>,
) -> Vec<Finding> {
    let stack = &workspace.stack;
    let upgrade_from = stack.is_upgrade().then(|| workspace.name_old_release());
    let fitting = workspace.accepted.iter();
    let fitting =
        fitting.filter(|own| own.cluster == stack.cluster.name && own.upgrade_from == upgrade_from);
    let stored: Vec<&Finding> = fitting.map(|own| &own.finding).collect();
    // A reproducer has the commands and limits of its run. Damaged results only cost the comparison.
    let last = Exploration::read(&stack.root.join(LAST_FILE))
        .ok()
        .flatten();
    let last = last
        .filter(|last| last.settings == settings)
        .unwrap_or_default();
    let mut earlier = [last.findings, last.accepted, last.not_retested].concat();
    earlier.retain(|finding| {
        let mut stored = stored.iter();
        stored.all(|own| own.accept != finding.accept && own.reproducer != finding.reproducer)
    });
    let (number, parts) = part.unwrap_or((1, 1));
    let own = stored
        .into_iter()
        .filter(|own| hash(&own.reproducer) as usize % parts == number - 1);
    earlier.extend(own.cloned());
    earlier.retain(|finding| stack.root.join(&finding.reproducer).is_file());
    for finding in &mut earlier {
        finding.status = Status::Known;
    }
    earlier
}

/// Accepts the findings of the last exploration in `root` that have these `ids`, or else all. Removes the accepted
/// ones that this exploration has shown to be gone.
///
/// # Errors
/// There are no results, they lack one of the `ids`, or a file cannot be read or written.
pub fn accept(root: &Path, ids: &[String]) -> Result<Acceptance, Failure> {
    let last = Exploration::read(&root.join(LAST_FILE))
        .map_err(|error| refuse(format!("read {LAST_FILE}: {error}")))?;
    let last = last.ok_or_else(|| {
        refuse("this project has no results of an exploration").hint("Run `kitchen explore` first.")
    })?;
    let known: Vec<&str> = last.findings.iter().map(|finding| &*finding.id).collect();
    if let Some(id) = ids.iter().find(|id| !known.contains(&id.as_str())) {
        let hint = (!known.is_empty()).then(|| format!("Its findings are: {}.", known.join(", ")));
        return Err(refuse(format!("the last exploration has no finding `{id}`")).with_hints(hint));
    }
    let mut acceptance = Acceptance::default();
    let mut stored = list_accepted(root)?;
    for finding in last
        .findings
        .iter()
        .filter(|own| ids.is_empty() || ids.contains(&own.id))
    {
        if stored
            .iter()
            .all(|own| own.finding.accept != finding.accept)
        {
            let stem = choose_stem(finding, &stored);
            let reproducer = Accepted::store(root, &stem, &last, finding)?;
            acceptance.added.push(Finding {
                reproducer,
                ..finding.clone()
            });
            stored = list_accepted(root)?;
        }
    }
    for accepted in stored.into_iter().filter(|_| ids.is_empty()) {
        let own = &accepted.finding;
        if last
            .gone
            .iter()
            .any(|gone| gone.reproducer == own.reproducer && gone.accept == own.accept)
        {
            accepted.remove(root)?;
            acceptance.removed.push(accepted.finding);
        }
    }
    Ok(acceptance)
}

/// A finding of an earlier release has no id.
fn choose_stem(finding: &Finding, stored: &[Accepted]) -> String {
    let stem = match &*finding.id {
        "" => file_stem(&format!("{} {}", finding.rule, finding.fault)),
        id => file_stem(&id.replace('/', " ")),
    };
    let name = format!("/{stem}.yml");
    if stored
        .iter()
        .any(|own| own.finding.reproducer.ends_with(&name))
    {
        return format!("{stem}-{:08x}", hash(&finding.accept));
    }
    stem
}
