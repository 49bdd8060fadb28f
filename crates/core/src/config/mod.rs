//! Files to one merged configuration: found, rendered, parsed with positions, merged with
//! provenance, old forms moved, shapes and keys checked. Called by the matrix and the command line.

pub(crate) mod based_on;
mod check;
mod compose;
pub(crate) mod count;
mod erb;
mod excerpt;
pub(crate) mod file_keys;
mod files;
mod generated;
mod idle_keys;
pub(crate) mod key;
mod layers;
mod legacy;
mod loaded;
mod merge;
pub(crate) mod misplaced;
mod near_names;
pub(crate) mod node;
mod options;
mod problem;
pub(crate) mod releases;
mod report;
pub(crate) mod reproducer;
mod secrets;
mod snippet;
mod source;
mod spelling;
mod suggestion;
#[cfg(test)]
mod tests;
mod texts;
pub(crate) mod tree;
mod yaml;

use std::path::{Path, PathBuf};

use banquet_sdk::releases::Release;

pub(crate) use check::unknown_keys;
pub use check::{Keys, items};
pub use files::Files;
pub use node::Entry;
pub(crate) use node::{Map, Node, Value};
pub use problem::{Error, Problem, Problems, Severity};
pub use report::Report;
pub use source::{Place, Source};
pub(crate) use source::{Sources, Span};
pub use suggestion::nearest;
pub(crate) use suggestion::{find_synonym, resembles_any};

pub(crate) use check::{keys_of, named_item};
pub use loaded::Config;
pub(crate) use merge::merge_entry;
pub(crate) use node::{escaped, section};
pub use options::LoadOptions;
pub(crate) use texts::for_each_text;

/// Reads, merges and checks a configuration. All problems are reported at once.
pub fn load(options: &LoadOptions) -> Result<Config, Error> {
    let files = files::find(options)?;
    let mut problems = Problems::default();
    let (layers, failures) = based_on::read_layers(&files, options, &mut problems);
    if !failures.is_empty() {
        return Err(Error { problems: failures });
    }
    let tree = layers.merged()?;
    let mut config = assembled(options, files, layers, tree, &mut problems);
    config.warnings = problems.finish(options.strict)?;
    Ok(config)
}

/// As [`load`], and goes on after every mistake: what can be read of a configuration, for those who
/// look at it and do nothing with it, and all that is wrong.
pub fn survey(options: &LoadOptions) -> (Option<Config>, Vec<Problem>) {
    let mut problems = Problems::default();
    let mut options = options.clone();
    let files = files::find(&options).or_else(|problem| {
        // Where there are two, the one without a dot is looked at.
        problems.push(problem);
        let plain = options.root.join("kitchen.yml");
        let project = options.project.get_or_insert(plain);
        options.local = options
            .local
            .take()
            .or(Some(project.with_extension("local.yml")));
        files::find(&options)
    });
    let Ok(files) = files else {
        return (None, problems.list);
    };
    let (layers, failures) = based_on::read_layers(&files, &options, &mut problems);
    problems.list.extend(failures);
    let tree = match layers.merged() {
        Ok(tree) => tree,
        Err(problem) => {
            problems.push(problem);
            return (None, problems.list);
        }
    };
    let config = assembled(&options, files, layers, tree, &mut problems);
    (Some(config), problems.list)
}

/// The suites as `release` has them, for a cluster of `current` on `platform`. Its warnings are of no use any more.
pub(crate) fn load_release(
    current: &Config,
    release: &Release,
    platform: &str,
) -> Result<Config, Error> {
    let options = releases::locate_files(current, release);
    let files = files::find(&options)?;
    let mut problems = Problems::default();
    let (layers, failures) = layers::Layers::read(&files, &options, &mut problems);
    if !failures.is_empty() {
        return Err(Error { problems: failures });
    }
    let mut tree = layers.merged()?;
    releases::keep_only_suites(&mut tree, platform);
    Ok(assembled(&options, files, layers, tree, &mut problems))
}

/// A configuration of what was read; what is wrong with it goes to `problems`.
fn assembled(
    options: &LoadOptions,
    files: Files,
    layers: layers::Layers,
    mut tree: Map,
    problems: &mut Problems,
) -> Config {
    legacy::name_in_text(&mut tree);
    check::shapes(&tree, &layers.sources, problems);
    check::keys(&tree, &layers.sources, problems);
    if let Err(problem) = legacy::normalize(&mut tree, &layers.sources) {
        problems.push(problem);
    }
    if tree.is_empty() && !layers.raw.is_empty() {
        let name = files.project.display();
        problems.push(
            Problem::warning(format!("{name} is empty"))
                .help("Add `driver:`, `platforms:` and `suites:`."),
        );
    }
    let kitchen = |key: &str| {
        let section = tree.get("kitchen")?;
        let text = section.node.get(key)?.as_str()?;
        Some(text.trim_start_matches(':').to_owned())
    };
    let tests = kitchen("test_base_path").map(PathBuf::from);
    let tests = tests
        .or_else(|| options.test_base_path.clone())
        .unwrap_or_else(|| Path::new("test").join("integration"));
    let report = report::read(&tree, &layers.sources, problems);
    let declared = secrets::read(&layers.raw, &layers.sources, problems);
    let log_level = kitchen("log_level").or_else(|| options.log_level.clone());
    reproducer::check_format(&layers, problems);
    based_on::change_compose(&mut tree);
    compose::expand(
        &mut tree,
        &options.root,
        &declared,
        &layers.sources,
        problems,
    );
    count::expand(&mut tree, &layers.sources, problems);
    releases::settle_starts(&mut tree, &layers.sources);
    based_on::append_steps(&mut tree);
    let config = Config {
        root: options.root.clone(),
        files,
        sources: layers.sources,
        warnings: Vec::new(),
        test_base_path: options.root.join(tests),
        log_level: log_level.unwrap_or_else(|| "info".into()),
        strict: options.strict,
        report,
        declared,
        tree,
        raw: layers.raw,
        environment: options.environment.clone(),
    };
    problems.list.extend(idle_keys::find(&config));
    config
}
