//! Records the messages of the idle cluster, and those of some pieces of work without a fault.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use banquet_network::links::tap::Mode;
use tokio::time::{Instant, timeout_at};

use super::naming::{Idle, Named, Namer};
use super::points::{CLEAN_RUNS, Learnt, learn};
use crate::step::SearchCache;
use crate::steps::taps::network::{Link, Network, Sighting};
use crate::steps::work::client::Client;
use crate::steps::work::contract::Rules;
use crate::steps::work::error::WorkError;
use crate::timeline::work::{Problem, ProblemKind};

/// It includes each timer that runs once a second. Slower ones appear in too few runs to count.
const IDLE_TIME: Duration = Duration::from_millis(1300);
/// A piece of work has ended if it causes no anchor for this time.
const QUIET_TIME: Duration = Duration::from_millis(250);
/// A link that is never quiet prolongs a run by this time.
const LONGEST_TAIL: Duration = Duration::from_secs(2);
/// The first piece of work may have waited for a service that was still starting.
const LONGEST_FIRST_LAG: Duration = Duration::from_secs(1);
const MAX_RUNS: usize = 3 * CLEAN_RUNS;
const MAX_MESSAGES: usize = 10_000;

pub(super) struct Recording {
    pub idle: Idle,
    pub learnt: Learnt,
    /// The longest time for which work goes on after its acknowledgement.
    pub lag: Duration,
}

impl Recording {
    /// The services at the ends of the chosen links. `None` unless these have messages, and all are stable.
    fn list_sides(&self, network: &Network<'_>) -> Option<BTreeSet<&str>> {
        let is_selected = |link: &&Link| network.is_selected(link);
        let links = self.learnt.stable_links().filter(is_selected);
        let sides: BTreeSet<&str> = links
            .flat_map(|link| [link.client.as_str(), link.server.as_str()])
            .collect();
        let has_unstable = self.learnt.unstable.iter().any(|link| is_selected(&link));
        (!sides.is_empty() && !has_unstable).then_some(sides)
    }
}

struct Recorder<'r, 'a> {
    client: &'r Client<'a>,
    network: &'r mut Network<'a>,
    lag: Duration,
}

/// Opens the taps. Takes the recording from `cache` if that has stable messages on the chosen links.
pub(super) async fn recall_or_record<'a>(
    cache: Option<&SearchCache>,
    client: &Client<'a>,
    network: &mut Network<'a>,
    rules: Rules,
) -> Result<Arc<Recording>, WorkError> {
    let lag = client.begin(rules).await?.lag.min(LONGEST_FIRST_LAG);
    if let Some(known) = cache.and_then(SearchCache::recall::<Recording>)
        && let Some(services) = known.list_sides(network)
    {
        network.keep_taps_of(&services);
        network.open().await?;
        return Ok(known);
    }
    network.open().await?;
    let recording = Arc::new(record(client, network, rules, lag).await?);
    if let Some(cache) = cache {
        cache.store(recording.clone());
    }
    Ok(recording)
}

/// No `read` runs meanwhile, because its messages would look like a part of the work.
async fn record<'a>(
    client: &Client<'a>,
    network: &mut Network<'a>,
    rules: Rules,
    lag: Duration,
) -> Result<Recording, WorkError> {
    let mut recorder = Recorder {
        client,
        network,
        lag,
    };
    let mut idle = None;
    let mut idle_time = Duration::ZERO;
    let mut runs = Vec::new();
    for _ in 0..MAX_RUNS {
        let known = match idle.take() {
            Some(known) if recorder.lag <= idle_time => known,
            _ => {
                runs.clear();
                idle_time = IDLE_TIME.max(2 * recorder.lag);
                recorder.record_idle(idle_time, rules).await?
            }
        };
        match recorder.record_work(&known).await? {
            Some(run) => runs.push(run),
            None => {
                recorder.lag =
                    client.settle(rules).await?.lag.max(recorder.lag * 3 / 2) + QUIET_TIME;
            }
        }
        if runs.len() == CLEAN_RUNS {
            return Ok(Recording {
                idle: known,
                learnt: learn(&runs),
                lag: recorder.lag,
            });
        }
        idle = Some(known);
    }
    let summary = "too many writes fail or stay unfinished, even without a fault";
    Err(Problem::new(ProblemKind::Unusable, summary).into())
}

impl Recorder<'_, '_> {
    /// It follows a finished piece of work, whose late messages then show how long to watch the next ones.
    async fn record_idle(&mut self, length: Duration, rules: Rules) -> Result<Idle, WorkError> {
        let lag = self.client.settle(rules).await?.lag;
        self.lag = self.lag.max(lag);
        let id = self.client.book().newest_id();
        self.network.taps.begin(&id, |_| Mode::Watch).await;
        let began = Instant::now();
        let mut idle = Idle::default();
        while let Some(sighting) = self.next_before(began + QUIET_TIME + length).await {
            if sighting.message.has_id {
                self.lag = self.lag.max(lag + began.elapsed().min(IDLE_TIME));
            } else if began.elapsed() >= QUIET_TIME {
                idle.add(&sighting);
            }
        }
        Ok(idle)
    }

    async fn next_before(&mut self, deadline: Instant) -> Option<Sighting> {
        if Instant::now() > deadline + LONGEST_TAIL {
            return None;
        }
        timeout_at(deadline, self.network.next_message()).await.ok()
    }

    /// Returns `None` if the work was not done when the recording ended.
    async fn record_work(&mut self, idle: &Idle) -> Result<Option<Vec<Named>>, WorkError> {
        let (piece, id) = self.client.new_piece();
        self.network.taps.begin(&id, |_| Mode::Watch).await;
        let mut namer = Namer::new(idle);
        let mut run = Vec::new();
        let mut writing = std::pin::pin!(self.client.write(piece));
        loop {
            tokio::select! {
                written = &mut writing => break written.map(drop)?,
                sighting = self.network.next_message() => run.extend(namer.name(&sighting)),
            }
            run.truncate(MAX_MESSAGES);
        }
        let mut deadline = Instant::now() + self.lag + QUIET_TIME;
        let latest = deadline + LONGEST_TAIL;
        while run.len() < MAX_MESSAGES
            && let Some(sighting) = self.next_before(deadline).await
        {
            let named = namer.name(&sighting);
            if named.as_ref().is_some_and(|named| named.is_anchor) {
                deadline = (Instant::now() + QUIET_TIME).clamp(deadline, latest);
            }
            run.extend(named);
        }
        self.network.rest().await;
        self.client.read().await?;
        run.sort_by_key(|message| message.at);
        Ok(self.client.book().entries[piece].is_done().then_some(run))
    }
}
