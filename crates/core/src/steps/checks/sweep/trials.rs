//! Sets each fault at each message, each time in a new piece of work, until one does damage.

use std::collections::HashMap;
use std::time::Duration;

use banquet_sdk::wording::time;
use banquet_sdk_tools::links::tap::{Decision, Report};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::naming::{Link, Name, Named, Namer, Sighting};
use super::network::Network;
use super::recording::Recording;
use crate::step::*;
use crate::steps::faults::power::kill::Kill;
use crate::steps::work::client::Client;
use crate::steps::work::contract::Rules;
use crate::steps::work::error::WorkError;
use crate::timeline::work::{Message, MessageFault, Point, Problem, ProblemKind, Sweep};
use crate::verdict::text::count_of;

/// A point gets so many pieces of work. Each waits longer for the message, by `PATIENCE`.
const ATTEMPTS: u32 = 4;
const PATIENCE: Duration = Duration::from_millis(400);
/// The time in which a tap must report the end of a hold.
const RELEASE_LIMIT: Duration = Duration::from_secs(30);

#[derive(Serialize, Deserialize)]
pub(super) struct Program {
    pub faults: Vec<MessageFault>,
    pub rules: Rules,
    /// Whether all links stand in for selected ones that the work does not use.
    pub may_widen: bool,
    pub hold: Duration,
    pub budget: Option<Duration>,
}

pub(super) struct Trials<'t, 'a> {
    pub cx: StepContext<'a>,
    pub client: &'t Client<'a>,
    pub network: &'t mut Network<'a>,
    pub recording: &'t Recording,
    pub program: &'t Program,
    pub report: &'t mut Sweep,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Strike {
    Missed,
    Hit,
    /// The client has waited for a held reply to the end.
    Outlasted,
}

impl Trials<'_, '_> {
    pub async fn run(mut self) -> Result<(), WorkError> {
        let is_widened = self.program.may_widen && !self.recording.learnt.has_selected_link();
        if is_widened {
            let text = "the work does not use the chosen links, so all others are swept";
            self.cx.report().note(text.into()).await;
        }
        let points = self.plan(|link| link.is_selected || is_widened);
        let plan = format!(
            "one piece of work has {}; trying {}",
            count_of(self.report.messages.len(), "message"),
            count_of(points.len(), "point")
        );
        self.cx.report().note(plan).await;
        let mut targets = HashMap::new();
        let result = self.try_points(&points, &mut targets).await;
        match &result {
            Ok(()) => self.report.culprit = None,
            Err(WorkError::Problem(problem)) => match (problem.kind, &problem.pieces[..]) {
                // A second delivery can come several points later.
                (ProblemKind::Doubled, [only]) if targets.contains_key(&only.id) => {
                    self.report.culprit = targets.remove(&only.id)
                }
                (ProblemKind::Paged, _) => self.report.culprit = None,
                _ => {}
            },
            Err(WorkError::Failure(_)) => {}
        }
        result
    }

    /// Describes the messages in the report, and returns the points in the order of the faults.
    fn plan(&mut self, is_swept: impl Fn(&Link) -> bool) -> Vec<Point> {
        let learnt = &self.recording.learnt;
        let samples: Vec<&Named> = learnt
            .messages
            .iter()
            .map(|message| &message.sample)
            .collect();
        self.report.messages = samples
            .iter()
            .map(|sample| describe_message(sample))
            .collect();
        for link in learnt.unstable.iter().filter(|link| is_swept(link)) {
            self.report.gaps.push(format!(
                "messages of {} > {} differ from run to run",
                link.client, link.server
            ));
        }
        let mut points = Vec::new();
        for &fault in &self.program.faults {
            let fitting = (0..samples.len())
                .filter(|index| is_swept(&samples[*index].link) && fits(fault, samples[*index]));
            points.extend(fitting.map(|message| Point { message, fault }));
        }
        let servers = points
            .iter()
            .map(|point| samples[point.message].link.server.as_str());
        self.network.keep_taps_of(&servers.collect());
        points
    }

    /// `targets` gets the point of each id that has met a fault.
    async fn try_points(
        &mut self,
        points: &[Point],
        targets: &mut HashMap<String, Point>,
    ) -> Result<(), WorkError> {
        let rules = self.program.rules;
        let began = Instant::now();
        let mut slowest_repair = Duration::ZERO;
        for (index, &point) in points.iter().enumerate() {
            if self
                .program
                .budget
                .is_some_and(|budget| began.elapsed() >= budget)
            {
                self.report.gaps.push(format!(
                    "the budget of the sweep ended before {}",
                    count_of(points.len() - index, "point")
                ));
                break;
            }
            let name = self.report.describe(point);
            let point_began = Instant::now();
            let strike = self.reach(point, targets).await?;
            if self.client.settle(rules).await?.needed_repair {
                slowest_repair = slowest_repair.max(point_began.elapsed());
            }
            let result = match strike {
                Strike::Hit => "ok".into(),
                Strike::Outlasted => format!(
                    "ok, but the client did not give up within {} (`hold`)",
                    time(self.program.hold)
                ),
                Strike::Missed => {
                    self.report.gaps.push(format!("{name} was not reached"));
                    "not reached".into()
                }
            };
            self.cx
                .report()
                .note(format!("[{}/{}] {name}: {result}", index + 1, points.len()))
                .await;
        }
        if self.report.reached == 0 {
            let reason = self.report.gaps.first().map_or(
                "the work sends none that its links and faults select",
                String::as_str,
            );
            return Err(Problem::new(
                ProblemKind::NotReached,
                format!("the sweep has reached no message: {reason}"),
            )
            .into());
        }
        // The timer that has repaired lost work can also repeat finished work.
        if let Some(limit) = rules.once {
            tokio::time::sleep(limit + slowest_repair).await;
            self.client.settle(rules).await?;
        }
        Ok(())
    }

    async fn reach(
        &mut self,
        point: Point,
        targets: &mut HashMap<String, Point>,
    ) -> Result<Strike, WorkError> {
        let client = self.client;
        let message = &self.recording.learnt.messages[point.message];
        for attempt in 1..=ATTEMPTS {
            let (piece, id) = client.new_piece();
            self.network
                .begin_asking(&id, &message.sample.link.server)
                .await;
            let written = CancellationToken::new();
            let writing = async {
                let _guard = written.drop_guard_ref();
                client.write(piece).await
            };
            let patience = 2 * self.recording.lag + attempt * PATIENCE;
            let giving_up = async {
                written.cancelled().await;
                tokio::time::sleep(patience).await;
            };
            let striking = async {
                let strike = match self.await_message(&message.name, giving_up).await {
                    Some(sighting) => self.strike(point, &sighting).await,
                    None => Ok(Strike::Missed),
                };
                self.network.rest().await;
                strike
            };
            let (write_result, strike) = tokio::join!(writing, striking);
            let strike = strike?;
            write_result?;
            if strike != Strike::Missed {
                targets.insert(id, point);
                self.report.reached += 1;
                self.report.outlasted += usize::from(strike == Strike::Outlasted);
                return Ok(strike);
            }
            // A restart policy may have moved a member.
            self.network.refresh_addresses().await;
        }
        Ok(Strike::Missed)
    }

    /// The message still waits in its tap.
    async fn await_message(
        &mut self,
        name: &Name,
        giving_up: impl Future<Output = ()>,
    ) -> Option<Sighting> {
        let mut namer = Namer::new(&self.recording.idle);
        let mut giving_up = std::pin::pin!(giving_up);
        loop {
            let sighting = tokio::select! {
                () = &mut giving_up => return None,
                sighting = self.network.next_message() => sighting,
            };
            if namer
                .name(&sighting)
                .is_some_and(|named| named.names.contains(name))
            {
                return Some(sighting);
            }
            self.decide(&sighting, Decision::Pass).await;
        }
    }

    async fn decide(&mut self, sighting: &Sighting, decision: Decision) -> bool {
        self.network
            .taps
            .decide(&sighting.server, &sighting.message, decision)
            .await
    }

    async fn strike(&mut self, point: Point, sighting: &Sighting) -> Result<Strike, Failure> {
        let decision = match point.fault {
            MessageFault::Cut => Some(Decision::Cut),
            MessageFault::Hold => Some(Decision::Hold(self.program.hold)),
            MessageFault::KillServer => Some(Decision::Sever),
            MessageFault::KillClient => None,
        };
        if let Some(decision) = decision
            && !self.decide(sighting, decision).await
        {
            return Ok(Strike::Missed);
        }
        self.report.culprit = Some(point);
        self.cx.scope.fault_is_set();
        match point.fault {
            MessageFault::Cut => Ok(Strike::Hit),
            MessageFault::Hold => {
                let limit = self.program.hold + RELEASE_LIMIT;
                let released = timeout(limit, self.await_release(&sighting.server)).await;
                Ok(released.unwrap_or(Strike::Outlasted))
            }
            MessageFault::KillClient => self.kill(&sighting.client, sighting).await,
            MessageFault::KillServer => self.kill(&sighting.server, sighting).await,
        }
    }

    async fn await_release(&mut self, server: &str) -> Strike {
        let taps = &mut self.network.taps;
        loop {
            match taps.next_report().await {
                (suite, Report::Message(message)) => {
                    taps.decide(&suite, &message, Decision::Pass).await;
                }
                (suite, _) if suite != server => {}
                (
                    _,
                    Report::Released {
                        has_client_given_up: false,
                    },
                ) => return Strike::Outlasted,
                _ => return Strike::Hit,
            }
        }
    }

    /// Returns when the member is ready again. The message stays lost, so the kill is exact however long it takes.
    async fn kill(&mut self, suite: &str, sighting: &Sighting) -> Result<Strike, Failure> {
        let text = format!("kill {suite}");
        let groups = [self.network.member(suite).into_iter().collect()];
        let fault = Kill::default();
        let killing = self.cx.faults().set(&text, &fault, &groups, None);
        self.network.taps.pass_during(Box::pin(killing)).await?;
        self.network.taps.remove(suite);
        self.decide(sighting, Decision::Cut).await;
        self.network.rest().await;
        Box::pin(self.cx.faults().undo(|entry| entry.step == text)).await?;
        self.network.refresh_addresses().await;
        Ok(Strike::Hit)
    }
}

fn fits(fault: MessageFault, message: &Named) -> bool {
    match fault {
        MessageFault::Cut => true,
        MessageFault::Hold => message.is_reply,
        MessageFault::KillClient => message.link.may_kill_client,
        MessageFault::KillServer => message.link.may_kill_server,
    }
}

fn describe_message(sample: &Named) -> Message {
    Message {
        client: sample.link.client.clone(),
        server: sample.link.server.clone(),
        is_reply: sample.is_reply,
        label: sample.label.clone(),
    }
}
