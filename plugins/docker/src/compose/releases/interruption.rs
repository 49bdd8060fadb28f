//! Kills a job again and again, each time a little later, until it ends by itself. Nothing is reset in between.
//!
//! The kills follow the clock until the job gets its first reply from another service. From then on, each comes while
//! the next reply waits in a tap, so no gap between two statements of a migration is too short.

use std::net::IpAddr;
use std::time::Duration;

use banquet_network::links::tap::{Decision, Message, Mode, Report, Tap, Taps};
use banquet_sdk::wording::time;
use banquet_sdk::{Health, Power, Result};
use banquet_stack::compose::Model;
use banquet_system::tasks::join_all;

use tokio::time::{Instant, sleep};

use crate::compose::health::Subject;
use crate::compose::isolation::container_name;
use crate::compose::stack::Stack;
use crate::containers::power::switch;
use crate::containers::{container, find};
use crate::engine::client::Engine;
use crate::networks::addresses;
use crate::networks::links::start_tap;

/// After this time, the clock causes no more kills.
const CLOCK_LIMIT: Duration = Duration::from_secs(60);
/// After this time, the job is killed a last time.
const LIMIT: Duration = Duration::from_secs(180);
/// After so many kills they grow further apart, so that they also reach the end of a long job.
const EVEN_KILLS: usize = 20;
const GROWTH: f64 = 1.2;
const POLL: Duration = Duration::from_millis(20);
/// A request that differs in every run, as in a login, gets only so many kills.
const MAX_KILLS_AT_ONE_POSITION: u32 = 6;

enum RunEnd {
    Exited,
    TimeIsUp,
    AtReply { server: String, reply: Message },
}

/// The requests of the last run. A run skips what earlier ones have committed, so counting replies is not enough.
#[derive(Default)]
struct Trail {
    shapes: Vec<u64>,
    kills: Vec<u32>,
}

impl Trail {
    /// Whether to kill the job at the reply with this position, which answers a request with this shape.
    fn claim(&mut self, position: usize, shape: u64) -> bool {
        self.kills.resize(self.kills.len().max(position + 1), 0);
        if let Some(known) = self.shapes.get(position)
            && (*known == shape || self.kills[position] >= MAX_KILLS_AT_ONE_POSITION)
        {
            return false;
        }
        self.kills[position] += 1;
        self.shapes.truncate(position);
        self.shapes.push(shape);
        true
    }
}

struct Interruption<'a> {
    engine: &'a Engine,
    job: &'a Subject,
    taps: Taps,
    trail: Trail,
    timed_kills: usize,
    exact_kills: usize,
}

/// Returns whether a run of `job` has succeeded.
pub async fn interrupt(
    stack: &Stack<'_>,
    model: &Model,
    job: &Subject,
    step: Duration,
) -> Result<bool> {
    let mut interruption = Interruption {
        engine: stack.engine,
        job,
        taps: tap_services(stack, model).await,
        trail: Trail::default(),
        timed_kills: 0,
        exact_kills: 0,
    };
    let has_exited = interruption.repeat(step).await;
    interruption.taps.close().await;
    let has_exited = has_exited?;
    stack.cx.note(interruption.describe(has_exited)).await;
    Ok(has_exited && job.health(stack.engine).await? == Health::Finished)
}

async fn tap_services(stack: &Stack<'_>, model: &Model) -> Taps {
    let suites: Vec<&String> = model.services.keys().collect();
    let openings: Vec<_> = suites
        .iter()
        .map(|suite| tap_service(stack, suite))
        .collect();
    let mut taps = Taps::default();
    for (suite, opened) in suites.into_iter().zip(join_all(openings).await) {
        match opened {
            Ok(Some(tap)) => taps.insert(suite.clone(), tap),
            Ok(None) => {}
            Err(error) => {
                let text = format!("warning: no kill can come at a reply of {suite}: {error}");
                stack.cx.note(text).await;
            }
        }
    }
    taps
}

async fn tap_service(stack: &Stack<'_>, suite: &str) -> Result<Option<Tap>> {
    let identity = &stack.cx.identity;
    let Some(found) = find::inspect(stack.engine, &container_name(identity, suite)).await? else {
        return Ok(None);
    };
    let helpers = &stack.shared.reach.helpers;
    match start_tap(stack.engine, helpers, identity, &found).await? {
        Some(stream) => Tap::open(stream).await.map(Some),
        None => Ok(None),
    }
}

impl Interruption<'_> {
    /// Returns whether the job has ended by itself.
    async fn repeat(&mut self, step: Duration) -> Result<bool> {
        let began = Instant::now();
        let mut delay = step;
        while began.elapsed() < LIMIT {
            let follows_clock = self.exact_kills == 0 && began.elapsed() < CLOCK_LIMIT;
            let limit = if follows_clock {
                delay
            } else {
                LIMIT.saturating_sub(began.elapsed())
            };
            let end = self.run_job(limit).await?;
            let killing = switch(self.engine, &self.job.container, Power::Kill);
            match end {
                RunEnd::Exited => return Ok(true),
                RunEnd::TimeIsUp => {
                    // Its messages wait meanwhile, so that it cannot slip past a reply.
                    killing.await?;
                    self.timed_kills += 1;
                    delay = if self.timed_kills < EVEN_KILLS {
                        delay + step
                    } else {
                        delay.mul_f64(GROWTH)
                    };
                }
                RunEnd::AtReply { server, reply } => {
                    self.taps.pass_during(killing).await?;
                    self.taps.decide(&server, &reply, Decision::Cut).await;
                    self.exact_kills += 1;
                }
            }
        }
        Ok(false)
    }

    async fn run_job(&mut self, limit: Duration) -> Result<RunEnd> {
        // All messages wait until the job has started, because only then is its address known.
        self.taps.begin("", |_| Mode::Ask).await;
        switch(self.engine, &self.job.container, Power::Start).await?;
        let found = find::inspect(self.engine, &self.job.container).await?;
        let own: Vec<IpAddr> = found.iter().flat_map(addresses::assigned).collect();

        let mut ending = std::pin::pin!(wait_for_exit(self.engine, self.job, limit));
        let mut position = 0;
        let mut request = 0;
        loop {
            let (server, report) = tokio::select! {
                end = &mut ending => return end,
                next = self.taps.next_report() => next,
            };
            let Report::Message(message) = report else {
                continue;
            };
            if own.contains(&message.client) {
                if !message.is_reply {
                    request = message.shape;
                } else if self.trail.claim(position, request) {
                    return Ok(RunEnd::AtReply {
                        server,
                        reply: message,
                    });
                } else {
                    position += 1;
                }
            }
            self.taps.decide(&server, &message, Decision::Pass).await;
        }
    }

    fn describe(&self, has_exited: bool) -> String {
        let suite = &self.job.suite;
        let mut text = match self.timed_kills + self.exact_kills {
            0 => format!("{suite} has ended before its first kill"),
            1 => format!("killed {suite} once"),
            kills => format!("killed {suite} {kills} times, each a little later"),
        };
        if self.exact_kills > 0 {
            text += &format!("; {} of the kills came at a reply", self.exact_kills);
        }
        if !has_exited {
            text += &format!("; its end was not reached in {}", time(LIMIT));
        }
        text
    }
}

async fn wait_for_exit(engine: &Engine, job: &Subject, limit: Duration) -> Result<RunEnd> {
    let deadline = Instant::now() + limit;
    loop {
        let found = find::inspect(engine, &job.container).await?;
        if found.is_none_or(|found| container::has_ended(&found)) {
            return Ok(RunEnd::Exited);
        }
        let remaining = deadline.saturating_duration_since(Instant::now());
        if remaining.is_zero() {
            return Ok(RunEnd::TimeIsUp);
        }
        sleep(POLL.min(remaining)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_kill(trail: &mut Trail, requests: &[u64]) -> Option<usize> {
        (0..requests.len()).find(|position| trail.claim(*position, requests[*position]))
    }

    #[test]
    fn second_migration_gets_its_own_kills_when_the_first_is_skipped() {
        let mut trail = Trail::default();
        for expected in 0..3 {
            assert_eq!(find_kill(&mut trail, &[1, 20, 3, 40, 3]), Some(expected));
        }
        for expected in [Some(1), Some(2), None] {
            assert_eq!(find_kill(&mut trail, &[1, 40, 3]), expected);
        }
    }

    #[test]
    fn random_request_does_not_stop_the_progress() {
        let mut trail = Trail::default();
        let kills: Vec<usize> = (0..100)
            .map_while(|nonce| find_kill(&mut trail, &[nonce, 7]))
            .collect();
        assert_eq!(kills, [0, 0, 0, 0, 0, 0, 1]);
    }
}
