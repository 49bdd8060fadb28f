//! The reference of steps: its parts in order, for every form in which it is shown.

use banquet_core::matrix::actions::{ACTIONS, Form};
use banquet_core::matrix::{OPTIONS, VERDICT_OPTIONS};

use super::key::{self, Key};
use crate::cli::commands::schema;

/// A part of the reference.
pub enum Part {
    /// What the following is about.
    Chapter(&'static str),
    Words(&'static str),
    /// An action or a block.
    Form(Form),
    /// The keys of what was reported before.
    Keys(Vec<Key>),
}

const FORMS: &str = "A step is a line, `ACTION MEMBERS`, or a map with the line as `step:` and more \
    keys. MEMBERS are one or several suites, patterns (`web*`) or roles (`role:app`). A map with the key `concurrent`, `steps`, `during`, `rolling`, `heartbeat`, `workload` or `chaos` instead \
    of `step` is a block. Durations are seconds, or numbers with units \
    (`500ms`, `5 seconds`, `1m30s`). Texts can have expressions: `{{peers.db.address}}`.";

const OWN_KEYS: &str = "`provisioner`, `verifier` and `transport` of a step take a name or a map, as in \
    the rest of the file, and apply to this step only. In `converge`, `setup`, `verify`, `exec` and \
    `wait`, the step itself can also have keys of the plugin that the action uses. Any other key is an \
    error that shows the nearest known key. A key of the driver is an error too: the machine already \
    exists when the step runs.";

pub fn parts() -> Vec<Part> {
    let schema = schema::config_schema();
    let all = key::keys_in(&schema, "Step");
    let mut parts = vec![
        Part::Words(FORMS),
        Part::Chapter("Options of every step and block"),
        Part::Keys(named(&all, &[&OPTIONS[..], &VERDICT_OPTIONS].concat())),
        Part::Words(OWN_KEYS),
        Part::Chapter("Actions"),
    ];
    for form in ACTIONS.iter().filter(|form| form.is_line()) {
        parts.push(Part::Form(*form));
        parts.push(Part::Keys(named(&all, form.keys)));
    }
    parts.push(Part::Chapter("Blocks, heartbeats, chaos"));
    for form in ACTIONS.iter().filter(|form| form.is_key()) {
        parts.push(Part::Form(*form));
        let definition = match form.word {
            "rolling" => "Rolling",
            "heartbeat" => "Heartbeat",
            "chaos" => "Chaos",
            "workload" => "Workload",
            _ => continue,
        };
        parts.push(Part::Keys(key::keys_in(&schema, definition)));
    }
    parts.retain(|part| !matches!(part, Part::Keys(keys) if keys.is_empty()));
    parts
}

/// The keys of these names and those within them, said of the action itself.
fn named(all: &[Key], names: &[&str]) -> Vec<Key> {
    let of = |name: &&str| {
        let within = format!("{name}.");
        let name = (*name).to_owned();
        all.iter()
            .filter(move |key| key.name == name || key.name.starts_with(&within))
    };
    let keys = names.iter().flat_map(of).cloned();
    keys.map(|key| Key {
        meaning: without_subject(&key.meaning),
        ..key
    })
    .collect()
}

/// "A wait step: until …" is "Until …" where the wait step is the subject anyway.
fn without_subject(meaning: &str) -> String {
    let rest = meaning
        .strip_prefix(['A'])
        .and_then(|it| it.split_once(": "));
    match rest {
        Some((subject, rest))
            if subject.ends_with(" step") || subject.ends_with(" fault") || subject == " fault" =>
        {
            let mut letters = rest.chars();
            let first: String = letters
                .next()
                .into_iter()
                .flat_map(char::to_uppercase)
                .collect();
            format!("{first}{}", letters.as_str())
        }
        _ => meaning.to_owned(),
    }
}
