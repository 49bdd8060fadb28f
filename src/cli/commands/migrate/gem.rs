//! Finds the places that still run the gem test-kitchen, whichever `kitchen` is first on the PATH.

use std::path::Path;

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
        found.extend(tasks(&path, &text));
        found.extend(wrapped_calls(&path, &text));
    }
    for path in GEMFILES {
        found.extend(scripts::text(&root.join(path)).and_then(|text| gems(path, &text)));
    }
    found
}

/// The lines that match, with their numbers and without comments.
fn matching<'a>(text: &'a str, pattern: &fancy_regex::Regex) -> Vec<(usize, &'a str)> {
    let lines = (1..).zip(text.lines().map(str::trim));
    let lines = lines.filter(|(_, line)| !line.starts_with('#') && !line.starts_with("//"));
    lines
        .filter(|(_, line)| pattern.is_match(line).unwrap_or(false))
        .collect()
}

fn removed(lines: &[(usize, &str)]) -> Vec<String> {
    lines.iter().map(|(_, line)| format!("- {line}")).collect()
}

/// Rake and Thor tasks that load the gem as a library.
fn tasks(path: &str, text: &str) -> Option<GemUse> {
    let library = pattern!(r#"\brequire[ (]*["']kitchen[/"']|\bKitchen(::[A-Z]|\.logger\b)"#);
    let lines = matching(text, library);
    let place = format!("{path}:{}", lines.first()?.0);
    let mut change = removed(&lines);
    let has = |name: &str| lines.iter().any(|(_, line)| line.contains(name));
    let (message, replacement) = if has("RakeTasks") {
        ("Kitchen::RakeTasks runs the gem, not this program", RAKE)
    } else if has("ThorTasks") {
        ("Kitchen::ThorTasks runs the gem, not this program", THOR)
    } else {
        let call = r#"sh "kitchen", "test", "--destroy=always""#;
        (
            "this code runs the gem as a library, not this program",
            call,
        )
    };
    change.extend(replacement.trim().lines().map(|line| format!("+ {line}")));
    Some(GemUse {
        place,
        message,
        change,
        runs_gem: !is_documentation(path),
    })
}

/// Calls through Bundler or Chef Workstation, which put their own `kitchen` first.
fn wrapped_calls(path: &str, text: &str) -> Option<GemUse> {
    let wrapper = pattern!(
        r#"(?:\b(?:bundler?|chef|cinc)["', \t]+exec["', \t]+|(?<![\w/.-])(?:\./)?bin/)(?=kitchen(?![\w./-]))"#
    );
    let lines = matching(text, wrapper);
    let fix = |(_, line): &(usize, &str)| {
        let fixed = wrapper.replace_all(line, "");
        [format!("- {line}"), format!("+ {fixed}")]
    };
    Some(GemUse {
        place: format!("{path}:{}", lines.first()?.0),
        message: "this call finds the gem's `kitchen` before this program",
        change: lines.iter().flat_map(fix).collect(),
        runs_gem: !is_documentation(path),
    })
}

/// The gem, and its plugins, which depend on it. kitchen-cinc stays, because it selects Cinc.
fn gems(path: &str, text: &str) -> Option<GemUse> {
    let gem = pattern!(
        r#"^gem[ (]*["'](test-kitchen|chef-test-kitchen-enterprise|kitchen-(?!cinc["']))"#
    );
    let lines = matching(text, gem);
    Some(GemUse {
        place: format!("{path}:{}", lines.first()?.0),
        message: "with these gems, `bundle exec` runs Test Kitchen, also from Rake. Remove them, \
                  and run `gem uninstall test-kitchen`",
        change: removed(&lines),
        runs_gem: false,
    })
}

fn is_documentation(path: &str) -> bool {
    Path::new(path).extension().is_some_and(|it| it == "md")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrappers_are_taken_off_a_call() {
        for (line, fixed) in [
            ("- run: bundle exec kitchen test", "- run: kitchen test"),
            ("chef exec kitchen verify a", "kitchen verify a"),
            ("script: ./bin/kitchen test", "script: kitchen test"),
            (
                r#"sh "bundle", "exec", "kitchen", "test""#,
                r#"sh "kitchen", "test""#,
            ),
        ] {
            let found = wrapped_calls("ci.yml", &format!("first\n  {line}")).unwrap();
            assert_eq!(found.place, "ci.yml:2");
            assert_eq!(found.change, [format!("- {line}"), format!("+ {fixed}")]);
        }
    }

    #[test]
    fn comments_and_other_programs_do_not_count() {
        let text = "# bundle exec kitchen test\nkitchen test\n/usr/local/bin/kitchen test\n\
                    bundle exec kitchen-lint\nbundle exec rake\n# Kitchen::RakeTasks.new\n\
                    gem 'kitchen-cinc'\ngem 'rake'\necho Test Kitchen: done";
        assert!(wrapped_calls("a", text).is_none());
        assert!(tasks("a", text).is_none());
        assert!(gems("a", text).is_none());
    }

    #[test]
    fn tasks_of_the_gem_are_replaced_by_ours() {
        let text = "begin\n  require 'kitchen/rake_tasks'\n  Kitchen::RakeTasks.new\nend";
        let change = tasks("Rakefile", text).unwrap().change;
        assert_eq!(
            change[..2],
            ["- require 'kitchen/rake_tasks'", "- Kitchen::RakeTasks.new"]
        );
        assert!(change.contains(&r#"+   sh "kitchen", *call"#.to_owned()));
        assert!(tasks("Rakefile", RAKE).is_none() && tasks("Thorfile", THOR).is_none());
    }
}
