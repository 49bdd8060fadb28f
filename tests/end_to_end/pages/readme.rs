//! Each example of the README prints what the README shows.

use std::path::Path;

use regex::Regex;

use super::manual::{Block, split, text};
use crate::support::{Project, needs};

/// The block that has `part`, and the block with its output.
fn find_example(part: &str) -> (Block, Block) {
    let (blocks, _) = split(&text(Path::new("README.md")));
    let mut rest = blocks
        .into_iter()
        .skip_while(|block| !block.text.contains(part));
    (rest.next().expect(part), rest.next().expect("its output"))
}

/// Numbers and the width of columns may differ.
fn assert_shows(printed: &str, output: &Block) {
    let number = Regex::new(r"\d+").expect("a pattern");
    let normalise = |text: &str| {
        let words: Vec<&str> = text.split_whitespace().collect();
        number.replace_all(&words.join(" "), "N").into_owned()
    };
    let all = normalise(printed);
    for line in output.text.lines() {
        let shown = normalise(line.trim_end_matches('…'));
        assert!(all.contains(&shown), "{line} in {printed}");
    }
}

#[needs("time", "sandbox", "user-sandbox")]
#[test]
fn explorations_find_their_bugs_without_root() {
    for fixture in ["fixtures/explore", "fixtures/release"] {
        let start = format!("kitchen -C {fixture} ");
        let (command, output) = find_example(&start);
        let arguments = command.text.strip_prefix(&start).expect("one command");
        let project = Project::copy_of(fixture).as_ordinary_user();
        let failed = project.kitchen(arguments.trim()).exits(10);
        assert_shows(&format!("{}{}", failed.out, failed.err), &output);
    }
}

mod smoke {
    use super::*;

    #[needs("python3", "sandbox", "user-sandbox")]
    #[test]
    fn first_example_finds_its_bug_and_passes_with_the_fix() {
        let (example, output) = find_example("multisuites:");
        // The sandboxes of an ordinary user have no route from the workstation.
        let project = |config: &str| {
            Project::new()
                .file("kitchen.yml", config)
                .as_ordinary_user()
        };

        let failed = project(&example.text).kitchen("test").exits(10);
        assert_shows(&format!("{}{}", failed.out, failed.err), &output);

        let bug = "/srv/web.lock";
        let fix = "/run/web.lock";
        assert!(text(Path::new("README.md")).contains(&format!("`{bug}` to `{fix}`")));
        project(&example.text.replace(bug, fix))
            .kitchen("test --gate")
            .succeeds();
    }
}
