//! The pages of `kitchen help` about the keys of kitchen.yml, made from the schemas.

use banquet_core::matrix::schema;
use banquet_core::registry::Registry;
use serde_json::Value;

use super::key::{self, Key};
use super::{steps, text};

const GATE: &str = "\
A gate decides a release: `kitchen test --gate`, or `gate: true` below
`kitchen:` in the file, which `--no-gate` overrides. In a gate:

- Each warning of the verdict fails, also mere advice, such as a fault that
  no check has met. `kitchen help CODE` explains its code.
- A flaky pass fails: one that needed `retries`. Use a `wait` instead.
- Warnings about the file are errors, and there must be a test.
- All steps run, on new machines. It refuses --reuse, --resume, --failed,
  --no-recreate, --from and --until.
- Shell commands run with `set -e` and `pipefail` outside of multisuites too.

The exit code of a weak pass is 10, or 3 if the file alone shows it.
`accept_warnings: [CODE]` on a step, block or multisuite accepts one.
";

const CLUSTER: &str = "
Example:

    driver: sandbox
    platforms: [{name: host}]
    provisioner: {name: shell, command: touch /srv/installed}
    suites:
    - name: db
    - {name: web, count: 2}     # web1 and web2
    multisuites:
    - name: shop
      suites: [db, web]
      steps:
      - converge all
      - {step: exec web, command: getent hosts db}
";

fn keys_of_file() -> Vec<Key> {
    let mut keys = key::keys(&Value::Object(schema::of_file()));
    // It would repeat all keys of `multisuites`.
    keys.retain(|key| !key.name.starts_with("supersuites."));
    keys
}

/// The keys at the top of the file.
pub fn overview() -> String {
    let mut page = format!(
        "The keys of kitchen.yml. `kitchen help KEY` explains any key, such as\n`suites`, `ready` or `systemd`, with the keys below it.\n{CLUSTER}"
    );
    let mut keys = keys_of_file();
    keys.retain(|key| !key.name.contains('.'));
    text::keys(&mut page, &keys);
    page
}

/// The key `topic` of the file itself, and the keys below it.
pub fn page(topic: &str) -> Option<String> {
    if topic == "gate" {
        return Some(GATE.into());
    }
    let keys = matching(keys_of_file(), topic);
    if keys.is_empty() {
        return None;
    }
    let mut page = String::from("A key of kitchen.yml:\n");
    if matches!(topic, "suites" | "multisuites" | "count") {
        page += CLUSTER;
    }
    text::keys(&mut page, &keys);
    Some(page)
}

/// The key `topic` in steps and plugins. Those that describe it alike share an entry.
pub fn page_of_others(registry: &Registry, topic: &str) -> Option<String> {
    let mut entries: Vec<(Vec<String>, Vec<Key>)> = Vec::new();
    for (owner, keys) in keys_of_others(registry) {
        let keys = matching(keys, topic);
        match entries.iter_mut().find(|(_, known)| *known == keys) {
            Some((owners, _)) => owners.push(owner),
            None if keys.is_empty() => {}
            None => entries.push((vec![owner], keys)),
        }
    }
    let pages = entries.into_iter().map(|(owners, keys)| {
        let mut page = String::new();
        text::wrapped(&mut page, "", &format!("A key of {}:", owners.join(", ")));
        text::keys(&mut page, &keys);
        page
    });
    pages.reduce(|all, next| format!("{all}\n{next}"))
}

/// The names of all keys, for suggestions.
pub fn names(registry: &Registry) -> Vec<String> {
    let others = keys_of_others(registry)
        .into_iter()
        .flat_map(|(_, keys)| keys);
    keys_of_file()
        .into_iter()
        .chain(others)
        .filter_map(|key| key.name.rsplit('.').next().map(String::from))
        .collect()
}

fn keys_of_others(registry: &Registry) -> Vec<(String, Vec<Key>)> {
    let mut all = vec![("every step".to_owned(), key::keys(&schema::of_options()))];
    for form in steps::forms() {
        let keys = key::keys(&schema::of_form(form));
        all.push((format!("the step {}", form.word), keys));
    }
    for name in super::names(registry) {
        for section in super::sections(registry, &name) {
            all.push((format!("the {} {name}", section.kind.key()), section.keys));
        }
    }
    all
}

fn matching(mut keys: Vec<Key>, topic: &str) -> Vec<Key> {
    keys.retain(|key| key.name == topic || key.name.split('.').any(|part| part == topic));
    keys
}
