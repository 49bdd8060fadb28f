//! Files as editors save them, and as people paste and name them.

use serde_json::json;

use super::{json_of, load, options, project, read, rendered, tree};
use crate::config::{LoadOptions, Problem, Severity, survey};

/// The same text with each byte order mark, encoding and line end.
pub fn encodings(text: &str) -> Vec<Vec<u8>> {
    let mut all = Vec::new();
    for line_end in ["\n", "\r\n", "\r"] {
        let text = text.replace('\n', line_end);
        let marked = format!("\u{FEFF}{text}");
        all.push(marked.encode_utf16().flat_map(u16::to_le_bytes).collect());
        all.push(marked.encode_utf16().flat_map(u16::to_be_bytes).collect());
        all.extend([marked.into_bytes(), text.into_bytes()]);
    }
    all
}

fn summary(problem: &Problem) -> String {
    let severity = match problem.severity {
        Severity::Error => "error",
        _ => "warning",
    };
    let span = problem.place().map(|it| it.span).unwrap_or_default();
    format!("{severity} {}:{} {problem}", span.line, span.column)
}

/// Summaries of all problems. `_` in the text stands for a no-break space.
fn problems(text: &str) -> Vec<String> {
    let text = text.replace('_', "\u{A0}");
    let dir = project(&[("kitchen.yml", text.as_bytes())]);
    survey(&options(dir.path())).1.iter().map(summary).collect()
}

#[track_caller]
fn assert_first_problem(text: &str, expected: &str) {
    let found = problems(text);
    let first = found.first().map(String::as_str);
    assert_eq!(first, Some(expected), "{text:?}");
}

#[test]
fn every_encoding_gives_the_same_values_and_places_in_each_file() {
    let text = "<% if true %>\ndriver:\n<% end %>\n  a: |\n    é\n    b\n  b: \"x\n    y\"\n\
                suites: [{name: é, z: 1}]\n";
    for name in ["global.yml", "kitchen.yml", "kitchen.local.yml"] {
        for bytes in encodings(text) {
            let dir = project(&[("kitchen.yml", b""), (name, &bytes)]);
            let config = load(&options(dir.path())).unwrap();
            let driver = json!({"a": "é\nb\n", "b": "x y"});
            assert_eq!(json_of(&config)["driver"], driver);
            let warnings: Vec<_> = config.warnings.iter().map(summary).collect();
            assert_eq!(warnings, ["warning 9:20 unknown key `z` of a suite"]);
        }
    }
}

#[test]
fn a_template_may_insert_a_file_with_a_byte_order_mark() {
    let dir = project(&[("common.yml", "\u{FEFF}driver: a\r\n".as_bytes())]);
    let common = dir.path().join("common.yml");
    let text = format!("x-a: 1\n<%= File.read('{}') %>\n", common.display());
    assert_eq!(tree(&text)["driver"], json!({"name": "a"}));
}

#[test]
fn truncated_utf16_gets_no_advice_about_latin_1() {
    let dir = project(&[("kitchen.yml", b"\xFF\xFEa\0:\0\n\0b")]);
    let error = load(&options(dir.path())).unwrap_err();
    let text = rendered(&error, dir.path());
    assert!(text.contains("is not UTF-16") && text.contains("kitchen.yml:2:1"));
    assert!(!text.contains("Latin-1"), "{text}");
}

#[test]
fn utf16_appended_to_utf8_is_named() {
    let error = read(&[("kitchen.yml", "driver: a\nsuites: []\nb\0:\0\n\0")]).unwrap_err();
    let help = error.problems[0].help.as_deref().unwrap();
    assert!(help.contains("UTF-16"), "{help}");
}

#[test]
fn invisible_characters_that_change_the_structure_are_errors() {
    for (text, at, place) in [
        (
            "verifier:\n__name: shell\n__command: exit 1\n",
            "2:1",
            "in the indentation",
        ),
        (
            "verifier:\n  name: a\n _command: b\n",
            "3:2",
            "in the indentation",
        ),
        (
            "verifier:\n  name: a\n  _command: b\n",
            "3:3",
            "in the indentation",
        ),
        ("driver: a\n_\nsuites: []\n", "2:1", "in the indentation"),
        (
            "driver: a\n__# note\nsuites: []\n",
            "2:1",
            "in the indentation",
        ),
        ("x-a: |\n  a\n__b\n", "3:1", "in the indentation"),
        (
            "driver:\n  name:_docker\n",
            "2:8",
            "between a key and its value",
        ),
        (
            "driver:_docker\nsuites: []\n",
            "1:8",
            "between a key and its value",
        ),
        (
            "driver: {name:_docker}\n",
            "1:15",
            "between a key and its value",
        ),
        (
            "driver:_\n  name: a\n",
            "1:8",
            "between a key and its value",
        ),
        ("x-a: _[b]\n", "1:6", "between a key and its value"),
        ("suites:\n-_name: a\n", "2:2", "after a `-`"),
        ("suites:\n- _name: a\n", "2:3", "before a key or an item"),
        ("driver_: a\n", "1:7", "in a key"),
        ("driver: 'a'_\n", "1:12", "after a value"),
        ("x-a: |_\n  b\n", "1:7", "after a value"),
    ] {
        assert_first_problem(
            text,
            &format!("error {at} a no-break space (U+00A0) {place}"),
        );
    }
    assert_first_problem(
        "veri\u{200B}fier: a\n",
        "error 1:5 a zero-width space (U+200B) in a key",
    );
    assert_first_problem(
        "driver:\n\u{3000}name: a\n",
        "error 2:1 an ideographic space (U+3000) in the indentation",
    );
    assert_first_problem(
        "driver: a\n\u{FEFF}suites: []\n",
        "error 2:1 a byte order mark (U+FEFF) in the indentation",
    );
}

#[test]
fn invisible_characters_in_a_plain_value_are_warnings() {
    for (text, at) in [
        ("x-a: exit_1\n", "1:10"),
        ("x-a: b_\n", "1:7"),
        ("x-a: b:_c\n", "1:8"),
    ] {
        let expected = format!("warning {at} a no-break space (U+00A0) in a text without quotes");
        assert_eq!(problems(text), [expected]);
    }
}

#[test]
fn unusual_characters_are_left_alone_where_they_are_text() {
    for text in [
        "x-a: '_b:_c_'\nx-b: \"a\n  _b\"\n'x-_': 1\n",
        "x-a: |\n  _b:_c\n  -_“d”\n  ```\n  ---\nx-b: >\n  _\n",
        "#_a:_“b”\nx-a: b # _\n",
        "x-a: 日本\u{3000}語\nx-b: 👩\u{200D}💻\n",
        "x-a: it’s “fine”\n",
        "x-a: {command: echo it’s \"“fine”\"}\n",
    ] {
        assert_eq!(problems(text), [""; 0], "{text:?}");
    }
    let elsewhere = problems("x-a: |\n  _b\n  ```\nx-b: [\n");
    assert!(elsewhere[0].contains("is not YAML"), "{elsewhere:?}");
}

#[test]
fn syntax_errors_have_advice_for_their_cause() {
    for (text, advice) in [
        ("x-a: \"C:\\dir\"\n", "a backslash begins an escape"),
        ("x-a: \"C:\\Users\"\n", "a backslash begins an escape"),
        ("x-a: &db.old 1\n", "name of an anchor"),
        ("x-a: *.log\n", "name of an anchor"),
        ("x-a:\n\tb: 1\n", "replace the tabs"),
        ("x-a: {{peers.db.address}}\n", "put all of it in quotes"),
        ("x-a: {{peers.db.address}}:80\n", "put all of it in quotes"),
    ] {
        let dir = project(&[("kitchen.yml", text.as_bytes())]);
        let problems = survey(&options(dir.path())).1;
        let help = problems[0].help.as_deref().unwrap_or_default();
        assert!(help.contains(advice), "{text:?}: {help}");
    }
}

#[test]
fn typographic_quotes_are_named() {
    for (text, at, quote) in [
        ("x-a: “b”\n", "1:6", '“'),
        ("x-a: [‘b’]\n", "1:7", '‘'),
        ("verifier:\n  command: grep „a b“ c\n", "2:17", '„'),
    ] {
        let message = format!("the typographic quote {quote} is read as a part of the text");
        assert_eq!(problems(text), [format!("warning {at} {message}")]);
    }
    for text in [
        "x-a: “b: c”\n",
        "x-a: \"b”\nx-b: 1\n",
        "x-a: \"b”\nx-b: 1\nx-c: \"d\"\n",
    ] {
        let error = read(&[("kitchen.yml", text)]).unwrap_err();
        let help = error.problems[0].help.as_deref().unwrap();
        assert!(help.contains("typographic"), "{text:?}: {help}");
    }
}

#[test]
fn lookalikes_of_dash_and_colon_are_named() {
    let (dash, bullet) = (
        "an en dash (U+2013) in place of `-`",
        "a bullet (U+2022) in place of `-`",
    );
    let colon = "a full-width colon (U+FF1A) in place of `:`";
    for (text, place, message) in [
        ("x-a:\n  – name: b\n", "warning 2:3", dash),
        ("x-a:\n  • b\n  • c\n", "warning 2:3", bullet),
        ("x-a:\n  – name: b\n    c: d\n", "error 2:3", dash),
        ("x-a:\n- name： b\n", "warning 2:7", colon),
        ("x-a: 1\ndriver：b\nx-c: 2\n", "error 2:7", colon),
    ] {
        assert_eq!(problems(text), [format!("{place} {message}")]);
    }
    for text in [
        "x-a: – b：c\n",
        "x-a:\n- • b\n- 注意：c\n",
        "x-a: b\n  – c\n",
    ] {
        assert_eq!(problems(text), [""; 0], "{text}");
    }
}

#[test]
fn a_markdown_fence_is_named() {
    for (text, line) in [
        ("```yaml\ndriver: a\n```\n", 1),
        ("driver: a\n```\n", 2),
        ("x-a: |\n  b\n```\n", 3),
        ("~~~\ndriver: a\n~~~\n", 1),
        ("Try this:\n\n```yml\ndriver: a\n```\n", 3),
    ] {
        assert_first_problem(
            text,
            &format!("error {line}:1 kitchen.yml has a Markdown fence"),
        );
    }
}

#[test]
fn text_after_the_first_document_is_reported() {
    let message = "kitchen.yml has a second YAML document, which is not read";
    for (text, line) in [
        ("driver: a\n---\nsuites: []\n", 2),
        ("---\ndriver: a\n...\n# note\n---\nnot: [yaml\n", 3),
        ("{driver: a}\n--- {suites: []}\n", 2),
        ("x-a: |\n  b\n...\nsuites: []\n", 3),
        ("driver: 'a'# note\n---\nsuites: []\n", 2),
        ("---\n# note\n---\ndriver: a\n", 3),
    ] {
        assert_first_problem(text, &format!("warning {line}:1 {message}"));
    }
    assert_first_problem(
        "  driver: a\nsuites: []\n",
        "warning 2:1 the rest of kitchen.yml is not read",
    );
    for text in [
        "# note\n---\ndriver: a\n...\n",
        "%YAML 1.1\n--- # note\ndriver: a\n---\n# suites: []\n\n---",
        "{driver: a} # note\n",
        "driver: 'a'# note",
    ] {
        assert_eq!(problems(text), [""; 0], "{text:?}");
    }
}

#[test]
fn places_and_spellings_are_right_in_what_only_psych_accepts() {
    let text = "x-a: [é, -]\nverifier: {é: \"x\"# note\n  , env: {A: &a 1.10}}\n";
    assert_eq!(
        problems(text),
        ["warning 3:17 YAML changes the value of the variable A"]
    );
    assert_eq!(tree("x-a: [-]\nx-b: |\n  c")["x-b"], "c");
    let later = problems("x-a: [-]\nx-b: 1\nx-c: d: e\n");
    assert!(later[0].starts_with("error 3:7 "), "{later:?}");
}

#[test]
fn changed_spellings_in_the_variables_of_a_module_are_reported() {
    let found = problems(
        "driver: {variables: {release: 1.10, size: 2}}\nprovisioner: {variables: {countries: [NO]}}\n",
    );
    let names: Vec<_> = found
        .iter()
        .filter_map(|problem| problem.rsplit(' ').next())
        .collect();
    assert_eq!(names, ["release", "countries"], "{found:?}");
}

#[test]
fn files_with_a_similar_name_are_reported() {
    for name in [
        "kitchen.yaml",
        ".kitchen.yaml",
        "Kitchen.yml",
        "kitchen.yml.txt",
        "kitchen.local.yaml",
        ".kitchen.local.yaml",
        "kitchen.yml.local",
    ] {
        if banquet_system::os::file_name_key(name) == "kitchen.yml" {
            continue;
        }
        let config = read(&[("kitchen.yml", "driver: a"), (name, "driver: b")]).unwrap();
        let warnings: Vec<_> = config.warnings.iter().map(|it| &it.message).collect();
        assert_eq!(warnings, [&format!("{name} is not read")]);
    }
    let error = read(&[("kitchen.yaml", "driver: a")]).unwrap_err();
    let help = error.problems[0].help.as_deref().unwrap();
    assert!(help.starts_with("kitchen.yaml is not read: rename it to kitchen.yml"));
    let names = [
        "kitchen.yml",
        "kitchen.local.yml",
        "kitchen.ci.yaml",
        "kitchen.yml.bak",
    ];
    let config = read(&names.map(|name| (name, "driver: a"))).unwrap();
    assert!(config.warnings.is_empty());
}

#[test]
fn a_global_file_with_a_similar_name_is_reported_and_a_named_file_is_not() {
    let dir = project(&[("kitchen.yaml", b"driver: a"), ("kitchen.yml", b"")]);
    std::fs::create_dir(dir.path().join(".kitchen")).unwrap();
    std::fs::write(dir.path().join(".kitchen/config.yaml"), "").unwrap();
    let environment = banquet_erb::Environment {
        home: Some(dir.path().into()),
        variables: [("KITCHEN_YAML".into(), "kitchen.yaml".into())].into(),
        ..Default::default()
    };
    let config = load(&LoadOptions::new(dir.path(), environment)).unwrap();
    let warnings: Vec<_> = config.warnings.iter().map(|it| &it.message).collect();
    assert_eq!(warnings, [".kitchen/config.yaml is not read"]);
}
