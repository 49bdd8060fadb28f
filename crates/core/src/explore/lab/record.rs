//! Stores all runs of an exploration as one record, in which each is a subject. The first subject
//! has the verdict; the failures of the others are allowed.

use std::collections::HashSet;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use banquet_sdk::names::RunId;
use banquet_sdk::{CaseStatus, TestCase};
use banquet_system::{Secrets, private};
use jiff::Timestamp;

use super::workspace::Workspace;
use crate::event::{Cause, Event, EventKind, Failure, Outcome, Place, RunVerdict, Shard};
use crate::explore::model::{Exploration, Finding, Observation};
use crate::record::{Keep, Runs, Writer, late_secrets};
use crate::state;
use crate::timeline::Timeline;
use crate::verdict::Verdict;
use crate::verdict::progress::Progress;
use crate::verdict::text::count_of;

pub(crate) struct Record {
    writer: Writer,
    timeline: Timeline,
    secrets: Secrets,
    progress: Progress,
    directory: PathBuf,
    title: String,
    /// Keeps the subjects of shards apart.
    suffix: String,
    subjects: HashSet<String>,
    error: Option<io::Error>,
}

impl Record {
    pub fn begin(
        workspace: &Workspace,
        id: &RunId,
        (runs, keep): &(Runs, Keep),
        part: Option<(usize, usize)>,
    ) -> io::Result<Self> {
        let (cluster, version) = (&workspace.stack.cluster, env!("CARGO_PKG_VERSION"));
        let suffix = part.map_or(String::new(), |(number, of)| format!(" ({number}/{of})"));
        let directory = runs.directory().join(id.as_str());
        let title = format!("{}{suffix}", cluster.name);
        let writer = runs.begin(id, version, Timestamp::now(), keep);
        let mut record = Self {
            writer: writer.map_err(|error| state::Error::name_written(&directory, error))?,
            timeline: Timeline::new(Some(directory.clone()), workspace.secrets().clone()),
            secrets: workspace.secrets().clone(),
            progress: Progress::default(),
            title: title.clone(),
            subjects: HashSet::new(),
            error: None,
            directory,
            suffix,
        };
        record.add(EventKind::RunStarted {
            run: id.clone(),
            version: version.into(),
            subjects: vec![title.clone()],
            platforms: vec![cluster.platform.clone()],
        });
        if let Some((number, of)) = part {
            let names = (1..=of).map(|own| format!("{} ({own}/{of})", cluster.name));
            let shard = Shard {
                number,
                of,
                subjects: names.collect(),
            };
            record.add(EventKind::Partitioned { shard });
        }
        record.add(EventKind::SubjectStarted {
            subject: title,
            command: "explore".into(),
            cluster: true,
            suite: cluster.multisuite.clone(),
            platform: cluster.platform.clone(),
            combination: Vec::new(),
            members: Vec::new(),
            suites: Vec::new(),
            steps: Vec::new(),
            items: Vec::new(),
        });
        Ok(record)
    }

    pub(crate) fn new_subject(&mut self, name: &str) -> String {
        let mut subject = format!("{name}{}", self.suffix);
        let mut count = 1;
        while !self.subjects.insert(subject.clone()) {
            count += 1;
            subject = format!("{name} #{count}{}", self.suffix);
        }
        subject
    }

    /// Adds an event of the run that is the subject `name`.
    pub(crate) fn add_event(&mut self, name: &str, mut event: Event) {
        match &mut event.kind {
            EventKind::SubjectStarted {
                subject,
                command,
                suite,
                ..
            } => (*subject, *suite, *command) = (name.into(), name.into(), "explore".into()),
            EventKind::SubjectFinished { subject, .. } => *subject = name.into(),
            other => match other.place_mut() {
                Some(place) => place.subject = name.into(),
                None => return,
            },
        }
        if let EventKind::SubjectFinished { outcome, .. }
        | EventKind::StepFinished { outcome, .. }
        | EventKind::ActionFinished { outcome, .. } = &mut event.kind
            && let Outcome::Failed(failure) = outcome
        {
            *outcome = Outcome::Allowed(failure.clone());
        }
        self.write(&event);
    }

    pub(crate) fn add_timeline(&self, seen: &Observation) {
        for entry in &seen.trace.entries {
            self.timeline.append(&seen.subject, entry);
        }
    }

    pub(crate) fn store_results(&self, json: &str) -> io::Result<()> {
        let path = self.directory.join(Exploration::FILE);
        private::replace_volatile(&path, json.as_bytes())
            .map_err(|error| state::Error::name_written(&path, error))
    }

    /// `results` must be masked. Returns the first error of all writes.
    pub fn finish(&mut self, results: &Exploration, duration: Duration) -> io::Result<()> {
        let (subject, cause) = (self.title.clone(), results.cause());
        for warning in results.warnings.clone() {
            let subject = subject.clone();
            self.add(EventKind::PassedWeakly { subject, warning });
        }
        for (number, finding) in (1..).zip(&results.findings) {
            self.add_finding(number, finding);
        }
        let error = results.error.as_ref().map(|error| error.message.clone());
        let message = error.unwrap_or(count_of(results.findings.len(), "finding"));
        let verdict = RunVerdict {
            passed: cause.is_none(),
            cause,
            failed: Vec::from_iter(cause.map(|_| subject.clone())),
            skipped: Vec::new(),
        };
        let failure = cause.map(|cause| Failure::new(cause, message));
        let outcome = failure.map_or(Outcome::Passed, Outcome::Failed);
        self.add(EventKind::SubjectFinished {
            subject,
            outcome,
            duration,
        });
        self.add(EventKind::RunFinished { duration, verdict });
        self.store_verdict()
            .map_err(|error| state::Error::name_written(&self.directory, error))
    }

    fn store_verdict(&mut self) -> io::Result<()> {
        let verdict = serde_json::to_vec(&Verdict::of(&self.progress))?;
        self.writer.verdict(&verdict)?;
        let error = self.error.take().or(self.timeline.take_error());
        late_secrets::mask_run(&self.directory, &self.secrets)?;
        error.map_or(Ok(()), Err)
    }

    /// Adds it as a step with one failed test.
    fn add_finding(&mut self, number: usize, finding: &Finding) {
        let place = Place {
            subject: self.title.clone(),
            instance: None,
            step: vec![number],
        };
        let (members, symptom) = (finding.members.join(" "), finding.describe_symptom());
        let title = format!("{members} {symptom} (rule `{}`)", finding.rule);
        let failure = Failure::new(Cause::Verify, &finding.message)
            .hint(format!("Reproducer: {}", finding.reproducer));
        let case = TestCase::new(&finding.fault, CaseStatus::Failed);
        self.add(EventKind::StepStarted {
            place: place.clone(),
            title: title.clone(),
            attempt: 1,
        });
        self.add(EventKind::TestFinished {
            place: place.clone(),
            case,
        });
        self.add(EventKind::StepFinished {
            place,
            title,
            attempts: 1,
            outcome: Outcome::Failed(failure),
            duration: Duration::ZERO,
        });
    }

    fn add(&mut self, kind: EventKind) {
        let at = Timestamp::now();
        self.write(&Event { at, kind });
    }

    fn write(&mut self, event: &Event) {
        self.progress.event(event);
        if self.error.is_none() {
            let written = self.writer.event(event);
            self.error = written.and_then(|()| self.writer.secure()).err();
        }
    }
}
