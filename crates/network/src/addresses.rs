//! The addresses of a machine, as its own kernel lists them.

use std::collections::HashSet;
use std::net::{IpAddr, Ipv6Addr};

use banquet_sdk::{Connection, Error, Exec, ExitStatus, Result, Shell, Stdin};
use banquet_system::process::{self, Collect};

/// The key of the state in which a driver can list addresses that lead to the machine, such as a
/// floating one. Unlike `Network::addresses`, it also works for a driver in another process.
pub const STATE_KEY: &str = "addresses";

/// The files below `/proc` or `/proc/PID` that list the addresses of a network namespace.
pub const KERNEL_FILES: [&str; 2] = ["net/fib_trie", "net/if_inet6"];

/// Needs no privileges. A kernel without IPv6 has no `if_inet6`.
const POSIX_SCRIPT: &str = r#"set -e
PATH=$PATH:/usr/sbin:/sbin
if [ -r /proc/net/fib_trie ]; then
    cat /proc/net/fib_trie
    [ ! -e /proc/net/if_inet6 ] || cat /proc/net/if_inet6
else
    ip address 2>/dev/null || ifconfig -a
fi
echo "client $SSH_CLIENT"
"#;

const POWERSHELL_SCRIPT: &str = r#"$ErrorActionPreference = 'Stop'
foreach ($interface in [Net.NetworkInformation.NetworkInterface]::GetAllNetworkInterfaces()) {
    foreach ($unicast in $interface.GetIPProperties().UnicastAddresses) { "inet $($unicast.Address)" }
}
"client $env:SSH_CLIENT"
"#;

/// A machine's answer to the question for its addresses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// All addresses of its interfaces, including loopback.
    pub addresses: Vec<IpAddr>,
    /// The address from which it sees the kitchen's SSH connection.
    pub client: Option<IpAddr>,
}

/// The local addresses in `text`, including loopback, each once. `text` is the content of any of the
/// [`KERNEL_FILES`] in any order, or the output of `ip address` or `ifconfig`.
pub fn parse(text: &str) -> Vec<IpAddr> {
    let mut addresses = Vec::new();
    // In `fib_trie`, the routes of an address follow it on lines of their own.
    let mut leaf = None;
    for line in text.lines() {
        let words: Vec<&str> = line.split_whitespace().collect();
        match words[..] {
            ["|--", address] => leaf = address.parse::<IpAddr>().ok(),
            ["/32", "host", "LOCAL", ..] => addresses.extend(leaf),
            ["inet" | "inet6", "addr:", address, ..] | ["inet" | "inet6", address, ..] => {
                addresses.extend(parse_address(address.trim_start_matches("addr:")));
            }
            [hex, _index, _prefix, _scope, _flags, _interface] if hex.len() == 32 => {
                let bits = u128::from_str_radix(hex, 16).ok();
                addresses.extend(bits.map(|bits| IpAddr::from(Ipv6Addr::from(bits))));
            }
            _ => {}
        }
    }
    let mut seen = HashSet::new();
    addresses.retain(|address| seen.insert(*address));
    addresses
}

/// Reads an address that may have a prefix length (`/24`) or a zone (`%eth0`).
pub fn parse_address(text: &str) -> Option<IpAddr> {
    let address: IpAddr = text.split(['/', '%']).next()?.parse().ok()?;
    Some(address.to_canonical())
}

/// Lists the addresses of the network that `prefix` leads into, with the workstation's tools.
pub async fn list_behind(prefix: &[String]) -> Result<Vec<IpAddr>> {
    let (output, script) = (Collect::default(), Stdin::bytes(POSIX_SCRIPT));
    let status = process::run(process::shell(prefix, "exec sh -s"), &script, &output).await?;
    Ok(parse(&standard_output(status, output)?))
}

/// Asks the machine behind `connection`. None if the transport only pretends to run commands.
pub async fn list_on(connection: &dyn Connection, shell: Shell) -> Result<Option<Listing>> {
    let exec = match shell {
        // On a terminal the shell would be interactive.
        Shell::Posix => Exec::new("cat | sh -s").stdin(POSIX_SCRIPT),
        Shell::PowerShell => Exec::new(POWERSHELL_SCRIPT),
    };
    let output = Collect::default();
    let status = connection.exec(&exec, &output).await?;
    Ok(parse_listing(&standard_output(status, output)?))
}

fn parse_listing(text: &str) -> Option<Listing> {
    let client = text
        .lines()
        .rev()
        .find_map(|it| it.strip_prefix("client"))?;
    Some(Listing {
        addresses: parse(text),
        client: client.split_whitespace().next().and_then(parse_address),
    })
}

fn standard_output(status: ExitStatus, output: Collect) -> Result<String> {
    let (out, err) = output.into_parts();
    if status.success() {
        return Ok(out);
    }
    let message = format!("the command exited with {}: {}", status.0, err.trim());
    Err(Error::machine(message).hint("This needs /proc/net, `ip` or `ifconfig` on the machine."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Vec<String> {
        parse(text).iter().map(IpAddr::to_string).collect()
    }

    #[test]
    fn kernel_files_give_local_addresses_but_no_routes_or_broadcasts() {
        let table = "  +-- 0.0.0.0/0 3 0 4
     |-- 0.0.0.0
        /0 universe UNICAST
           |-- 127.0.0.0
              /8 host LOCAL
           |-- 127.0.0.1
              /32 host LOCAL
           |-- 10.1.0.7
              /32 link UNICAST
              /32 host LOCAL
           |-- 10.1.0.9
              /32 universe UNICAST
        |-- 10.1.0.255
           /32 link BROADCAST
";
        let inet6 = "fe800000000000000042acfffe110002 04 40 20 80     eth0
fd000000000000000000000000000002 04 40 00 82     eth0
";
        assert_eq!(
            parsed(&format!("Main:\n{table}Local:\n{table}{inet6}")),
            ["127.0.0.1", "10.1.0.7", "fe80::42:acff:fe11:2", "fd00::2"]
        );
    }

    #[test]
    fn output_of_ip_and_ifconfig_is_understood() {
        let text = "    inet 10.0.0.2/24 brd 10.0.0.255 scope global eth0
\tinet6 fe80::1%em0 prefixlen 64 scopeid 0x1
          inet addr:10.0.0.3  Bcast:10.0.0.255
          inet6 addr: fd00::3/64 Scope:Global
inet nonsense
";
        assert_eq!(parsed(text), ["10.0.0.2", "fe80::1", "10.0.0.3", "fd00::3"]);
    }

    #[test]
    fn listing_has_the_ssh_client_and_is_absent_without_output() {
        let client = |text| parse_listing(text).map(|it| it.client);
        let expected = IpAddr::from([10, 0, 2, 2]);
        assert_eq!(
            client("client ::ffff:10.0.2.2 5 22\n"),
            Some(Some(expected))
        );
        assert_eq!(client("client \n"), Some(None));
        assert_eq!(client(""), None);
    }
}
