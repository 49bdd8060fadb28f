//! Finds out whether members can be restarted while a local command runs. If they then get other
//! addresses, only a forward keeps leading to them. Other commands keep the direct route, which needs
//! no test connections and also works on members.

use std::path::Path;
use std::sync::LazyLock;

use banquet_system::files::walk;
use banquet_system::tasks::spawn_blocking;
use regex::bytes::Regex;

use crate::matrix::{Step, StepNode};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;

/// A project with more entries is assumed to request steps.
const MAX_ENTRIES: usize = 5000;
/// In bytes.
const LARGEST_SCRIPT: u64 = 256 << 10;
const FOREIGN_DIRECTORIES: [&str; 8] = [
    ".git",
    ".kitchen",
    ".tox",
    ".venv",
    "venv",
    "node_modules",
    "target",
    "vendor",
];

/// A call of `kitchen step` in any language, or a variable that such a call needs.
static REQUEST: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?-u)(?i:kitchen)\w*\W{1,24}step\b[^:]|KITCHEN_(PROGRAM|CLUSTER|STEP_SOCKET)")
        .expect("a valid pattern")
});

pub(super) async fn may_overlap_restart(
    job: &Job<'_>,
    texts: &[&str],
    accepts_requests: bool,
    scope: &Scope,
) -> bool {
    let own = job
        .task
        .cluster
        .as_ref()
        .and_then(|cluster| cluster.node_at(&scope.step));
    let sets_faults = matches!(own, Some(StepNode::Step(step)) if step.form().sets_faults);
    if sets_faults || is_beside(job, &scope.step, may_restart) {
        return true;
    }
    let search = || async {
        let root = job.run.kitchen.project.root.clone();
        spawn_blocking(move || has_request(&root))
            .await
            .unwrap_or(true)
    };
    (accepts_requests || is_beside(job, &scope.step, |it| it.form().accepts_requests))
        && (texts.iter().any(|it| REQUEST.is_match(it.as_bytes()))
            || *job.ports.project_requests_steps.get_or_init(search).await)
}

fn may_restart(step: &Step) -> bool {
    let is_of_links = step
        .behavior()
        .fault()
        .is_some_and(|(fault, _)| fault.impact().is_links());
    let form = step.form();
    (step.is_fault() && !is_of_links)
        || form.provisions
        || form.changes_members()
        || form.resets_cluster
}

/// Whether a wanted step can run at the same time as the one at `path`.
fn is_beside(job: &Job<'_>, path: &[usize], is_wanted: fn(&Step) -> bool) -> bool {
    (1..path.len()).any(|depth| {
        let Some(StepNode::Block(block)) = job
            .task
            .cluster
            .as_ref()
            .and_then(|it| it.node_at(&path[..depth]))
        else {
            return false;
        };
        // The main steps of a block with a background run one after another.
        let background = block.background().map(<[_]>::len);
        let count = background
            .filter(|it| path[depth] > *it)
            .unwrap_or(usize::MAX);
        let mut beside = block.children.iter().take(count).zip(1..);
        block.form.is_parallel
            && beside.any(|(node, number)| number != path[depth] && node.has(&is_wanted))
    })
}

fn has_request(root: &Path) -> bool {
    let entries = walk(root, |it| {
        !FOREIGN_DIRECTORIES
            .iter()
            .any(|name| it.file_name() == *name)
    });
    entries.flatten().enumerate().any(|(index, entry)| {
        let path = entry.path();
        let is_script = path.extension().is_none_or(|it| it != "md")
            && path
                .metadata()
                .is_ok_and(|it| it.is_file() && it.len() <= LARGEST_SCRIPT);
        index >= MAX_ENTRIES
            || (is_script && std::fs::read(path).is_ok_and(|it| REQUEST.is_match(&it)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_is_found_in_a_file_that_the_command_does_not_name() {
        let project = tempfile::tempdir().unwrap();
        std::fs::create_dir(project.path().join("tests")).unwrap();
        let write = |name, text| std::fs::write(project.path().join(name), text).unwrap();
        write("kitchen.yml", "- name: kitchen\n  step: run\n");
        assert!(!has_request(project.path()));
        write(
            "tests/conftest.py",
            "run(['kitchen', 'step', 'shop', text])",
        );
        assert!(has_request(project.path()));
    }
}
