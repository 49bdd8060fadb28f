//! The files in which a member finds its peers: the list in JSON, and a block of the hosts file.

use std::net::IpAddr;
use std::sync::OnceLock;

use banquet_sdk::{Connection, Context, Driver, Error, Exec, Peers, Shell, State};
use banquet_sdk_tools::shell::{Commands, peer_files, powershell};
use banquet_system::process::Collect;
use serde_json::json;

/// Runs what it reads as root. A transport that knows the password of sudo gives it an askpass.
/// Behind `cat` the shell is not interactive where the transport gives it a terminal.
const AS_ROOT: &str = "cat | { [ \"$(id -u)\" = 0 ] && exec sh -s; [ -z \"$SUDO_ASKPASS\" ] || exec sudo sh -s; exec sudo -n sh -s; }";

/// Writes the files on members. A command is as long as the cluster, so each kind is made once.
pub(crate) struct PeerFiles {
    list: String,
    entries: String,
    commands: [[OnceLock<Exec>; 2]; 2],
}

impl PeerFiles {
    pub fn new(peers: &Peers) -> Self {
        Self {
            list: list(peers),
            entries: entries(peers),
            commands: Default::default(),
        }
    }

    fn entries(&self, hosts: bool) -> Option<&str> {
        hosts.then_some(&self.entries)
    }

    /// Lets the driver write the files. Returns false if it leaves that to [`write`](Self::write).
    pub async fn offer_to(
        &self,
        driver: &dyn Driver,
        cx: &Context,
        state: &State,
    ) -> banquet_sdk::Result<bool> {
        let entries = self.entries(!driver.capabilities().names_resolve);
        driver.write_peers(cx, state, &self.list, entries).await
    }

    /// Writes the list, and with `hosts` the hosts file too.
    pub async fn write(
        &self,
        connection: &dyn Connection,
        shell: Shell,
        hosts: bool,
    ) -> banquet_sdk::Result<()> {
        let exec = self.commands[shell as usize][usize::from(hosts)].get_or_init(|| match shell {
            Shell::Posix => {
                Exec::new(AS_ROOT).stdin(peer_files::script(&self.list, self.entries(hosts)))
            }
            Shell::PowerShell => {
                let (list, entries) = (&self.list, self.entries(hosts));
                let parameters =
                    json!({"file": shell.peers_file(), "list": list, "entries": entries});
                Exec::new(powershell::script(
                    include_str!("peer_files.ps1"),
                    &parameters,
                ))
            }
        });
        let said = Collect::default();
        let status = connection.exec(exec, &said).await?;
        status
            .into_result("write the list of peers on the member")
            .map_err(|error: Error| match shell {
                Shell::Posix => error.hint(NEEDS_ROOT),
                Shell::PowerShell => error.hint(said.into_parts().1.trim()),
            })
    }
}

const NEEDS_ROOT: &str = "Files below /etc are written as root: the transport's user needs `sudo`, without a password or with `sudo_password` of transport ssh.";

/// Whether `name` can stand in a hosts file. What a machine calls itself is untrusted.
pub(crate) fn is_host_name(name: &str) -> bool {
    let allowed = |c: char| c.is_alphanumeric() || "-_.:".contains(c);
    (1..=253).contains(&name.len()) && !name.starts_with('-') && name.chars().all(allowed)
}

/// The peers as JSON.
fn list(peers: &Peers) -> String {
    // Strings only: there is nothing that JSON could refuse.
    serde_json::to_string(peers).unwrap_or_default()
}

/// Lines of a hosts file, which takes no name in place of an address.
fn entries(peers: &Peers) -> String {
    peers
        .0
        .iter()
        .filter_map(|peer| {
            let address: IpAddr = peer.address.as_deref()?.parse().ok()?;
            let mut names = peer.names();
            names.retain(|name| is_host_name(name));
            (!names.is_empty()).then(|| format!("{address} {}\n", names.join(" ")))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Peer;

    use super::*;

    fn script(peers: &Peers, hosts: bool) -> String {
        let files = PeerFiles::new(peers);
        peer_files::script(&files.list, files.entries(hosts))
    }

    #[test]
    fn the_hosts_block_is_marked_and_names_every_peer() {
        let peers = Peers(vec![Peer {
            suite: "db".into(),
            instance: "db-host".into(),
            address: Some("10.0.0.2".into()),
            ..Peer::default()
        }]);
        let with = script(&peers, true);
        assert!(
            with.contains("# BEGIN kitchen\n10.0.0.2 db db-host\n# END kitchen\n"),
            "{with}"
        );
        assert!(!script(&peers, false).contains("/etc/hosts"));
    }

    #[test]
    fn a_member_cannot_put_commands_into_the_script_of_its_peers() {
        for evil in ["$(reboot)", "`reboot`", "x\nKITCHEN_END\nreboot"] {
            let peer = |address: &str| Peer {
                suite: "db".into(),
                address: Some(address.into()),
                hostname: Some(evil.into()),
                ..Peer::default()
            };
            let script = script(
                &Peers(vec![peer("10.0.0.2"), peer(evil), peer("lab.test")]),
                true,
            );
            assert!(
                script.ends_with("# BEGIN kitchen\n10.0.0.2 db\n# END kitchen\nKITCHEN_END\n"),
                "{script}"
            );
        }
    }
}
