//! The key `prepare`: an image and a container as kitchen-docker makes them. `image.sh` is a step of
//! the build, `login` sets up the running container, and `key` provides the key pair. `sources`
//! serves the distributions whose mirrors have moved.

pub mod first_process;
pub mod key;
pub mod login;
pub mod sources;

use banquet_sdk::{Error, Result, Section, lenient};
use serde_json::Value;

use crate::config::flavor::Flavor;

/// The script, and its name in the context of the build.
pub const SCRIPT: &str = concat!(include_str!("sources.sh"), include_str!("image.sh"));
pub const SCRIPT_NAME: &str = ".banquet-prepare.sh";

pub const DEFAULT_USER: &str = "kitchen";
pub const SSH_PORT: u16 = 22;

/// The values of `platform` that kitchen-docker accepts.
const FAMILIES: [&str; 18] = [
    "almalinux",
    "amazonlinux",
    "arch",
    "centos",
    "centosstream",
    "debian",
    "fedora",
    "gentoo",
    "gentoo-paludis",
    "opensuse",
    "opensuse/leap",
    "opensuse/tumbleweed",
    "oraclelinux",
    "photon",
    "rhel",
    "rockylinux",
    "sles",
    "ubuntu",
];

/// The families that kitchen-docker_cli prepares.
const CLI_FAMILIES: [&str; 5] = ["centos", "debian", "fedora", "rhel", "ubuntu"];

/// How an image is prepared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preparation {
    /// The user to add. None: only tools are installed, as kitchen-docker_cli does.
    pub user: Option<String>,
    pub disable_upstart: bool,
    /// True if it is a default. Then a failure is only a warning.
    pub is_optional: bool,
}

impl Preparation {
    /// The arguments of the script.
    pub fn arguments(&self) -> String {
        match &self.user {
            Some(user) => format!("login {user} {}", self.disable_upstart),
            None => "tools".into(),
        }
    }

    /// The lines of the Dockerfile.
    pub fn instructions(&self) -> String {
        let mut text = script_instructions(&self.arguments());
        if self.user.is_some() {
            text.push_str("ENV container=docker DEBIAN_FRONTEND=noninteractive\n");
        }
        text
    }
}

/// The lines of a Dockerfile that run the script.
pub fn script_instructions(arguments: &str) -> String {
    format!("COPY {SCRIPT_NAME} /\nRUN sh /{SCRIPT_NAME} {arguments}\n")
}

/// Whether the value of `platform` is a family of systems, and not an architecture.
pub fn is_family(platform: &str) -> bool {
    !platform.contains('/') || FAMILIES.contains(&platform)
}

/// The default of `prepare`; none if the key is set, or has no default with this flavor.
pub fn default(
    flavor: Flavor,
    section: &Section,
    platform: &str,
    is_test_kitchen_project: bool,
) -> Option<bool> {
    let get = |key: &str| section.values.get(key).filter(|value| !value.is_null());
    if get("prepare").is_some() {
        return None;
    }
    let written = get("platform").and_then(Value::as_str);
    let from_name = platform.split('-').next().unwrap_or_default();
    let family = written.filter(|it| is_family(it)).unwrap_or(from_name);
    match flavor {
        Flavor::Docker => Some(is_test_kitchen_project && FAMILIES.contains(&family)),
        Flavor::Cli => {
            let is_skipped = get("skip_preparation").and_then(lenient::as_bool) == Some(true);
            Some(!is_skipped && get("dockerfile").is_none() && CLI_FAMILIES.contains(&family))
        }
        Flavor::Dokken => None,
    }
}

/// Refuses a name that is not safe in a Dockerfile, a path and a file of sudo.
pub fn check_user(name: &str) -> Result<()> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_.-".contains(c);
    if name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(is_allowed)
    {
        return Ok(());
    }
    Err(Error::config(
        "/username",
        format!("'{name}' is not a user name: use letters, digits, '_', '.' and '-'"),
    ))
}

#[cfg(test)]
mod tests {
    use banquet_sdk_testing::settings;
    use serde_json::json;

    use super::*;

    #[test]
    fn default_depends_on_project_and_family() {
        for (flavor, section, platform, is_pure, expected) in [
            (Flavor::Docker, json!({}), "ubuntu-24.04", true, Some(true)),
            (
                Flavor::Docker,
                json!({}),
                "ubuntu-24.04",
                false,
                Some(false),
            ),
            (Flavor::Docker, json!({}), "alpine-3", true, Some(false)),
            (
                Flavor::Docker,
                json!({}),
                "opensuse/leap-15",
                true,
                Some(true),
            ),
            (
                Flavor::Docker,
                json!({"platform": "rhel"}),
                "ubi",
                true,
                Some(true),
            ),
            (
                Flavor::Docker,
                json!({"platform": "linux/arm64"}),
                "debian-12",
                true,
                Some(true),
            ),
            (
                Flavor::Docker,
                json!({"prepare": false}),
                "debian-12",
                true,
                None,
            ),
            (Flavor::Dokken, json!({}), "debian-12", true, None),
            (Flavor::Cli, json!({}), "debian-12", false, Some(true)),
            (
                Flavor::Cli,
                json!({"skip_preparation": true}),
                "debian-12",
                true,
                Some(false),
            ),
        ] {
            let found = default(flavor, &settings(section.clone()), platform, is_pure);
            assert_eq!(found, expected, "{flavor:?} {section} {platform} {is_pure}");
        }
    }

    #[test]
    fn user_names_cannot_carry_shell_code() {
        assert!(check_user("first.last-2").is_ok());
        for name in ["", "a b", "a;id", "-o", "../x", "a\nRUN id"] {
            assert!(check_user(name).is_err(), "{name}");
        }
    }
}
