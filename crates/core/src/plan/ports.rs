//! The ports that the configuration of a cluster names. Each gets a variable such as
//! `KITCHEN_WEB_PORT_8080`.

use std::collections::{BTreeMap, BTreeSet};

use banquet_sdk::{Peers, Section};
use serde_json::Value;

use super::url::WrittenUrl;
use crate::config::for_each_text;
use crate::expression::{Endpoint, Names, Owner, host_and_port, parse_port, read_setting};
use crate::matrix::{Cluster, Instance, Step, each};
use crate::plan::api::describe::Request;
use crate::plan::checks::expressions::mentions_port;

/// In a cluster with more ports, only those of expressions count. The size of a process's
/// environment and the number of sockets are limited.
const MOST_PORTS: usize = 500;
/// Keys of drivers that list ports of the machine.
const DRIVER_KEYS: [&str; 3] = ["ports", "forward", "expose"];

/// A suite, and a TCP port of its member.
pub type MemberPort = (String, u16);

#[derive(Debug, Default)]
pub struct NamedPorts(pub BTreeSet<MemberPort>);

impl NamedPorts {
    pub fn find(cluster: &Cluster) -> Self {
        let mut search = Search::new(cluster);
        for member in &cluster.members {
            search.scan_member(member);
        }
        for node in &cluster.steps {
            each(node, &mut |step| {
                let member = step.suite.as_deref().and_then(|it| cluster.member(it));
                search.scan_step(step, member.map(AsRef::as_ref));
            });
        }
        let mut ports = search.in_expressions;
        if ports.union(&search.others).count() <= MOST_PORTS {
            ports.append(&mut search.others);
        }
        Self(ports)
    }

    /// Adds as many of `ports` as the limit allows, and returns those that are new.
    pub fn add(&mut self, ports: impl Iterator<Item = MemberPort>) -> BTreeSet<MemberPort> {
        ports
            .filter(|it| self.0.len() < MOST_PORTS && self.0.insert(it.clone()))
            .collect()
    }

    /// The ports in `{{instance.ports.N}}` of an instance outside of clusters.
    pub fn of_instance(instance: &Instance) -> Self {
        let names = Names::of(None, Some(instance), false);
        let sections: [&Section; 2] = [&instance.provisioner.section, &instance.verifier.section];
        let mut ports = BTreeSet::new();
        for text in sections.into_iter().flat_map(section_texts) {
            // Rendering the text reports the errors.
            let Some(Ok(Some(template))) = mentions_port(text).then(|| read_setting(text, &names))
            else {
                continue;
            };
            for used in template.endpoints() {
                if let Endpoint::Port(port) = used.endpoint {
                    ports.insert((instance.suite.clone(), port));
                }
            }
        }
        Self(ports)
    }

    /// The variables with the addresses and ports at which members reach `peers`.
    pub fn variables(&self, peers: &Peers) -> BTreeMap<String, String> {
        let mut variables = BTreeMap::new();
        for peer in peers.0.iter().filter(|_| !self.0.is_empty()) {
            let Some(address) = &peer.address else {
                continue;
            };
            for port in self.of_suite(&peer.suite) {
                let name = port_variable(&peer.suite, port);
                variables.insert(name, host_and_port(address, port));
            }
        }
        variables
    }

    pub fn of_suite(&self, suite: &str) -> impl Iterator<Item = u16> + use<'_> {
        let range = (suite.to_owned(), 0)..=(suite.to_owned(), u16::MAX);
        self.0.range(range).map(|(_, port)| *port)
    }
}

/// The suite to whose port the kitchen itself connects in `step`, if that is certain.
pub fn probed_suite(cluster: &Cluster, step: &Step) -> Option<String> {
    let behavior = step.behavior();
    let url = match behavior.request()? {
        Request::OwnPort(_) | Request::OwnUrl(_) => return step.suite.clone(),
        Request::Url(url) if step.suite.is_none() => url,
        // It may lead to a published port, or be requested from the member.
        Request::Url(_) => return None,
    };
    let mut search = Search::new(cluster);
    search.scan_text(url, None);
    let target = search.in_expressions.pop_first();
    Some(target.or_else(|| search.url_target(url, None))?.0)
}

pub fn port_variable(suite: &str, port: u16) -> String {
    suite_variable(suite, &format!("PORT_{port}"))
}

/// `KITCHEN_<SUITE>_<suffix>`, spelled as in [`Peers::environment`].
pub fn suite_variable(suite: &str, suffix: &str) -> String {
    let suite = suite.replace(|c: char| !c.is_ascii_alphanumeric(), "_");
    format!("KITCHEN_{}_{suffix}", suite.to_ascii_uppercase())
}

/// The members that `owner` means in a value of `own`.
pub fn owners<'a>(
    cluster: &'a crate::matrix::Cluster,
    owner: &Owner,
    own: Option<&Instance>,
) -> Vec<&'a str> {
    let members: Vec<_> = match owner {
        Owner::Suite(suite) => cluster.member(suite).into_iter().collect(),
        Owner::Own => Vec::from_iter(own.and_then(|it| cluster.member(&it.suite))),
        Owner::Role(role) => {
            let members = cluster.members.iter();
            members.filter(|it| it.roles.contains(role)).collect()
        }
    };
    members.into_iter().map(|it| it.suite.as_str()).collect()
}

/// All strings in the values of `section`.
pub fn section_texts(section: &Section) -> Vec<&str> {
    let mut texts = Vec::new();
    for_each_text(section, &mut |text, _| texts.push(text));
    texts
}

struct Search<'a> {
    cluster: &'a Cluster,
    in_expressions: BTreeSet<MemberPort>,
    others: BTreeSet<MemberPort>,
}

impl<'a> Search<'a> {
    fn new(cluster: &'a Cluster) -> Self {
        Self {
            cluster,
            in_expressions: BTreeSet::new(),
            others: BTreeSet::new(),
        }
    }

    fn scan_member(&mut self, member: &Instance) {
        let sections: [&Section; 3] = [
            &member.provisioner.section,
            &member.verifier.section,
            &member.lifecycle,
        ];
        for text in sections.into_iter().flat_map(section_texts) {
            self.scan_text(text, Some(member));
        }
        for step in member.service.start.iter().chain(&member.service.ready) {
            self.scan_step(step, Some(member));
        }
        let settings = &member.driver.section.values;
        for value in DRIVER_KEYS.iter().filter_map(|key| settings.get(*key)) {
            let list = value
                .as_array()
                .map_or(std::slice::from_ref(value), |it| it);
            let ports = list.iter().filter_map(machine_port);
            self.others
                .extend(ports.map(|port| (member.suite.clone(), port)));
        }
    }

    fn scan_step(&mut self, step: &Step, member: Option<&Instance>) {
        let behavior = step.behavior();
        for text in behavior
            .expression_texts()
            .into_iter()
            .chain(section_texts(&step.overrides))
        {
            self.scan_text(text, member);
        }
        let target = behavior.request().and_then(|request| match request {
            Request::OwnPort(port) => member.map(|it| (it.suite.clone(), port)),
            Request::OwnUrl(url) | Request::Url(url) => self.url_target(url, member),
        });
        self.others.extend(target);
    }

    fn scan_text(&mut self, text: &str, own: Option<&Instance>) {
        if !mentions_port(text) {
            return;
        }
        // The check of expressions reports the errors.
        let Ok(Some(template)) = read_setting(text, &Names::of(Some(self.cluster), own, true))
        else {
            return;
        };
        for used in template.endpoints() {
            if let Endpoint::Port(port) = used.endpoint {
                let suites = owners(self.cluster, &used.owner, own).into_iter();
                self.in_expressions
                    .extend(suites.map(|suite| (suite.to_owned(), port)));
            }
        }
    }

    /// The member and the port of `http://HOST:PORT/PATH`, of which each part may be missing.
    fn url_target(&self, url: &str, own: Option<&Instance>) -> Option<MemberPort> {
        let written = WrittenUrl::split(url);
        let host = written.host;
        let port = written
            .port
            .map_or(Some(written.default_port()), parse_port)?;
        let suite = match read_setting(host, &Names::of(Some(self.cluster), own, true)).ok()? {
            Some(template) => {
                let mut used = template.endpoints().iter();
                let address = used.find(|it| it.endpoint == Endpoint::Address)?;
                *owners(self.cluster, &address.owner, own).first()?
            }
            None if matches!(host, "" | "localhost" | "127.0.0.1") => own?.suite.as_str(),
            None => self.cluster.member(host)?.suite.as_str(),
        };
        Some((suite.to_owned(), port))
    }
}

/// The machine's side of `80`, `8080:80` or `127.0.0.1:8080:80/tcp`.
fn machine_port(mapping: &Value) -> Option<u16> {
    match mapping {
        Value::String(text) => parse_port(text.trim_end_matches("/tcp").rsplit(':').next()?),
        other => parse_port(&other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::{Matrix, NoPlugins};

    fn named(suites: &str, steps: &str) -> Vec<String> {
        let text = format!(
            "platforms: [{{name: host}}]\nsuites: [{suites}]\nmultisuites: [{{name: app, steps: [{steps}]}}]\n"
        );
        let config = crate::matrix::tests::load(&text).unwrap();
        let matrix = Matrix::build(&config, &NoPlugins).unwrap();
        let cluster = matrix.clusters[0].clone();
        let ports = NamedPorts::find(&cluster).0;
        let ports = ports.iter();
        ports.map(|(it, port)| port_variable(it, *port)).collect()
    }

    #[test]
    fn finds_ports_of_expressions_waits_heartbeats_and_drivers() {
        let suites = r#"
            {name: db-1, roles: [store], ready: {port: 1}, driver: {ports: [2, "9:3/tcp", 9/udp]}},
            {name: web, verifier: {command: "{{instance.ports.4}}"},
             lifecycle: {pre_verify: "{{peers.db-1.ports.5}}"}}"#;
        let steps = r#"converge db-1, {step: wait web, port: 6}, {step: wait web, http: /health},
            {heartbeat: {tcp: "{{peers.web.address}}:7", count: 1}},
            {heartbeat: {http: "http://db-1:8/", count: 1}},
            {heartbeat: {http: "http://elsewhere:9/", count: 1}},
            {step: run, command: "{{#each peers.role.store as |it|}}{{it.ports.10}}{{/each}}"}"#;
        let db = [1, 2, 3, 5, 8, 10].map(|port| format!("KITCHEN_DB_1_PORT_{port}"));
        let web = [4, 6, 7, 80].map(|port| format!("KITCHEN_WEB_PORT_{port}"));
        assert_eq!(named(suites, steps), [&db[..], &web].concat());
    }

    #[test]
    fn large_cluster_keeps_only_the_ports_of_expressions() {
        let ports: Vec<_> = (1..=MOST_PORTS).map(|it| it.to_string()).collect();
        let suite = format!("{{name: web, driver: {{ports: [{}]}}}}", ports.join(", "));
        let steps = r#"converge web, {step: run, command: "{{peers.web.ports.8080}}"}"#;
        assert_eq!(named(&suite, steps), ["KITCHEN_WEB_PORT_8080"]);
    }
}
