//! Builds the shell script that sets the faults, with nft, iptables and tc.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::{Context, Delay, Filter, Links};

/// The variable of the context that has the addresses of each peer, as a JSON list of lists.
const PEER_ADDRESSES: &str = "KITCHEN_PEER_ADDRESSES";

/// The addresses of one peer, which share a rate in bytes a second in each direction.
pub type SharedLimit = (BTreeSet<IpAddr>, u64);

/// Notes in `cx` which addresses belong to the same peer, for [`shared_limits`].
pub fn share_limits(cx: &mut Context, links: &Links, peers: &[Vec<IpAddr>]) {
    if links
        .filters
        .iter()
        .any(|it| matches!(it, Filter::Limit(..)))
    {
        let list = serde_json::json!(peers).to_string();
        cx.environment.insert(PEER_ADDRESSES, list);
    }
}

/// Each [`Filter::Limit`] of `links`, grouped by peer. `cx` is the context of
/// [`Driver::links`](banquet_sdk::Driver::links).
pub fn shared_limits(cx: &Context, links: &Links) -> Vec<SharedLimit> {
    let list = cx.environment.get(PEER_ADDRESSES);
    let peers: Option<Vec<Vec<IpAddr>>> = list.and_then(|it| serde_json::from_str(it).ok());
    group_limits(links, &peers.unwrap_or_default())
}

fn group_limits(links: &Links, peers: &[Vec<IpAddr>]) -> Vec<SharedLimit> {
    let first_of_peer: HashMap<&IpAddr, &IpAddr> = peers
        .iter()
        .flat_map(|peer| peer.iter().map(|address| (address, &peer[0])))
        .collect();
    let mut groups: BTreeMap<(IpAddr, u64), BTreeSet<IpAddr>> = BTreeMap::new();
    for filter in &links.filters {
        if let Filter::Limit(address, rate) = filter {
            let peer = first_of_peer.get(address).copied().unwrap_or(address);
            groups.entry((*peer, *rate)).or_default().insert(*address);
        }
    }
    let groups = groups.into_iter();
    groups.map(|((_, rate), group)| (group, rate)).collect()
}

/// A script for a shell that is root where the links are. Few processes, so that a fault is in
/// force soon: one of nft removes and adds in one step, and says whether there may be rules
/// of iptables.
pub fn script(links: &Links) -> String {
    script_with_limits(links, &group_limits(links, &[]))
}

pub(super) fn script_with_limits(links: &Links, limits: &[SharedLimit]) -> String {
    let rules = rules(links);
    let mut filters: Vec<_> = links.filters.iter().flat_map(filter_rules).collect();
    filters.extend(limit_rules(limits));
    let table = if rules.is_empty() && filters.is_empty() {
        String::new()
    } else {
        limit_chains(limits) + &nft(&rules, &filters)
    };
    let fallback = iptables(&rules);
    let mut script = format!(
        "{FUNCTIONS}if has nft && tables=$(nft -f - 2>&1 <<'END'\n\
         table inet banquet_links {{\n}}\ndelete table inet banquet_links\n{table}list tables\nEND\n\
         ); then set=yes; else said=$tables; tables=filter; has nft && nft delete table inet banquet_links 2>/dev/null || :; fi\n{REMOVE}"
    );
    if !filters.is_empty() {
        script += "[ -n \"$set\" ] || fail \"this fault needs nft: $said\"\n";
    } else if !rules.is_empty() {
        script += &format!(
            "if [ -z \"$set\" ]; then\nhas iptables || fail \"neither nft nor iptables sets rules: $said\"\n{fallback}fi\n"
        );
    }
    let disorder: String = links.filters.iter().filter_map(netem_words).collect();
    // Packets can only overtake others that wait.
    let least = Delay {
        by: Duration::from_millis(if disorder.contains("reorder") { 10 } else { 0 }),
        jitter: Duration::ZERO,
    };
    let delay = links
        .delay
        .or_else(|| (!disorder.is_empty()).then_some(least));
    if let Some(delay) = delay.filter(|_| !links.peers.is_empty()) {
        script +=
            "has tc && has ip || fail 'tc and ip (package iproute2) are needed to delay packets'\n";
        for peer in &links.peers {
            script += &format!(
                "late {peer} {} {}{disorder}\n",
                delay.by.as_micros(),
                delay.jitter.as_micros()
            );
        }
    }
    script
}

fn rules(links: &Links) -> Vec<Rule> {
    let cut = links.cut.iter().map(|peer| (*peer, None));
    let lost = links.peers.iter().filter_map(|peer| {
        let percent = links.drop?;
        Some((*peer, Some((percent * 100.0).round() as u32)))
    });
    cut.chain(lost).collect()
}

/// Whose packets are lost, and how many of 10,000; none: all.
type Rule = (IpAddr, Option<u32>);

/// What the script needs.
const FUNCTIONS: &str = r#"set -e
PATH=$PATH:/usr/sbin:/sbin
set= said=
fail() { echo "$*" >&2; exit 41; }
has() { command -v "$1" >/dev/null 2>&1; }
unfilter() {
    has $1 && $1 -w -S BANQUET-INPUT >/dev/null 2>&1 || return 0
    for hook in INPUT OUTPUT; do
        while $1 -w -D $hook -j BANQUET-$hook 2>/dev/null; do :; done
        $1 -w -F BANQUET-$hook 2>/dev/null || :
        $1 -w -X BANQUET-$hook 2>/dev/null || :
    done
}
late() {
    # A link-local address can be behind any interface. Without a route there is nothing to delay.
    case $1 in
        fe80:*) routes=$(ip -6 -o route show fe80::/64 2>/dev/null || :) ;;
        *) routes=$(ip -o route get "$1" 2>/dev/null || :) ;;
    esac
    for dev in $(echo "$routes" | sed -n 's/.* dev \([^ ]*\).*/\1/p' | sort -u); do
        delay_on_dev "$@"
    done
}
delay_on_dev() {
    more=$(shift 3; echo "$*")
    family=ip protocol=ip
    case $1 in *:*) family=ip6 protocol=ipv6 ;; esac
    if ! tc qdisc show dev "$dev" | grep -q '^qdisc prio ba9:'; then
        said=$(tc qdisc add dev "$dev" root handle ba9: prio bands 4 \
            priomap 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 2>&1 &&
            tc qdisc add dev "$dev" parent ba9:4 handle ba8: netem delay "$2us" "$3us" $more 2>&1) || {
            tc qdisc del dev "$dev" root 2>/dev/null || :
            fail "the kernel $(uname -r) has no netem, or $dev has a queue of its own: $said"
        }
    fi
    tc filter add dev "$dev" parent ba9: protocol $protocol u32 \
        match $family dst "$1" flowid ba9:4
}
"#;

/// Removes what an earlier call added, but for the table of nft.
const REMOVE: &str = r#"for names in /proc/net/ip_tables_names /proc/net/ip6_tables_names; do
    [ -r $names ] || continue
    while read -r name; do tables="$tables $name"; done <$names
done
case $tables in *filter*) unfilter iptables; unfilter ip6tables ;; esac
if has tc; then
    queues=$(tc qdisc show 2>/dev/null || :)
    case $queues in *'qdisc prio ba9:'*)
        for dev in $(echo "$queues" | sed -n 's/^qdisc prio ba9: dev \([^ ]*\) root.*/\1/p'); do
            tc qdisc del dev "$dev" root
        done ;;
    esac
fi
"#;

/// The rules of nft for `filter`, each with its hook.
fn filter_rules(filter: &Filter) -> Vec<(&'static str, String)> {
    let both = |peer, rule: &str| {
        [("input", "saddr"), ("output", "daddr")]
            .map(|(hook, side)| (hook, format!("{} {side} {peer} {rule}", nft_family(peer))))
            .to_vec()
    };
    match *filter {
        Filter::Lose(peer, percent) => vec![(
            "input",
            format!(
                "{} saddr {peer} {}drop",
                nft_family(peer),
                chance((percent * 100.0).round() as u32)
            ),
        )],
        Filter::Reset(peer) => both(peer, "tcp flags & rst == 0 reject with tcp reset"),
        Filter::Dns => vec![
            ("input", "udp sport 53 drop".into()),
            ("output", "udp dport 53 drop".into()),
            ("output", "tcp dport 53 drop".into()),
        ],
        Filter::Limit(..) | Filter::Duplicate(_) | Filter::Reorder(_) | Filter::Corrupt(_) => {
            Vec::new()
        }
    }
}

/// The rules that send all addresses of a peer through the same chain of [`limit_chains`].
fn limit_rules(limits: &[SharedLimit]) -> Vec<(&'static str, String)> {
    let mut rules = Vec::new();
    for (index, (addresses, _)) in limits.iter().enumerate() {
        for address in addresses {
            let family = nft_family(*address);
            for (hook, side) in [("input", "saddr"), ("output", "daddr")] {
                let rule = format!("{family} {side} {address} jump limit_{hook}_{index}");
                rules.push((hook, rule));
            }
        }
    }
    rules
}

fn limit_chains(limits: &[SharedLimit]) -> String {
    let mut text = String::new();
    for (index, (_, rate)) in limits.iter().enumerate() {
        for hook in ["input", "output"] {
            // The kernel hands over up to 64 KiB as one packet.
            text += &format!(
                "table inet banquet_links {{\nchain limit_{hook}_{index} {{\n\
                 limit rate over {rate} bytes/second burst 64 kbytes drop\n}}\n}}\n"
            );
        }
    }
    text
}

fn nft_family(address: IpAddr) -> &'static str {
    if address.is_ipv4() { "ip" } else { "ip6" }
}

/// The condition of nft that holds for `share` of 10,000 packets.
fn chance(share: u32) -> String {
    if share < 10_000 {
        format!("numgen random mod 10000 < {share} ")
    } else {
        String::new()
    }
}

fn netem_words(filter: &Filter) -> Option<String> {
    match filter {
        Filter::Duplicate(percent) => Some(format!(" duplicate {percent}%")),
        Filter::Reorder(percent) => Some(format!(" reorder {percent}%")),
        Filter::Corrupt(percent) => Some(format!(" corrupt {percent}%")),
        _ => None,
    }
}

fn nft(rules: &[Rule], filters: &[(&str, String)]) -> String {
    let chain = |hook: &str, side: &str| {
        let mut text = format!("chain {hook} {{\ntype filter hook {hook} priority -300\n");
        // Like ARP, neighbour discovery passes. Otherwise a fault of one direction would hit
        // both, and a link would stay down for a moment after it is healed.
        text += "icmpv6 type nd-neighbor-solicit accept\nicmpv6 type nd-neighbor-advert accept\n";
        let filters = filters.iter().filter(|it| it.0 == hook).map(|it| &it.1);
        let (by_address, by_port): (Vec<_>, Vec<_>) = filters.partition(|it| it.starts_with("ip"));
        for rule in by_port {
            text += &format!("{rule}\n");
        }
        // An address of a peer can move to this machine, which must still reach itself.
        let interface = if hook == "input" { "iif" } else { "oif" };
        text += &format!("{interface} lo ip {side} != 127.0.0.0/8 accept\n");
        text += &format!("{interface} lo ip6 {side} != ::1 accept\n");
        for (peer, share) in rules {
            let family = nft_family(*peer);
            let share = share.map(chance).unwrap_or_default();
            text += &format!("{family} {side} {peer} {share}drop\n");
        }
        for rule in by_address {
            text += &format!("{rule}\n");
        }
        text + "}\n"
    };
    format!(
        "table inet banquet_links {{\n{}{}}}\n",
        chain("input", "saddr"),
        chain("output", "daddr")
    )
}

fn iptables(rules: &[Rule]) -> String {
    let mut text = String::new();
    for (tool, v4) in [("iptables", true), ("ip6tables", false)] {
        let mut rules = rules
            .iter()
            .filter(|(peer, _)| peer.is_ipv4() == v4)
            .peekable();
        if rules.peek().is_none() {
            continue;
        }
        if !v4 {
            // A kernel without IPv6 has no tables for it.
            text += "if [ -e /proc/net/if_inet6 ]; then\n";
        }
        // The same exceptions as with nft.
        let loopback = if v4 { "127.0.0.0/8" } else { "::1" };
        for (hook, interface, side) in [("INPUT", "-i", "-s"), ("OUTPUT", "-o", "-d")] {
            let append = format!("{tool} -w -A BANQUET-{hook}");
            text += &format!("{tool} -w -N BANQUET-{hook}\n");
            text += &format!("{append} {interface} lo ! {side} {loopback} -j RETURN\n");
            if !v4 {
                for kind in ["neighbour-solicitation", "neighbour-advertisement"] {
                    text += &format!("{append} -p ipv6-icmp --icmpv6-type {kind} -j RETURN\n");
                }
            }
        }
        for (peer, share) in rules {
            let share = match share {
                Some(share) => format!(
                    " -m statistic --mode random --probability {:.4}",
                    f64::from(*share) / 10_000.0
                ),
                None => String::new(),
            };
            for (hook, side) in [("INPUT", "-s"), ("OUTPUT", "-d")] {
                text += &format!("{tool} -w -A BANQUET-{hook} {side} {peer}{share} -j DROP\n");
            }
        }
        for hook in ["INPUT", "OUTPUT"] {
            text += &format!("{tool} -w -I {hook} -j BANQUET-{hook}\n");
        }
        if !v4 {
            text += "fi\n";
        }
    }
    text
}

#[cfg(test)]
mod tests {

    use super::*;

    fn links() -> Links {
        Links {
            cut: vec![[10, 0, 0, 2].into(), "fd00::2".parse().unwrap()],
            peers: vec![[10, 0, 0, 3].into()],
            delay: Some(Delay {
                by: Duration::from_millis(100),
                jitter: Duration::from_millis(5),
            }),
            drop: Some(12.5),
            filters: Vec::new(),
        }
    }

    #[test]
    fn whole_links_have_no_rules() {
        assert!(Links::default().is_empty());
        assert!(!script(&Links::default()).contains("drop"));
        let alone = Links {
            drop: Some(5.0),
            ..Links::default()
        };
        assert!(alone.is_empty(), "a fault that concerns nobody");
        assert!(!links().is_empty());
    }

    #[test]
    fn rules_are_for_both_directions_and_both_families() {
        let rules = rules(&links());
        let text = nft(&rules, &[]);
        for line in [
            "ip saddr 10.0.0.2 drop",
            "ip daddr 10.0.0.2 drop",
            "ip6 saddr fd00::2 drop",
            "ip saddr 10.0.0.3 numgen random mod 10000 < 1250 drop",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
        let text = iptables(&rules);
        for line in [
            "\niptables -w -A BANQUET-INPUT -s 10.0.0.2 -j DROP\n",
            "\nip6tables -w -A BANQUET-OUTPUT -d fd00::2 -j DROP\n",
            "-d 10.0.0.3 -m statistic --mode random --probability 0.1250 -j DROP\n",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
        assert!(script(&links()).ends_with("late 10.0.0.3 100000 5000\n"));
    }

    /// The stand-in for `ip`: two interfaces, and no route to 10.9.0.0/16.
    #[cfg(unix)]
    const ROUTES: &str = "case $* in
        *fe80::/64) echo 'fe80::/64 dev eth7 metric 256'; echo 'fe80::/64 dev eth8 metric 256' ;;
        *fd00:*) echo 'fd00::3 from :: dev eth8 src fd00::2' ;;
        *10.9.*) echo 'Network is unreachable' >&2; exit 2 ;;
        *) echo '10.0.0.3 dev eth7 src 10.0.0.2' ;;
    esac";

    #[cfg(unix)]
    #[test]
    fn delay_follows_each_address_to_its_interfaces_and_skips_one_without_a_route() {
        let peers = ["10.9.0.3", "10.0.0.3", "fd00::3", "fe80::3"];
        let links = Links {
            peers: peers.map(|it| it.parse().unwrap()).into(),
            ..late()
        };
        let (log, ended) = with_stand_ins(&script(&links), ":");
        assert!(ended.status.success(), "{ended:?}");
        let filters = log.lines().filter(|it| it.starts_with("tc filter"));
        let filters = filters.map(|it| it.split(' ').collect::<Vec<_>>());
        let filters: Vec<_> = filters.map(|it| [it[4], it[8], it[13]].join(" ")).collect();
        let expected = [
            "eth7 ip 10.0.0.3",
            "eth8 ipv6 fd00::3",
            "eth7 ipv6 fe80::3",
            "eth8 ipv6 fe80::3",
        ];
        assert_eq!(filters, expected);
    }

    #[test]
    fn addresses_of_one_peer_share_a_limit() {
        let [a4, a6, b] = ["10.0.0.2", "fd00::2", "10.0.0.3"].map(|it| it.parse().unwrap());
        let links = Links {
            filters: [a4, a6, b].map(|it| Filter::Limit(it, 1000)).into(),
            ..Links::default()
        };
        let text = script_with_limits(&links, &group_limits(&links, &[vec![a4, a6], vec![b]]));
        for line in [
            "ip saddr 10.0.0.2 jump limit_input_0\n",
            "ip6 saddr fd00::2 jump limit_input_0\n",
            "ip daddr 10.0.0.3 jump limit_output_1\n",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
        assert_eq!(text.matches("limit rate over 1000 ").count(), 4);
    }

    /// Runs a script beside programs that only write down how they were called: stand-ins, for a
    /// kernel may have no netem. Gives what they wrote, and how the script ended.
    #[cfg(unix)]
    fn with_stand_ins(script: &str, tc: &str) -> (String, std::process::Output) {
        use std::os::unix::fs::PermissionsExt;
        let directory = tempfile::tempdir().unwrap();
        let log = directory.path().join("log");
        let programs = [
            ("ip", ROUTES),
            ("tc", tc),
            ("nft", ":"),
            ("iptables", "exit 1"),
            ("ip6tables", "exit 1"),
        ];
        for (name, does) in programs {
            let path = directory.path().join(name);
            let text = format!(
                "#!/bin/sh\necho \"{name} $*\" >> {}\n{does}\n",
                log.display()
            );
            std::fs::write(&path, text).unwrap();
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        let path = std::env::var("PATH").unwrap_or_default();
        let ended = std::process::Command::new("sh")
            .args(["-c", script])
            .env("PATH", format!("{}:{path}", directory.path().display()))
            .output()
            .unwrap();
        (std::fs::read_to_string(log).unwrap(), ended)
    }

    #[cfg(unix)]
    fn late() -> Links {
        Links {
            cut: Vec::new(),
            drop: None,
            ..links()
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_delay_is_a_queue_of_our_own_for_the_peers_alone() {
        let (log, ended) = with_stand_ins(&script(&late()), ":");
        assert!(ended.status.success(), "{ended:?}");
        let lines: Vec<&str> = log.lines().filter(|it| it.starts_with("tc ")).collect();
        assert_eq!(
            lines,
            [
                "tc qdisc show",
                "tc qdisc show dev eth7",
                "tc qdisc add dev eth7 root handle ba9: prio bands 4 priomap 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0",
                "tc qdisc add dev eth7 parent ba9:4 handle ba8: netem delay 100000us 5000us",
                "tc filter add dev eth7 parent ba9: protocol ip u32 match ip dst 10.0.0.3 flowid ba9:4",
            ]
        );
    }

    #[cfg(unix)]
    #[test]
    fn healing_removes_our_queue_and_no_other() {
        let shows = "if [ \"$*\" = 'qdisc show' ]; then echo 'qdisc prio ba9: dev eth7 root refcnt 2'; echo 'qdisc fq 8001: dev eth8 root'; fi";
        let (log, ended) = with_stand_ins(&script(&Links::default()), shows);
        assert!(ended.status.success(), "{ended:?}");
        let removed: Vec<&str> = log
            .lines()
            .filter(|it| it.starts_with("tc qdisc del"))
            .collect();
        assert_eq!(removed, ["tc qdisc del dev eth7 root"]);
    }

    #[cfg(unix)]
    #[test]
    fn netem_gets_duplicates_and_disorder_beside_the_delay() {
        let filters = vec![
            Filter::Duplicate(5.0),
            Filter::Reorder(25.0),
            Filter::Corrupt(0.5),
        ];
        let (log, _) = with_stand_ins(
            &script(&Links {
                filters,
                delay: None,
                ..late()
            }),
            ":",
        );
        assert!(
            format!("{log:?}")
                .contains("netem delay 10000us 0us duplicate 5% reorder 25% corrupt 0.5%"),
            "{log:?}"
        );
    }

    #[cfg(unix)]
    #[test]
    fn a_kernel_without_netem_is_reported_and_nothing_is_left() {
        let fails =
            "case $* in *netem*) echo 'Specified qdisc kind is unknown.' >&2; exit 2 ;; esac";
        let (log, ended) = with_stand_ins(&script(&late()), fails);
        assert_eq!(ended.status.code(), Some(41));
        let said = String::from_utf8_lossy(&ended.stderr).into_owned();
        assert!(
            said.contains("has no netem") && said.contains("kind is unknown"),
            "{said}"
        );
        assert!(log.ends_with("tc qdisc del dev eth7 root\n"), "{log}");
    }
}
