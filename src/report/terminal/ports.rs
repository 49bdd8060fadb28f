//! Says how to reach the services that a command leaves running. It is no part of logs, records or reports.

use banquet_core::inspect::PortAccess;
use banquet_core::plan::and_more;

const SHOWN_PORTS: usize = 4;
const SHOWN_CLUSTERS: usize = 2;

/// Each of the `clusters` has its name and its ports. Empty if none has a port.
pub fn describe(clusters: &[(String, Vec<PortAccess>)], program: &str) -> String {
    let mut with_ports = clusters.iter().filter(|(_, ports)| !ports.is_empty());
    let mut lines = Vec::new();
    for (name, ports) in with_ports.by_ref().take(SHOWN_CLUSTERS) {
        lines.push(format!("-----> {}", write_headline(name, ports)));
        let ways = list_ways(name, ports, program);
        lines.extend(ways.iter().map(|way| format!("       {way}")));
    }
    let others: Vec<String> = with_ports.map(|(name, _)| name.clone()).collect();
    if !others.is_empty() {
        lines.push(format!("       The same holds for {}.", abridge(&others)));
    }
    lines.iter().flat_map(|line| [line, "\n"]).collect()
}

fn write_headline(cluster: &str, ports: &[PortAccess]) -> String {
    let list_hosts = |is_taken: bool| -> Vec<String> {
        let chosen = ports.iter().filter(|port| port.is_taken == is_taken);
        chosen.filter_map(|port| port.forwarded.clone()).collect()
    };
    let mut facts = Vec::new();
    for (hosts, one, several) in [
        (list_hosts(false), "is closed now", "are closed now"),
        (
            list_hosts(true),
            "leads to another program",
            "lead to another program",
        ),
    ] {
        match hosts.len() {
            0 => {}
            1 => facts.push(format!("{} {one}", hosts[0])),
            _ => facts.push(format!("{} {several}", abridge(&hosts))),
        }
    }
    if facts.is_empty() {
        format!("{cluster} is still there.")
    } else {
        format!("{cluster} is still there, but {}.", facts.join(", and "))
    }
}

fn list_ways(cluster: &str, ports: &[PortAccess], program: &str) -> Vec<String> {
    let run = |command: &str| {
        let cluster = shell_words::quote(cluster);
        format!("  {program} step {cluster} '{{step: run, command: {command}}}'")
    };
    let mut lines = Vec::new();
    let addresses: Vec<String> = ports
        .iter()
        .filter_map(|port| Some(format!("{} at {}", port.suite, port.address.as_ref()?)))
        .collect();
    if !addresses.is_empty() {
        lines.push(format!("Reach {}.", abridge(&addresses)));
    }
    if ports.iter().all(|port| port.forwarded.is_none()) {
        let variable = &ports[0].variable;
        lines.push(format!(
            "A program gets each address in a variable such as {variable}:"
        ));
        lines.push(run("PROGRAM"));
    } else if ports.iter().any(|port| port.is_taken) {
        // The kitchen can then redirect only the processes that it starts.
        lines.push("To lead the host ports to the cluster for one program:".into());
        lines.push(run("PROGRAM"));
    } else {
        lines.push("Host ports are open only while a command runs. To open them for a program, or until ctrl-C:".into());
        lines.extend([run("PROGRAM"), run("sleep 86400")]);
    }
    lines
}

fn abridge(items: &[String]) -> String {
    let (shown, others) = items.split_at(items.len().min(SHOWN_PORTS));
    shown.join(", ") + &and_more(others.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list_ports(count: u16, change: impl Fn(&mut PortAccess)) -> Vec<PortAccess> {
        let make = |number: u16| {
            let mut port = PortAccess {
                suite: format!("web{number}"),
                variable: format!("KITCHEN_WEB{number}_PORT_80"),
                forwarded: Some(format!("localhost:{}", 8000 + number)),
                is_taken: false,
                address: Some(format!("172.18.0.{number}:80")),
            };
            change(&mut port);
            port
        };
        (1..=count).map(make).collect()
    }

    #[test]
    fn each_situation_gets_the_ways_that_work() {
        let clusters = [
            ("one", list_ports(1, |_| {})),
            ("thirty", list_ports(30, |_| {})),
            ("no route", list_ports(1, |port| port.address = None)),
            (
                "taken",
                list_ports(2, |port| port.is_taken = port.suite == "web1"),
            ),
            ("unforwarded", list_ports(1, |port| port.forwarded = None)),
            ("no-ports", Vec::new()),
        ]
        .map(|(name, ports)| (name.to_owned(), ports));
        let texts: Vec<String> = clusters
            .chunks(1)
            .map(|cluster| describe(cluster, "kitchen"))
            .collect();
        insta::assert_snapshot!(texts.concat());
        let all = describe(&clusters, "kitchen");
        assert!(
            all.ends_with("holds for no route, taken, unforwarded.\n"),
            "{all}"
        );
    }
}
