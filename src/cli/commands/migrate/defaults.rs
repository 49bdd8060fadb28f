//! Defaults of drivers that hold only in a project for Test Kitchen, written out as settings. They
//! would change with the first multisuite.

use std::fmt::Write as _;

use banquet_core::matrix::{Instance, Matrix};
use serde_json::{Map, Value};

use super::propose::distinct;
use super::yaml::scalar;

type Defaults = Map<String, Value>;

/// Appends the settings as YAML; nothing if every default is off anyway.
pub fn write(matrix: &Matrix, file: &str, text: &mut String) {
    let instances: Vec<&Instance> = matrix.instances.iter().map(AsRef::as_ref).collect();
    let mut values = instances.iter().flat_map(|it| defaults(it).values());
    if values.all(|value| *value == false) {
        return;
    }
    let _ = writeln!(
        text,
        "# These defaults hold only while {file} has no key that Test Kitchen lacks. To keep them,\n\
         # merge them into its sections:"
    );
    if let Some(common) = shared(&instances) {
        text.push_str("driver:\n");
        return write_settings(common, "  ", text);
    }
    let with_defaults = instances.iter().filter(|it| !defaults(it).is_empty());
    text.push_str("platforms:\n");
    for platform in distinct(with_defaults.map(|it| &it.platform)) {
        let mut members = instances.clone();
        members.retain(|it| it.platform == platform);
        write_platform(&platform, &members, text);
    }
}

fn defaults(instance: &Instance) -> &Defaults {
    instance.driver.section.defaults()
}

/// The defaults of `instances`, if all have the same.
fn shared<'a>(instances: &[&'a Instance]) -> Option<&'a Defaults> {
    let first = defaults(instances.first()?);
    let are_same = instances.iter().all(|it| defaults(it) == first);
    are_same.then_some(first)
}

fn write_platform(platform: &str, instances: &[&Instance], text: &mut String) {
    let _ = writeln!(text, "- name: {}", scalar(platform));
    if let Some(common) = shared(instances) {
        text.push_str("  driver:\n");
        return write_settings(common, "    ", text);
    }
    for instance in instances {
        let prefix = format!("  # with suite {}: ", instance.suite);
        write_settings(defaults(instance), &prefix, text);
    }
}

fn write_settings(settings: &Defaults, prefix: &str, text: &mut String) {
    for (key, value) in settings {
        let _ = writeln!(text, "{prefix}{key}: {value}");
    }
}
