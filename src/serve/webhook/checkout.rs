//! The directory with exactly one commit, which git fetches.

use std::io;
use std::path::Path;
use std::time::Duration;

use banquet_sdk_tools::files::if_exists;
use banquet_sdk_tools::private;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use tokio::process::Command;

use crate::serve::project::Project;
use crate::serve::project::process::capture;
use crate::serve::settings::{Provider, Webhook};

const GIT_LIMIT: Duration = Duration::from_secs(15 * 60);

pub async fn create(webhook: &Webhook, commit: &str, directory: &Path) -> io::Result<()> {
    // A server that was stopped may have left a part of it.
    if_exists(tokio::fs::remove_dir_all(directory).await)?;
    private::directory(directory)?;
    let git = async |arguments: &[&str]| {
        let failed = |it: String| {
            io::Error::other(format!("check out {commit}: git {}: {it}", arguments[0]))
        };
        let mut command = git_command(webhook, directory);
        command.args(arguments);
        capture(command, GIT_LIMIT)
            .await
            .map_err(|it| failed(it.message))
    };
    let object_format = if commit.len() == 64 { "sha256" } else { "sha1" };
    git(&["init", "--quiet", "--object-format", object_format]).await?;
    git(&["remote", "add", "--", "origin", &webhook.clone_url()]).await?;
    // Some servers give out only the commits that a branch points to.
    if git(&["fetch", "--quiet", "--depth=1", "origin", commit])
        .await
        .is_err()
    {
        git(&[
            "fetch",
            "--quiet",
            "origin",
            &format!("refs/heads/{}", webhook.branch),
        ])
        .await?;
    }
    if git(&["cat-file", "-e", commit]).await.is_err() {
        return Err(io::Error::other(format!(
            "check out {commit}: the repository does not have it"
        )));
    }
    git(&[
        "checkout",
        "--quiet",
        "--detach",
        &format!("{commit}^{{commit}}"),
    ])
    .await?;
    if directory.join(".gitmodules").exists() {
        git(&["submodule", "update", "--quiet", "--init", "--recursive"]).await?;
    }
    Ok(())
}

/// The token goes in the environment, so that neither the list of processes nor the checkout has it.
fn git_command(webhook: &Webhook, directory: &Path) -> Command {
    let mut command = Command::new("git");
    command
        .current_dir(directory)
        .env("GIT_TERMINAL_PROMPT", "0");
    for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"] {
        command.env_remove(name);
    }
    let url = webhook.clone_url();
    if let Some(token) = webhook.token.as_ref().filter(|_| url.starts_with("http")) {
        let user = match webhook.provider {
            Provider::Github => "x-access-token",
            Provider::Gitlab => "oauth2",
        };
        let credentials = STANDARD.encode(format!("{user}:{token}"));
        command.env("GIT_CONFIG_COUNT", "1");
        command.env("GIT_CONFIG_KEY_0", format!("http.{url}.extraHeader"));
        command.env(
            "GIT_CONFIG_VALUE_0",
            format!("Authorization: Basic {credentials}"),
        );
    }
    command
}

/// Removes the checkout of the run `id`. The files that the run has collected move to its record.
pub async fn remove(project: &Project, id: &str) -> io::Result<()> {
    let collected = project
        .working_directory(id, true)
        .join(".kitchen/runs")
        .join(id);
    let (record, checkout) = (project.run_directory(id), project.checkout_directory(id));
    let work = move || {
        for entry in std::fs::read_dir(collected).into_iter().flatten().flatten() {
            if_exists(std::fs::rename(
                entry.path(),
                record.join(entry.file_name()),
            ))?;
        }
        if_exists(std::fs::remove_dir_all(checkout)).map(drop)
    };
    tokio::task::spawn_blocking(work).await?
}
