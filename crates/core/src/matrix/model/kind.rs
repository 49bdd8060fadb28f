//! The kinds of plugins, and what decides their defaults.

use banquet_sdk::Platform;

use crate::config::Node;

/// One of the four places where a technology plugs in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Kind {
    Driver,
    Transport,
    Provisioner,
    Verifier,
}

impl Kind {
    pub const ALL: [Self; 4] = [
        Self::Driver,
        Self::Transport,
        Self::Provisioner,
        Self::Verifier,
    ];

    /// The key of its section in the configuration.
    pub fn key(self) -> &'static str {
        match self {
            Self::Driver => "driver",
            Self::Transport => "transport",
            Self::Provisioner => "provisioner",
            Self::Verifier => "verifier",
        }
    }

    /// The plugin that Test Kitchen takes on `platform` where the configuration names none
    /// (config.rb, `kitchen_config`).
    pub(crate) fn default_name(self, platform: &str) -> &'static str {
        match self {
            Self::Driver => "dummy",
            Self::Provisioner => "shell",
            Self::Verifier => "busser",
            Self::Transport if is_windows(platform) => "winrm",
            Self::Transport => "ssh",
        }
    }

    /// Keys of a section that the kitchen itself sets, whatever the configuration says.
    pub(crate) fn kitchen_keys(self) -> &'static [&'static str] {
        match self {
            Self::Driver | Self::Transport => &["kitchen_root", "test_base_path", "log_level"],
            Self::Provisioner => &["kitchen_root", "test_base_path", "debug"],
            Self::Verifier => &["kitchen_root", "test_base_path", "log_level", "debug"],
        }
    }
}

fn is_windows(platform: &str) -> bool {
    platform
        .get(..3)
        .is_some_and(|start| start.eq_ignore_ascii_case("win"))
}

/// What kind of system a platform is: as written, else by its name and its transport (platform.rb).
pub(crate) fn platform_type(platform: &Node) -> Platform {
    let text = |key: &str| platform.get(key)?.as_str().map(str::to_owned);
    let transport = platform.get("transport");
    let winrm = |node: &Node| {
        let name = node.get("name").unwrap_or(node);
        name.as_str() == Some("winrm")
    };
    let windows =
        text("name").is_some_and(|name| is_windows(&name)) || transport.is_some_and(winrm);
    let default = |unix: &str, other: &str| if windows { other } else { unix }.to_owned();
    Platform {
        os: text("os_type").unwrap_or_else(|| default("unix", "windows")),
        shell: text("shell_type").unwrap_or_else(|| default("bourne", "powershell")),
    }
}
