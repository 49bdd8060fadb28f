//! `wait` with `ports`. Files often name ports that nothing listens on, such as that of a debugger. So
//! the first wait before any fault finds those that answer, and later waits demand them.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use tokio::time::{Instant, timeout};

use super::listeners::is_loopback_only;
use crate::step::dialer::DialError;
use crate::step::*;

const DIAL_LIMIT: Duration = Duration::from_secs(10);
const PARALLEL_DIALS: usize = 32;

pub(super) struct PortCheck {
    required: BTreeSet<u16>,
    /// For the first wait: when it gives up on the ports that are still closed.
    baseline_end: Option<Instant>,
}

impl PortCheck {
    pub fn new(machine: &Machine<'_>) -> Self {
        let (known, now) = (machine.answering_ports(), Instant::now());
        let is_baseline = known.is_none() && machine.evidence().disturbances(0).is_empty();
        Self {
            required: known.unwrap_or_else(|| machine.service_ports()),
            baseline_end: machine
                .scope
                .deadline
                .filter(|_| is_baseline)
                .map(|end| now + (end - now) / 2),
        }
    }

    /// Describes the ports that it still waits for.
    pub async fn look(
        &self,
        cx: StepContext<'_>,
        machine: &Machine<'_>,
    ) -> Result<Option<String>, Failure> {
        let open = find_open_ports(cx, machine).await?;
        let is_early = self.baseline_end.is_some_and(|end| Instant::now() < end);
        if is_early
            && open.is_empty()
            && self.required.is_empty()
            && !machine.member.image_ports().is_empty()
        {
            return Ok(Some("no port of its image answers".into()));
        }
        let closed = Vec::from_iter(self.required.difference(&open).map(u16::to_string)).join(", ");
        if !closed.is_empty() {
            let lack = format!(
                "port {closed} of {} does not answer",
                machine.instance().suite
            );
            if machine.answering_ports().is_some() {
                return Ok(Some(format!("{lack}, although it did before")));
            } else if self.baseline_end.is_none_or(|end| Instant::now() < end) {
                return Ok(Some(lack));
            }
            for &port in self.required.difference(&open).take(PARALLEL_DIALS) {
                if let Ok(connection) = machine.connect().await
                    && is_loopback_only(&*connection, port).await
                {
                    cx.evidence().add_fact(Fact::LoopbackOnly {
                        member: machine.instance().name.clone(),
                        port,
                    });
                }
            }
            cx.report().warn(format!("{lack} even before a fault, so it is not tested. If it needs more time, raise `timeout`.")).await;
        }
        machine.set_answering_ports(open);
        Ok(None)
    }
}

async fn find_open_ports(
    cx: StepContext<'_>,
    machine: &Machine<'_>,
) -> Result<BTreeSet<u16>, Failure> {
    let dial = |port| async move {
        (
            port,
            timeout(DIAL_LIMIT, cx.dialer().poll_port(machine.member, port)).await,
        )
    };
    let mut ports = machine.service_ports();
    if ports.is_empty() {
        ports.extend(machine.member.image_ports());
    }
    let mut dials = futures::stream::iter(ports)
        .map(dial)
        .buffer_unordered(PARALLEL_DIALS);
    let mut open = BTreeSet::new();
    while let Some((port, dialed)) = dials.next().await {
        match dialed {
            Ok(Ok(())) => drop(open.insert(port)),
            // The transport also fails if the service has just ended.
            Ok(Err(DialError::Broken(failure)))
                if machine.service_health().await? == banquet_sdk::Health::Ready =>
            {
                return Err(failure);
            }
            _ => {}
        }
    }
    Ok(open)
}
