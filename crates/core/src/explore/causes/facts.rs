//! The observations from which a cause is told, as plain data. All names are services.

use regex::RegexBuilder;

use crate::explore::model::{Cure, Response};
use crate::news::quote_line;
use crate::timeline::growth::Growth;
use crate::timeline::work::{Fate, Message, MessageFault, ProblemKind, Sweep};

/// So many last lines of a service tell of the state in which it stays.
const LAST_LINES: usize = 40;

#[derive(Default)]
pub(crate) struct Facts {
    pub rule: &'static str,
    /// Whether the failure ends by itself.
    pub is_delay: bool,
    /// The word of the last fault.
    pub fault: &'static str,
    /// Whether the fault is a stage of an upgrade.
    pub is_upgrade: bool,
    /// Whether clients get no answer and no error under it, as under a pause or a delay.
    pub withholds_answers: bool,
    /// Whether a server has died without closing its connections.
    pub leaves_dead_connections: bool,
    /// Whether clients have started before their servers, or together with them.
    pub tests_start_order: bool,
    /// Whether the milder forms of the fault have passed, as far as the search has tried any.
    pub has_milder_passed: Option<bool>,
    pub has_prepare: bool,
    /// How often the check has run for [`Link::now`], if it has failed each time.
    pub failed_checks: Option<u64>,
    /// The error message of the failing check.
    pub error: Option<String>,
    pub services: Vec<Service>,
    pub links: Vec<Link>,
    pub work: Option<Work>,
    /// Set if a fault at one message has caused the failure.
    pub sweep: Option<Sweep>,
    /// Whether writes have come at the same moment, without a fault.
    pub has_racing_writes: bool,
    /// Whether writes were repeated with the same id.
    pub has_repeated_writes: bool,
    /// All that has grown under steady work. The first explains the others.
    pub growth: Vec<Growth>,
    /// In the order in which they were tried.
    pub cures: Vec<(Cure, Response)>,
}

/// What the faults have done to a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Blow {
    Stopped,
    Killed,
    Replaced,
    /// It was paused or cut off.
    Silenced,
    Filled,
    Upgraded,
}

#[derive(Default)]
pub(crate) struct Service {
    pub name: String,
    pub blow: Option<Blow>,
    /// Whether it stands in for a service of others.
    pub is_outside: bool,
    pub is_entrance: bool,
    /// Whether a request can lead to it.
    pub is_requested: bool,
    /// Whether it has no clients, and takes its work from a server.
    pub is_worker: bool,
    /// Whether it runs once and ends, like a migration.
    pub is_job: bool,
    /// Whether it starts only after the jobs that the upgrade changes.
    pub waits_for_jobs: bool,
    /// Whether it has a volume, or uses no other service.
    pub is_store: bool,
    pub has_volume: bool,
    /// Whether its replicas talk to each other.
    pub has_peers: bool,
    /// Whether it runs the code of an old release.
    pub is_old: bool,
    /// Set if it does not run or listen. It continues a sentence, as "crashes in a loop" does.
    pub down: Option<String>,
    /// Whether a restart policy has started it again and again.
    pub is_looping: bool,
    /// Set if it had ports when it needed SIGKILL: whether it had closed them by then.
    pub has_closed_ports: Option<bool>,
    /// Whether it has begun to listen only after the end of the fault had been awaited for a while.
    pub has_started_late: bool,
    /// What the upgrade changes.
    pub changes: Vec<String>,
    /// Those that it has not printed while all was well, in their order.
    pub lines: Vec<String>,
    /// Whether the last of them report a problem.
    pub is_troubled: bool,
    /// Whether it goes on reporting problems long after the fault.
    pub keeps_complaining: bool,
}

#[derive(Default)]
pub(crate) struct Link {
    pub client: String,
    pub server: String,
    /// Whether the faults have kept the client from using it.
    pub was_disturbed: bool,
    /// The packets to the members that were out, for each run of the check that failed meanwhile.
    pub packets_per_failure: f64,
    /// From the end of the fault to the failure.
    pub after_fault: Option<Flow>,
    /// While the check ran once more after the failure.
    pub now: Option<Flow>,
    /// The address that the client still tries, although the server has left it.
    pub old_address: Option<String>,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Flow {
    /// To open a connection, also at an address that belongs to no member.
    pub attempts: u64,
    pub requests: u64,
    pub replies: u64,
}

pub(crate) struct Work {
    pub kind: ProblemKind,
    /// Whether a store has forgotten what `read` had shown.
    pub was_complete: bool,
}

/// A fault at one message.
pub(super) struct Strike<'a> {
    pub fault: MessageFault,
    pub position: usize,
    pub message: &'a Message,
    pub sweep: &'a Sweep,
}

fn quote_first<'a>(
    speaker: &str,
    mut lines: impl Iterator<Item = &'a String>,
    pattern: &str,
) -> Option<String> {
    let pattern = RegexBuilder::new(pattern).case_insensitive(true).build();
    let pattern = pattern.expect("the patterns of the causes are valid");
    let line = lines.find(|line| pattern.is_match(line))?;
    Some(quote_line(speaker, line))
}

impl Facts {
    /// Quotes the error of the check if it matches `pattern`, in any case.
    pub(super) fn quote_check(&self, pattern: &str) -> Option<String> {
        quote_first("check", self.error.iter(), pattern)
    }

    pub(super) fn service(&self, name: &str) -> Option<&Service> {
        self.services.iter().find(|service| service.name == name)
    }

    pub(super) fn list_hit(&self, blow: Blow) -> impl Iterator<Item = &Service> {
        let services = self.services.iter();
        services.filter(move |service| service.blow == Some(blow))
    }

    /// The only service that the faults have hit with `blow`.
    pub(super) fn find_only(&self, blow: Blow) -> Option<&Service> {
        let mut hit = self.list_hit(blow);
        hit.next().filter(|_| hit.next().is_none())
    }

    /// Those whose processes have ended on their machines. A program without a handler takes SIGTERM as a kill.
    pub(super) fn list_ended(&self) -> impl Iterator<Item = &Service> {
        self.list_hit(Blow::Killed)
            .chain(self.list_hit(Blow::Stopped))
    }

    pub(super) fn was_restarted(&self, name: &str) -> bool {
        let blow = self.service(name).and_then(|service| service.blow);
        blow.is_some_and(|blow| !matches!(blow, Blow::Silenced | Blow::Filled))
    }

    pub(super) fn list_disturbed(&self) -> impl Iterator<Item = &Link> {
        self.links.iter().filter(|link| link.was_disturbed)
    }

    /// The disturbed links of `client`. Those that it does not use now come first.
    pub(super) fn list_lost_links(&self, client: &str) -> Vec<&Link> {
        let own = self.list_disturbed().filter(|link| link.client == client);
        let mut links: Vec<&Link> = own.collect();
        links.sort_by_key(|link| !link.is_silent());
        links
    }

    pub(super) fn find_response(&self, cure: &Cure) -> Option<Response> {
        let found = self.cures.iter().find(|(tried, _)| tried == cure);
        found.map(|(_, response)| *response)
    }

    /// The cure after which the cluster has worked.
    pub(crate) fn find_cure(&self) -> Option<&Cure> {
        let mut cures = self.cures.iter();
        let found = cures.find(|(_, response)| *response == Response::Works);
        found
            .map(|(cure, _)| cure)
            .filter(|cure| **cure != Cure::Nothing)
    }

    /// The service whose restart has cured the cluster.
    pub(super) fn find_restarted(&self) -> Option<&Service> {
        match self.find_cure()? {
            Cure::Restart(name) => self.service(name),
            _ => None,
        }
    }

    /// Whether the cluster still fails after a restart of `service`.
    pub(super) fn survives_restart(&self, service: &Service) -> bool {
        let response = self.find_response(&Cure::Restart(service.name.clone()));
        let has_failed_start =
            service.down.is_some() && self.was_restarted(&service.name) && !self.tests_start_order;
        service.is_looping || has_failed_start || response == Some(Response::Fails)
    }

    pub(super) fn has_work(&self, kinds: &[ProblemKind]) -> bool {
        self.work
            .as_ref()
            .is_some_and(|work| kinds.contains(&work.kind))
    }

    /// Whether work is missing, in whole or in part.
    pub(super) fn has_missing_work(&self) -> bool {
        self.has_work(&[ProblemKind::Lost, ProblemKind::HalfDone])
    }

    pub(super) fn has_forgotten_work(&self) -> bool {
        self.has_missing_work() && self.work.as_ref().is_some_and(|work| work.was_complete)
    }

    pub(super) fn find_strike(&self) -> Option<Strike<'_>> {
        self.work.as_ref().and(self.find_any_strike())
    }

    /// Also if it has damaged no work.
    pub(super) fn find_any_strike(&self) -> Option<Strike<'_>> {
        let sweep = self.sweep.as_ref()?;
        let point = sweep.culprit?;
        Some(Strike {
            fault: point.fault,
            position: point.message,
            message: sweep.messages.get(point.message)?,
            sweep,
        })
    }

    /// A request without an answer, on which its client was not seen to give up.
    pub(super) fn find_endless_wait(&self) -> Option<Strike<'_>> {
        let strike = self.find_any_strike();
        strike.filter(|strike| strike.sweep.has_endless_wait())
    }

    /// A crash of the server is like a cut for its client, but the server may also have lost something itself.
    pub(super) fn find_strike_on_client(&self) -> Option<Strike<'_>> {
        let strike = self.find_strike();
        strike.filter(|strike| strike.fault != MessageFault::KillServer)
    }
}

impl Service {
    /// Quotes the latest of its last lines that match `pattern`, in any case.
    pub(super) fn quote_last(&self, pattern: &str) -> Option<String> {
        let lines = self.lines.iter().rev().take(LAST_LINES);
        quote_first(&self.name, lines, pattern)
    }

    /// The same for all of its new lines.
    pub(super) fn quote_any(&self, pattern: &str) -> Option<String> {
        quote_first(&self.name, self.lines.iter().rev(), pattern)
    }
}

impl Flow {
    pub(super) fn is_silent(self) -> bool {
        self.attempts == 0 && self.replies == 0
    }
}

impl Link {
    /// Whether the client neither gets an answer now, nor tries to connect.
    pub(super) fn is_silent(&self) -> bool {
        self.now.is_some_and(Flow::is_silent)
    }

    pub(super) fn is_in_use(&self) -> bool {
        self.now.is_some_and(|flow| flow.replies > 0)
    }

    pub(super) fn describe_silence(&self) -> Option<String> {
        let Self { client, server, .. } = self;
        self.is_silent().then(|| {
            format!("While the check fails, {client} gets no answer from {server}, and does not try to connect.")
        })
    }
}

impl Strike<'_> {
    /// The positions of the requests of `service` in a clean run.
    pub(super) fn list_requests(&self, service: &str) -> Vec<usize> {
        let messages = self.sweep.messages.iter().enumerate();
        let own = messages.filter(|(_, message)| !message.is_reply && message.client == service);
        own.map(|(position, _)| position).collect()
    }

    /// Those of them that have the id of the work.
    pub(super) fn list_writes(&self, service: &str) -> Vec<usize> {
        let mut requests = self.list_requests(service);
        requests.retain(|position| self.sweep.messages[*position].has_id);
        requests
    }

    /// The position of the reply by which `worker` gets the job. If no id can be seen, that is its first reply.
    pub(super) fn find_hand_over(&self, worker: &str) -> Option<usize> {
        let messages = &self.sweep.messages;
        let find = |needs_id: bool| {
            messages.iter().position(|message| {
                message.client == worker
                    && if needs_id {
                        message.has_id
                    } else {
                        message.is_reply
                    }
            })
        };
        let first = find(true).or_else(|| find(false));
        first.filter(|position| messages[*position].is_reply)
    }

    /// The position of the request that was struck, or whose reply was.
    pub(super) fn find_request(&self) -> Option<usize> {
        let mut earlier = self.sweep.messages[..=self.position].iter();
        earlier.rposition(|own| {
            !own.is_reply && own.client == self.message.client && own.server == self.message.server
        })
    }

    /// The positions of the messages that have followed it in the run with the fault. `None` if they were not recorded.
    pub(super) fn list_later(&self) -> Option<Vec<usize>> {
        let story = &self.sweep.story;
        let struck = story
            .iter()
            .position(|passage| passage.fate == Fate::Struck)?;
        Some(
            story[struck + 1..]
                .iter()
                .map(|passage| passage.message)
                .collect(),
        )
    }

    pub(super) fn describe(&self) -> String {
        let event = self
            .fault
            .describe(&self.message.client, &self.message.server);
        format!(
            "The fault was {event} at {}.",
            self.sweep.name_message(self.position)
        )
    }

    /// A sentence about the first message that the fault has prevented.
    pub(super) fn describe_missing(&self) -> Option<String> {
        let mut missing = self.sweep.list_missing().into_iter();
        let request = missing.find(|position| {
            *position > self.position && !self.sweep.messages[*position].is_reply
        })?;
        Some(format!(
            "Only a run without the fault has {}.",
            self.sweep.name_message(request)
        ))
    }
}
