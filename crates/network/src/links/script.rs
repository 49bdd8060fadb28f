//! Builds the shell script that sets the faults, with nft, iptables and tc.

use std::time::Duration;

use banquet_sdk::{ExitStatus, Links};

use super::limits::group_limits;
use super::rules::{QUEUE_PACKETS, Queue, Rule, derive_rules, find_queue};
use super::{iptables, nft};

/// How long the script waits for delayed packets before it removes their queue. The machine may outlive
/// the test, so the queue cannot stay.
pub const DRAIN_LIMIT: Duration = Duration::from_secs(30);

/// How the script ends if it has started, and then fails.
pub(super) const REFUSED: ExitStatus = ExitStatus(41);

/// A script for a shell that is root where the links are. Few processes, so that a fault is in
/// force soon: one of nft removes and adds in one step, and says whether there may be rules
/// of iptables.
pub fn script(links: &Links) -> String {
    render_script(&derive_rules(links, &group_limits(links, &[]), &[]))
}

pub(super) fn render_script(rules: &[Rule]) -> String {
    let table = nft::render_table(rules);
    let mut script = format!(
        "{FUNCTIONS}if has nft && tables=$(nft -f - 2>&1 <<'END'\n\
         table inet banquet_links {{\n}}\ndelete table inet banquet_links\n{table}list tables\nEND\n\
         ); then set=yes; else said=$tables; tables=filter; has nft && nft delete table inet banquet_links 2>/dev/null || :; fi\n{REMOVE}"
    );
    if !table.is_empty() {
        script += &match iptables::render_commands(rules) {
            Some(fallback) => format!(
                "if [ -z \"$set\" ]; then\nhas iptables || fail \"neither nft nor iptables sets rules: $said\"\n{fallback}fi\n"
            ),
            None => "[ -n \"$set\" ] || fail \"this fault needs nft: $said\"\n".into(),
        };
    }
    if let Some(queue) = find_queue(rules) {
        script += &render_queue(&queue);
    }
    format!("{script}remove_unused_queues {}\n", DRAIN_LIMIT.as_secs())
}

fn render_queue(queue: &Queue<'_>) -> String {
    let disturbance = queue.disturbance;
    let delay = disturbance.delay;
    let mut options = format!("{} {}", delay.by.as_micros(), delay.jitter.as_micros());
    for (name, percent) in [
        ("duplicate", disturbance.duplicate),
        ("reorder", disturbance.reorder),
        ("corrupt", disturbance.corrupt),
    ] {
        // A changed queue would keep a percentage that is left out.
        options += &format!(" {name} {percent}%");
    }
    options += &format!(" limit {QUEUE_PACKETS}");
    let exempt_types: Vec<_> = queue.exempt_types.iter().map(u8::to_string).collect();
    let mut text = format!("exempt_types='{}'\n", exempt_types.join(" "));
    text += "has tc && has ip || fail 'tc and ip (package iproute2) are needed to delay packets'\n";
    for address in queue.destinations {
        text += &format!("late {address} {options}\n");
    }
    text
}

/// What the script needs.
const FUNCTIONS: &str = r#"set -e
trap '[ $? = 0 ] || exit 41' EXIT
PATH=$PATH:/usr/sbin:/sbin
set= said= old_devs= used_devs=
fail() { echo "$*" >&2; exit 41; }
has() { command -v "$1" >/dev/null 2>&1; }
is_among() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }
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
    if ! is_among "$dev" "$used_devs"; then
        used_devs="$used_devs $dev"
        said=$({ is_among "$dev" "$old_devs" || tc qdisc add dev "$dev" root handle ba9: prio bands 4 \
            priomap 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 2>&1; } &&
            tc qdisc replace dev "$dev" parent ba9:4 handle ba8: netem delay "$2us" "$3us" $more 2>&1) || {
            tc qdisc del dev "$dev" root handle ba9: 2>/dev/null || :
            fail "the kernel $(uname -r) has no netem, or $dev has its own root qdisc: $said"
        }
        for kind in $exempt_types; do
            tc filter add dev "$dev" parent ba9: protocol ipv6 pref 1 u32 \
                match ip6 protocol 58 0xff match u8 "$kind" 0xff at 40 flowid ba9:1
        done
    fi
    tc filter add dev "$dev" parent ba9: protocol $protocol u32 \
        match $family dst "$1" flowid ba9:4
}
has_backlog() {
    tc -s qdisc show dev "$1" | sed -n '/^qdisc netem ba8:/,/backlog/p' | grep -q 'backlog [^ ]* [1-9]'
}
remove_unused_queues() {
    tenths=$(($1 * 10))
    for dev in $old_devs; do
        ! is_among "$dev" "$used_devs" || continue
        while [ $tenths -gt 0 ] && has_backlog "$dev"; do
            if sleep 0.2 2>/dev/null; then tenths=$((tenths - 2)); else sleep 1; tenths=$((tenths - 10)); fi
        done
        tc qdisc del dev "$dev" root
    done
}
"#;

/// Removes what an earlier call added, but for the table of nft. The queues only lose their filters,
/// because the removal of a queue discards its packets.
const REMOVE: &str = r#"for names in /proc/net/ip_tables_names /proc/net/ip6_tables_names; do
    [ -r $names ] || continue
    while read -r name; do tables="$tables $name"; done <$names
done
case $tables in *filter*) unfilter iptables; unfilter ip6tables ;; esac
if has tc; then
    queues=$(tc qdisc show 2>/dev/null || :)
    case $queues in *'qdisc prio ba9:'*)
        for dev in $(echo "$queues" | sed -n 's/^qdisc prio ba9: dev \([^ ]*\) root.*/\1/p'); do
            old_devs="$old_devs $dev"
            for pref in $(tc filter show dev "$dev" parent ba9: | sed -n 's/.* pref \([0-9]*\) .*/\1/p' | sort -u); do
                tc filter del dev "$dev" parent ba9: pref "$pref"
            done
        done ;;
    esac
fi
"#;

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use banquet_sdk::{Delay, Filter};

    use super::*;

    /// The stand-in for `ip`: two interfaces, and no route to 10.9.0.0/16.
    const ROUTES: &str = "case $* in
        *fe80::/64) echo 'fe80::/64 dev eth7 metric 256'; echo 'fe80::/64 dev eth8 metric 256' ;;
        *fd00:*) echo 'fd00::3 from :: dev eth8 src fd00::2' ;;
        *10.9.*) echo 'Network is unreachable' >&2; exit 2 ;;
        *) echo '10.0.0.3 dev eth7 src 10.0.0.2' ;;
    esac";

    #[test]
    fn delay_follows_each_address_to_its_interfaces_and_skips_one_without_a_route() {
        let peers = ["10.9.0.3", "10.0.0.3", "fd00::3", "fe80::3"];
        let links = Links {
            peers: peers.map(|it| it.parse().unwrap()).into(),
            ..late()
        };
        let (log, ended) = with_stand_ins(&script(&links), ":");
        assert!(ended.status.success(), "{ended:?}");
        let filters = log.lines().filter(|it| it.ends_with("flowid ba9:4"));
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
    fn faults_that_iptables_cannot_set_are_refused_without_nft() {
        let peer = [10, 0, 0, 3].into();
        for filter in [Filter::Dns, Filter::Reset(peer), Filter::Limit(peer, 1000)] {
            let script = script(&Links {
                filters: vec![filter],
                ..Links::default()
            });
            let (_, ended) = with_stand_ins(&format!("nft() {{ return 1; }}\n{script}"), ":");
            assert_eq!(ended.status.code(), Some(41), "{ended:?}");
            assert!(ended.stderr.starts_with(b"this fault needs nft"));
        }
    }

    /// Runs a script beside programs that only write down how they were called: stand-ins, for a
    /// kernel may have no netem. Gives what they wrote, and how the script ended.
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

    fn late() -> Links {
        Links {
            peers: vec![[10, 0, 0, 3].into()],
            delay: Some(Delay {
                by: Duration::from_millis(100),
                jitter: Duration::from_millis(5),
            }),
            ..Links::default()
        }
    }

    #[test]
    fn a_delay_is_a_queue_of_our_own_for_the_peers_alone() {
        let (log, ended) = with_stand_ins(&script(&late()), ":");
        assert!(ended.status.success(), "{ended:?}");
        let lines: Vec<&str> = log.lines().filter(|it| it.starts_with("tc ")).collect();
        assert_eq!(
            lines,
            [
                "tc qdisc show",
                "tc qdisc add dev eth7 root handle ba9: prio bands 4 priomap 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0",
                "tc qdisc replace dev eth7 parent ba9:4 handle ba8: netem delay 100000us 5000us duplicate 0% reorder 0% corrupt 0% limit 100000",
                "tc filter add dev eth7 parent ba9: protocol ipv6 pref 1 u32 match ip6 protocol 58 0xff match u8 135 0xff at 40 flowid ba9:1",
                "tc filter add dev eth7 parent ba9: protocol ipv6 pref 1 u32 match ip6 protocol 58 0xff match u8 136 0xff at 40 flowid ba9:1",
                "tc filter add dev eth7 parent ba9: protocol ip u32 match ip dst 10.0.0.3 flowid ba9:4",
            ]
        );
    }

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

    #[test]
    fn healing_removes_a_queue_that_never_drains() {
        let shows =
            "printf '%s\\n' 'qdisc prio ba9: dev eth7 root' 'qdisc netem ba8:' ' backlog 90b 1p'";
        // This `sleep` takes no time, and knows no fractions.
        let script = format!("sleep() {{ [ $1 = 1 ]; }}\n{}", script(&Links::default()));
        let (log, ended) = with_stand_ins(&script, shows);
        assert!(ended.status.success(), "{ended:?}");
        assert_eq!(
            log.matches("tc -s qdisc").count() as u64,
            DRAIN_LIMIT.as_secs()
        );
        assert!(log.ends_with("tc qdisc del dev eth7 root\n"), "{log}");
    }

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
        assert!(
            log.ends_with("tc qdisc del dev eth7 root handle ba9:\n"),
            "{log}"
        );
    }
}
