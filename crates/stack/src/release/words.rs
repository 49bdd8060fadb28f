//! Reads the name of a release: a git ref or a directory, and any number of `NAME=VALUE`.

use std::path::Path;

use banquet_sdk::releases::Release;
use banquet_sdk::{Error, Result};
use banquet_system::files::locate;
use banquet_system::os;

use super::export::{export_commit, refuse};
use super::git::Repository;
use super::sharing;

const FORMS: &str = "A release is a git ref, a directory, or variables such as `TAG=1.4`.";

/// The release with these `words`, of the project in `root`. Blocks while git runs.
pub fn find_release(words: &[String], root: &Path) -> Result<Release> {
    let mut release = Release {
        words: Release::normalize_words(words.to_vec()),
        ..Release::working_tree(root)
    };
    let mut places = Vec::new();
    for word in release.words.clone() {
        match split_assignment(&word) {
            Some((name, value)) => drop(release.variables.insert(name.into(), value.into())),
            None => places.push(word),
        }
    }
    match &places[..] {
        [] => {}
        [place] => {
            find_place(place, &mut release)?;
            sharing::begin(&release, root);
        }
        [first, second, ..] => {
            let message =
                format!("a release has one ref or directory, and not `{first}` and `{second}`");
            return Err(refuse(message).hint(FORMS));
        }
    }
    Ok(release)
}

fn split_assignment(word: &str) -> Option<(&str, &str)> {
    let (name, value) = word.split_once('=')?;
    let is_name = name.starts_with(|letter: char| letter.is_ascii_alphabetic() || letter == '_')
        && name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    is_name.then_some((name, value))
}

fn find_place(word: &str, release: &mut Release) -> Result<()> {
    let root = release.root.clone();
    if word.trim().is_empty() {
        return Err(refuse("the name of the release is empty".into()).hint(FORMS));
    }
    let directory = locate(word, &root);
    let is_path = word.starts_with(['.', '~']) || Path::new(word).is_absolute();
    if is_path && !directory.is_dir() {
        return Err(refuse(format!("the release `{word}` is not a directory")));
    }
    if !is_path {
        let found = Repository::find(&root)
            .and_then(|repository| Ok((repository.find_commit(word)?, repository)));
        match (found, directory.is_dir()) {
            (Ok((Some(_), _)), true) => {
                let message = format!("the release `{word}` is both a directory and a git ref");
                return Err(refuse(message).hint(format!("Write `./{word}` or `{word}^0`.")));
            }
            (Ok((Some(commit), repository)), false) => {
                return export_commit(&repository, &commit, release);
            }
            (Ok((None, repository)), false) => return Err(refuse_unknown_ref(word, &repository)),
            (Err(error), false) => {
                let message = format!(
                    "the release `{word}` is not a directory, and git cannot look for it: {}",
                    error.message
                );
                return Err(refuse(message).hint(FORMS));
            }
            (_, true) => {}
        }
    }
    if !os::is_same_file(&directory, &root) {
        release.root = os::real_path(&directory)?;
    }
    Ok(())
}

fn refuse_unknown_ref(word: &str, repository: &Repository) -> Error {
    let message = format!("the release `{word}` is neither a git ref nor a directory");
    if repository.is_shallow() {
        return refuse(format!("{message}, and this clone is shallow")).hint(
            "Fetch the history with `git fetch --unshallow --tags`. On GitHub, give the checkout `fetch-depth: 0`.",
        );
    }
    refuse(message)
        .hint("Fetch it with `git fetch --tags`. A branch that is not checked out may be `origin/NAME`.")
        .hint(FORMS)
}
