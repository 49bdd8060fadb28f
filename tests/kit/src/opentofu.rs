//! Projects for OpenTofu that get their providers from a directory, and never from a registry.

use std::path::PathBuf;

use crate::Project;

/// The directory with the providers of the suite `terraform`, in the layout of a filesystem mirror.
pub fn providers() -> Result<PathBuf, String> {
    let variable = "BANQUET_PROVIDERS";
    let directory = std::env::var_os(variable).map(PathBuf::from);
    directory.ok_or_else(|| format!("{variable} is not set; `.ci/run terraform` sets it"))
}

/// The file that [`offline`] writes, for `TF_CLI_CONFIG_FILE`.
pub fn configuration(project: &Project) -> String {
    project.path().join("home/tofurc").display().to_string()
}

/// The program under test. `BANQUET_TF_CLIENT` can name Terraform, or another version.
pub fn client() -> String {
    std::env::var("BANQUET_TF_CLIENT").unwrap_or_else(|_| "tofu".into())
}

/// `project`, with the [`client`], which finds only the [`providers`] and asks for no updates.
pub fn offline(project: Project) -> Project {
    let mirror = providers().unwrap_or_else(|_| project.path().join("home"));
    let mirror = serde_json::json!(mirror);
    let text = format!("provider_installation {{\n  filesystem_mirror {{ path = {mirror} }}\n}}\n");
    let file = configuration(&project);
    let cache = project.path().join("home/.cache").display().to_string();
    project
        .file("home/tofurc", &text)
        .file(
            "home/.kitchen/config.yml",
            &serde_json::json!({"driver": {"client": client()}}).to_string(),
        )
        .env("TF_CLI_CONFIG_FILE", &file)
        .env("XDG_CACHE_HOME", &cache)
        .env("CHECKPOINT_DISABLE", "1")
}
