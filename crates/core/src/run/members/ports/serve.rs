//! Runs the forwards of a job, over the transports of its members.

use std::pin::pin;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::PortStream;
use banquet_sdk::project_copy::ServicePort;
use futures::StreamExt;
use futures::stream::FuturesUnordered;

use super::forward::Upstream;
use crate::event::Failure;
use crate::plan::MemberPort;
use crate::run::engine::job::Job;
use crate::run::members::dialer::DialError;
use crate::run::members::member::Member;
use crate::run::releases::members::read_release;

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
                            let rivals = job.ports.list_rivals(&forward);
                            forward.serve(&MemberUpstream { job, first: (member, port), rivals }).await;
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
    first: (&'a Member, u16),
    /// The ports that have its host port in any release. Empty if all releases agree.
    rivals: Vec<&'a ServicePort>,
}

impl<'a> MemberUpstream<'a> {
    /// The member and its port, as the releases of the members have it now.
    fn find_target(&self) -> (&'a Member, u16) {
        let current = self.rivals.iter().filter_map(|port| {
            let member = self.job.members.of_suite(&port.suite)?;
            let has_port = member.lives() && port.releases.contains(&read_release(member));
            has_port.then_some((member, port.port))
        });
        let best =
            current.min_by_key(|(member, _)| self.job.services.is_updating(&member.instance.suite));
        best.unwrap_or(self.first)
    }
}

#[async_trait]
impl Upstream for MemberUpstream<'_> {
    async fn dial(&self) -> Result<Box<dyn PortStream>, DialError> {
        let (member, port) = self.find_target();
        let count = self
            .job
            .monitor
            .count_forwarded(&member.instance.name, port);
        self.job.dialer().dial_port(member, port).await.map(count)
    }

    async fn probe(&self) -> Result<(), DialError> {
        let (member, port) = self.find_target();
        self.job.dialer().probe_port(member, port).await
    }

    fn is_down(&self) -> bool {
        let (member, _) = self.find_target();
        self.job.dialer().is_down(member) || self.job.services.has_ended(&member.instance.suite)
    }

    fn is_connected(&self) -> bool {
        self.find_target().0.connection.is_established()
    }

    fn least_pause(&self) -> Duration {
        let count = self.job.ports.forward_count();
        PROBE_INTERVAL * u32::try_from(count).unwrap_or(u32::MAX)
    }
}
