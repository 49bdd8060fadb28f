//! Which files are read, and what their templates see.

use std::path::PathBuf;
use std::sync::Arc;

use banquet_erb::Environment;

/// Where the configuration is, and how strictly it is checked.
#[derive(Clone, Debug, Default)]
pub struct LoadOptions {
    /// Absolute path of the project's directory.
    pub root: PathBuf,
    /// The project's file, in place of `kitchen.yml` or `.kitchen.yml`.
    pub project: Option<PathBuf>,
    /// The working copy's file, in place of `kitchen.local.yml`.
    pub local: Option<PathBuf>,
    /// The user's file, in place of `~/.kitchen/config.yml`.
    pub global: Option<PathBuf>,
    /// Directory of the tests, in place of `test/integration`.
    pub test_base_path: Option<PathBuf>,
    /// `debug`, `info`, `warn`, `error` or `fatal`, in place of `info`.
    pub log_level: Option<String>,
    /// Warnings are errors.
    pub strict: bool,
    /// What templates see, and where the user's file, passwords and the project's name are looked
    /// for.
    pub environment: Arc<Environment>,
}

impl LoadOptions {
    /// The project in `root`, with the files that `environment` names (`KITCHEN_YAML`,
    /// `KITCHEN_LOCAL_YAML`, `KITCHEN_GLOBAL_YAML`, or `_YML`).
    pub fn new(root: impl Into<PathBuf>, environment: Environment) -> Self {
        let named = |name: &str| {
            ["YAML", "YML"]
                .iter()
                .find_map(|form| environment.variable(&format!("{name}_{form}")))
                .filter(|path| !path.is_empty())
                .map(PathBuf::from)
        };
        Self {
            root: root.into(),
            project: named("KITCHEN"),
            local: named("KITCHEN_LOCAL"),
            global: named("KITCHEN_GLOBAL"),
            environment: Arc::new(environment),
            ..Self::default()
        }
    }
}
