//! Transport `winrm`: PowerShell over Windows Remote Management.
//!
//! From the bottom: `ntlm` proves who the user is and seals messages, a `channel` is one such
//! connection, the `service` exchanges each `envelope` over a channel, and a `shell` runs processes.

mod channel;
mod config;
mod connection;
mod envelope;
mod login;
mod ntlm;
mod relay;
mod service;
mod shell;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Finding, LocalPath, LoginCommand, PluginInfo, Result, State, Target,
    Transport, WeakSetting,
};
use banquet_sdk_tools::settings::weaker;

use config::Config;
use connection::WinrmConnection;

/// Reaches Windows machines.
#[derive(Clone, Copy, Debug, Default)]
pub struct Winrm;

const WEAKER: [WeakSetting; 2] = [
    WeakSetting {
        at: "/winrm_transport",
        when: |value| value.as_str().is_some_and(|it| it.ends_with("plaintext")),
        means: "without https, anybody on the network can read the password",
        instead: "Leave it out: `negotiate` encrypts.",
    },
    WeakSetting {
        at: "/no_ssl_peer_verification",
        when: weaker::is_on,
        means: "any certificate is accepted",
        instead: "Write `false`, and name the authority in `ca_trust_path`.",
    },
];

#[async_trait]
impl Transport for Winrm {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>("winrm", "reaches Windows machines by WinRM")
            .weaker(&WEAKER)
            .private_keys(&["/client_key"])
            .paths(["/client_cert", "/client_key", "/ca_trust_path"].map(LocalPath::file))
    }

    fn check(&self, cx: &Context) -> Result<()> {
        Config::of(cx, &State::in_memory()).map(drop)
    }

    async fn connect(&self, cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        Ok(Box::new(
            WinrmConnection::ready(cx, Config::of(cx, state)?).await?,
        ))
    }

    fn target(&self, cx: &Context, state: &State) -> Result<Target> {
        Ok(Target::Winrm(Box::new(Config::of(cx, state)?.target()?)))
    }

    async fn login(&self, cx: &Context, state: &State) -> Result<LoginCommand> {
        login::command(cx, &Config::of(cx, state)?).map(LoginCommand)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        // Tests do not need it, so its lack is no finding.
        if let Err(error) = login::client() {
            cx.note(format!("only for `kitchen login`: {error}")).await;
        }
        Ok(Vec::from_iter(self.check(cx).err().map(Finding::from)))
    }
}
