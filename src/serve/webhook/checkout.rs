//! The directory with exactly one commit, which git fetches.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use banquet_system::files::if_exists;
use banquet_system::tasks::spawn_blocking;
use banquet_system::{os, private};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::SignedDuration;
use tokio::process::Command;

use crate::serve::hosts::{Provider, http_origin};
use crate::serve::project::Project;
use crate::serve::project::process::capture;
use crate::serve::settings::Webhook;

const GIT_LIMIT: Duration = Duration::from_secs(15 * 60);

/// How long to retry if the repository cannot be read.
const OUTAGE: SignedDuration = SignedDuration::from_hours(24);
/// The same for a submodule, which the commit may also name wrongly.
const SUBMODULE_OUTAGE: SignedDuration = SignedDuration::from_hours(1);
/// The same if the branch lacks the commit. A mirror is behind, or a forced push has removed it.
const MIRROR_LAG: SignedDuration = SignedDuration::from_secs(10);

const HELPER: &str =
    r#"!f() { printf 'username=%s\npassword=%s\n' "$KITCHEN_GIT_USER" "$KITCHEN_GIT_TOKEN"; }; f"#;

pub struct NotFetched {
    pub message: String,
    /// For how long further attempts are worthwhile.
    pub patience: SignedDuration,
}

pub async fn create(webhook: &Webhook, commit: &str, directory: &Path) -> Result<(), NotFetched> {
    let failed = |patience| {
        move |reason: String| NotFetched {
            message: format!("check out {commit}: {reason}"),
            patience,
        }
    };
    let git = Git { webhook, directory };
    git.fetch(commit).await.map_err(failed(OUTAGE))?;
    if git.run(&["cat-file", "-e", commit]).await.is_err() {
        return Err(failed(MIRROR_LAG)("the repository does not have it".into()));
    }
    let revision = format!("{commit}^{{commit}}");
    git.run(&["checkout", "--quiet", "--detach", &revision])
        .await
        .map_err(failed(OUTAGE))?;
    if directory.join(".gitmodules").exists() {
        let update = git.run(&[
            "submodule",
            "update",
            "--quiet",
            "--init",
            "--recursive",
            "--force",
        ]);
        update.await.map_err(failed(SUBMODULE_OUTAGE))?;
    }
    Ok(())
}

struct Git<'a> {
    webhook: &'a Webhook,
    directory: &'a Path,
}

impl Git<'_> {
    async fn fetch(&self, commit: &str) -> Result<(), String> {
        // A server that was stopped may have left a part of it.
        let emptied = if_exists(tokio::fs::remove_dir_all(self.directory).await);
        emptied
            .and_then(|_| private::directory(self.directory))
            .map_err(|it| it.to_string())?;
        let object_format = if commit.len() == 64 { "sha256" } else { "sha1" };
        self.run(&["init", "--quiet", "--object-format", object_format])
            .await?;
        self.run(&["remote", "add", "--", "origin", &self.webhook.clone_url()])
            .await?;
        // Some servers give out only the commits that a branch points to.
        if self
            .run(&["fetch", "--quiet", "--depth=1", "origin", commit])
            .await
            .is_err()
        {
            let branch = format!("refs/heads/{}", self.webhook.branch);
            self.run(&["fetch", "--quiet", "origin", &branch]).await?;
        }
        Ok(())
    }

    async fn run(&self, arguments: &[&str]) -> Result<(), String> {
        let mut result = capture(self.command(arguments, false), GIT_LIMIT).await;
        if result
            .as_ref()
            .is_err_and(|it| it.message.contains("returned error: 30"))
        {
            result = capture(self.command(arguments, true), GIT_LIMIT).await;
        }
        result
            .map(drop)
            .map_err(|it| format!("git {}: {}", arguments[0], it.message))
    }

    fn command(&self, arguments: &[&str], follows_redirects: bool) -> Command {
        let mut command = Command::new("git");
        command
            .args(arguments)
            .current_dir(self.directory)
            .env("GIT_TERMINAL_PROMPT", "0");
        for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"] {
            command.env_remove(name);
        }
        // A server that stops answering would hold up the queue until `GIT_LIMIT`.
        let limits = [
            ("GIT_HTTP_LOW_SPEED_LIMIT", "1"),
            ("GIT_HTTP_LOW_SPEED_TIME", "180"),
        ];
        command.envs(
            limits
                .into_iter()
                .filter(|it| std::env::var_os(it.0).is_none()),
        );
        if let Some((token, origin)) = self
            .webhook
            .token
            .as_ref()
            .zip(http_origin(&self.webhook.clone_url()))
        {
            self.add_token(&mut command, token, &origin, follows_redirects);
        }
        command
    }

    /// The token goes in the environment, so that neither the list of processes nor the checkout has it.
    /// It is for all repositories at `origin`, because of submodules.
    ///
    /// Git would send a header to the target of a redirect too. It asks a credential helper only for
    /// `origin`, but not before an answer 401, which a server that hides its repositories never gives.
    fn add_token(&self, command: &mut Command, token: &str, origin: &str, follows_redirects: bool) {
        let user = match self.webhook.provider {
            Provider::Github => "x-access-token",
            Provider::Gitlab => "oauth2",
        };
        let settings = if follows_redirects {
            command
                .env("KITCHEN_GIT_USER", user)
                .env("KITCHEN_GIT_TOKEN", token);
            // The empty value removes the user's helpers, which would store the token.
            ["", HELPER].map(|it| (format!("credential.{origin}.helper"), it.to_owned()))
        } else {
            let header = format!(
                "Authorization: Basic {}",
                STANDARD.encode(format!("{user}:{token}"))
            );
            [
                (format!("http.{origin}/.extraHeader"), header),
                (format!("http.{origin}/.followRedirects"), "false".into()),
            ]
        };
        let inherited = std::env::var("GIT_CONFIG_COUNT")
            .ok()
            .and_then(|it| it.parse().ok());
        for ((key, value), index) in settings.into_iter().zip(inherited.unwrap_or(0_usize)..) {
            command.env(format!("GIT_CONFIG_KEY_{index}"), key);
            command.env(format!("GIT_CONFIG_VALUE_{index}"), value);
            command.env("GIT_CONFIG_COUNT", (index + 1).to_string());
        }
    }
}

/// Removes the checkout of the run `id`.
pub async fn remove(project: &Project, id: &str) -> io::Result<()> {
    // A run of release e52765d has collected its files there.
    let collected = project
        .working_directory(id, true)
        .join(".kitchen/runs")
        .join(id);
    let (record, checkout) = (project.run_directory(id), project.checkout_directory(id));
    let work = move || {
        for entry in fs::read_dir(collected).into_iter().flatten().flatten() {
            if_exists(fs::rename(entry.path(), record.join(entry.file_name())))?;
        }
        if if_exists(fs::remove_dir_all(&checkout)).is_ok() {
            return Ok(());
        }
        unlock_directories(&checkout);
        fs::remove_dir_all(checkout)
    };
    spawn_blocking(work).await?
}

/// Go's module cache, for example, is read-only. walkdir would open a directory before its mode can be
/// changed. Links are not followed, and errors show in the removal.
fn unlock_directories(root: &Path) {
    let mut pending = vec![root.to_owned()];
    while let Some(path) = pending.pop() {
        if path.symlink_metadata().is_ok_and(|it| it.is_dir()) && os::set_mode(&path, 0o700).is_ok()
        {
            pending.extend(
                fs::read_dir(path)
                    .into_iter()
                    .flatten()
                    .flatten()
                    .map(|it| it.path()),
            );
        }
    }
}
