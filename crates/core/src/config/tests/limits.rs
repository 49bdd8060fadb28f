//! Files that are large, or that aliases make large.

use std::path::Path;

use banquet_sdk::Origin;

use super::{read, rendered};

fn refusal(text: &str) -> String {
    let error = read(&[("kitchen.yml", text)]).map(drop).unwrap_err();
    error.to_string()
}

fn warnings(text: &str) -> String {
    let config = read(&[("kitchen.yml", text)]).unwrap();
    let warnings = config.warnings.iter();
    warnings.map(|it| rendered(it, &config.root)).collect()
}

#[test]
fn text_that_aliases_and_merge_keys_repeat_is_bounded() {
    let long = "x".repeat(100_000);
    for (anchor, alias) in [
        (long.clone(), "*a,"),
        (format!("{{k: {long}}}"), "{<<: *a},"),
        (format!("{{? {long} : 1}}"), "{<<: [*a]},"),
        (long, "{*a : 1},"),
    ] {
        let text = |count| format!("x-0: &a {anchor}\nx-1: [{}]\n", alias.repeat(count));
        assert_eq!(
            refusal(&text(30_000)),
            "aliases make this file grow to more than 16 MiB of text"
        );
        assert!(read(&[("kitchen.yml", &text(10))]).is_ok());
    }
}

#[test]
fn nesting_that_aliases_add_up_is_bounded() {
    let (open, close) = ("[".repeat(150), "]".repeat(150));
    let first = format!("x-0: &a {open}x{close}\n");
    assert!(read(&[("kitchen.yml", &first)]).is_ok());
    let both = format!("{first}x-1: {open}*a{close}\n");
    assert_eq!(refusal(&both), "more than 200 levels of nesting");
    let open = format!("x-0: {}", "[".repeat(100_000));
    assert_eq!(refusal(&open), "more than 200 levels of nesting");
}

#[test]
fn a_warning_far_into_a_line_shows_its_key_and_column() {
    for filler in ["A", "é", "漢", "\t"] {
        let text = format!("{{x-a: '{}', verfier: a}}\n", filler.repeat(70_000));
        let shown = warnings(&text);
        assert!(shown.len() < 500, "{}", shown.len());
        assert!(shown.contains("[kitchen.yml:1:70011]"), "{shown}");
        assert!(shown.contains(" 1 │ verfier\n"), "{shown}");
    }
}

#[test]
fn long_lines_and_values_are_left_out_of_excerpts() {
    let long = "é".repeat(70_000);
    let beside = warnings(&format!("x-a: {long}\nverfier: a\nx-b: {long}\n"));
    assert!(beside.len() < 500 && beside.contains(" 2 │ verfier: a\n"));
    let twice = warnings(&format!("{{x-a: 1, x-b: {long}, x-a: 2}}\n"));
    assert!(twice.len() < 1000 && twice.contains("first given here"));
    assert!(twice.contains("this one counts"), "{twice}");
    for value in [long, format!("|\n{}", "  a\n".repeat(5000))] {
        let error = read(&[("kitchen.yml", &format!("suites: {value}\n"))]).unwrap_err();
        let shown = rendered(&error, Path::new("/nowhere"));
        assert!(shown.len() < 500 && shown.contains("not a list"), "{shown}");
    }
}

#[test]
fn a_word_is_located_at_any_line_and_column() {
    let text = format!("x-a: 1\nx-b: [{} word ]\n", "é, ".repeat(100));
    let config = read(&[("kitchen.yml", &text)]).unwrap();
    let word = |line, column| {
        let file = config.raw[0].0.path.clone();
        let span = config.sources.locate(&Origin { file, line, column })?;
        Some(&text[span.start as usize..][..span.len as usize])
    };
    assert_eq!(word(1, 1), Some("x-a:"));
    assert_eq!(word(2, 308), Some("word"));
    assert_eq!([word(1, 7), word(1, 9), word(3, 1), word(9, 1)], [None; 4]);
}
