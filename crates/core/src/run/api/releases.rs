//! The releases of the project, for the steps that move members or run a release's command.

use std::path::Path;

use banquet_sdk::releases::Release;

use super::cluster::ClusterService;
use super::handles::StepContext;
use super::workstation::WorkstationService;
use crate::event::Failure;
use crate::run::releases::members::find_checkout;
use crate::run::releases::upgrade::Move;

impl<'a> ClusterService<'a> {
    /// Finds what the members of the step lack of the release with these `words`. It changes none of them.
    pub(crate) async fn plan_move(
        self,
        words: &[String],
        takes_dependencies: bool,
    ) -> Result<Move<'a>, Failure> {
        let StepContext { job, step, scope } = self.0;
        Box::pin(Move::plan(job, step, words, takes_dependencies, scope)).await
    }
}

impl WorkstationService<'_> {
    /// The directory and the variables for `command` of a release. If the release lacks a file that it names, the
    /// directory is the working tree.
    pub(crate) async fn locate_command(
        self,
        words: &[String],
        command: &str,
    ) -> Result<Release, Failure> {
        let job = self.0.job;
        let root = &self.project().root;
        if words.is_empty() {
            return Ok(Release::working_tree(root));
        }
        let mut release = find_checkout(job, words).await?.release.clone();
        if let Some(file) = find_missing_file(command, &release.root, root) {
            let name = release.name();
            let message = format!(
                "the release `{name}` has no {file}, so `{command}` runs in the working tree"
            );
            if job.releases.is_new_warning(&message) {
                job.warn(&message).await;
            }
            release.root.clone_from(root);
        }
        Ok(release)
    }
}

/// A word of `command` that names something in `working_tree` alone.
fn find_missing_file(command: &str, release: &Path, working_tree: &Path) -> Option<String> {
    let words = shell_words::split(command).unwrap_or_default();
    let is_missing = |(index, word): &(usize, String)| {
        let path = working_tree.join(word);
        // A plain word can be the name of a program or of its command, and of a directory by chance.
        let is_path = word.contains('/') || (*index > 0 && path.is_file());
        is_path && path.exists() && !release.join(word).exists()
    };
    let found = words.into_iter().enumerate().find(is_missing);
    found.map(|(_, word)| word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_paths_of_the_working_tree_can_be_missing() {
        let [old, new] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        std::fs::create_dir(new.path().join("test")).unwrap();
        for file in [
            new.path().join("smoke"),
            new.path().join("seed"),
            old.path().join("seed"),
        ] {
            std::fs::write(file, "").unwrap();
        }
        let find = |command| find_missing_file(command, old.path(), new.path());
        assert_eq!(find("./smoke -q").as_deref(), Some("./smoke"));
        assert_eq!(find("sh smoke").as_deref(), Some("smoke"));
        assert_eq!(find("./seed http://localhost/ /dev/null"), None);
        assert_eq!(find("make test"), None);
    }
}
