//! Finds out what a run tests: the commit, the kitchen files and the build.

mod agent_settings;

use std::path::Path;
use std::time::Duration;

use banquet_core::config::Config;
use banquet_core::record::Provenance;
use banquet_system::{process, text};

use self::agent_settings::find_other_changes;
use super::runtime::runtime;
use super::terminal::mask;

/// Replaces the id of the build server. If it is empty, there is no id.
const OWN_BUILD: &str = "KITCHEN_BUILD_ID";

/// For each build server, the variables with the id of the build, its pipeline and its commit.
const BUILD_SERVERS: [[&str; 3]; 6] = [
    ["GITHUB_RUN_ID", "GITHUB_WORKFLOW", "GITHUB_SHA"],
    ["CI_PIPELINE_ID", "CI_PROJECT_PATH", "CI_COMMIT_SHA"],
    [
        "BUILDKITE_BUILD_ID",
        "BUILDKITE_PIPELINE_SLUG",
        "BUILDKITE_COMMIT",
    ],
    [
        "CIRCLE_WORKFLOW_WORKSPACE_ID",
        "CIRCLE_PROJECT_REPONAME",
        "CIRCLE_SHA1",
    ],
    [
        "BUILD_BUILDID",
        "BUILD_DEFINITIONNAME",
        "BUILD_SOURCEVERSION",
    ],
    ["BUILD_ID", "JOB_NAME", "GIT_COMMIT"],
];

const GIT_LIMIT: Duration = Duration::from_secs(10);
const LONGEST_FILE: u64 = 64 << 20;

/// The list of runs reads only 4,096 bytes of a header.
const LONGEST_VALUE: usize = 150;

/// `configuration` is `None` for a Compose project without a kitchen file.
pub fn observe(root: &Path, configuration: Option<&Config>, command: &str) -> Provenance {
    let mut tested = current_build();
    tested.command = command.into();
    if let Some(configuration) = configuration {
        let whole = digest(configuration, LocalFile::AsWritten);
        if configuration.files.local.is_some() {
            let shared = digest(configuration, LocalFile::WithoutAgentSettings);
            tested.shared_digest = (shared != whole).then_some(shared);
        }
        tested.digest = Some(whole);
    }
    // A job in a container often has no git, or one that distrusts the directory.
    let announced = || BUILD_SERVERS.iter().find_map(|it| variable(it[2]));
    tested.commit = checked_out_commit(root).or_else(announced);
    tested
}

/// Only the build that this process belongs to.
pub fn current_build() -> Provenance {
    let mut tested = Provenance::default();
    if std::env::var_os(OWN_BUILD).is_some() {
        tested.build = variable(OWN_BUILD);
    } else if let Some([build, pipeline, _]) =
        BUILD_SERVERS.iter().find(|it| variable(it[0]).is_some())
    {
        (tested.build, tested.pipeline) = (variable(build), variable(pipeline));
    }
    tested
}

/// `value` without secrets, or its hash if it is long.
pub fn for_header(value: &str) -> String {
    let masked = mask::secrets().mask(value);
    if masked.len() > LONGEST_VALUE {
        blake3::hash(masked.as_bytes()).to_string()
    } else {
        masked.into_owned()
    }
}

fn variable(name: &str) -> Option<String> {
    Some(for_header(std::env::var(name).ok()?.trim())).filter(|it| !it.is_empty())
}

fn checked_out_commit(root: &Path) -> Option<String> {
    root.ancestors().find(|it| it.join(".git").exists())?;
    let mut command = tokio::process::Command::new("git");
    command
        .args(["rev-parse", "--verify", "HEAD"])
        .current_dir(root)
        .env_remove("GIT_DIR");
    let asked = async { tokio::time::timeout(GIT_LIMIT, process::capture(command)).await };
    Some(for_header(
        runtime().ok()?.block_on(asked).ok()?.ok()?.trim(),
    ))
}

#[derive(Clone, Copy, PartialEq)]
enum LocalFile {
    AsWritten,
    WithoutAgentSettings,
}

/// The settings of the file `path` that can change a result, as masked JSON. `None` if it has no such setting.
fn describe_shared_settings(configuration: &Config, path: &Path) -> Option<String> {
    let read_tree = |path: &Path| {
        let found = configuration
            .raw
            .iter()
            .find(|(source, _)| *source.path == path);
        found.map(|(_, tree)| tree.to_json()).unwrap_or_default()
    };
    let settings = find_other_changes(read_tree(path), read_tree(&configuration.files.project));
    if settings.is_empty() {
        return None;
    }
    let text = serde_json::Value::Object(settings).to_string();
    Some(mask::secrets().mask(&text).into_owned())
}

/// Agents differ in their paths, line ends, variables and global file, so none of these counts.
fn digest(configuration: &Config, local_file: LocalFile) -> String {
    let (mut hasher, root) = (blake3::Hasher::new(), configuration.root.to_string_lossy());
    let sources = configuration.sources.iter();
    for source in sources.filter(|it| Some(&*it.path) != configuration.files.global.as_ref()) {
        // A pipe cannot be read twice.
        let written = source
            .path
            .is_file()
            .then(|| text::read(&source.path, LONGEST_FILE).ok());
        let written = written.flatten().unwrap_or_else(|| source.text.clone());
        // Only an agent's own file has its path. In another, `/app` may also be a path on a member.
        let is_local = Some(&*source.path) == configuration.files.local.as_ref();
        let written = if is_local && local_file == LocalFile::WithoutAgentSettings {
            let Some(settings) = describe_shared_settings(configuration, &source.path) else {
                continue;
            };
            settings.replace(&*root, ".")
        } else if is_local {
            written.replace(&*root, ".")
        } else {
            written
        };
        for line in written.lines() {
            hasher.update(line.as_bytes()).update(b"\n");
        }
        hasher.update(b"\0");
    }
    hasher.finalize().to_hex()[..16].into()
}
