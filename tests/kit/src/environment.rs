//! The environment of the commands that tests run. Requirements are checked in the same one, so that a
//! tool which works only in the user's own home directory counts as missing.

use std::path::Path;
use std::process::Command;

/// User and group id that no machine has an account for.
pub(crate) const ORDINARY: &str = "54321";

const BUILD_SERVER_VARIABLES: [&str; 22] = [
    "BUILD_BUILDID",
    "BUILD_ID",
    "BUILD_SOURCEVERSION",
    "BUILDKITE_BUILD_ID",
    "BUILDKITE_COMMIT",
    "CI_COMMIT_SHA",
    "CI_PIPELINE_ID",
    "CIRCLE_SHA1",
    "CIRCLE_WORKFLOW_WORKSPACE_ID",
    "GIT_COMMIT",
    "GITHUB_RUN_ID",
    "GITHUB_SHA",
    "GITHUB_WORKFLOW",
    "CI",
    "GITHUB_ACTIONS",
    "GITHUB_STEP_SUMMARY",
    "GITHUB_WORKSPACE",
    "GITLAB_CI",
    "JENKINS_SERVER_COOKIE",
    "JENKINS_URL",
    "TF_BUILD",
    "TEAMCITY_VERSION",
];

/// Creates a home directory. It is empty, except for a link to the user's plugins of `docker`, because
/// Compose is often installed there.
pub(crate) fn create_home(home: &Path) {
    std::fs::create_dir_all(home).expect("a home directory");
    #[cfg(unix)]
    if let Some(plugins) = std::env::home_dir().map(|it| it.join(".docker/cli-plugins"))
        && plugins.is_dir()
    {
        std::fs::create_dir(home.join(".docker"))
            .and_then(|()| std::os::unix::fs::symlink(plugins, home.join(".docker/cli-plugins")))
            .expect("a link to the plugins of docker");
    }
}

/// Gives `command` this home directory, and none of the variables that change what the kitchen does.
pub fn isolate(command: &mut Command, home: &Path) {
    for (name, _) in std::env::vars_os() {
        if is_setting_of_user(&name.to_string_lossy()) {
            command.env_remove(name);
        }
    }
    for name in BUILD_SERVER_VARIABLES {
        command.env_remove(name);
    }
    command.env("HOME", home);
}

fn is_setting_of_user(name: &str) -> bool {
    let prefixes = ["KITCHEN_", "XDG_", "SSH_"];
    prefixes.iter().any(|prefix| name.starts_with(prefix))
        || name.to_lowercase().ends_with("_proxy")
}
