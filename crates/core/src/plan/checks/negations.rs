//! Finds each check with a `! command`, or a list with `&&`, whose failure the shell will ignore.

use std::path::{Path, PathBuf};

use banquet_sdk_tools::shell::script::IgnoredFailure;
use banquet_sdk_tools::tool::lookup::{files_in, shown};
use banquet_system::os::find_lossy_operator;
use serde_json::Value;

use crate::matrix::{Action, Instance, Step};
use crate::plan::Task;
use crate::plan::command_text::{deciding_command, local_directory, posix_command};
use crate::plan::task::Gap;
use crate::registry::Registry;

pub(super) fn ignored_negations(registry: &Registry, root: &Path, task: &Task) -> Vec<Gap> {
    let find_in_command = |action: &Action, member: Option<&Instance>, step: Option<&Step>| {
        let command = posix_command(registry, action, member, step)?;
        IgnoredFailure::find_in_code(&command).or_else(|| {
            let directory = root.join(local_directory(registry, action, member, step)?);
            IgnoredFailure::find_in_called_scripts(&command, &directory, root)
        })
    };
    let find = |action: &Action, member: Option<&Instance>, step: Option<&Step>| {
        find_in_command(action, member, step).or_else(|| {
            let member = member.filter(|_| action.form.runs_tests)?;
            let files = list_test_files(root, task, member, step);
            files
                .iter()
                .find_map(|file| IgnoredFailure::find_in_file(file))
        })
    };
    let mut gaps = Vec::new();
    let mut gaps_of_cmd = Vec::new();
    let mut add = |path: &[usize], found: Option<IgnoredFailure>, owner: Option<&str>| {
        let Some(found) = found else {
            return;
        };
        let file = found.file.map(|file| shown(&file, root));
        let description = match file.as_deref().or(owner) {
            Some(place) => format!("`{}` in {place}", found.text),
            None => format!("`{}`", found.text),
        };
        gaps.push(Gap::IgnoredNegation {
            step: path.to_vec(),
            description,
            is_list: found.is_list,
        });
    };
    task.visit_actions(|path, action, member, step| {
        let member = member.map(AsRef::as_ref);
        let step = step.map(AsRef::as_ref);
        let is_check = step.map_or(action.form.runs_tests, |step: &Step| {
            step.checks() && !action.form.provisions
        });
        if !is_check {
            return;
        }
        add(path, find(action, member, step), None);
        if step.is_some()
            && let Some((line, None)) = deciding_command(registry, action, member, step)
            && let Some(operator) = find_lossy_operator(&line)
        {
            let step = path.to_vec();
            gaps_of_cmd.push(Gap::IgnoredByCmd { step, operator });
        }
    });
    for member in task
        .subject
        .members()
        .iter()
        .filter(|it| it.cluster.is_some())
    {
        if let Some(ready) = member.service.ready.as_ref() {
            let found = find(&ready.action, Some(member), Some(ready));
            add(&[], found, Some(&ready.text));
        }
    }
    gaps.extend(gaps_of_cmd);
    gaps
}

/// The files that the verifier has found, and the tests for Bats that its key `tests` names.
fn list_test_files(
    root: &Path,
    task: &Task,
    member: &Instance,
    step: Option<&Step>,
) -> Vec<PathBuf> {
    let found = task.found_tests(&member.name, step);
    let mut files = found.map(|found| found.files.clone()).unwrap_or_default();
    let member = member.seen_by(step);
    let named = match member.verifier.section.values.get("tests") {
        Some(Value::Array(paths)) => paths.as_slice(),
        Some(path) => std::slice::from_ref(path),
        None => &[],
    };
    let is_test = |name: &str| name.ends_with(".bats");
    for name in named.iter().filter_map(Value::as_str) {
        let path = root.join(name);
        if path.is_dir() {
            files.extend(files_in(&path, is_test).unwrap_or_default());
        } else if is_test(name) {
            files.push(path);
        }
    }
    files
}
