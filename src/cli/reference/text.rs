//! Pages for a terminal.

use std::fmt::Write;

use banquet_core::matrix::{Effect, Form, WarningCode, schema};
use banquet_core::registry::Registry;

use super::excerpts::Excerpts;
use super::key::{self, Key};
use super::steps::{self, Part};

/// Columns of a terminal that any has.
const WIDTH: usize = 78;

/// What every plugin of this name takes; none where there is none.
pub fn plugin(registry: &Registry, name: &str) -> Option<String> {
    let mut text = String::new();
    for section in super::sections(registry, name) {
        if !text.is_empty() {
            text.push('\n');
        }
        // Writing to memory cannot fail.
        let _ = writeln!(
            text,
            "{name}, a {}: {}",
            section.kind.key(),
            section.summary
        );
        if let Some(example) = &section.example {
            let _ = writeln!(text, "\nExample:\n");
            indented(&mut text, example);
        }
        keys(&mut text, &section.keys);
    }
    (!text.is_empty()).then_some(text)
}

/// What a step can be.
pub fn steps() -> String {
    let mut text = String::new();
    for part in steps::parts() {
        match part {
            Part::Chapter(title) => {
                let _ = writeln!(text, "\n{}\n", title.to_uppercase());
            }
            Part::Words(words) => {
                wrapped(&mut text, "", words);
                text.push('\n');
            }
            Part::Form(form) => usage(&mut text, &form),
            Part::Keys(list) => {
                keys(&mut text, &list);
                text.push('\n');
            }
        }
    }
    // Parts end with an empty line and some begin with one.
    text.trim_start().replace("\n\n\n", "\n\n")
}

/// The steps that set or undo a fault, without their keys.
pub fn faults() -> String {
    let mut text = String::new();
    for form in steps::forms().filter(|it| it.effect == Effect::Breaks) {
        usage(&mut text, form);
    }
    let more = "`kitchen help kill` shows the keys of one fault. \
        The top-level key `faults` defines your own: see docs/reference/faults.md.";
    wrapped(&mut text, "", more);
    text
}

/// The page of one action or block.
pub fn step(word: &str) -> Option<String> {
    let form = steps::forms().find(|it| it.word == word)?;
    let mut text = "A step of a multisuite: ".to_owned();
    usage(&mut text, form);
    keys(&mut text, &key::keys(&schema::of_form(form)));
    text.push('\n');
    let options = Vec::from_iter(
        key::keys(&schema::of_options())
            .into_iter()
            .map(|it| it.name)
            .filter(|it| !it.contains('.')),
    );
    wrapped(
        &mut text,
        "",
        &format!(
            "`kitchen help steps` explains the options of every step: {}.",
            options.join(", ")
        ),
    );
    Some(text.replace("\n\n\n", "\n\n"))
}

/// The page of one warning code.
pub fn warning(code: &str) -> Option<String> {
    let meaning = Excerpts::embedded().warnings.remove(code)?;
    let mut text = String::new();
    wrapped(&mut text, "", &format!("{code}, a warning: {meaning}"));
    text.push('\n');
    let result = match WarningCode::from_name(code)? {
        code if code.is_certain() => {
            "It fails a multisuite if the kitchen is sure of it, and always with --gate."
        }
        WarningCode::FaultNotObserved => {
            "It fails with --gate, and in a multisuite whose faults have no check at all."
        }
        WarningCode::StaleRead => {
            "It fails with --gate, and in a multisuite if the last read lacks the write."
        }
        _ => "A test with this warning fails only with --gate.",
    };
    let effect = format!(
        "{result} \
        docs/guides/gate-warnings.md shows how to fix it. \
        If the file is as you want it, add this key to the step, block or multisuite:"
    );
    wrapped(&mut text, "", &effect);
    let _ = writeln!(text, "\n    accept_warnings: [{code}]");
    Some(text)
}

fn usage(text: &mut String, form: &Form) {
    let _ = writeln!(text, "{}", form.usage);
    wrapped(text, "   ", form.meaning);
    text.push('\n');
    indented(text, form.example);
    text.push('\n');
}

pub(super) fn keys(text: &mut String, keys: &[Key]) {
    for key in keys {
        let default = match key.default.as_deref() {
            Some("required") => " [required]".to_owned(),
            Some(default) => format!(" [default: {}]", default.replace('`', "")),
            None => String::new(),
        };
        let form = key.form.replace('`', "");
        let _ = writeln!(text, "\n  {}: {form}{default}", key.name);
        wrapped(text, "     ", &key.meaning);
    }
}

fn indented(text: &mut String, block: &str) {
    for line in block.lines() {
        let _ = writeln!(text, "    {line}");
    }
}

/// The words no wider than a terminal, each line behind `indent`.
pub(super) fn wrapped(text: &mut String, indent: &str, words: &str) {
    let mut line = String::new();
    for word in words.split_whitespace() {
        if !line.is_empty() && indent.len() + line.len() + 1 + word.len() > WIDTH {
            let _ = writeln!(text, "{indent}{line}");
            line.clear();
        }
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(word);
    }
    if !line.is_empty() {
        let _ = writeln!(text, "{indent}{line}");
    }
}
