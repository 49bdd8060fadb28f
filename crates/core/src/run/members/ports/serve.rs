//! Runs the forwards of a job, over the transports of its members.

use std::pin::pin;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::PortStream;
use futures::StreamExt;
use futures::stream::FuturesUnordered;

use super::forward::Upstream;
use crate::outcome::Failure;
use crate::plan::MemberPort;
use crate::run::engine::job::Job;
use crate::run::members::dialer::DialError;
use crate::run::members::member::Member;

/// All forwards of a job together probe at most once in this time, apart from the start of a command.
const PROBE_INTERVAL: Duration = Duration::from_millis(10);

/// Serves the job's forwards until `work` has ended.
pub(in crate::run) async fn with_forwards<T>(job: &Job<'_>, work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    let mut forwards = FuturesUnordered::new();
    loop {
        // The forwards come first, so that a command's last connection is counted before its end.
        tokio::select! {
            biased;
            Some(()) = forwards.next() => {}
            added = job.ports.take_unserved() => {
                for ((suite, port), forward) in added {
                    forwards.push(async move {
                        if let Some(member) = job.members.of_suite(&suite) {
                            forward.serve(&MemberUpstream { job, member, port }).await;
                        }
                    });
                }
            }
            ended = &mut work => return ended,
        }
    }
}

/// Fails if the transport or the engine of the port's member is broken.
pub(super) async fn check_transport(job: &Job<'_>, port: &MemberPort) -> Result<(), Failure> {
    let (Some(member), port) = (job.members.of_suite(&port.0), port.1) else {
        return Ok(());
    };
    match job.dialer().probe_port(member, port).await {
        Err(DialError::Broken(failure)) => Err(failure),
        _ => Ok(()),
    }
}

struct MemberUpstream<'a> {
    job: &'a Job<'a>,
    member: &'a Member,
    port: u16,
}

#[async_trait]
impl Upstream for MemberUpstream<'_> {
    async fn dial(&self) -> Result<Box<dyn PortStream>, DialError> {
        let count = self
            .job
            .monitor
            .count_forwarded(&self.member.instance.name, self.port);
        self.job
            .dialer()
            .dial_port(self.member, self.port)
            .await
            .map(count)
    }

    async fn probe(&self) -> Result<(), DialError> {
        self.job.dialer().probe_port(self.member, self.port).await
    }

    fn is_down(&self) -> bool {
        self.job.dialer().is_down(self.member)
            || self.job.services.has_ended(&self.member.instance.suite)
    }

    fn is_connected(&self) -> bool {
        self.member.connection.is_established()
    }

    fn least_pause(&self) -> Duration {
        let count = self.job.ports.forward_count();
        PROBE_INTERVAL * u32::try_from(count).unwrap_or(u32::MAX)
    }
}
