//! Plans a run from the command line, executes it and shows it. All commands that change machines
//! come through here.

use std::collections::HashSet;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use banquet_core::Session;
use banquet_core::config::Report as Settings;
use banquet_core::inspect::obstacle_problems;
use banquet_core::matrix::Cluster;
use banquet_core::plan::{self, Command, Plan};
use banquet_core::record::{Inbox, Keep, Runs, StopRequest};
use banquet_core::run::{Cause, Control, Options, Outcome, RunHandle, Stop, SubjectSummary};
use banquet_core::state::unique_id;
use banquet_sdk::names::RunId;
use futures::FutureExt;

use crate::cli::args::{self, Act, Common, Pace, Test};
use crate::cli::error::{CliError, advise_on_open_files, refuse};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::{mask, places, show};
use crate::cli::{approval, hold, provenance, records};
use crate::report::stored::merge::store_attempt;
use crate::report::terminal::ports;
use crate::report::{self, Format, Level, Style};

/// A plan that can run, with the options of the run and of its reports.
pub struct Run {
    pub plan: Plan,
    pub options: Options,
    pub control: Control,
    pub report: report::Options,
    /// Errors go to standard error instead.
    pub out: Box<dyn Write + Send>,
    /// The options that leave out a part of the test, for the record.
    partial: Vec<String>,
    /// The user who asked the server for it.
    by: Option<String>,
    /// The clusters of which it says afterwards how to reach their services.
    described_clusters: Vec<Arc<Cluster>>,
}

/// Runs `command` with the default options of a plan.
pub fn perform(command: Command, act: &Act) -> Result<Exit, CliError> {
    perform_with(command, act, &plan::Options::default(), false)
}

pub fn perform_with(
    command: Command,
    act: &Act,
    plan_options: &plan::Options,
    require_tests: bool,
) -> Result<Exit, CliError> {
    forget_reports(&act.pace.reporting);
    if command == Command::Verify {
        note_attempt(act.pace.split.partition);
    }
    let loaded = match command {
        Command::Destroy => Loaded::read_for_removal(&act.common)?,
        _ if act.pace.served_gate => Loaded::read_for_gate(&act.common)?,
        _ => Loaded::read(&act.common)?,
    };
    if command == Command::Heal {
        let session = &loaded.session;
        // The run itself reports a name that selects nothing.
        let selection = session.matrix().select_many(&act.names.names);
        let selection = selection.unwrap_or_default();
        // A run of its own would replace the logs of the test, and become the last one for `report`.
        if hold::release(session, &selection)? && session.faults_in_force(&selection).is_empty() {
            return Ok(Exit::Success);
        }
    }
    let plan_options = &plan::Options {
        gate: loaded.is_gate,
        ..plan_options.clone()
    };
    let run = Run::prepare(&loaded, command, act, plan_options, require_tests)?;
    Ok(run.execute(&loaded.session)?.0)
}

/// Opens the project and prepares the run of `kitchen test`.
pub fn prepare_test(test: &Test) -> Result<(Loaded, Run), CliError> {
    forget_reports(&test.pace.reporting);
    note_attempt(test.pace.split.partition);
    let loaded = Loaded::read_for_test(&test.common, &test.part)?;
    let act = Act {
        names: test.names.clone(),
        pace: test.pace.clone(),
        common: test.common.clone(),
    };
    let mut plan_options = test.part.options(test.destroy);
    plan_options.gate = loaded.is_gate;
    if test.mutate {
        plan_options.reuse = Some(false);
    }
    let mut run = Run::prepare(
        &loaded,
        Command::Test,
        &act,
        &plan_options,
        test.require_tests,
    )?;
    run.partial = test.part.partial_options();
    run.control.hold = test.hold.map(|limit| hold::prepare(limit, &run.report));
    Ok((loaded, run))
}

impl Run {
    /// A run with default options that is shown on standard output.
    pub fn new(session: &Session, plan: Plan, common: &Common, concurrency: usize) -> Self {
        Self {
            plan,
            options: Options::default(),
            control: Control::default(),
            report: show::options(common, concurrency, &session.project().kitchen()),
            out: Box::new(io::stdout()),
            partial: Vec::new(),
            by: None,
            described_clusters: Vec::new(),
        }
    }

    fn prepare(
        loaded: &Loaded,
        command: Command,
        act: &Act,
        plan_options: &plan::Options,
        require_tests: bool,
    ) -> Result<Self, CliError> {
        let (session, pace) = (&loaded.session, &act.pace);
        let selection = loaded.choose_for(command, &act.names)?;
        let shard = pace.split.shard(&selection);
        if let Some(split) = pace.split.describe_timed_split(&selection)? {
            mask::note(&format!("-----> {split}"));
        }
        let selection = pace.split.of(selection)?;
        if selection.is_empty() && shard.is_some() {
            mask::note(&format!("-----> {}", report::EMPTY_PART));
        }
        if matches!(command, Command::Test | Command::Verify) && act.names.are_all() {
            loaded.print_left_out();
        }
        refuse(session.preflight(command, &selection))?;
        let plan = session.plan(&selection, command, plan_options)?;
        let mut run = Self::configured(session, plan, pace, &act.common)?;
        run.options.require_tests = require_tests;
        run.options.gate = plan_options.gate;
        run.control.shard = shard;
        run.report.folds_steps = !selection.clusters.is_empty()
            && pace.reporting.display.progress != Some(args::Progress::Plain)
            && !matches!(
                command,
                Command::Heal | Command::Snapshot | Command::Restore
            );
        if !matches!(
            command,
            Command::Destroy | Command::Heal | Command::Snapshot
        ) && !matches!(run.report.style, Style::Quiet | Style::Json)
        {
            run.described_clusters = selection.clusters;
        }
        Ok(run)
    }

    /// A run with the options of the command line and the configuration. Fails if `plan` cannot run.
    pub fn configured(
        session: &Session,
        plan: Plan,
        pace: &Pace,
        common: &Common,
    ) -> Result<Self, CliError> {
        refuse(obstacle_problems(&plan, session.configuration()))?;

        let (root, settings) = (&session.project().root, &session.configuration().report);
        let concurrency = pace.at_once().min(plan.tasks.len()).max(1);
        let mut run = Self::new(session, plan, common, concurrency);
        let report = &mut run.report;
        report.files = report_files(pace, settings, root)?;
        let (id, runs) = match &pace.served {
            Some(directory) => served_record(directory).map(|(id, runs)| (id, Some(runs)))?,
            None => (unique_id(), settings.record.then(|| session.records())),
        };
        report.runs = runs.map(|runs| (runs, keep(settings)));
        report.log_bytes = settings.log_bytes();
        if pace.debug || pace.reporting.verbose {
            report.level = Level::Debug;
        }
        match (pace.reporting.quiet, pace.reporting.format) {
            (true, _) => report.style = Style::Quiet,
            (_, Some(args::Shown::Json)) => report.style = Style::Json,
            _ => {}
        }
        if report.ci.server == report::formats::ci::Server::Github {
            report.ci.places = places::of(&run.plan, &report::workspace_root(root));
        }
        run.options = Options {
            concurrency,
            members: pace.at_once().max(run.options.members),
            fail_fast: pace.fail_fast,
            wait: pace.wait,
            require_tests: false,
            gate: false,
            debug: pace.debug,
            log_debug: report.level == Level::Debug,
            reports: report.files.iter().map(|it| it.1.clone()).collect(),
            is_recorded: report.runs.is_some(),
            seed: pace.seed.unwrap_or(run.options.seed),
        };
        run.control.id = Some(RunId::parse(id).map_err(|it| CliError::invalid(it.to_string()))?);
        run.control.record_directory.clone_from(&pace.served);
        run.by = pace.served_for.as_deref().map(provenance::for_header);
        run.control.is_stopped_by_signals = true;
        run.control.is_signalled_last = super::runtime::is_signalled_last();
        let is_live = run.report.style == Style::Live;
        run.control.approver = approval::choose(&run.plan, pace, run.inbox(), is_live)?;
        Ok(run)
    }

    fn inbox(&self) -> Option<Inbox> {
        let ((runs, _), id) = self.report.runs.as_ref().zip(self.control.id.as_ref())?;
        Some(Inbox::new(&runs.directory().join(id.as_str())))
    }

    fn record_provenance(&mut self, session: &Session) {
        let Some((runs, keep)) = self.report.runs.take() else {
            return;
        };
        let configuration = session.configuration();
        let mut tested = provenance::observe(
            &configuration.root,
            Some(configuration),
            self.plan.command.word(),
        );
        tested.gate = self.options.gate;
        tested.by = self.by.take();
        tested.partial = self
            .partial
            .iter()
            .map(|it| provenance::for_header(it))
            .collect();
        if tested.partial.is_empty() && self.plan.tasks.iter().any(|it| it.reuse) {
            tested.partial.push("--reuse".into());
        }
        self.report.runs = Some((runs.with_provenance(tested), keep));
    }

    /// Runs the plan until it ends or signals stop it. Also returns how each subject ended.
    pub fn execute(mut self, session: &Session) -> Result<(Exit, Vec<SubjectSummary>), CliError> {
        self.record_provenance(session);
        let runtime = runtime()?;
        let inbox = self.inbox();
        self.report.compose_containers = compose_containers(&self.plan, session);
        self.report.is_gate = self.options.gate;
        let RunHandle { events, stop, run } =
            session.start_controlled(self.plan, self.options, self.control);
        if let Some(inbox) = inbox {
            // It ends with the runtime.
            runtime.spawn(forward_stop_requests(inbox, stop.clone()).boxed());
        }
        let program = self.report.program.clone();
        let renderer = show::show(self.report, self.out, runtime.handle().clone(), events);
        let summary = runtime.block_on_with_signals(run, &stop);
        let cause = renderer.join().unwrap_or(Some(Cause::Internal));
        if !stop.soon.is_cancelled() {
            runtime.block_on(show_ports(session, &self.described_clusters, &program));
        }
        let advice = summary
            .subjects
            .iter()
            .find_map(|subject| match &subject.outcome {
                Outcome::Failed(failure) if failure.cause == Cause::Infrastructure => {
                    advise_on_open_files(&failure.message)
                }
                _ => None,
            });
        if let Some(advice) = advice {
            mask::note(&format!("$$$$$$ {advice}"));
        }
        Ok((cause.map_or(Exit::Success, Exit::from), summary.subjects))
    }
}

async fn show_ports(session: &Session, clusters: &[Arc<Cluster>], program: &str) {
    let mut found = Vec::new();
    for cluster in clusters {
        found.push((
            cluster.name.clone(),
            session.list_service_ports(cluster).await,
        ));
    }
    // A reader that has gone must not change the exit code.
    let _ = mask::out().write_all(ports::describe(&found, program).as_bytes());
}

fn compose_containers(plan: &Plan, session: &Session) -> Option<HashSet<String>> {
    let members = || plan.tasks.iter().flat_map(|it| it.subject.members());
    let existing = members().filter(|it| session.machine(it).is_ok_and(|it| it.exists()));
    (members().next().is_some() && members().all(|it| it.is_compose_service()))
        .then(|| existing.map(|it| it.name.clone()).collect())
}

/// The id and the store that `--served STORE/runs/ID` names.
fn served_record(directory: &Path) -> Result<(String, Runs), CliError> {
    let id = directory.file_name().map(|it| it.to_string_lossy().into());
    let runs = directory.ancestors().nth(2).map(Runs::new);
    id.zip(runs)
        .ok_or_else(|| CliError::invalid("--served must name the directory of a run"))
}

/// Lets `kitchen serve` cancel the run.
pub async fn forward_stop_requests(inbox: Inbox, stop: Stop) {
    for (request, token) in [
        (StopRequest::InOrder, stop.soon),
        (StopRequest::AtOnce, stop.now),
    ] {
        while !inbox.has_stop_request(request) {
            tokio::time::sleep(report::SETTLE).await;
        }
        token.cancel();
    }
}

/// Removes the reports of an earlier run: where this one is refused, a build server must not read them.
pub fn forget_reports(reporting: &args::Reporting) {
    for path in [&reporting.junit, &reporting.html].into_iter().flatten() {
        // Whether the file can be written is reported when it is.
        let _ = std::fs::remove_file(path);
    }
}

/// If this shard is refused, `report --merge` must not take an earlier record for it.
pub fn note_attempt(part: Option<super::partition::Part>) {
    if let Some((part, runs)) = part.zip(records::open().ok()) {
        // Without the directory, there is no earlier record.
        let _ = store_attempt(runs.directory(), part.number, part.of);
    }
}

/// The reports that are written afterwards. One that cannot be written fails now, not after an hour.
pub fn report_files(
    pace: &Pace,
    settings: &Settings,
    root: &Path,
) -> Result<Vec<(Format, PathBuf)>, CliError> {
    let mut files = Vec::new();
    for (format, option, setting) in [
        (Format::Junit, &pace.reporting.junit, &settings.junit),
        (Format::Html, &pace.reporting.html, &settings.html),
    ] {
        let configured = setting.as_ref().map(|path| root.join(path));
        if let Some(path) = option.clone().or(configured) {
            report::prepare(&path).map_err(|error| {
                let message = format!("write a report to {}: {error}", path.display());
                let hint = "Nothing was run: name a file that can be written.";
                CliError::usage(message, [hint])
            })?;
            files.push((format, path));
        }
    }
    Ok(files)
}

pub fn keep(report: &Settings) -> Keep {
    Keep {
        runs: report.keep_runs,
        age: Duration::from_secs(u64::from(report.keep_days) * 24 * 60 * 60),
        bytes: report.record_bytes(),
    }
}
