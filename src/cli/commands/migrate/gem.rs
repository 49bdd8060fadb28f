//! Finds the places that still run the gem test-kitchen, whichever `kitchen` is first on the PATH.

use std::path::Path;

use fancy_regex::Regex;

use super::calls::pattern;
use super::scripts;
use crate::cli::commands::init::{RAKE, THOR};

/// Lines of one file that lead to the gem.
#[derive(Debug)]
pub struct GemUse {
    /// `FILE:LINE` of the first one.
    pub place: String,
    pub message: &'static str,
    /// The fix, as the lines of a diff.
    pub change: Vec<String>,
    /// False if the lines only install the gem, or are documentation.
    pub runs_gem: bool,
}

const GEMFILES: [&str; 2] = ["Gemfile", "gems.rb"];

/// The uses in the project at `root`.
pub fn find(root: &Path) -> Vec<GemUse> {
    let mut found = Vec::new();
    for (path, text) in scripts::texts(root) {
        let lines = statements(&text, &['\\']);
        let uses = [tasks, library_calls, wrapped_calls, action];
        found.extend(uses.iter().filter_map(|find| find(&path, &lines)));
    }
    for path in GEMFILES {
        let text = scripts::text(&root.join(path)).unwrap_or_default();
        found.extend(gems(path, &statements(&text, &['\\', ','])));
    }
    found
}

/// The number of a line, and its text with those that continue it.
type Statement = (usize, String);

/// The lines of `text` without comments. One that ends with one of `continuations` takes the next.
fn statements(text: &str, continuations: &[char]) -> Vec<Statement> {
    let mut all: Vec<Statement> = Vec::new();
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        match all.last_mut() {
            _ if line.starts_with('#') || line.starts_with("//") => {}
            Some((_, last)) if last.ends_with(continuations) => {
                *last = format!("{} {line}", last.trim_end_matches('\\').trim_end());
            }
            _ => all.push((number, line.to_owned())),
        }
    }
    all
}

/// One use for the statements that match. `change` gives the lines of the diff for each.
fn matching(
    (path, lines): (&str, &[Statement]),
    pattern: &Regex,
    message: &'static str,
    change: impl Fn(&str) -> Vec<String>,
) -> Option<GemUse> {
    let is_match = |line: &&Statement| pattern.is_match(&line.1).unwrap_or(false);
    let lines = Vec::from_iter(lines.iter().filter(is_match));
    Some(GemUse {
        place: format!("{path}:{}", lines.first()?.0),
        message,
        change: lines.iter().flat_map(|line| change(&line.1)).collect(),
        runs_gem: !is_documentation(path) && !GEMFILES.contains(&path),
    })
}

fn removed(line: &str) -> Vec<String> {
    vec![format!("- {line}")]
}

/// The Rake and Thor tasks of the gem.
fn tasks(path: &str, lines: &[Statement]) -> Option<GemUse> {
    let pattern = pattern!(r"\bkitchen/(rake|thor)_tasks\b|\bKitchen::(Rake|Thor)Tasks\b");
    let (message, ours) = if lines.iter().any(|it| it.1.contains("Kitchen::ThorTasks")) {
        ("Kitchen::ThorTasks runs the gem, not this program", THOR)
    } else {
        ("Kitchen::RakeTasks runs the gem, not this program", RAKE)
    };
    let mut found = matching((path, lines), pattern, message, removed)?;
    let added = ours.trim().lines().map(|line| format!("+ {line}"));
    found.change.extend(added);
    Some(found)
}

/// Tasks of the user that load the gem as a library. Only the user can rewrite them.
fn library_calls(path: &str, lines: &[Statement]) -> Option<GemUse> {
    let message = "this code runs the gem as a library. Replace what it does by a call such as \
                   `sh \"kitchen\", \"test\", NAME`";
    let pattern = pattern!(r"\bKitchen::(CLI|Config|Instance|Loader)\b");
    matching((path, lines), pattern, message, |line| {
        vec![format!("  {line}")]
    })
}

/// Calls through Bundler or Chef Workstation, which have their own `kitchen`.
fn wrapped_calls(path: &str, lines: &[Statement]) -> Option<GemUse> {
    let wrappers = pattern!(
        r#"(?:\b(?:bundler?|chef|cinc)["', \t]+exec["', \t]+(?:-- +)?|/opt/(?:chef|cinc)[\w-]*/(?:embedded/)?bin/|(?<![\w/.-])(?:\./)?bin/)+(?=kitchen(?![\w./-]))"#
    );
    let only_text = pattern!(r#"^(- *)?(name:|desc |puts |(run: *)?@?echo [^;&|]*$)"#);
    let is_code = |line: &&Statement| !only_text.is_match(&line.1).unwrap_or(false);
    let lines = Vec::from_iter(lines.iter().filter(is_code).cloned());
    let message = "this call finds the gem's `kitchen` before this program";
    matching((path, &lines), wrappers, message, |line| {
        let fixed = wrappers.replace_all(line, "");
        vec![format!("- {line}"), format!("+ {fixed}")]
    })
}

fn action(path: &str, lines: &[Statement]) -> Option<GemUse> {
    let message = "this action runs Chef Workstation's Test Kitchen. Replace it, with its `with`";
    let pattern = pattern!(r#"\buses: *["']?actionshub/test-kitchen\b"#);
    matching((path, lines), pattern, message, |line| {
        let start = line.split("uses:").next().unwrap_or_default();
        vec![
            format!("- {line}"),
            format!("+ {start}run: kitchen test SUITE-OS"),
        ]
    })
}

/// The gem, and its plugins, which depend on it. kitchen-cinc stays, because it selects Cinc.
fn gems(path: &str, lines: &[Statement]) -> Option<GemUse> {
    let pattern = pattern!(
        r#"^gem[ (]*["'](test-kitchen|chef-test-kitchen-enterprise|kitchen-(?!cinc["']))"#
    );
    let message = "with these gems, `bundle exec` runs Test Kitchen, also from Rake. Remove them, \
                   and run `gem uninstall test-kitchen`";
    matching((path, lines), pattern, message, removed)
}

fn is_documentation(path: &str) -> bool {
    Path::new(path).extension().is_some_and(|it| it == "md")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The changes for a project with one file.
    fn changes(path: &str, text: &str) -> Vec<String> {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join(path), text).unwrap();
        let found = find(root.path()).into_iter();
        found.flat_map(|it| it.change).collect()
    }

    #[test]
    fn wrappers_are_taken_off_a_call() {
        for (line, fixed) in [
            ("- run: bundle exec kitchen test", "- run: kitchen test"),
            ("chef exec bundle exec -- kitchen list", "kitchen list"),
            ("bundle exec \\\n  kitchen verify", "kitchen verify"),
            ("script: ./bin/kitchen test", "script: kitchen test"),
            ("/opt/chef-workstation/bin/kitchen test", "kitchen test"),
            ("echo go && bundle exec kitchen", "echo go && kitchen"),
            (r#"sh "bundle", "exec", "kitchen""#, r#"sh "kitchen""#),
            (
                "- uses: actionshub/test-kitchen@main",
                "- run: kitchen test SUITE-OS",
            ),
        ] {
            assert_eq!(changes(".travis.yml", line)[1..], [format!("+ {fixed}")]);
        }
    }

    #[test]
    fn comments_texts_and_other_programs_do_not_count() {
        let text = "# bundle exec kitchen test\nkitchen test\n/usr/local/bin/kitchen test\n\
                    bundle exec kitchen-lint\nbundle exec rake\n# Kitchen::RakeTasks.new\n\
                    - name: bundle exec kitchen\necho 'not bundle exec kitchen'\n\
                    gem 'kitchen-cinc'\ngem 'rake'";
        for text in [text, RAKE, THOR] {
            assert!(changes("Rakefile", text).is_empty() && changes("Gemfile", text).is_empty());
        }
    }

    #[test]
    fn only_the_tasks_of_the_gem_are_replaced_by_ours() {
        let text = "require 'kitchen/rake_tasks'\nKitchen::RakeTasks.new\ntask(:own) { Kitchen::CLI.new.test }";
        let change = changes("Rakefile", text);
        assert_eq!(
            change[..2],
            ["- require 'kitchen/rake_tasks'", "- Kitchen::RakeTasks.new"]
        );
        assert!(change.contains(&r#"+   sh "kitchen", *call"#.to_owned()));
        assert_eq!(
            change.last().unwrap(),
            "  task(:own) { Kitchen::CLI.new.test }"
        );
    }

    #[test]
    fn a_gem_is_removed_with_all_its_lines() {
        let text = "gem 'kitchen-docker',\n  git: 'x'\ngem 'rake'";
        assert_eq!(
            changes("Gemfile", text),
            ["- gem 'kitchen-docker', git: 'x'"]
        );
    }
}
