//! Repeats the fault that has done damage while all members are tapped, and compares the messages with a clean run.

use std::collections::HashSet;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::naming::{Named, Namer};
use super::recording::Recording;
use super::strike::HoldEnd;
use super::trials::Trials;
use crate::steps::taps::network::Sighting;
use crate::timeline::work::{Fate, MessageFault, Passage, Point, ProblemKind};

/// The time for which a second effect is awaited. A queue delivers a job again only after a while.
const REPETITION_LIMIT: Duration = Duration::from_secs(8);
/// The patience of this attempt of a sweep is enough for most work to end.
const ATTEMPT: u32 = 2;

/// A run with a fault.
struct Run {
    struck: Sighting,
    /// The number of messages before the first `read`. Of later ones, only those with the id belong to the work.
    undisturbed: usize,
    is_doubled: bool,
}

impl Trials<'_, '_> {
    /// Empty unless the new piece of work gets the same `kind` of damage.
    pub(super) async fn record_story(&mut self, point: Point, kind: ProblemKind) -> Vec<Passage> {
        let (piece, id) = self.client.new_piece();
        self.network.follow(id);
        let run = self.damage_again(piece, point, kind).await;
        let sightings = self.network.end_following().await;
        run.map_or(Vec::new(), |run| {
            compare(self.recording, &sightings, &run, point)
        })
    }

    /// A search judges missing work only later. If an HTTP request was struck, it then needs the story for the cause.
    pub(super) async fn explain_deferred_loss(&mut self) {
        let first = self.client.book().find_struck_damage(&self.program.rules);
        if let Some((point, kind)) = first
            && self.report.messages[point.message].is_http
            && kind != ProblemKind::Doubled
            && point.fault != MessageFault::Hang
        {
            self.report.story = self.record_story(point, kind).await;
        }
    }

    async fn damage_again(&mut self, piece: usize, point: Point, kind: ProblemKind) -> Option<Run> {
        let (client, rules) = (self.client, self.program.rules);
        let message = &self.recording.learnt.messages[point.message];
        let suites = self.network.list_suites(&message.sample.link);
        let mut striker = self.make_striker(point, HoldEnd::SecondAttempt, ATTEMPT);
        let striking = striker.write_and_strike(client, piece, message, &suites);
        striking.await.ok()?;
        let (struck, patience) = (striker.struck?, striker.patience);
        if message.sample.is_http && kind != ProblemKind::Doubled {
            // A worker may have put the request off.
            self.network.taps.pass_during(sleep(REPETITION_LIMIT)).await;
        }
        let began = Instant::now();
        let mut undisturbed = None;
        loop {
            let taps = &mut self.network.taps;
            taps.pass_during(sleep(patience)).await;
            let undisturbed = *undisturbed.get_or_insert(taps.journal.as_ref()?.len());
            client.read().await.ok()?;
            if client.book().list_damaged(kind, &rules).contains(&piece) {
                return Some(Run {
                    struck,
                    undisturbed,
                    is_doubled: kind == ProblemKind::Doubled,
                });
            }
            if kind != ProblemKind::Doubled || began.elapsed() > REPETITION_LIMIT {
                return None;
            }
        }
    }
}

/// Leaves out the messages that a clean run lacks, such as a new login.
fn compare(recording: &Recording, sightings: &[Sighting], run: &Run, point: Point) -> Vec<Passage> {
    let Run { struck, .. } = run;
    let mut namer = Namer::new(&recording.idle);
    let mut delivered = HashSet::new();
    let mut story = Vec::new();
    for (position, sighting) in sightings.iter().enumerate() {
        let named = namer.name(sighting);
        if sighting.server == struck.server && sighting.message.at == struck.message.at {
            if matches!(point.fault, MessageFault::Hold | MessageFault::Twice) {
                delivered.insert(point.message);
            }
            story.push(Passage {
                message: point.message,
                fate: Fate::Struck,
            });
            continue;
        }
        let Some(mut named) = named else {
            continue;
        };
        // A new connection shifts the positions on its link.
        let is_shifted = sighting.message.at > struck.message.at && sighting.link == struck.link;
        named.names.retain(|name| {
            (position < run.undisturbed || name.follows_id()) && !(is_shifted && name.is_position())
        });
        if let Some(message) = find_clean_message(recording, &named) {
            // A worker that lacks its job polls with the same messages again and again.
            let is_work = run.is_doubled || sighting.message.has_id;
            let fate = if delivered.insert(message) || !is_work {
                Fate::Passed
            } else {
                Fate::Repeated
            };
            story.push(Passage { message, fate });
        }
    }
    story
}

fn find_clean_message(recording: &Recording, named: &Named) -> Option<usize> {
    let clean = || recording.learnt.messages.iter();
    let same = clean().position(|known| named.names.contains(&known.name));
    same.or_else(|| {
        clean().position(|known| named.names.iter().any(|own| own.repeats(&known.name)))
    })
}
