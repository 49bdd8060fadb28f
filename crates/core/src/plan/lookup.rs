//! Where the tests of a verify are looked for: the names of directories, whether there must be a
//! test, and what is there before anything runs.

use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, PoisonError};

use banquet_sdk::Tests;
use banquet_sdk_tools::tool::lookup::{HIDDEN, Lookup, RENAME, is_hidden, look_up, shown};

use super::context;
use super::planner::Planner;
use super::task::{FoundTests, Sought, Subject, Verified};
use crate::matrix::{Instance, Step};
use crate::plan::Task;

impl Sought {
    /// Without `verify`, it has the directories of all steps that verify `instance`.
    pub(crate) fn of_verify(task: &Task, instance: &Instance, verify: Option<&Step>) -> Self {
        let steps: Vec<&Step> = match (verify, &task.cluster) {
            (Some(step), _) => vec![step],
            (None, Some(cluster)) => {
                let steps = cluster.verifies(&instance.suite).iter();
                steps.map(AsRef::as_ref).collect()
            }
            (None, None) => Vec::new(),
        };
        let in_cluster = !steps.is_empty() || matches!(task.subject, Subject::Cluster(_));
        let cluster = task.cluster.as_ref().filter(|_| in_cluster);
        let named = steps.iter().flat_map(|step| {
            let options = &step.options;
            options.tests_dir.iter().chain(options.written_name())
        });
        let mut names: Vec<String> = Vec::new();
        // Who names the directory means it: other tests are no substitute.
        if let [Step { options, .. }] = steps[..] {
            names.extend(options.tests_dir.clone());
        }
        let alone = !names.is_empty();
        let multisuites = cluster.map(|cluster| cluster.multisuites_of(verify));
        for name in named
            .chain(multisuites.into_iter().flatten())
            .chain([&instance.suite])
            .chain(&instance.service.base_suite)
        {
            if !alone && is_below(name) && !names.contains(name) {
                names.push(name.clone());
            }
        }
        Self {
            names,
            required: !steps.is_empty(),
            allow_empty: !steps.is_empty() && steps.iter().all(|step| step.options.allow_empty),
        }
    }
}

/// Whether `name` can name a directory of tests: a label may be any text.
fn is_below(name: &str) -> bool {
    let mut parts = Path::new(name).components();
    let normal = |part| matches!(part, Component::Normal(_));
    let from_here = name.starts_with('.');
    !name.is_empty() && !from_here && !is_hidden(Path::new(name)) && parts.all(normal)
}

/// What is wrong with the `tests_dir` of a step: it must be a directory below `test_dir`.
pub(super) fn wrong_tests_dir(
    step: &Step,
    test_dir: &Path,
    root: &Path,
) -> Option<(String, String)> {
    let name = step.options.tests_dir.as_ref()?;
    let directory = test_dir.join(name);
    if is_below(name) && directory.is_dir() {
        return None;
    }
    let base = shown(test_dir, root);
    let hidden = is_hidden(Path::new(name));
    let what = match (hidden, is_below(name)) {
        (true, _) => format!("`{name}`: {HIDDEN}"),
        (_, true) => format!("there is no directory {}", shown(&directory, root)),
        (_, false) => format!("`{name}` is no directory below {base}"),
    };
    let hint = if hidden {
        RENAME.to_owned()
    } else {
        format!("Name a directory below {base}, or leave `tests_dir` out.")
    };
    let at = step.origin.as_ref().map(|at| format!(" ({at})"));
    let at = at.unwrap_or_default();
    Some((format!("`tests_dir` of `{}`{at}: {what}", step.text), hint))
}

fn verified(instance: &str, step: Option<&Step>) -> Verified {
    let address = step.map(|step| std::ptr::from_ref(step).addr());
    (instance.to_owned(), address)
}

impl Task {
    /// Where an action on `instance` looks for tests.
    pub(crate) fn sought(&self, instance: &Instance, step: Option<&Step>) -> Sought {
        if let Some(verify) = step.filter(|step| step.form().runs_tests) {
            return Sought::of_verify(self, instance, Some(verify));
        }
        let mut known = self.sought.lock().unwrap_or_else(PoisonError::into_inner);
        let sought = known.entry(instance.suite.clone());
        sought
            .or_insert_with(|| Sought::of_verify(self, instance, None))
            .clone()
    }

    pub(super) fn shadowed_tests(
        &self,
        instance: &str,
        step: Option<&Step>,
    ) -> Option<&(PathBuf, Vec<PathBuf>)> {
        self.shadowed.get(&verified(instance, step))
    }

    /// The verifier of `member` and its tests, as lines of `kitchen plan`.
    pub(crate) fn describe_tests(&self, member: &Instance, step: Option<&Step>) -> Vec<String> {
        let verifier = format!("{}: verifier {}", member.name, member.verifier.name);
        let Some(found) = self.found_tests(&member.name, step) else {
            return vec![verifier];
        };
        let mut lines = vec![format!("{verifier}, tests of {}", found.name)];
        lines.extend(found.lines.iter().map(|line| format!("  {line}")));
        lines
    }

    /// What there is to run for `step` of `instance`.
    pub(crate) fn found_tests(&self, instance: &str, step: Option<&Step>) -> Option<&FoundTests> {
        self.tests.get(&verified(instance, step))
    }
}

impl Planner<'_> {
    /// Looks for the tests of all that verifies in `task`, and warns where there must be some and
    /// are none.
    pub(super) fn look_for_tests(&self, task: &mut Task) {
        let mut wanted: Vec<(Arc<Instance>, Option<Arc<Step>>)> = Vec::new();
        task.visit_actions(|_, action, member, step| {
            if action.form.runs_tests
                && let Some(member) = member
            {
                let member =
                    step.map_or_else(|| member.clone(), |step| Arc::new(member.for_step(step)));
                wanted.push((member, step.cloned()));
            }
        });
        for (instance, step) in wanted {
            let sought = task.sought(&instance, step.as_deref());
            let Some((name, lookup)) = self.looked_up(&instance, &sought) else {
                continue;
            };
            let missing = lookup.is_vain() && sought.required && !sought.allow_empty;
            let requires = instance.verifier.section.values.get("require_tests");
            if missing && requires.and_then(banquet_sdk::lenient::as_bool) != Some(false) {
                let what = match &step {
                    Some(step) => format!("`{}`", step.text),
                    None => format!("`verify` of {}", instance.name),
                };
                let places = lookup.places(&self.project.root);
                task.warnings
                    .push(format!("{what} finds no test yet; it looks for {places}"));
            }
            let found = FoundTests {
                files: lookup.taken().map_or(&[][..], Tests::files).into(),
                lines: lines(&lookup, &self.project.root),
                name,
            };
            let directory = |tests: &Tests| match tests {
                Tests::Directory { directory, .. } => Some(directory.clone()),
                _ => None,
            };
            let shadowed: Vec<_> = lookup.passed_over().filter_map(directory).collect();
            if let Some(chosen) = lookup
                .taken()
                .and_then(directory)
                .filter(|_| !shadowed.is_empty())
            {
                task.shadowed.insert(
                    verified(&instance.name, step.as_deref()),
                    (chosen, shadowed),
                );
            }
            let key = verified(&instance.name, step.as_deref());
            task.tests.entry(key).or_insert(found);
        }
    }

    /// What the verifier of `instance` finds; none where it cannot be known yet, which is an obstacle
    /// or not known before the run.
    pub(super) fn looked_up(
        &self,
        instance: &Instance,
        sought: &Sought,
    ) -> Option<(String, Lookup)> {
        let used = &instance.verifier;
        let verifier = self.registry.verifier(&used.name).ok()?;
        let mut cx = context(self.project, instance, used.section.shared(), "");
        cx.tests_names.clone_from(&sought.names);
        let lookup = look_up(&*verifier, &mut cx).ok()?;
        Some((cx.tests_name, lookup))
    }
}

/// `test/integration/web/bats: 2 files (*.bats)`, one a directory.
fn lines(lookup: &Lookup, root: &Path) -> Vec<String> {
    let line = |(index, tests): (usize, &Tests)| {
        let Tests::Directory {
            directory,
            pattern,
            files,
        } = tests
        else {
            return None;
        };
        let place = shown(directory, root);
        let count = match files.len() {
            0 => "no file".to_owned(),
            1 => "1 file".to_owned(),
            many => format!("{many} files"),
        };
        let not_run = match lookup.chosen {
            Some(chosen) if index > chosen && !files.is_empty() => ", not run",
            _ => "",
        };
        Some(format!("{place}: {count} ({pattern}){not_run}"))
    };
    lookup.found.iter().enumerate().filter_map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_that_can_be_no_directory_is_only_a_label() {
        for (name, is) in [
            ("smoke", true),
            ("lb answers", true),
            ("a/b", true),
            ("", false),
            (".", false),
            (".hidden", false),
            ("a/.hidden", false),
            ("../x", false),
            ("a/../../x", false),
            ("/etc", false),
        ] {
            assert_eq!(is_below(name), is, "{name:?}");
        }
    }
}
