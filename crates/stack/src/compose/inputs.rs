//! Finds the files and variables that Compose may read, for the cache and for the masker.
//!
//! It does not parse the files: each word that names a YAML or env file counts, and so does each word
//! that names a variable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use banquet_system::dotenv::{self, Lookup};
use banquet_system::files::locate;
use banquet_system::text;

use super::discovery::{LARGEST_FILE, read_env_file};
use super::project::Project;

const MOST_FILES: usize = 500;
const MODEL_EXTENSIONS: [&str; 3] = [".yml", ".yaml", ".json"];
const VARIABLES_OF_COMPOSE: [&str; 6] = [
    "COMPOSE_DISABLE_ENV_FILE",
    "COMPOSE_ENV_FILES",
    "COMPOSE_FILE",
    "COMPOSE_PROFILES",
    "COMPOSE_PROJECT_NAME",
    "HOME",
];

pub(super) struct Inputs {
    pub contents: BTreeMap<PathBuf, String>,
    pub variable_names: BTreeSet<String>,
    /// False if Compose may read more.
    pub is_complete: bool,
}

pub(super) fn find_inputs(project: &Project, root: &Path, variable: Lookup<'_>) -> Inputs {
    let directory = project.directory(root);
    let mut pending = project.list_env_files(root);
    pending.extend(project.files.iter().map(|file| locate(file, root)));
    let mut inputs = Inputs {
        contents: BTreeMap::new(),
        variable_names: VARIABLES_OF_COMPOSE.map(String::from).into(),
        is_complete: true,
    };
    // Variables can name files, as in `include: ["${PART}"]`.
    let mut values: Vec<String> = project.environment.values().cloned().collect();
    while let Some(file) = pending.pop() {
        let file = file.canonicalize().ok().filter(|file| file.is_file());
        let Some(file) = file.filter(|file| !inputs.contents.contains_key(file)) else {
            continue;
        };
        let content = match text::read_lossy(&file, LARGEST_FILE) {
            Ok(content) if inputs.contents.len() < MOST_FILES => content,
            _ => {
                inputs.is_complete = false;
                continue;
            }
        };
        inputs.is_complete &= !has_computed_include(&content);
        for name in variable_names(&content) {
            if inputs.variable_names.insert(name.to_owned()) {
                values.extend(variable(name));
            }
        }
        let parent = file.parent().unwrap_or(&directory);
        let texts = std::iter::once(&content).chain(&values);
        let words = texts.flat_map(|text| file_names(text));
        for word in words.chain(env_file_values(&content)) {
            pending.extend([parent.join(word), directory.join(word)]);
        }
        pending.push(parent.join(".env"));
        values.clear();
        inputs.contents.insert(file, content);
    }
    inputs
}

/// Each value that a file of `project` gives to a variable, even if another one overrides it.
pub fn list_assignments(project: &Project, root: &Path) -> Vec<(String, String)> {
    let lookup = |name: &str| project.variable(name);
    let mut assignments = Vec::new();
    for (file, content) in find_inputs(project, root, &lookup).contents {
        let defaults = dotenv::find_defaults(&content);
        assignments.extend(defaults.map(|(name, value)| (name.into(), value.into())));
        if !is_model(&file.to_string_lossy()) {
            assignments.extend(dotenv::parse(&content, &lookup));
        }
    }
    assignments
}

/// The value of the variable `name`, unless the files disagree about it.
pub(super) fn find_only_value(project: &Project, root: &Path, name: &str) -> Option<String> {
    project.variable(name).or_else(|| {
        let assignments = list_assignments(project, root).into_iter();
        let mut values = assignments.filter_map(|(other, value)| (other == name).then_some(value));
        values
            .next()
            .filter(|first| values.all(|value| value == *first))
    })
}

/// The value that the variable `name` has in the main files of `project`.
pub(super) fn find_own_value(project: &Project, root: &Path, name: &str) -> Option<String> {
    project.variable(name).or_else(|| {
        let files = project.list_env_files(root).into_iter();
        let mut assignments =
            files.flat_map(|file| read_env_file(&file, &|name| project.variable(name)));
        Some(assignments.rfind(|(other, _)| other == name)?.1)
    })
}

fn is_model(name: &str) -> bool {
    MODEL_EXTENSIONS.iter().any(|ending| name.ends_with(ending))
}

/// Whether a file that is included or extended has a variable in its path, or is remote.
fn has_computed_include(content: &str) -> bool {
    let mut is_in_include = false;
    content.lines().any(|line| {
        if line.starts_with(char::is_alphabetic) {
            is_in_include = line.starts_with("include:");
        }
        let names_file = is_in_include || line.trim_start().starts_with("file:");
        names_file && (line.contains('$') || line.contains("://") || line.contains("git@"))
    })
}

fn variable_names(content: &str) -> impl Iterator<Item = &str> {
    content.split('$').skip(1).filter_map(|rest| {
        let rest = rest.trim_start_matches('{');
        let mut words = rest.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        words.next().filter(|name| !name.is_empty())
    })
}

/// Quoted texts and whole values count too, because a path can contain blanks.
fn split_words(text: &str) -> impl Iterator<Item = &str> {
    let is_separator = |letter: char| "\n\"'[]{},:=".contains(letter);
    let words = text.split(move |letter: char| letter.is_whitespace() || is_separator(letter));
    let phrases = text.split(is_separator);
    words.chain(phrases.map(|phrase| phrase.trim().trim_start_matches("- ")))
}

fn file_names(content: &str) -> impl Iterator<Item = &str> {
    split_words(content).filter(|word| {
        let name = word.rsplit('/').next().unwrap_or(word);
        name.contains("env") || is_model(name)
    })
}

/// The files below `env_file` can have any name.
fn env_file_values(content: &str) -> impl Iterator<Item = &str> {
    let lines = content.split("env_file:").skip(1).flat_map(|rest| {
        let mut lines = rest.lines();
        let first = lines.next();
        let items = lines.take_while(|line| line.trim_start().starts_with(['-', '#']));
        first.into_iter().chain(items)
    });
    lines.flat_map(split_words).filter(|word| !word.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn include_with_a_variable_is_never_cached() {
        assert!(has_computed_include("include:\n  - db-${KIND}.yml\n"));
        assert!(!has_computed_include(
            "include: [db.yml]\nservices:\n  a: {image: $I}\n"
        ));
    }
}
