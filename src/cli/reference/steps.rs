//! The reference of steps: its parts in order, for every form in which it is shown.

use banquet_core::matrix::{Form, schema};

use super::key::{self, Key};

/// A part of the reference.
pub enum Part {
    /// What the following is about.
    Chapter(&'static str),
    Words(&'static str),
    /// An action or a block.
    Form(Box<Form>),
    /// The keys of what was reported before.
    Keys(Vec<Key>),
}

const FORMS: &str = "A step is a line, `ACTION MEMBERS`, or a map with the line as `step:` and more \
    keys. MEMBERS are one or several suites, patterns (`web*`) or roles (`role:app`). A map with the key `concurrent`, `steps`, `during`, `rolling`, `heartbeat`, `workload`, `probe` or `chaos` instead \
    of `step` is a block. Durations are seconds, or numbers with units \
    (`500ms`, `5 seconds`, `1m30s`). Texts can have expressions: `{{peers.db.address}}`. The examples \
    continue a test that has converged and verified db, web1 and web2, which have `start` and `ready`.";

const OWN_KEYS: &str = "`provisioner`, `verifier` and `transport` of a step take a name or a map, as in \
    the rest of the file, and apply to this step only. In `converge`, `setup`, `verify`, `exec` and \
    `wait`, the step itself can also have keys of the plugin that the action uses. Any other key is an \
    error that shows the nearest known key. A key of the driver is an error too: the machine already \
    exists when the step runs.";

/// The actions and blocks that a file can have.
pub fn forms() -> impl Iterator<Item = &'static Form> {
    Form::all().filter(|form| form.is_line() || form.is_key())
}

pub fn parts() -> Vec<Part> {
    let with_keys = |form: &Form| (*form, key::keys(&schema::of_form(form)));
    let lines = Form::all().filter(|form| form.is_line());
    let mut actions: Vec<_> = lines.map(with_keys).collect();
    let blocks = Form::all().filter(|form| form.is_key());
    let mut parts = vec![
        Part::Words(FORMS),
        Part::Chapter("Options of every step and block"),
        Part::Keys(key::keys(&schema::of_options())),
        Part::Chapter("Keys of several actions"),
        Part::Keys(take_shared_keys(&mut actions)),
        Part::Words(OWN_KEYS),
    ];
    for (title, forms) in [
        ("Actions", actions),
        ("Blocks, heartbeats, chaos", blocks.map(with_keys).collect()),
    ] {
        parts.push(Part::Chapter(title));
        for (form, keys) in forms {
            parts.push(Part::Form(Box::new(form)));
            parts.extend((!keys.is_empty()).then_some(Part::Keys(keys)));
        }
    }
    parts
}

/// Removes the keys that several actions have, and returns each once, with a list of these actions.
fn take_shared_keys(actions: &mut [(Form, Vec<Key>)]) -> Vec<Key> {
    let all: Vec<Key> = actions.iter().flat_map(|it| it.1.clone()).collect();
    let mut shared = Vec::new();
    for key in all {
        let users = actions.iter().filter(|(_, keys)| keys.contains(&key));
        let words: Vec<_> = users.map(|(form, _)| format!("`{}`", form.word)).collect();
        if words.len() > 1 {
            for (_, keys) in &mut *actions {
                keys.retain(|it| *it != key);
            }
            let meaning = format!("{} In {}.", key.meaning, words.join(", "));
            shared.push(Key { meaning, ..key });
        }
    }
    shared
}
