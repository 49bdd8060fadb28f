//! Observes where a local test goes if the host ports of its services do not lead to the cluster.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::LazyLock;

use banquet_network::sockets::list_connections;
use banquet_sdk::project_copy::{Publisher, ServicePort, WRAPPER_CALLS};
use regex::Regex;

use super::address::read_scripts;
use super::host::find_other_server;
use crate::run::engine::job::Job;
use crate::timeline::Observed;
use crate::timeline::traffic::LocalTest;

/// Ways to the cluster that need not leave a counted packet, for example while a member is off.
static MEMBER_REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"KITCHEN_\w+_(PORT_|ADDRESS)|\{\{\W*(peers|instance)\.|(?i:kitchen)\w*\W+exec\b")
        .expect("a valid pattern")
});

pub(super) struct UsageWatch {
    began: u64,
    names_member: bool,
    wrapper_calls: u64,
    connections: BTreeSet<(u16, u16)>,
}

impl UsageWatch {
    pub fn begin(job: &Job<'_>, texts: &[&str], directory: &Path) -> Option<Self> {
        unpublished_ports(job).next()?;
        let mut texts = texts.iter().flat_map(|it| {
            read_scripts(it, directory)
                .into_iter()
                .chain([it.to_string()])
        });
        Some(Self {
            began: job.clock.now(),
            names_member: texts.any(|it| MEMBER_REFERENCE.is_match(&it)),
            wrapper_calls: count_wrapper_calls(job),
            connections: host_connections(job),
        })
    }

    pub async fn finish(self, job: &Job<'_>, step: &[usize], has_used_forward: bool) {
        let contacted = BTreeSet::from_iter(
            host_connections(job)
                .difference(&self.connections)
                .map(|it| it.0),
        );
        let mut test = LocalTest {
            began: self.began,
            names_member: self.names_member,
            has_used_forward,
            has_used_wrapper: count_wrapper_calls(job) > self.wrapper_calls,
            ..LocalTest::default()
        };
        let mut ports = Vec::from_iter(unpublished_ports(job).map(|it| (it.host[0].port(), it)));
        ports.sort_by_key(|(number, _)| !contacted.contains(number));
        for (number, port) in ports {
            if let Some(server) = find_other_server(job, port).await {
                (test.other_server, test.has_contacted_other) =
                    (Some((number, server)), contacted.contains(&number));
                break;
            }
        }
        job.record(step, Observed::LocalTest(test));
    }
}

fn unpublished_ports<'a>(job: &'a Job<'_>) -> impl Iterator<Item = &'a ServicePort> {
    job.ports
        .of_services
        .iter()
        .filter(|it| it.publisher == Publisher::Nobody && !it.host.is_empty())
}

fn host_connections(job: &Job<'_>) -> BTreeSet<(u16, u16)> {
    list_connections(
        &unpublished_ports(job)
            .flat_map(|it| &it.host)
            .map(SocketAddr::port)
            .collect(),
    )
}

pub(super) fn count_wrapper_calls(job: &Job<'_>) -> u64 {
    let wrappers = job.services.guard.get().and_then(|guard| guard.wrappers());
    let file = wrappers.and_then(|directory| directory.join(WRAPPER_CALLS).metadata().ok());
    file.map_or(0, |it| it.len())
}
