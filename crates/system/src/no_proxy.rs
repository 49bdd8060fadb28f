//! Keeps requests to the members of a cluster away from proxies.
//!
//! The kitchen lists the members in the variable [`HOSTS`]. A proxy can come from many settings,
//! so the list is merged into `no_proxy` only when a command's environment is complete: by
//! [`process::run`](crate::process::run) on the workstation, by the kitchen for each command on a
//! member, and again by a transport that adds variables of its own.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashSet};

use banquet_sdk::{Environment, Exec, Peer, State};

/// The variable with the names and addresses of all members, separated by commas.
pub const HOSTS: &str = "KITCHEN_PEER_HOSTS";

/// The key of the state in which a driver records more names and addresses of a member, separated
/// by commas.
pub const ALIASES: &str = "host_aliases";

/// Longest list in bytes. Windows refuses a variable of 32 KiB, and Linux one of 128 KiB.
const MAX_LENGTH: usize = 32_000;

const PROXIES: [&str; 8] = [
    "http_proxy",
    "HTTP_PROXY",
    "https_proxy",
    "HTTPS_PROXY",
    "ftp_proxy",
    "FTP_PROXY",
    "all_proxy",
    "ALL_PROXY",
];

/// Ports of members are forwarded to these.
const LOOPBACK: [&str; 2] = ["localhost", "127.0.0.1"];

/// The value of [`HOSTS`]. If it gets too long, suite names and addresses are preferred to the
/// other names.
pub fn list_hosts(members: &[(Peer, State)]) -> String {
    let preferred = members
        .iter()
        .flat_map(|(peer, _)| [Some(peer.suite.as_str()), peer.address.as_deref()])
        .flatten();
    let others = members.iter().flat_map(|(peer, state)| {
        let aliases = state.str(ALIASES).unwrap_or_default().split(',');
        let names = peer.names().into_iter();
        names.chain(aliases).chain(state.str("hostname"))
    });
    let is_host = |text: &&str| {
        text.chars()
            .all(|it| it.is_alphanumeric() || "-_.:".contains(it))
    };
    append("", preferred.chain(others).filter(is_host))
}

/// The values of `no_proxy` and `NO_PROXY` for a process that gets the variables `own` on top of
/// the `inherited` ones. Empty if it has no proxy, or if `own` has no [`HOSTS`].
pub fn variables(
    own: impl Fn(&str) -> Option<String>,
    inherited: impl Fn(&str) -> Option<String>,
) -> Vec<(String, String)> {
    let is_set = |name: &&str| {
        let value = own(name).or_else(|| inherited(name));
        value.is_some_and(|it| !it.is_empty())
    };
    let Some(hosts) = PROXIES.iter().any(is_set).then(|| own(HOSTS)).flatten() else {
        return Vec::new();
    };
    let extend = |list: &str| append(list, LOOPBACK.into_iter().chain(hosts.split(',')));
    // An earlier call that did not know the inherited list must not hide it.
    let generated = extend("");
    let list_of_user = |name| {
        let list = own(name).filter(|it| *it != generated);
        list.or_else(|| inherited(name)).filter(|it| !it.is_empty())
    };
    let spellings = [("no_proxy", "NO_PROXY"), ("NO_PROXY", "no_proxy")];
    let variable = |(name, other): (&'static str, &'static str)| {
        let list = list_of_user(name).or_else(|| list_of_user(other));
        (name.to_owned(), extend(&list.unwrap_or_default()))
    };
    spellings.map(variable).into()
}

/// `exec` with [`variables`], for a machine whose processes have the `inherited` variables.
pub fn for_machine<'a>(exec: &'a Exec, inherited: &BTreeMap<String, String>) -> Cow<'a, Exec> {
    let added = variables(
        |name| exec.environment.get(name).map(String::from),
        |name| inherited.get(name).cloned(),
    );
    if added.is_empty() {
        return Cow::Borrowed(exec);
    }
    let mut exec = exec.clone();
    exec.environment.extend(added);
    Cow::Owned(exec)
}

/// `environment` with [`variables`], for a process that inherits the variables of this one.
pub fn for_workstation(environment: &Environment) -> BTreeMap<String, String> {
    let mut all = environment.to_map();
    let own = |name: &str| environment.get(name).map(String::from);
    all.extend(variables(own, |name| std::env::var(name).ok()));
    all
}

/// Adds [`variables`] to a command of the workstation.
pub(crate) fn apply(command: &mut std::process::Command) {
    let own = |name: &str| {
        let (_, value) = command.get_envs().find(|(it, _)| *it == name)?;
        // A removed variable counts as empty.
        Some(value.unwrap_or_default().to_string_lossy().into_owned())
    };
    let added = variables(own, |name| std::env::var(name).ok());
    command.envs(added);
}

/// `list` followed by the hosts that it lacks, as far as they fit into [`MAX_LENGTH`].
fn append<'a>(list: &'a str, hosts: impl Iterator<Item = &'a str>) -> String {
    // Most programs understand the wildcard only if it stands alone.
    if list.trim() == "*" {
        return list.to_owned();
    }
    let mut seen: HashSet<&str> = list.split(',').map(str::trim).collect();
    let mut result = list.trim_end_matches([',', ' ']).to_owned();
    for host in hosts.filter(|it| !it.is_empty() && seen.insert(it)) {
        if result.len() + host.len() >= MAX_LENGTH {
            break;
        }
        if !result.is_empty() {
            result.push(',');
        }
        result.push_str(host);
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    const OURS: &str = "localhost,127.0.0.1,db,10.0.0.2";

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        let owned = |(name, value): &(&str, &str)| ((*name).into(), (*value).into());
        pairs.iter().map(owned).collect()
    }

    fn command(own: &[(&str, &str)]) -> Exec {
        Exec::new("true")
            .var(HOSTS, "db,10.0.0.2")
            .env(&map(own).into())
    }

    fn lists(exec: &Exec, inherited: &[(&str, &str)]) -> [Option<String>; 2] {
        let exec = for_machine(exec, &map(inherited));
        ["no_proxy", "NO_PROXY"].map(|name| exec.environment.get(name).map(String::from))
    }

    fn both(list: &str) -> [Option<String>; 2] {
        [Some(list.into()), Some(list.into())]
    }

    #[test]
    fn every_kind_of_proxy_counts() {
        for name in PROXIES {
            assert_eq!(lists(&command(&[(name, "p")]), &[]), both(OURS));
            assert_eq!(lists(&command(&[]), &[(name, "p")]), both(OURS));
        }
    }

    #[test]
    fn nothing_changes_without_a_proxy_or_a_cluster() {
        let proxy = [("http_proxy", "p")];
        assert_eq!(lists(&command(&[]), &[("no_proxy", "a")]), [None, None]);
        assert_eq!(lists(&command(&[("http_proxy", "")]), &proxy), [None, None]);
        assert_eq!(lists(&Exec::new("true"), &proxy), [None, None]);
    }

    #[test]
    fn the_list_of_the_user_comes_first() {
        let inherited = [("http_proxy", "p"), ("NO_PROXY", ".lan, db,")];
        let merged = ".lan, db,localhost,127.0.0.1,10.0.0.2";
        assert_eq!(lists(&command(&[]), &inherited), both(merged));
        assert_eq!(
            lists(&command(&[("no_proxy", "own")]), &inherited),
            [Some(format!("own,{OURS}")), Some(merged.into())]
        );
        let wildcard = command(&[("http_proxy", "p"), ("no_proxy", "*")]);
        assert_eq!(lists(&wildcard, &[]), both("*"));
    }

    #[test]
    fn a_second_merge_keeps_the_inherited_list() {
        let exec = command(&[("http_proxy", "p")]);
        let first = for_machine(&exec, &BTreeMap::new());
        let expected = both(&format!(".lan,{OURS}"));
        assert_eq!(lists(&first, &[("no_proxy", ".lan")]), expected);
    }

    fn member(number: u32) -> (Peer, State) {
        let peer = Peer {
            suite: format!("web{number}"),
            instance: format!("web{number}-debian-12"),
            address: Some(format!("10.0.{}.{}", number / 256, number % 256)),
            ..Peer::default()
        };
        (peer, State::in_memory())
    }

    #[test]
    fn aliases_and_public_addresses_are_listed() {
        let (peer, mut state) = member(1);
        state.set(ALIASES, "www,fd00::2,not a host");
        state.set("hostname", "192.0.2.7");
        assert_eq!(
            list_hosts(&[(peer, state)]),
            "web1,10.0.0.1,web1-debian-12,www,fd00::2,192.0.2.7"
        );
    }

    #[test]
    fn large_cluster_keeps_suite_names_and_addresses() {
        let hosts = list_hosts(&(0..1500).map(member).collect::<Vec<_>>());
        let exec = command(&[("http_proxy", "p"), ("no_proxy", ".lan"), (HOSTS, &hosts)]);
        let list = lists(&exec, &[])[0].clone().unwrap();
        assert!(hosts.len() <= MAX_LENGTH && list.len() <= MAX_LENGTH);
        assert!(list.starts_with(".lan,localhost,") && list.contains(",web1499,10.0.5.219,"));
    }
}
