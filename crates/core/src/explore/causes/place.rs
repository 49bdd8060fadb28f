//! Finds the user's code in the last stack trace of a service.

use std::sync::LazyLock;

use regex::Regex;

use super::facts::{Facts, Service};
use crate::explore::model::Place;
use crate::timeline::work::ProblemKind;

/// A frame can be followed by so many lines of its code.
const MAX_GAP: usize = 3;
/// The code in these directories is not the user's, even if a file of the project has the same name.
const LIBRARIES: [&str; 7] = [
    "/usr/lib/",
    "/usr/share/",
    "-packages/",
    "node_modules/",
    "/gems/",
    "/vendor/",
    "/pkg/mod/",
];

/// Each alternative has two groups: the path and the line.
static FRAME: LazyLock<Regex> = LazyLock::new(|| {
    let forms = [
        r#"^\s*File "([^"]+)", line (\d+)"#,
        r"^\s*(?:at|from) .*?([^\s():]+\.\w+):(?:line )?(\d+)",
        r"^([^\s:]+\.\w+):(\d+):in ",
        r"^\s+(/\S+\.\w+):(\d+)",
        r"^#\d+ (/\S+\.\w+)\((\d+)\)",
        r" at (/\S+) line (\d+)",
    ];
    Regex::new(&forms.join("|")).expect("the pattern is valid")
});

/// `files` are the paths of the user's code.
pub(super) fn find(facts: &Facts, suspect: &Service, files: &[String]) -> Option<Place> {
    // An error that was handled by a second attempt is not where the bug is.
    if suspect.is_old || facts.has_work(&[ProblemKind::Doubled]) {
        return None;
    }
    list_frames(&suspect.lines)
        .into_iter()
        .find_map(|(path, line)| {
            let file = find_file(path, files)?.clone();
            Some(Place { file, line })
        })
}

/// Those of the last trace, the innermost first.
fn list_frames(lines: &[String]) -> Vec<(&str, usize)> {
    let mut frames = Vec::new();
    let mut gap = 0;
    let mut ends_with_innermost = false;
    for text in lines.iter().rev() {
        if let Some(frame) = read_frame(text) {
            frames.push(frame);
            ends_with_innermost = text.trim_start().starts_with("File ");
            gap = 0;
        } else if !frames.is_empty() {
            gap += 1;
            if gap > MAX_GAP || !text.starts_with(char::is_whitespace) && !text.ends_with(')') {
                break;
            }
        }
    }
    if !ends_with_innermost {
        frames.reverse();
    }
    frames
}

fn read_frame(text: &str) -> Option<(&str, usize)> {
    let captures = FRAME.captures(text)?;
    let mut groups = captures.iter().skip(1).flatten();
    Some((
        groups.next()?.as_str(),
        groups.next()?.as_str().parse().ok()?,
    ))
}

/// The only file whose path ends most like `path`, which is that on the member.
fn find_file<'a>(path: &str, files: &'a [String]) -> Option<&'a String> {
    if LIBRARIES.iter().any(|library| path.contains(library)) {
        return None;
    }
    let count_common = |file: &String| {
        let pairs = file.rsplit('/').zip(path.rsplit('/'));
        pairs.take_while(|(own, other)| own == other).count()
    };
    let most = files
        .iter()
        .map(count_common)
        .max()
        .filter(|most| *most > 0)?;
    let mut best = files.iter().filter(|file| count_common(file) == most);
    best.next().filter(|_| best.next().is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_in(log: &str) -> Option<String> {
        let files = [
            "app/jobs.py",
            "app/worker.py",
            "app/queue.py",
            "src/api.js",
            "src/main/Shop.java",
            "lib/desk.rb",
            "cmd/main.go",
            "a/util.py",
            "b/util.py",
        ];
        let suspect = Service {
            lines: log.lines().map(String::from).collect(),
            ..Service::default()
        };
        let place = find(&Facts::default(), &suspect, &files.map(String::from));
        place.map(|place| place.to_string())
    }

    #[test]
    fn innermost_frame_of_the_project_is_the_place() {
        let python = "Traceback (most recent call last):
  File \"/srv/app/worker.py\", line 3, in main
    run()
  File \"/srv/app/jobs.py\", line 12, in run
    take()
  File \"/usr/lib/python3.11/queue.py\", line 171, in get
Empty";
        for (log, place) in [
            (python, "app/jobs.py:12"),
            (
                "Error: x\n    at Socket.emit (node:events:5:2)\n    at put (/opt/api.js:7:11)\n    at /opt/api.js:30:1",
                "src/api.js:7",
            ),
            (
                "java.io.IOException\n\tat java.base/a.B.c(B.java:4)\n\tat shop.Shop.pay(Shop.java:88)",
                "src/main/Shop.java:88",
            ),
            (
                "/srv/lib/desk.rb:9:in `lend': closed (IOError)\n\tfrom /srv/lib/desk.rb:20:in `<main>'",
                "lib/desk.rb:9",
            ),
            (
                "panic: x\nmain.pay()\n\t/src/cmd/main.go:41 +0x1d\nmain.main()\n\t/src/cmd/main.go:9 +0x2",
                "cmd/main.go:41",
            ),
        ] {
            assert_eq!(find_in(log).as_deref(), Some(place));
        }
    }

    #[test]
    fn only_the_last_trace_counts() {
        let trace = |line| format!("Error: x\n    at put (/opt/api.js:{line}:11)\n");
        assert_eq!(
            find_in(&(trace(1) + &trace(2))).as_deref(),
            Some("src/api.js:2")
        );
    }

    #[test]
    fn prefix_of_a_log_and_a_file_that_is_not_certain_are_no_place() {
        assert_eq!(find_in("2027/01/10 main.go:41: listening"), None);
        assert_eq!(find_in("  File \"/srv/util.py\", line 3, in main"), None);
    }
}
