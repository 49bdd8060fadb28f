//! The pages are complete, and the documentation has what the program makes.

use std::path::Path;

use super::*;
use banquet_core::matrix::Plugins;

#[test]
fn a_plugin_has_a_page_with_all_its_keys_and_what_they_mean() {
    let registry = crate::registry::builtin();
    for name in names(&registry) {
        let page = page(&registry, &name).expect("a page");
        for kind in Kind::ALL {
            for key in registry.keys(kind, &name).unwrap_or_default() {
                assert!(page.contains(&format!("\n  {key}: ")), "{key}: {page}");
            }
        }
        let wide = page.lines().find(|line| line.chars().count() > 160);
        assert_eq!(wide, None, "{name}");
    }
    assert_eq!(page(&registry, "no such plugin"), None);
}

#[test]
fn a_page_says_what_a_key_defaults_to() {
    let page = page(&crate::registry::builtin(), "dummy").expect("a page");
    for part in [
        "dummy, a driver:",
        "dummy, a verifier:",
        "\n  sleep: seconds [default: 0]",
        "\n  fail_create: true or false [default: false]",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
}

#[test]
fn every_plugin_has_a_home_an_example_and_a_meaning_of_every_key() {
    let registry = crate::registry::builtin();
    for name in names(&registry) {
        for section in sections(&registry, &name) {
            let what = format!("{} {name}", section.kind.key());
            assert!(example::technology(section.kind, &name).is_some(), "{what}");
            let example = section.example.unwrap_or_default();
            assert!(
                example.contains(&format!("name: {name}")),
                "plugins/*/README.md has no example of {what}: {example}"
            );
            // The default build cannot make their lists. Their own tests compare page and keys.
            let is_optional = ["ec2", "kubernetes"].contains(&name.as_str());
            if !section.keys.is_empty() && !is_optional {
                let path = markdown::page_with_keys(section.kind, &name);
                let page = path.map(|path| crate::read_page(&path));
                let mark = markdown::mark(section.kind);
                assert!(
                    page.is_some_and(|text| text.contains(&mark)),
                    "the page of {what} has no list of keys: {mark}"
                );
            }
            for key in section.keys {
                assert!(!key.meaning.is_empty(), "{what}: {}", key.name);
            }
        }
    }
}

#[test]
fn the_pages_are_those_that_the_program_makes() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut old = markdown::pages(&crate::registry::builtin(), root).unwrap();
    old.retain(|(name, text)| {
        std::fs::read_to_string(root.join(name)).unwrap_or_default() != *text
    });
    let old: Vec<_> = old.into_iter().map(|(name, _)| name).collect();
    assert!(
        old.is_empty(),
        "not what the program makes: {old:?}; run `cargo run -- help --markdown .`"
    );
}

#[test]
fn the_index_of_plugins_has_all_of_them() {
    let index = &crate::read_page("docs/reference/plugins.md");
    let registry = crate::registry::builtin();
    for name in names(&registry) {
        for section in sections(&registry, &name) {
            let kind = section.kind.key();
            let mut rows = index.lines().filter(|row| row.starts_with('|'));
            assert!(
                rows.any(|row| row.contains(&format!("`{name}`")) && row.contains(kind)),
                "docs/reference/plugins.md has no {kind} {name}"
            );
        }
    }
}

#[test]
fn the_reference_of_steps_has_every_action_and_every_key() {
    let text = steps();
    for form in banquet_core::matrix::Form::all() {
        assert!(
            text.contains(&format!("\n{}\n", form.usage)),
            "{}",
            form.usage
        );
    }
    for key in [
        "  for: ",
        "  http.status: ",
        "  max_outage: ",
        "  min_in_service: ",
        "  retries: ",
    ] {
        assert!(text.contains(key), "{key}: {text}");
    }
}
