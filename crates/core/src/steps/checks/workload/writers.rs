//! The built-in client of a workload, which runs `write` again and again, and prints the history of a set.

use std::time::Duration;

use banquet_sdk::{Line, Stream};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::sync::mpsc;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;

use super::pace::Pace;
use super::reader::{Reader, WAITING};
use super::round_keys::Rounds;
use crate::step::*;
use crate::steps::faults::fill_volumes::warn_of_few_writes;
use crate::steps::steady::watch::Watch;
use crate::steps::work::client::Client;
use crate::steps::work::contract::{Contract, Rules};
use crate::steps::work::error::WorkError;

/// Some writes hang during a fault, and the others must still meet its end.
const MAX_OPEN_WRITES: usize = 8;
const SHORTEST_INTERVAL: Duration = Duration::from_millis(100);
/// The number of writes of a workload that has no steps beside it.
const DEFAULT_COUNT: usize = 10;

#[derive(PartialEq, Serialize)]
pub(super) struct Writers {
    pub contract: Contract,
    pub rules: Rules,
    pub every: Option<Duration>,
    pub count: Option<usize>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub length: Option<Duration>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rounds: Option<Rounds>,
    /// Whether only the rule `steady` ends it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_soak: bool,
}

impl Writers {
    pub fn read(
        fields: &mut Fields<'_, '_>,
        is_beside: bool,
        is_steady: bool,
    ) -> Result<Option<Self>, Incomplete> {
        let Some(contract) = Contract::read(fields)? else {
            for key in [
                "every", "count", "for", "limit", "keeps", "once", "agrees", "recovers",
                "together", "servers", "repeat",
            ] {
                if let Some(node) = fields.take(key) {
                    fields.wrong::<()>(key, node, "left out without `write` and `read`");
                }
            }
            return Ok(None);
        };
        if fields.take("command").or(fields.take("check")).is_some() {
            return Err(incomplete(
                "`write` and `read` take the place of `command` and `check`",
                "keep one of the two pairs",
            ));
        }
        let count = fields.number("count");
        if count == Some(0) {
            return Err(incomplete(
                "`count` must be 1 or more, and is 0",
                "write `count: 10`",
            ));
        }
        let length = fields.span("for");
        // Growing pauses would hide an outage.
        let steady = fields.take("max_outage").map(|_| SHORTEST_INTERVAL);
        let rounds = Rounds::read(fields)?;
        let has_no_end = !is_beside && length.is_none() && count.is_none();
        let is_soak = has_no_end && is_steady && rounds.is_none();
        let usual_count = rounds
            .as_ref()
            .map_or(DEFAULT_COUNT, Rounds::count_usual_writes);
        Ok(Some(Self {
            contract,
            rules: Rules::read(fields),
            every: fields.span("every").or(steady),
            count: count.or((has_no_end && !is_soak).then_some(usual_count)),
            length,
            rounds,
            is_soak,
        }))
    }

    async fn time_one_piece(&self, client: &Client<'_>) -> Result<Duration, WorkError> {
        // Rounds look for races, and one `write` can have a race in itself. So its double is left to the rules.
        let once = self.rules.once.filter(|_| self.rounds.is_none());
        let first = client.begin(Rules { once, ..self.rules }).await?;
        let time = first.write_time + first.lag;
        if self.every.is_some() || self.rounds.is_some() || self.is_soak || time < SHORTEST_INTERVAL
        {
            return Ok(time);
        }
        // The first one may have waited for a service that was still starting.
        let second = client.settle(self.rules).await?;
        Ok(time.min(second.write_time + second.lag))
    }

    /// Gives the history to `reader`. The inner result is that of the rules.
    pub async fn run(
        &self,
        cx: StepContext<'_>,
        reader: &mut Reader<'_>,
        grace: Duration,
        watch: Option<&Watch<'_>>,
    ) -> Result<Result<(), Failure>, Failure> {
        let client = Client::open(cx, &self.contract).await?;
        let usual_time = match self.time_one_piece(&client).await {
            Ok(time) => time,
            Err(error) => return client.conclude(Err(error), None).map(Ok),
        };
        let (history, lines) = mpsc::channel(WAITING);
        let writing = Writing {
            cx,
            writers: self,
            client: &client,
            history,
            end_of_input: reader.recovery.end_of_input.clone(),
            grace,
            usual_time,
        };
        let (result, ()) =
            tokio::try_join!(writing.run(watch).map(Ok), reader.read(lines, cx.scope))?;
        reader.finish().await?;
        if result.is_ok() {
            let text = if has_failed_steps(cx) {
                "the work is not checked, because a step has failed".into()
            } else {
                client.describe_pass()
            };
            cx.report().note(text).await;
        }
        Ok(client.conclude(result, None))
    }
}

/// One run of the writers. Dropping it ends the history.
pub(super) struct Writing<'a> {
    pub cx: StepContext<'a>,
    pub writers: &'a Writers,
    pub client: &'a Client<'a>,
    history: mpsc::Sender<(u64, Line)>,
    pub end_of_input: CancellationToken,
    /// The time that open writes get after that.
    grace: Duration,
    /// The time that one piece of work takes without a fault.
    pub usual_time: Duration,
}

impl Writing<'_> {
    async fn run(self, watch: Option<&Watch<'_>>) -> Result<(), WorkError> {
        let first = self.client.book().entries.len();
        match (&self.writers.rounds, watch) {
            (Some(rounds), _) => Box::pin(self.write_in_rounds(rounds)).await?,
            (None, Some(watch)) if self.writers.is_soak => Box::pin(self.soak(watch)).await?,
            _ => self.write_until_end().await?,
        }
        let last = self.client.book().entries.len();
        // A fault may still be in force, so missing work would prove nothing.
        if has_failed_steps(self.cx) {
            return Ok(());
        }
        self.await_late_effects().await;
        let result = self.client.settle(self.writers.rules).await;
        let result = result.map_err(|error| self.client.suspect_page(error));
        let line = self.describe_read(first..last);
        self.print("invoke reader read work".into()).await;
        self.print(line).await;
        result?;
        warn_of_few_writes(self.cx, &self.client.book().entries);
        Ok(())
    }

    async fn write_until_end(&self) -> Result<(), WorkError> {
        let mut ticks = interval(self.writers.every.unwrap_or(SHORTEST_INTERVAL));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut remaining = self.writers.count.unwrap_or(usize::MAX);
        let mut pace = Pace::new(self.usual_time);
        let mut open = FuturesUnordered::new();
        let began = Instant::now();
        while remaining > 0 || !open.is_empty() {
            tokio::select! {
                biased;
                () = self.end_of_input.cancelled() => break,
                Some(is_acknowledged) = open.next() => pace.is_refused = !is_acknowledged?,
                _ = ticks.tick(), if remaining > 0 && open.len() < MAX_OPEN_WRITES => {
                    if self.writers.length.is_some_and(|length| began.elapsed() >= length) {
                        remaining = 0;
                    } else if self.is_due(&mut pace) {
                        remaining -= 1;
                        open.push(self.write_one());
                    }
                }
            }
        }
        if self.cx.scope.enough.is_some() {
            self.end_of_input.cancelled().await;
        }
        // The result of a write that takes longer is unknown.
        let _ = timeout(self.grace, async { while open.next().await.is_some() {} }).await;
        Ok(())
    }

    fn is_due(&self, pace: &mut Pace) -> bool {
        let evidence = self.cx.evidence();
        let now = evidence.clock().now();
        let changed_at = evidence
            .last_change()
            .map(|(at, _)| at)
            .max(evidence.circumstances(now).healed);
        self.writers.every.is_some() || pace.claim(now, changed_at.unwrap_or(0))
    }

    /// A queue may deliver a job again some time after the fault.
    async fn await_late_effects(&self) {
        let evidence = self.cx.evidence();
        let now = evidence.clock().now();
        let healed_at = evidence.circumstances(now).healed.unwrap_or(now);
        let waited = Duration::from_micros(now.saturating_sub(healed_at));
        let wanted = self.writers.rules.once.unwrap_or_default();
        tokio::time::sleep(wanted.saturating_sub(waited)).await;
    }

    pub async fn write_one(&self) -> Result<bool, WorkError> {
        self.write(self.client.new_piece().0).await
    }

    pub async fn write(&self, piece: usize) -> Result<bool, WorkError> {
        let id = self.client.book().id(piece);
        self.print(format!("invoke {piece} add work {id}")).await;
        let is_acknowledged = self.client.write(piece).await?;
        let outcome = if is_acknowledged { "ok" } else { "info" };
        self.print(format!("{outcome} {piece} add work {id}")).await;
        Ok(is_acknowledged)
    }

    /// The line has the `pieces` that all reads show.
    fn describe_read(&self, pieces: std::ops::Range<usize>) -> String {
        let book = self.client.book();
        if book.read_error.is_some() {
            return "fail reader read work".into();
        }
        let complete = pieces.filter(|piece| book.entries[*piece].is_complete());
        let ids: Vec<String> = complete.map(|piece| book.id(piece)).collect();
        format!("ok reader read work {}", ids.join(" "))
    }

    async fn print(&self, text: String) {
        let line = Line {
            stream: Stream::Out,
            text,
        };
        // A reader that has failed ends the step.
        let _ = self
            .history
            .send((self.cx.evidence().clock().now(), line))
            .await;
    }
}

fn has_failed_steps(cx: StepContext<'_>) -> bool {
    cx.scope
        .enough
        .as_ref()
        .is_some_and(|steps| steps.failed.is_cancelled())
}
