//! Events, output and files of a step.

use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use crate::event::{EventKind, Failure, Place};
use crate::run::actions::collect;
use crate::run::control::Approver;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::events::sink::Printed;
use crate::run::members::member::Member;
use crate::run::observers::misread_script;

/// Masks secrets in all that it sends.
#[derive(Clone, Copy)]
pub(crate) struct ReportService<'a> {
    pub(super) job: &'a Job<'a>,
    pub(super) member: Option<&'a Member>,
    pub(super) scope: &'a Scope,
}

impl<'a> ReportService<'a> {
    /// Reports in the name of the whole cluster or instance.
    pub(crate) fn for_subject(self) -> Self {
        Self {
            member: None,
            ..self
        }
    }

    pub fn place(self) -> Place {
        self.job.place_of_member(self.member, self.scope)
    }

    pub async fn send(self, event: impl FnOnce(Place) -> EventKind) {
        self.job.send(event(self.place())).await;
    }

    pub async fn note(self, text: String) {
        self.job.note(self.scope, text).await;
    }

    pub async fn warn(self, message: String) {
        self.send(|place| EventKind::Warned { place, message })
            .await;
    }

    /// Fails if the `output` of a check, which was not printed, shows that a shell has misread a script.
    pub(crate) fn check_scripts_in(self, output: &str) -> Result<(), Failure> {
        let script = output.lines().find_map(misread_script::find_script);
        script.map(misread_script::failure).map_or(Ok(()), Err)
    }

    /// For a problem that outlasts the step.
    pub(crate) async fn warn_of_subject(self, message: &str) {
        self.job.warn(message).await;
    }

    pub fn output(self) -> Printed {
        Printed::new(&self.job.run.sink, self.place(), self.scope)
    }

    pub fn mask(self, text: &str) -> Cow<'_, str> {
        self.job.run.sink.secrets.mask(text)
    }

    /// A path for a text file among the files of the run. Each round of the step gets its own.
    pub(crate) fn new_file(self, name: &str) -> Result<PathBuf, Failure> {
        let directory = collect::directory(self.job, self.job.task.subject.name())?;
        let step = crate::verdict::text::path(&self.scope.step);
        let mut paths =
            (1..u32::MAX).map(|round| directory.join(format!("{name}-{step}-{round}.txt")));
        Ok(paths
            .find(|it| !self.job.run.options.is_recorded || !it.exists())
            .unwrap_or_default())
    }

    pub(crate) async fn link_file(self, path: &Path) {
        collect::report(self.job, &self.place(), path).await;
    }

    /// The run's way to ask a person, and the number of a new question.
    pub(crate) fn next_approval(self) -> Option<(&'a dyn Approver, u32)> {
        let run = self.job.run;
        Some((
            run.control.approver.as_deref()?,
            run.approval_count.fetch_add(1, Ordering::Relaxed) + 1,
        ))
    }
}
