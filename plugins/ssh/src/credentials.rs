//! Chooses the keys, the password and the agent for one host.

use std::path::{Path, PathBuf};

use banquet_system::files::expand_home;

use crate::config::Config;
use crate::ssh_config::HostSettings;

/// The key files that are tried if no setting names any, below the home directory.
const USUAL_KEYS: [&str; 6] = [
    ".ssh/id_ed25519",
    ".ssh/id_ecdsa",
    ".ssh/id_rsa",
    ".ssh2/id_ed25519",
    ".ssh2/id_ecdsa",
    ".ssh2/id_rsa",
];

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Credentials {
    /// The files of `ssh_key`. Each must be readable.
    pub configured_keys: Vec<PathBuf>,
    /// The files of `IdentityFile`, or the usual ones. They may be missing.
    pub other_keys: Vec<PathBuf>,
    /// Whether the agent's keys are offered even if they are in none of the files.
    pub any_agent_key: bool,
    /// The files of `CertificateFile`.
    pub certificates: Vec<PathBuf>,
    pub passphrase: Option<String>,
    pub password: Option<String>,
    /// Socket of the agent.
    pub agent: Option<PathBuf>,
}

impl Credentials {
    /// With `only_configured_keys`, an `ssh_key` rules out all other keys.
    pub fn new(
        config: &Config,
        settings: &HostSettings,
        root: &Path,
        home: Option<&Path>,
        only_configured_keys: bool,
    ) -> Self {
        let paths = |files: &[String]| -> Vec<PathBuf> {
            let path = |file: &String| root.join(expand_home(file, home));
            files.iter().map(path).collect()
        };
        let is_exclusive = only_configured_keys && !config.ssh_key.0.is_empty();
        let other_keys = if is_exclusive {
            Vec::new()
        } else if settings.identity_files.is_empty() {
            let usual = |name| Some(home?.join(name));
            USUAL_KEYS.into_iter().filter_map(usual).collect()
        } else {
            paths(&settings.identity_files)
        };
        Self {
            configured_keys: paths(&config.ssh_key.0),
            other_keys,
            any_agent_key: !is_exclusive && settings.identities_only != Some(true),
            certificates: paths(&settings.certificate_files),
            passphrase: config.ssh_key_passphrase.clone(),
            password: config.password.clone().filter(|_| !config.ssh_key_only),
            agent: agent_socket(
                settings
                    .identity_agent
                    .as_deref()
                    .unwrap_or("SSH_AUTH_SOCK"),
                home,
            ),
        }
    }

    /// The key files for a tool that connects by itself.
    pub fn keys_for_tools(&self) -> &[PathBuf] {
        if self.configured_keys.is_empty() {
            &self.other_keys
        } else {
            &self.configured_keys
        }
    }
}

/// The socket that a value of `IdentityAgent` or `ForwardAgent` names.
pub(crate) fn agent_socket(value: &str, home: Option<&Path>) -> Option<PathBuf> {
    let variable = match (value, value.strip_prefix('$')) {
        ("none", _) => return None,
        ("SSH_AUTH_SOCK", _) => value,
        (_, Some(name)) => name,
        (path, None) => return Some(expand_home(path, home)),
    };
    let socket = std::env::var_os(variable).filter(|socket| !socket.is_empty());
    // The agent of Windows is a service with a fixed name, and sets no variable.
    let has_service = banquet_system::os::IS_WINDOWS && variable == "SSH_AUTH_SOCK";
    let service = has_service.then(|| r"\\.\pipe\openssh-ssh-agent".into());
    socket.or(service).map(PathBuf::from)
}
