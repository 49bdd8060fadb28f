//! The kinds of plugins, and what decides their defaults.

use banquet_sdk::Platform;
pub use banquet_sdk::PluginKind as Kind;

use crate::config::Node;

/// The plugin that Test Kitchen takes on `platform` where the configuration names none
/// (config.rb, `kitchen_config`).
pub(crate) fn default_plugin(kind: Kind, platform: &str) -> &'static str {
    match kind {
        Kind::Driver => "dummy",
        Kind::Provisioner => "shell",
        Kind::Verifier => "busser",
        Kind::Transport if is_windows(platform) => "winrm",
        Kind::Transport => "ssh",
    }
}

/// Keys of a section that the kitchen itself sets, whatever the configuration says.
pub(crate) fn kitchen_keys(kind: Kind) -> &'static [&'static str] {
    match kind {
        Kind::Driver | Kind::Transport => &["kitchen_root", "test_base_path", "log_level"],
        Kind::Provisioner => &["kitchen_root", "test_base_path", "debug"],
        Kind::Verifier => &["kitchen_root", "test_base_path", "log_level", "debug"],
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
