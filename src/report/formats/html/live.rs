//! The sections of the report for a run that may still go on. `kitchen serve` shows them.

use std::io;
use std::path::{Path, PathBuf};

use banquet_core::event::Event;
use banquet_core::record::Follower;
use banquet_core::verdict::Verdict;
use banquet_core::verdict::progress::Progress;
use maud::{Markup, html};

use super::beats::Plots;
use super::failures::Failures;
use super::log::Gathered;
use super::markup::{Clock, section};
use super::observations::Observations;
use super::{files, steps, timeline, traffic, warnings};
use crate::report::stored::replay::Replay;

/// The seconds on the timeline of a run that has just begun.
const FIRST_HORIZON: f64 = 8.0;

/// What is known of a run. Each [`LiveRun::advance`] reads only the new events.
pub struct LiveRun {
    path: PathBuf,
    follower: Follower,
    replay: Replay,
    plots: Plots,
    observations: Observations,
    /// The seconds on the timeline.
    horizon: f64,
    event_count: u64,
}

impl LiveRun {
    pub fn open(path: &Path) -> io::Result<Self> {
        Self::with_horizon(path, FIRST_HORIZON)
    }

    fn with_horizon(path: &Path, horizon: f64) -> io::Result<Self> {
        let progress = Progress::default();
        Ok(Self {
            path: path.into(),
            follower: Follower::open(path)?,
            replay: Replay::without_record(Verdict::of(&progress), progress, "kitchen"),
            plots: Plots::default(),
            observations: Observations::default(),
            horizon,
            event_count: 0,
        })
    }

    pub fn progress(&self) -> &Progress {
        &self.replay.progress
    }

    pub fn verdict(&self) -> &Verdict {
        &self.replay.verdict
    }

    /// The number of the last event that was read.
    pub fn event_count(&self) -> u64 {
        self.event_count
    }

    pub fn advance(&mut self) -> io::Result<()> {
        let before = self.event_count;
        while let Some((number, line)) = self.follower.next_line()? {
            self.event_count = number;
            // As in every reader of records, unknown events are skipped.
            let Ok(event) = serde_json::from_slice::<Event>(line) else {
                continue;
            };
            let replay = &mut self.replay;
            replay.progress.event(&event);
            replay.outputs.event(&replay.progress, &event);
            let clock = Clock::new(replay.progress.run.started, self.horizon);
            self.plots.event(&event, &replay.progress, clock);
        }
        if self.event_count > before {
            self.replay.verdict = Verdict::of(&self.replay.progress);
        }
        Ok(())
    }

    /// The failures, the warnings, the files, the timeline, the traffic and the steps. `is_running` leaves room on the timeline.
    pub fn sections(&mut self, is_running: bool, file_url: &str) -> io::Result<Markup> {
        self.fit_horizon(is_running)?;
        self.replay.file_url = Some(file_url.into());
        self.observations.advance(&self.path);
        let (replay, gathered) = (&self.replay, Gathered::default());
        let (verdict, log) = (&replay.verdict, gathered.log());
        let mut clock = Clock::new(verdict.started, self.horizon);
        clock.is_running = is_running;
        let failures = Failures::new(replay);
        Ok(html! {
            (failures.render(&log, clock).unwrap_or_default())
            (warnings(verdict).unwrap_or_default())
            (files::render(replay, &gathered).unwrap_or_default())
            (section("timeline", "Timeline", timeline::render(verdict, &self.plots, &self.observations, |_| clock)))
            (traffic::render(verdict, &self.observations, clock).unwrap_or_default())
            div #step-table class=[is_running.then_some("in-progress")] {
                (section("steps", "Steps", steps::render(verdict, &failures, &log, clock)))
            }
        })
    }

    /// The plots of heartbeats have one scale, so a new one needs the record from its beginning. The
    /// horizon doubles, which keeps that rare.
    fn fit_horizon(&mut self, is_running: bool) -> io::Result<()> {
        let seconds = self.replay.verdict.seconds;
        let horizon = if is_running {
            seconds.max(FIRST_HORIZON).log2().ceil().exp2()
        } else {
            seconds
        };
        let has_plots = self
            .verdict()
            .subjects
            .iter()
            .any(|it| !it.heartbeats.is_empty());
        if has_plots && (horizon - self.horizon).abs() > f64::EPSILON {
            *self = Self::with_horizon(&self.path, horizon)?;
            self.advance()?;
        }
        self.horizon = horizon;
        Ok(())
    }
}
