//! The releases of the project, for the steps that move members or run a release's command.

use std::path::Path;
use std::time::SystemTime;

use banquet_sdk::releases::Release;
use banquet_stack::release::{Occasion, REPOSITORY_VARIABLES, is_shared_file, share_files};
use banquet_system::tasks::spawn_blocking;
use tokio::process::Command;

use super::cluster::ClusterService;
use super::handles::StepContext;
use super::workstation::WorkstationService;
use crate::event::Failure;
use crate::run::releases::members::find_checkout;
use crate::run::releases::upgrade::Move;

/// Each has its own first search for files, because a probe may save one only when it passes.
#[derive(Clone, Copy, Debug)]
enum Moment {
    Start,
    Success,
    Failure,
}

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
    /// directory is the working tree. The release gets the files that the commands of the working tree have saved.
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
        self.share_files(&release, Moment::Start).await?;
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

    /// Gives `command` the variables of `release`. Those that a hook of git has set would lead it to the user's repository.
    pub(crate) fn set_release_variables(self, release: &Release, command: &mut Command) {
        if release.root != self.project().root {
            for name in REPOSITORY_VARIABLES {
                command.env_remove(name);
            }
        }
        command.envs(&release.variables);
    }

    /// Gives the working tree the files that a command of `release` has saved. Returns the `result` of that command.
    pub(crate) async fn finish_command(
        self,
        release: &Release,
        result: Result<(), Failure>,
    ) -> Result<(), Failure> {
        let moment = match result {
            Ok(()) => Moment::Success,
            Err(_) => Moment::Failure,
        };
        result.and(self.share_files(release, moment).await)
    }

    async fn share_files(self, release: &Release, moment: Moment) -> Result<(), Failure> {
        let StepContext { job, scope, .. } = self.0;
        let root = self.project().root.clone();
        if release.root == root {
            return Ok(());
        }
        let subject = job.task.subject.name();
        let occasion = Occasion {
            name: format!("{:?} {subject} {:?} {moment:?}", job.run.id, scope.step),
            run_start: SystemTime::now() - job.run.started.elapsed(),
        };
        let own = release.clone();
        for file in spawn_blocking(move || share_files(&own, &root, &occasion)).await?? {
            let message = format!(
                "a command of the release `{}` has saved {}, but the working tree keeps your own file of that name; remove it if other commands need the new one",
                release.name(),
                file.display()
            );
            if job.releases.is_new_warning(&message) {
                job.warn(&message).await;
            }
        }
        Ok(())
    }
}

/// A word of `command` that names something in `working_tree` alone.
fn find_missing_file(command: &str, release: &Path, working_tree: &Path) -> Option<String> {
    let words = shell_words::split(command).unwrap_or_default();
    let is_missing = |(index, word): &(usize, &String)| {
        let path = working_tree.join(word);
        // A plain word can be the name of a program or of its command, and of a directory by chance.
        let is_path = word.contains('/') || (*index > 0 && path.is_file());
        let is_output = *index > 0 && words[index - 1].ends_with('>');
        is_path
            && !is_output
            && path.exists()
            && !release.join(word).exists()
            && !is_shared_file(working_tree, &path)
    };
    let found = words.iter().enumerate().find(is_missing);
    found.map(|(_, word)| word.clone())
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
        assert_eq!(find("./seed > smoke"), None);
    }
}
