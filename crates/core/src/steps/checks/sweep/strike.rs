//! Writes one piece of work, and sets one fault when its message comes.

use std::collections::BTreeSet;
use std::time::Duration;

use banquet_network::links::tap::{Decision, Report};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::naming::{Idle, Name, Namer};
use super::points::StableMessage;
use crate::step::*;
use crate::steps::faults::power::kill::Kill;
use crate::steps::taps::http::{is_final_reply, is_http, write_answer};
use crate::steps::taps::network::{Network, Sighting};
use crate::steps::work::client::Client;
use crate::steps::work::error::WorkError;
use crate::timeline::work::{MessageFault, Point};

/// The time in which a tap must report the end of a hold.
const RELEASE_LIMIT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Strike {
    Missed,
    Hit,
    /// The client has waited for a reply to the end.
    Outlasted,
    /// A second attempt at the work has overtaken a held reply, which has then passed.
    Overtaken,
}

/// The event that releases a held reply before the time limit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HoldEnd {
    /// The client gives up.
    GivingUp,
    /// That, or a second attempt at the work gets its first reply, as after the end of a lease. Both then go on at once.
    SecondAttempt,
}

pub(super) struct Striker<'s, 'a> {
    pub cx: StepContext<'a>,
    pub network: &'s mut Network<'a>,
    pub idle: &'s Idle,
    pub point: Point,
    pub hold: Duration,
    pub hold_end: HoldEnd,
    /// The time for which the message can still come after the end of the write.
    pub patience: Duration,
    /// The message that has got the fault, even if that has failed afterwards.
    pub struck: Option<Sighting>,
}

impl Striker<'_, '_> {
    /// The message passes unless one of its sides is among `suites`.
    pub async fn write_and_strike(
        &mut self,
        client: &Client<'_>,
        piece: usize,
        message: &StableMessage,
        suites: &BTreeSet<String>,
    ) -> Result<Strike, WorkError> {
        let id = client.book().id(piece);
        self.network
            .begin_asking(&id, &message.sample.link.server)
            .await;
        let written = CancellationToken::new();
        let writing = async {
            let result = client.write(piece).await;
            written.cancel();
            result
        };
        let patience = self.patience;
        let giving_up = async {
            written.cancelled().await;
            tokio::time::sleep(patience).await;
        };
        let striking = async {
            let mut strike = Ok(Strike::Missed);
            if let Some(sighting) = self.await_message(&message.name, giving_up).await
                && (suites.contains(&sighting.client) || suites.contains(&sighting.server))
                && self
                    .network
                    .allows(self.point.fault, &sighting.client, &sighting.server)
                && (is_http(&sighting.message) || !self.point.fault.needs_http())
            {
                strike = self.strike(client, &sighting).await;
                self.struck = (!matches!(strike, Ok(Strike::Missed))).then_some(sighting);
            }
            self.network.rest().await;
            strike
        };
        let (write_result, strike) = tokio::join!(writing, striking);
        write_result?;
        Ok(strike?)
    }

    /// The message still waits in its tap.
    async fn await_message(
        &mut self,
        name: &Name,
        giving_up: impl Future<Output = ()>,
    ) -> Option<Sighting> {
        let mut namer = Namer::new(self.idle);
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
            self.network.decide(&sighting, Decision::Pass).await;
        }
    }

    async fn strike(
        &mut self,
        client: &Client<'_>,
        sighting: &Sighting,
    ) -> Result<Strike, Failure> {
        let decision = match self.point.fault {
            MessageFault::Cut => Some(Decision::Cut),
            MessageFault::Hold => Some(Decision::Hold(self.hold)),
            MessageFault::KillServer => Some(Decision::Sever),
            MessageFault::KillClient => None,
            MessageFault::Refuse(answer) | MessageFault::Fail(answer) => {
                Some(Decision::Answer(write_answer(answer, None)))
            }
            MessageFault::Hang => Some(Decision::Swallow),
            MessageFault::Twice => Some(Decision::Pass),
        };
        if let Some(decision) = decision
            && !self.network.decide(sighting, decision).await
        {
            return Ok(Strike::Missed);
        }

        self.cx.scope.fault_is_set();
        match self.point.fault {
            MessageFault::Cut | MessageFault::Refuse(_) | MessageFault::Fail(_) => Ok(Strike::Hit),
            MessageFault::Hang => Ok(self.keep_hanging(client, sighting).await),
            MessageFault::Twice => {
                let repeated = timeout(RELEASE_LIMIT, self.repeat_after_reply(sighting)).await;
                Ok(repeated.unwrap_or(Strike::Missed))
            }
            MessageFault::Hold => {
                let limit = self.hold + RELEASE_LIMIT;
                let released = timeout(limit, self.await_release(sighting)).await;
                Ok(released.unwrap_or(Strike::Outlasted))
            }
            MessageFault::KillClient => self.kill(&sighting.client, sighting).await,
            MessageFault::KillServer => self.kill(&sighting.server, sighting).await,
        }
    }

    /// Only the reply shows that the request is complete.
    async fn repeat_after_reply(&mut self, request: &Sighting) -> Strike {
        loop {
            let sighting = self.network.next_message().await;
            let message = &sighting.message;
            let is_own = sighting.server == request.server
                && message.connection == request.message.connection;
            if is_own && is_final_reply(message) {
                let is_repeated =
                    self.network.decide(&sighting, Decision::Repeat).await && message.is_repeatable;
                return if is_repeated {
                    Strike::Hit
                } else {
                    Strike::Missed
                };
            }
            self.network.decide(&sighting, Decision::Pass).await;
        }
    }

    async fn await_release(&mut self, held: &Sighting) -> Strike {
        let mut strike = Strike::Outlasted;
        let mut second_attempt = None;
        loop {
            let sighting = match self.network.taps.next_report().await {
                (suite, Report::Message(message)) => self.network.identify(suite, message),
                (suite, _) if suite != held.server => continue,
                (
                    _,
                    Report::Released {
                        has_client_given_up: false,
                    },
                ) => return strike,
                _ => return Strike::Hit,
            };
            self.network.decide(&sighting, Decision::Pass).await;
            let message = &sighting.message;
            let connection = (sighting.server, message.connection);
            if message.has_id && !message.is_reply && sighting.link == held.link {
                second_attempt = Some(connection);
                // A client that had closed its side before the reply gives up without a packet,
                // and only its retry shows that.
                if message.client == held.message.client {
                    strike = Strike::Hit;
                }
            } else if message.is_reply
                && second_attempt == Some(connection)
                && self.hold_end == HoldEnd::SecondAttempt
            {
                self.network.decide(held, Decision::Pass).await;
                return Strike::Overtaken;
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
        self.network.decide(sighting, Decision::Cut).await;
        self.network.rest().await;
        Box::pin(self.cx.faults().undo(|entry| entry.step == text)).await?;
        self.network.refresh_addresses().await;
        Ok(Strike::Hit)
    }
}
