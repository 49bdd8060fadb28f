//! Ansible's search paths. A variable such as `ANSIBLE_ROLES_PATH` replaces the user's own setting,
//! so we read that setting and keep it behind our directories.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub struct SearchPath {
    pub variable: &'static str,
    /// The key in the section `defaults` of ansible.cfg.
    key: &'static str,
    default: &'static str,
}

pub const ROLES: SearchPath = SearchPath {
    variable: "ANSIBLE_ROLES_PATH",
    key: "roles_path",
    default: "~/.ansible/roles:/usr/share/ansible/roles:/etc/ansible/roles",
};

pub const CALLBACKS: SearchPath = SearchPath {
    variable: "ANSIBLE_CALLBACK_PLUGINS",
    key: "callback_plugins",
    default: "~/.ansible/plugins/callback:/usr/share/ansible/plugins/callback",
};

pub const CONNECTIONS: SearchPath = SearchPath {
    variable: "ANSIBLE_CONNECTION_PLUGINS",
    key: "connection_plugins",
    default: "~/.ansible/plugins/connection:/usr/share/ansible/plugins/connection",
};

/// The user's settings of Ansible.
pub struct UserConfig<'a> {
    /// Variables that the kitchen file adds to the workstation's.
    variables: &'a BTreeMap<String, String>,
    /// The directory and the text of ansible.cfg.
    file: Option<(PathBuf, String)>,
}

impl<'a> UserConfig<'a> {
    /// Finds ansible.cfg as Ansible does when it starts in `root`.
    pub fn find(root: &Path, variables: &'a BTreeMap<String, String>) -> Self {
        let mut config = Self {
            variables,
            file: None,
        };
        let named = config
            .variable("ANSIBLE_CONFIG")
            .map(|path| root.join(path));
        let candidates = [
            named.map(|path| {
                if path.is_dir() {
                    path.join("ansible.cfg")
                } else {
                    path
                }
            }),
            Some(root.join("ansible.cfg")),
            std::env::home_dir().map(|home| home.join(".ansible.cfg")),
            Some("/etc/ansible/ansible.cfg".into()),
        ];
        config.file = candidates.into_iter().flatten().find_map(|path| {
            let text = banquet_system::text::from_bytes(std::fs::read(&path).ok()?);
            Some((path.parent()?.to_owned(), text))
        });
        config
    }

    /// The value for `path.variable`: `first`, then the directories that Ansible would use anyway.
    pub fn prepend(&self, first: &[PathBuf], path: &SearchPath) -> String {
        let own = self
            .variable(path.variable)
            .or_else(|| self.paths_in_file(path.key));
        let first = first.iter().map(|it| it.display().to_string());
        let all: Vec<_> = first
            .chain([own.unwrap_or_else(|| path.default.into())])
            .collect();
        all.join(":")
    }

    fn variable(&self, name: &str) -> Option<String> {
        let own = self.variables.get(name).cloned();
        own.or_else(|| std::env::var(name).ok())
            .filter(|it| !it.is_empty())
    }

    /// Relative paths in the file count from its directory.
    fn paths_in_file(&self, key: &str) -> Option<String> {
        let (directory, text) = self.file.as_ref()?;
        let resolve = |path: &str| match path.trim() {
            path if path.starts_with(['~', '$', '{']) => path.to_owned(),
            path => directory.join(path).display().to_string(),
        };
        let paths: Vec<_> = find_default(text, key)?.split(':').map(resolve).collect();
        Some(paths.join(":"))
    }
}

fn find_default<'t>(ini: &'t str, key: &str) -> Option<&'t str> {
    let lines = ini.lines().map(str::trim);
    let section = lines
        .skip_while(|line| !line.starts_with("[defaults]"))
        .skip(1);
    section
        .take_while(|line| !line.starts_with('['))
        .find_map(|line| {
            let (name, value) = line.split_once(['=', ':'])?;
            let without_comment = value.split(" ;").next()?;
            (name.trim() == key).then(|| without_comment.trim())
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXAMPLE: SearchPath = SearchPath {
        variable: "BANQUET_EXAMPLE_PATH",
        key: "example_path",
        default: "/usual",
    };

    fn search_path(ini: &str, variables: &[(&str, &str)]) -> String {
        let variables = variables
            .iter()
            .map(|(name, value)| ((*name).into(), (*value).into()));
        let config = UserConfig {
            variables: &variables.collect(),
            file: Some(("/project".into(), ini.into())),
        };
        config.prepend(&["/ours".into()], &EXAMPLE)
    }

    #[test]
    fn the_users_directories_stay_behind_ours() {
        let ini = "[defaults]\r\n# example_path = old\r\nexample_path = a:~/b:/c ; note\r\n";
        assert_eq!(search_path(ini, &[]), "/ours:/project/a:~/b:/c");
        assert_eq!(search_path(ini, &[(EXAMPLE.variable, "/x")]), "/ours:/x");
        let other_section = "[defaults]\n[other]\nexample_path = a\n";
        assert_eq!(search_path(other_section, &[]), "/ours:/usual");
    }
}
