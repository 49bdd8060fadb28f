//! Windows machines, on a stand-in with a real PowerShell 7. No test here has seen Windows itself.
#![cfg(all(
    target_os = "linux",
    feature = "winrm",
    feature = "proxy",
    feature = "ssh"
))]

mod beside_linux;
mod plugins;
mod steps;
mod transport;
mod workstation;

use banquet_test_kit::stand_ins::windows::StandIn;

use crate::support::Project;

/// The instance `a-windows` on `machine`. `more` is merged over its configuration.
fn on(machine: &StandIn, more: &str) -> Project {
    let config = format!(
        "driver: {{name: proxy, host: 127.0.0.1}}\ntransport: {}\nplatforms: [{{name: windows}}]\nsuites: [{{name: a}}]\n",
        machine.settings()
    );
    Project::new()
        .file("kitchen.yml", &config)
        .file("kitchen.local.yml", more)
        .env("no_proxy", "127.0.0.1")
}

/// Converges `command` with more keys of the transport.
fn running(machine: &StandIn, keys: &str, command: &str) -> Project {
    on(
        machine,
        &format!("transport: {{{keys}}}\nprovisioner: {{name: shell, command: {command:?}}}"),
    )
}
