//! Sets each fault at each message, each time in a new piece of work, until one does damage.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use tokio::time::Instant;

use super::naming::Named;
use super::recording::Recording;
use super::strike::{HoldEnd, Strike, Striker};
use crate::step::*;
use crate::steps::taps::network::{Network, Sighting};
use crate::steps::work::client::Client;
use crate::steps::work::contract::Rules;
use crate::steps::work::error::WorkError;
use crate::timeline::work::{Message, MessageFault, Point, Problem, ProblemKind, Sweep};
use crate::verdict::text::count_of;

/// A point gets so many pieces of work. Each waits longer for the message, by `PATIENCE`.
const ATTEMPTS: u32 = 4;
const PATIENCE: Duration = Duration::from_millis(400);
/// A sweep with a budget leaves its links after so many points in a row that it has not reached.
const MAX_MISSES: usize = 3;
/// A search goes on while fewer pieces are missing. More of them probably have one cause.
const MAX_MISSING: usize = 3;

#[derive(Serialize)]
pub(super) struct Program {
    pub faults: Vec<MessageFault>,
    pub rules: Rules,
    /// Counts the messages from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first: Option<usize>,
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
    pub slowest_repair: Duration,
}

impl<'a> Trials<'_, 'a> {
    pub async fn run(mut self) -> Result<(), WorkError> {
        let learnt = &self.recording.learnt;
        let mut used = learnt.stable_links().chain(&learnt.unstable);
        if self.program.may_widen && !used.any(|link| self.network.is_selected(link)) {
            let text = "the work does not use the chosen links, so all others are swept";
            self.cx.report().note(text.into()).await;
            self.network.select_all();
        }
        let points = self.plan();
        let plan = format!(
            "one piece of work has {}; trying {}",
            count_of(self.report.messages.len(), "stable message"),
            count_of(points.len(), "point")
        );
        self.cx.report().note(plan).await;

        let result = self.try_points(&points).await;
        match &result {
            Ok(()) => {
                self.report.culprit = None;
                self.explain_deferred_loss().await;
            }
            Err(WorkError::Problem(problem)) if problem.kind == ProblemKind::Paged => {
                self.report.culprit = None;
            }
            // Damage can show several points later.
            Err(WorkError::Problem(problem)) => {
                let own = self.client.book().find_point(&problem.pieces);
                self.report.culprit = own.or(self.report.culprit);
                if let Some(point) = own.filter(|point| point.fault != MessageFault::Hang) {
                    self.report.story = self.record_story(point, problem.kind).await;
                }
            }
            Err(WorkError::Failure(_)) => {}
        }
        result
    }

    /// Describes the messages in the report, and returns the points in the order of the faults.
    fn plan(&mut self) -> Vec<Point> {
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
        let unstable = learnt.unstable.iter();
        for link in unstable.filter(|link| self.network.is_selected(link)) {
            self.report.gaps.push(format!(
                "messages of {} > {} differ from run to run",
                link.client, link.server
            ));
        }
        if self.program.faults.iter().any(|fault| fault.needs_http()) {
            let chosen = samples.iter().zip(&self.report.messages);
            let chosen = chosen.filter(|(sample, _)| self.network.is_selected(&sample.link));
            let gaps: BTreeSet<String> = chosen
                .filter_map(|(_, message)| message.describe_opacity())
                .collect();
            self.report.gaps.extend(gaps);
        }
        let mut points = Vec::new();
        for &fault in &self.program.faults {
            let fitting = (0..samples.len()).filter(|index| {
                let sample = samples[*index];
                self.network.allows_link(fault, &sample.link)
                    && fault.fits(sample.is_reply, sample.is_http)
            });
            let mut messages: Vec<usize> = fitting.collect();
            messages.sort_by_key(|message| Some(message + 1) < self.program.first);
            // A crash at an early message often shows the same bug as a cut there. One in the middle has its own.
            if fault == MessageFault::KillClient && self.client.is_remembered() {
                messages = spread(&messages);
            }
            points.extend(messages.into_iter().map(|message| Point { message, fault }));
        }
        let servers = points
            .iter()
            .map(|point| samples[point.message].link.server.as_str());
        self.network.keep_taps_of(&servers.collect());
        points
    }

    async fn try_points(&mut self, points: &[Point]) -> Result<(), WorkError> {
        let began = Instant::now();
        let mut misses = 0;
        for (index, &point) in points.iter().enumerate() {
            if let Some(reason) = self.find_reason_to_end(began, misses).await? {
                let rest = count_of(points.len() - index, "point");
                self.report.gaps.push(format!("{reason} before {rest}"));
                break;
            }
            let name = self.report.describe(point);
            let strike = self.try_point(point).await?;
            self.report.reached += usize::from(strike != Strike::Missed);
            misses = if strike == Strike::Missed {
                misses + 1
            } else {
                0
            };
            let result = match strike {
                Strike::Hit | Strike::Overtaken => "ok",
                Strike::Outlasted => {
                    self.report.outlasted += usize::from(point.fault != MessageFault::Hang);
                    "ok, but the client was not seen to give up"
                }
                Strike::Missed => {
                    self.report.gaps.push(format!("{name} was not reached"));
                    // The messages may have changed since the recording.
                    if let Some(cache) = self.cx.evidence().search_cache() {
                        cache.forget();
                    }
                    "not reached"
                }
            };
            let progress = format!("[{}/{}] {name}: {result}", index + 1, points.len());
            self.cx.report().note(progress).await;
        }
        if self.report.reached == 0 {
            return Err(explain_miss(self.report).into());
        }
        // The timer that has repaired lost work can also repeat finished work.
        if let Some(limit) = self.program.rules.once {
            tokio::time::sleep(limit + self.slowest_repair).await;
            self.client.settle(self.program.rules).await?;
        }
        Ok(())
    }

    async fn find_reason_to_end(
        &mut self,
        began: Instant,
        misses: usize,
    ) -> Result<Option<&'static str>, WorkError> {
        let Program { rules, budget, .. } = self.program;
        let has_damage = !self.client.await_repairs(*rules, MAX_MISSING).await?;
        Ok(match budget {
            _ if has_damage => Some("damaged work ended the sweep"),
            Some(budget) if began.elapsed() >= *budget => Some("the budget of the sweep ended"),
            Some(_) if misses >= MAX_MISSES => Some("the sweep gave up"),
            _ => None,
        })
    }

    /// A cut is quick, so it is repeated for each replica that gets work. One of them may have other code or settings.
    /// A hold that has ended early is repeated until the client gives up.
    async fn try_point(&mut self, point: Point) -> Result<Strike, WorkError> {
        let link = &self.recording.learnt.messages[point.message].sample.link;
        let mut untried = self.network.list_suites(link);
        let first = self
            .reach(point, &mut untried, HoldEnd::SecondAttempt)
            .await?;
        if first == Strike::Overtaken {
            let mut suites = self.network.list_suites(link);
            let second = self.reach(point, &mut suites, HoldEnd::GivingUp).await?;
            return Ok(if second == Strike::Missed {
                Strike::Outlasted
            } else {
                second
            });
        }
        let mut last = first;
        while point.fault == MessageFault::Cut && last == Strike::Hit && !untried.is_empty() {
            last = self.reach(point, &mut untried, HoldEnd::GivingUp).await?;
        }
        Ok(first)
    }

    /// `attempt` counts from 1.
    pub(super) fn make_striker(
        &mut self,
        point: Point,
        hold_end: HoldEnd,
        attempt: u32,
    ) -> Striker<'_, 'a> {
        Striker {
            cx: self.cx,
            network: self.network,
            idle: &self.recording.idle,
            point,
            hold: self.program.hold,
            hold_end,
            patience: 2 * self.recording.lag + attempt * PATIENCE,
            struck: None,
        }
    }

    /// Sets the fault at a message of one of the `untried` suites, and applies the rules.
    async fn reach(
        &mut self,
        point: Point,
        untried: &mut BTreeSet<String>,
        hold_end: HoldEnd,
    ) -> Result<Strike, WorkError> {
        let message = &self.recording.learnt.messages[point.message];
        let began = Instant::now();
        let mut strike = Strike::Missed;
        for attempt in 1..=ATTEMPTS {
            let (piece, _) = self.client.new_piece();
            let client = self.client;
            let mut striker = self.make_striker(point, hold_end, attempt);
            let result = striker
                .write_and_strike(client, piece, message, untried)
                .await;
            if let Some(Sighting {
                client,
                server,
                link,
                ..
            }) = striker.struck
            {
                self.report.culprit = Some(point);
                self.client.book().entries[piece].point = Some(point);
                untried.retain(|suite| *suite != client && *suite != server);
                if client != link.client || server != link.server {
                    self.client.book().entries[piece].struck_between = Some((client, server));
                }
            }
            strike = result?;
            // It explains the damage that may follow.
            self.report.outlasted +=
                usize::from(point.fault == MessageFault::Hang && strike == Strike::Outlasted);
            if strike != Strike::Missed {
                break;
            }
            // A restart policy may have moved a member.
            self.network.refresh_addresses().await;
        }
        if self.client.settle(self.program.rules).await?.needed_repair {
            self.slowest_repair = self.slowest_repair.max(began.elapsed());
        }
        Ok(strike)
    }
}

fn explain_miss(report: &Sweep) -> Problem {
    let links: BTreeSet<String> = report
        .messages
        .iter()
        .map(|message| format!("{} > {}", message.client, message.server))
        .collect();
    let links: Vec<String> = links.into_iter().collect();
    let reason = match report.gaps.first() {
        Some(gap) => gap.clone(),
        None if links.is_empty() => "the work sends none to a member".into(),
        None => format!(
            "none fits its `clients`, `servers` and `faults`. The work uses {}",
            links.join(", ")
        ),
    };
    Problem::new(
        ProblemKind::NotReached,
        format!("the sweep has reached no message: {reason}"),
    )
}

fn describe_message(sample: &Named) -> Message {
    Message {
        client: sample.link.client.clone(),
        server: sample.link.server.clone(),
        is_reply: sample.is_reply,
        has_id: sample.has_id,
        label: sample.label.clone(),
        is_http: sample.is_http,
    }
}

/// The middle comes first, and then the middle of each half. So a sweep that ends early has been everywhere.
fn spread(messages: &[usize]) -> Vec<usize> {
    let mut order = Vec::new();
    let mut parts = VecDeque::from([messages]);
    while let Some(part) = parts.pop_front() {
        if let (before, [middle, after @ ..]) = part.split_at(part.len() / 2) {
            order.push(*middle);
            parts.extend([before, after]);
        }
    }
    order
}

#[cfg(test)]
mod tests {
    #[test]
    fn spread_order_has_each_message_once() {
        assert_eq!(super::spread(&[1, 2, 3, 4, 5, 6]), [4, 2, 6, 1, 3, 5]);
    }
}
