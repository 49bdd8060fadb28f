//! The table holds what the reader takes, and its examples are read.

use std::collections::BTreeSet;

use crate::config::file_keys::{MULTISUITE, SUITE, TOP};
use crate::config::key::Key;
use crate::matrix::steps::{OPTION_KEYS, OPTIONS};
use crate::matrix::tests::load;
use crate::matrix::values::fields::Fields;
use crate::matrix::{Form, Matrix, NoPlugins, StepNode};
use crate::steps::faults::step::format_keys;

const BASE: &str = "platforms: [{name: p}]\n\
    suites: [{name: web1}, {name: web2, roles: [web]}, {name: db}]\n\
    multisuites:\n- name: shop\n  steps:\n  - {concurrent: [setup web1, setup web2, setup db]}\n";

/// What is wrong with these steps, or the last of them.
fn read(steps: &str) -> Result<StepNode, String> {
    let lines: String = steps.lines().map(|line| format!("  {line}\n")).collect();
    let config = load(&format!("{BASE}{lines}")).map_err(|error| format!("{error:?}"))?;
    let matrix = Matrix::build(&config, &NoPlugins).map_err(|error| format!("{error:?}"))?;
    assert_eq!(matrix.clusters.len(), 1, "{steps}");
    Ok(matrix.clusters[0].steps.last().expect("a step").clone())
}

fn lines() -> impl Iterator<Item = &'static Form> {
    Form::all().filter(|form| form.is_line())
}

#[test]
fn each_word_is_declared_once() {
    let words: BTreeSet<_> = Form::all().map(|form| form.word).collect();
    assert_eq!(words.len(), Form::all().count());
}

#[test]
fn the_reader_makes_of_a_line_the_action_of_its_entry() {
    for form in lines() {
        match read(&with(form, "name")) {
            Ok(StepNode::Step(step)) => assert_eq!(step.form().word, form.word),
            other => panic!("{}: {other:?}", form.word),
        }
    }
}

#[test]
fn every_example_is_read() {
    for form in Form::all().filter(|form| !form.usage.is_empty()) {
        assert!(
            read(form.example).is_ok(),
            "{}: {:?}",
            form.word,
            read(form.example)
        );
        assert!(form.example.contains(form.word), "{}", form.word);
    }
}

#[test]
fn every_step_that_a_hint_suggests_is_read() {
    for form in lines() {
        let value = match form.word {
            "run" => "echo hi, \"you\": {1}",
            "sleep" => "2s",
            "partition" => "web1 | web2",
            _ => "web1",
        };
        let command = ["exec", "wait"].contains(&form.word);
        let written = [
            format!("- {}: {}", form.word, serde_json::Value::from(value)),
            format!("- {} web1: echo hi", form.word),
        ];
        for written in written.iter().take(1 + usize::from(command)) {
            let reported = read(written).expect_err("no step");
            let (_, hint) = reported
                .split_once("rite `- ")
                .unwrap_or_else(|| panic!("{reported}"));
            let (step, _) = hint.split_once("`; options").expect("its end");
            let step = format!("- {}", step.replace("\\\"", "\"").replace("\\\\", "\\"));
            assert!(read(&step).is_ok(), "{written}: {step}: {:?}", read(&step));
        }
    }
}

/// A value that `key` may have.
fn value(key: &str) -> &'static str {
    match key {
        "port" | "retries" | "repeat" | "percent" | "expect" | "rate" | "free" | "cpu"
        | "memory" | "iops" => "1",
        "idempotent" | "allow_empty" | "allow_failure" | "expect_failure" | "checkpoint"
        | "reuse" => "true",
        "for" | "strobe" | "by" | "jitter" | "timeout" | "retry_wait" | "interval" => "1s",
        "environment" => "{A: b}",
        "provisioner_config" | "verifier_config" => "{A: b}",
        "log" => "{file: /f, matches: a}",
        "healthy" | "silent" | "graceful" | "new_address" => "true",
        "wait" | "converge" => "false",
        "signal" => "TERM",
        "path" => "/data",
        "http" => ":80/",
        "until" => "failure",
        "errors" => "writes",
        "accept_warnings" => "[flaky]",
        "mutate" => "false",
        "includes" => "p",
        _ => "text",
    }
}

/// The step `form` with what it cannot be without, and `key`.
fn with(form: &Form, key: &str) -> String {
    let usage = form.usage.replace("MEMBERS | MEMBERS", "web1 | web2");
    let usage = usage
        .replace("[MEMBERS]", "web1")
        .replace("MEMBERS", "web1");
    let usage = usage.replace("DURATION", "1s").replace("SUITE", "web1");
    let needed = form.needs.and_then(|needs| needs.split(':').next());
    let needed = needed.filter(|_| !form.conditions.contains(&key));
    let mut keys: BTreeSet<&str> = needed.into_iter().collect();
    keys.insert(key);
    if (form.word, key) == ("kill", "signal") {
        keys.insert("process");
    }
    if key == "until" {
        keys.insert("repeat");
    }
    let keys = keys.iter().map(|key| match form.needs {
        Some(example) if needed == Some(key) => format!("\n  {example}"),
        _ => format!("\n  {key}: {}", value(key)),
    });
    format!("- step: {usage}{}", keys.collect::<String>())
}

/// Whether the reader takes `key` as the step's own, and not as a setting of a plugin.
fn is_taken(form: &Form, key: &str) -> bool {
    match read(&with(form, key)) {
        Ok(StepNode::Step(step)) => {
            let plugin = ["provisioner", "verifier", "transport"];
            let plugin = plugin.contains(&key) || key.ends_with("_config");
            plugin || !step.overrides.values.contains_key(key)
        }
        Ok(StepNode::Block(_)) => panic!("{key} of {} makes a block", form.word),
        Err(reported) => {
            let refused = format!("`{key}` has no effect on a `{}` step", form.word);
            // A complaint about the value shows that the key was read, so a new key needs no entry in `value`.
            !reported.contains(&refused)
        }
    }
}

#[banquet_test_kit::needs("time")]
#[test]
fn the_reader_takes_from_a_step_the_keys_that_are_reported_and_no_others() {
    let own = lines().flat_map(Form::keys);
    let universe: BTreeSet<&str> = own.chain(OPTIONS).collect();
    for form in lines() {
        for key in universe.iter().filter(|key| **key != "excludes") {
            let reported = form.has_key(key) || OPTIONS.contains(key);
            assert_eq!(is_taken(form, key), reported, "{key} of {}", form.word);
        }
    }
}

/// `Fields::take` enforces this whenever a test reads a step.
#[test]
#[cfg(debug_assertions)]
#[should_panic(expected = "`colour` is not declared")]
fn reading_an_undeclared_key_panics() {
    let config = load(BASE).unwrap();
    let mut problems = Default::default();
    Fields::new(&config.tree, OPTION_KEYS, &config.sources, &mut problems).text("colour");
}

/// Gives each of `keys`, and each key inside of them, a value that no key takes. The parser must
/// refuse the value, and not the key. `parse` puts `key: value` in its place.
fn assert_all_are_parsed(keys: &[Key], parse: &dyn Fn(&str, &str) -> String) {
    for key in keys {
        let errors = parse(key.name, "[[{}]]");
        let is_unknown = errors.contains("unknown key")
            || errors.contains("has no effect") && !errors.contains("has no effect without");
        assert!(!errors.is_empty() && !is_unknown, "{}: {errors}", key.name);
        assert_all_are_parsed(key.value.inner_keys(), &|name, value| {
            parse(key.name, &format!("{{{name}: {value}}}"))
        });
    }
}

/// `base`, a YAML map, with `key` set to `value`.
fn with_value(base: &str, key: &str, value: &str) -> serde_json::Value {
    let mut map: serde_json::Value = serde_saphyr::from_str(base).expect(base);
    map[key] = serde_saphyr::from_str(value).expect(value);
    map
}

#[test]
fn every_declared_key_of_a_step_is_parsed() {
    let errors = |step: String| read(&format!("- {step}")).err().unwrap_or_default();
    assert_all_are_parsed(OPTION_KEYS, &|key, value| {
        errors(with_value("step: sleep 1s", key, value).to_string())
    });
    for form in lines() {
        assert_all_are_parsed(form.declared_keys, &|key, value| {
            let step = with(form, if form.word == "wait" { key } else { "name" });
            errors(with_value(&step.replacen('-', " ", 1), key, value).to_string())
        });
    }
    for (word, base, beside) in [
        ("heartbeat", "{count: 1}", ""),
        ("workload", "{command: a}", ", check: set"),
        ("chaos", "{faults: kill, for: 1m, min_in_service: 0}", ""),
        ("rolling", "{over: web1, steps: [sleep 1s]}", ""),
    ] {
        let keys = Form::named(word).unwrap().block_keys[0].value.inner_keys();
        assert_all_are_parsed(keys, &|key, value| {
            let mut inner = with_value(base, key, value);
            if word == "heartbeat" && !["http", "tcp", "exec"].contains(&key) {
                inner["exec"] = "a".into();
            }
            // `step` takes the place of `over`.
            if key == "step" {
                inner.as_object_mut().unwrap().shift_remove("over");
            }
            errors(format!("{{{word}: {inner}{beside}}}"))
        });
    }
}

#[test]
fn every_declared_key_of_faults_roles_and_limits_is_parsed() {
    let suite = "platforms: [{name: p}]\nsuites: [{name: a, collect: MAP}]";
    let faults = format!("faults: {{own: MAP}}\n{BASE}");
    let multisuite = format!("{BASE}  roles: {{leader: MAP}}");
    for (keys, name, file) in [
        (TOP, "reuse", "reuse: MAP"),
        (TOP, "snapshots", "snapshots: MAP"),
        (TOP, "faults", &faults),
        (SUITE, "collect", suite),
        (MULTISUITE, "roles", &multisuite),
    ] {
        let outer = keys.iter().find(|key| key.name == name).unwrap();
        for key in outer.value.inner_keys() {
            let config = load(&file.replace("MAP", &format!("{{{}: [[1]]}}", key.name))).unwrap();
            let errors = format!("{:?}", Matrix::build(&config, &NoPlugins).err());
            assert!(
                errors.contains(&format!("`{}` must be", key.name)),
                "{name}: {errors}"
            );
        }
    }
}

/// `kitchen plan` and the reproducer of `--shrink` print these keys.
#[test]
fn every_fault_is_read_back_from_its_keys() {
    for form in lines().filter(|it| it.sets_faults) {
        for key in form.keys().filter(|it| *it != "for") {
            let Ok(StepNode::Step(step)) =
                read(&with(form, key)).or_else(|_| read(&with(form, "name")))
            else {
                panic!("{key} of {}", form.word)
            };
            let node = StepNode::Step(step.clone());
            let text = format!(
                "- {{step: {}{}}}",
                step.text,
                format_keys(super::find_fault(&node))
            );
            assert!(
                matches!(read(&text), Ok(StepNode::Step(it)) if it.behavior().to_json() == step.behavior().to_json()),
                "`keys` is incomplete: {text}"
            );
        }
    }
}

#[test]
fn debug_form_of_an_error_has_no_password() {
    let steps = "{step: exec a, command: id, retries: correct-horse,\n  environment: {\n  PASSWORD: correct-horse\n  }}";
    let error = super::TestCluster::open(steps, "jam").err().unwrap();
    assert!(
        error.contains("retries") && !error.contains("horse"),
        "{error}"
    );
}
