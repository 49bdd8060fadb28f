//! The files in which a member finds its peers: the list in JSON, and a block of the hosts file.

use std::net::IpAddr;
use std::sync::OnceLock;

use banquet_sdk::{Connection, Error, Exec, Peers, Shell};
use banquet_sdk_tools::powershell;
use banquet_sdk_tools::process::Collect;
use banquet_sdk_tools::shell::Commands;
use serde_json::json;

/// Runs what it reads as root. A transport that knows the password of sudo gives it an askpass.
/// Behind `cat` the shell is not interactive where the transport gives it a terminal.
const AS_ROOT: &str = "cat | { [ \"$(id -u)\" = 0 ] && exec sh -s; [ -z \"$SUDO_ASKPASS\" ] || exec sudo sh -s; exec sudo -n sh -s; }";

/// Writes the files on members. A command is as long as the cluster, so each kind is made once.
pub(super) struct PeerFiles<'a> {
    peers: &'a Peers,
    commands: [[OnceLock<Exec>; 2]; 2],
}

impl<'a> PeerFiles<'a> {
    pub fn new(peers: &'a Peers) -> Self {
        Self {
            peers,
            commands: Default::default(),
        }
    }

    /// Writes the list, and with `hosts` the hosts file too.
    pub async fn write(
        &self,
        connection: &dyn Connection,
        shell: Shell,
        hosts: bool,
    ) -> banquet_sdk::Result<()> {
        let exec = self.commands[shell as usize][usize::from(hosts)].get_or_init(|| match shell {
            Shell::Posix => Exec::new(AS_ROOT).stdin(script(self.peers, hosts)),
            Shell::PowerShell => {
                let (list, entries) = (list(self.peers), hosts.then(|| entries(self.peers)));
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
pub(super) fn is_host_name(name: &str) -> bool {
    let allowed = |c: char| c.is_alphanumeric() || "-_.:".contains(c);
    (1..=253).contains(&name.len()) && !name.starts_with('-') && name.chars().all(allowed)
}

/// Writes the list of peers and, where names do not resolve, a block of the hosts file. A second
/// time changes nothing. The hosts file keeps its inode: it may be mounted.
fn script(peers: &Peers, hosts: bool) -> String {
    let (list, file) = (list(peers), Shell::Posix.peers_file());
    let mut script = format!(
        "set -e\nmkdir -p \"$(dirname {file})\"\ncat > {file} <<'KITCHEN_END'\n{list}\nKITCHEN_END\n"
    );
    if hosts {
        let entries = entries(peers);
        script += &format!(
            "test ! -e /etc/hosts || test -f /etc/hosts || {{ echo '/etc/hosts is no regular file' >&2; exit 1; }}\n\
             rest=$(sed '/^# BEGIN kitchen$/,/^# END kitchen$/d' /etc/hosts)\n\
             cat > /etc/hosts <<KITCHEN_END\n$rest\n# BEGIN kitchen\n{entries}# END kitchen\nKITCHEN_END\n"
        );
    }
    script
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
            Some(format!("{address} {}\n", names.join(" ")))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Peer;

    use super::*;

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
