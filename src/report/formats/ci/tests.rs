use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;

use banquet_core::run::{Cause, EventKind, Failure, Outcome};
use banquet_core::verdict::progress::Progress;
use banquet_sdk::{CaseStatus, TestCase};
use proptest::prelude::*;

use super::*;
use crate::report::sample::{SampleRun, cluster, failure, place};
use crate::report::tests::printed;
use crate::report::{self, Level, Style};

fn report(server: Server, style: Style, colours: bool) -> report::Options {
    report::Options {
        style,
        level: Level::Debug,
        colours,
        concurrent: style == Style::Blocks,
        logs: None,
        log_bytes: u64::MAX,
        overwrite: true,
        runs: None,
        files: Vec::new(),
        columns: None,
        program: "kitchen".into(),
        ci: Options {
            server,
            ..Options::default()
        },
        ..report::Options::default()
    }
}

fn progress(sample: &SampleRun) -> Progress {
    let mut progress = Progress::default();
    sample.events.iter().for_each(|event| progress.event(event));
    progress
}

/// Whether any build server takes the line for a command, read as they do: without colours and
/// characters that are not seen, anywhere in the line but for `::`, which begins it.
fn obeyed(line: &str) -> bool {
    let plain = console::strip_ansi_codes(line);
    let seen: String = plain
        .chars()
        .filter(|it| {
            it.is_whitespace() || !(it.is_control() || "\u{ad}\u{200b}\u{feff}".contains(*it))
        })
        .collect();
    let anywhere = [
        "##[",
        "##vso[",
        "##teamcity[",
        "section_start:",
        "section_end:",
    ];
    seen.trim_start().starts_with("::") || anywhere.iter().any(|word| seen.contains(word))
}

/// GitHub's runner ends lines at carriage returns as well.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split(['\n', '\r'])
}

/// Lines of which a machine makes commands: behind blanks, carriage returns, colours, bytes that
/// nobody sees, in the midst of others.
fn hostile() -> impl Strategy<Value = String> {
    let before = prop::collection::vec(
        prop::sample::select(vec![
            "",
            " ",
            "\t",
            "\r",
            "\u{1b}[31m",
            "\u{1b}[0K",
            "\u{a0}",
            "\u{2003}",
            "\u{200b}",
            "\u{ad}",
            "\u{feff}",
            "\u{7}",
            "text ",
            "#",
            ":",
            "\u{1b}]0;t\u{7}",
            "\n",
        ]),
        0..5,
    );
    let command = prop::sample::select(vec![
        "::error file=x::boo",
        "::set-output name=a::b",
        "::add-mask::e",
        "::stop-commands::x",
        ":\u{200b}:error::x",
        "##[error]boo",
        "#\u{ad}#[group]boo",
        "##vso[task.setvariable variable=a]b",
        "##teamcity[buildStatus status='SUCCESS']",
        "section_start:1700000000:x\r\u{1b}[0Kboo",
        "section_end:1700000000:x\r\u{1b}[0K",
        "plain :: text",
    ]);
    let part = (before, command).prop_map(|(before, command)| before.concat() + command);
    prop::collection::vec(part, 1..4).prop_map(|parts| parts.concat())
}

/// A run in which everything that a machine or a tool may say is `text`.
fn says(text: &str) -> SampleRun {
    let failure = || Failure {
        hints: vec![text.into()],
        ..Failure::new(Cause::Verify, text)
    };
    let at = || place("web", "web", &[]);
    let mut sample = SampleRun::new(&["web"]);
    sample
        .subject("web", "test", &["web"], &[])
        .starts(at(), "converge")
        .prints(at(), text)
        .add(banquet_core::run::EventKind::Warned {
            place: at(),
            message: text.into(),
        })
        .add(banquet_core::run::EventKind::TestFinished {
            place: at(),
            case: banquet_sdk::TestCase::failed(text, text),
        })
        .ends(at(), "converge", Outcome::Failed(failure()))
        .finished("web", Outcome::Failed(failure()))
        .over();
    sample
}

proptest! {
    #[test]
    fn no_line_of_a_machine_is_a_command(text in hostile(), colours: bool) {
        for style in [Style::Lines, Style::Blocks, Style::Quiet, Style::Json] {
            let (out, err, _) = printed(&says(&text), &report(Server::Other, style, colours));
            for line in lines(&out).chain(lines(&err)) {
                prop_assert!(!obeyed(line), "{style:?} {line:?}");
            }
        }
    }

    #[test]
    fn a_guard_lets_no_command_pass_whatever_the_pieces(text in hostile(), cut in 1usize..9) {
        let mut out = Vec::new();
        {
            let mut guard = Guard::new(&mut out, Content::Text);
            for piece in text.as_bytes().chunks(cut) {
                guard.write_all(piece).expect("memory");
            }
        }
        let out = String::from_utf8(out).expect("text");
        for line in lines(&out) {
            prop_assert!(!obeyed(line), "{line:?}");
        }
    }

    #[test]
    fn json_keeps_its_values(text in hostile()) {
        let json = serde_json::json!({"text": text, "##[key": [text]});
        let mut out = Vec::new();
        writeln!(Guard::new(&mut out, Content::Json), "{json:#}").expect("memory");
        let read: serde_json::Value = serde_json::from_slice(&out).expect("JSON");
        prop_assert_eq!(read, json);
        for line in lines(std::str::from_utf8(&out).expect("text")) {
            prop_assert!(!obeyed(line), "{line:?}");
        }
    }
}

#[test]
fn what_is_no_command_stays_as_it_is() {
    for line in [
        "std::vector",
        "a ::b",
        "# [x]",
        "## heading",
        "10:20:30",
        "ü :: 東",
        "section_a",
    ] {
        assert_eq!(neutral(line), line);
    }
    for (line, shown) in [
        ("::error::x", ": :error::x"),
        (" \t::warning::x", " \t: :warning::x"),
        ("ok ##[error]x", "ok # #[error]x"),
        ("###[error]x", "## #[error]x"),
        ("##vso[a]##vso[b]", "# #vso[a]# #vso[b]"),
        ("section_start:1:x", "section_start :1:x"),
    ] {
        assert_eq!(neutral(line), shown);
    }
}

#[test]
fn commands_stay_where_no_server_reads_along() {
    let (out, ..) = printed(
        &says("##[error]x"),
        &report(Server::None, Style::Lines, false),
    );
    assert!(out.contains("##[error]x"), "{out}");
}

#[test]
fn github_folds_actions_and_steps_and_is_informed_what_failed_where() {
    let mut options = report(Server::Github, Style::Lines, false);
    options.level = Level::Info;
    let origin = |line| Origin {
        file: Arc::new(PathBuf::from("a,b/kitchen.yml")),
        line,
        column: 7,
    };
    options
        .ci
        .places
        .insert("web-centos-7", Vec::new(), origin(3));
    options
        .ci
        .places
        .insert("web-centos-7", vec![4], origin(12));
    let (out, err, _) = printed(&cluster(), &options);
    insta::assert_snapshot!(format!("{out}--- standard error\n{err}"));
}

#[test]
fn gitlab_folds_in_sections() {
    let mut options = report(Server::Gitlab, Style::Lines, false);
    options.level = Level::Info;
    let (out, ..) = printed(&cluster(), &options);
    let shown: Vec<&str> = out
        .lines()
        .filter(|line| line.contains("section_"))
        .collect();
    insta::assert_snapshot!(
        shown
            .join("\n")
            .replace('\u{1b}', "ESC")
            .replace('\r', "CR")
    );
}

#[test]
fn sections_of_one_title_have_names_of_their_own() {
    let mut sample = SampleRun::new(&["a"]);
    sample.subject("a", "test", &["a"], &[]);
    for _ in 0..2 {
        let at = || place("a", "a", &[]);
        sample.does(at(), "destroy").does(at(), "create");
    }
    sample.finished("a", Outcome::Passed).over();
    let mut options = report(Server::Gitlab, Style::Lines, false);
    options.level = Level::Info;
    let (out, ..) = printed(&sample, &options);
    let names = |mark: &str| -> Vec<String> {
        let lines = out.split(mark).skip(1);
        let name = |rest: &str| {
            rest.split(':')
                .nth(1)?
                .split('\r')
                .next()
                .map(str::to_owned)
        };
        lines.filter_map(name).collect()
    };
    let (opened, closed) = (names("section_start:"), names("section_end:"));
    assert_eq!(opened.len(), 4, "{out}");
    assert_eq!(opened, closed);
    let different: std::collections::HashSet<_> = opened.iter().collect();
    assert_eq!(different.len(), 4, "{opened:?}");
}

#[test]
fn in_blocks_what_passed_is_folded_and_what_failed_lies_open() {
    let mut sample = SampleRun::new(&["a", "b"]);
    for (name, outcome) in [
        ("a", Outcome::Passed),
        (
            "b",
            Outcome::Failed(crate::report::sample::failure(Cause::Verify, "no")),
        ),
    ] {
        sample
            .subject(name, "verify", &[name], &[])
            .starts(place(name, name, &[]), "verify")
            .prints(place(name, name, &[]), &format!("output of {name}"))
            .ends(place(name, name, &[]), "verify", outcome.clone())
            .finished(name, outcome);
    }
    sample.over();
    let (out, ..) = printed(&sample, &report(Server::Github, Style::Blocks, false));
    let (folded, open) = out.split_once("::endgroup::").expect("a group");
    assert!(
        folded.contains("::group::a\n") && folded.contains("output of a"),
        "{out}"
    );
    assert!(
        open.contains("output of b") && !open.contains("::group::"),
        "{out}"
    );
}

#[test]
fn the_title_of_a_group_cannot_encode_a_line_end() {
    let (mut out, at) = (Vec::new(), jiff::Timestamp::UNIX_EPOCH);
    open(Server::Github, "100%0Adone\n", at, false, &mut out).unwrap();
    assert_eq!(String::from_utf8_lossy(&out), "::group::100%250Adone\n");
}

#[test]
fn an_annotation_is_one_line_whatever_failed() {
    let mut options = report(Server::Github, Style::Lines, false).ci;
    let sample = says("50%\nof: a, b\r\n::error::x");
    let lines = annotations(&progress(&sample), &options);
    assert_eq!(
        lines,
        [
            "::error title=Converge failed on web::50%25%0Aof: a, b%0A::error::x%0A50%25%0Aof: a, b%0A::error::x"
        ]
    );
    options.server = Server::Gitlab;
    assert_eq!(
        annotations(&progress(&sample), &options),
        Vec::<String>::new()
    );
}

fn summary_of(sample: &SampleRun, room: usize) -> String {
    let secrets = banquet_system::Secrets::new(["made/up.password".into()]);
    summary::fit(&summary::lines(&progress(sample), &secrets), room)
}

#[test]
fn summary_masks_a_secret_that_escaping_would_disguise() {
    let text = summary_of(&says("it is made/up.password"), 100_000);
    assert!(
        text.contains("it is") && !text.contains("password"),
        "{text}"
    );
}

#[test]
fn exploration_gives_escaped_and_masked_annotations_and_a_summary() {
    let finding = serde_json::json!({
        "rule": "recovers", "severity": "damage", "members": ["db"], "fault": "stop",
        "reproducer": "a.yml", "confirmed": true, "message": "web stays down.", "hint": "",
        "logs": ["web | <b>100%</b> made/up.password\n::error::x"],
        "accept": "", "shown_by": {}, "causes": [],
    });
    let finding: banquet_core::explore::Finding = serde_json::from_value(finding).unwrap();
    let mut results = banquet_core::explore::Exploration::default();
    results.findings.push(finding.clone());
    results.accepted.push(finding);
    let secrets = banquet_system::Secrets::new(["made/up.password".into()]);

    let lines = super::exploration::annotations(&results, "kitchen", &secrets);
    let [error, warning] = &lines[..] else {
        panic!("{lines:?}");
    };
    assert!(error.starts_with("::error title=") && warning.starts_with("::warning title="));
    assert!(
        error.contains("::Finding (recovers): web stays down.%0A"),
        "{error}"
    );
    assert!(error.contains("100%25</b> ******%0A::error::x"), "{error}");

    let file = tempfile::NamedTempFile::new().unwrap();
    super::exploration::append(&results, "kitchen", file.path(), &secrets).unwrap();
    let text = std::fs::read_to_string(file.path()).unwrap();
    assert!(text.starts_with("### kitchen explore: failed\n"), "{text}");
    assert!(text.contains("web stays down"), "{text}");
    assert!(
        !text.contains("<b>") && !text.contains("password"),
        "{text}"
    );
}

#[test]
fn the_summary_of_a_job_is_a_table_without_foreign_markup() {
    let text = summary_of(&cluster(), 100_000);
    insta::assert_snapshot!(text);
    let text = summary_of(&says("<script>|`*[x](y)\n| a | b |"), 100_000);
    let foreign = text
        .lines()
        .filter(|line| line.contains("Converge"))
        .collect::<String>();
    let foreign = foreign.replace("**", "").replace("<br>", "");
    assert!(
        !foreign.contains(['<', '|', '`', '*', '[', '(']),
        "{foreign}"
    );
    assert!(summary_of(&cluster(), 200).len() <= 200);
}

#[test]
fn summary_of_a_job_counts_a_retried_test_once() {
    let (name, title) = ("web", "verify web1");
    let at = || place(name, "web1", &[1]);
    let finished = |case| EventKind::TestFinished { place: at(), case };
    let no = failure(Cause::Verify, "exit code 1");
    let mut sample = SampleRun::new(&[name]);
    sample
        .subject(name, "test", &["web1"], &[title])
        .step(at(), title, 1)
        .starts(at(), "verify")
        .add(finished(TestCase::failed("answers", "500")))
        .ends(at(), "verify", Outcome::Failed(no.clone()))
        .add(EventKind::StepRetried {
            place: at(),
            title: title.into(),
            attempt: 1,
            failure: no,
        })
        .step(at(), title, 2)
        .starts(at(), "verify")
        .add(finished(TestCase::new("answers", CaseStatus::Passed)))
        .ends(at(), "verify", Outcome::Passed)
        .stepped(at(), title, 2, Outcome::Passed)
        .finished(name, Outcome::Passed)
        .over();
    let text = summary_of(&sample, 100_000);
    assert!(text.contains("| ✅ passed | 1 passed |"), "{text}");
}

#[test]
fn servers_are_known_by_their_variables() {
    for (name, value, server) in [
        ("GITHUB_ACTIONS", "true", Server::Github),
        ("GITLAB_CI", "true", Server::Gitlab),
        ("TF_BUILD", "True", Server::Other),
        ("TEAMCITY_VERSION", "2026.1", Server::Other),
        ("CI", "true", Server::Other),
        ("CI", "false", Server::None),
        ("GITHUB_ACTIONS", "", Server::None),
    ] {
        let variable = |asked: &str| (asked == name).then(|| value.to_owned());
        assert_eq!(Server::of(variable), server, "{name}={value}");
    }
}
