//! Finds uses of the host ports of services that are not published. A request to one would get no
//! answer, or that of the user's own project.

use std::sync::LazyLock;

use banquet_sdk::UNPUBLISHED_PORTS;
use regex::Regex;

use super::health::is_service;
use crate::event::{Cause, Failure};
use crate::run::engine::job::Job;

static LOOPBACK_PORT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:localhost|127\.0\.0\.1|\[::1\]):([0-9]+)").expect("a valid pattern")
});

/// Fails if `text`, which is used on the workstation, names such a port on loopback.
pub(crate) fn refuse_unpublished_ports(job: &Job<'_>, text: &str) -> Result<(), Failure> {
    for found in LOOPBACK_PORT.captures_iter(text) {
        if found[1].parse().is_ok_and(|it| job.ports.is_published(it)) {
            continue;
        }
        for member in job.members.iter().filter(|it| is_service(job, it)) {
            let state = member.state();
            if let Some(port) = state
                .get(UNPUBLISHED_PORTS)
                .and_then(|it| it.get(&found[1]))
            {
                let (address, suite) = (&found[0], &member.instance.suite);
                let message =
                    format!("{address} does not lead to the service {suite} of this cluster");
                return Err(Failure::new(Cause::Config, message).hint(format!(
                    "Remove `ports: none` from `compose`. Or write \
                     `{{{{peers.{suite}.ports.{port}}}}}`: it is a HOST:PORT that works from the workstation."
                )));
            }
        }
    }
    Ok(())
}
