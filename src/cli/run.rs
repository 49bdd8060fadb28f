//! Plans a run from the command line, executes it and shows it. All commands that change machines
//! come through here.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_core::Session;
use banquet_core::config::Report as Settings;
use banquet_core::inspect::obstacle_problems;
use banquet_core::plan::{self, Command, Plan};
use banquet_core::record::Keep;
use banquet_core::run::{Cause, Options, RunHandle, SubjectSummary};

use crate::cli::args::{self, Act, Common, Pace, Test};
use crate::cli::error::{CliError, refuse};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::{places, show};
use crate::report::{self, Format, Level, Style};

/// A plan that can run, with the options of the run and of its reports.
pub struct Run {
    pub plan: Plan,
    pub options: Options,
    pub report: report::Options,
    /// Errors go to standard error instead.
    pub out: Box<dyn Write + Send>,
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
    let loaded = match command {
        Command::Destroy => Loaded::read_for_removal(&act.common)?,
        _ => Loaded::read(&act.common)?,
    };
    let run = Run::prepare(&loaded, command, act, plan_options, require_tests)?;
    Ok(run.execute(&loaded.session)?.0)
}

/// Opens the project and prepares the run of `kitchen test`.
pub fn prepare_test(test: &Test) -> Result<(Loaded, Run), CliError> {
    forget_reports(&test.pace.reporting);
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
    let run = Run::prepare(
        &loaded,
        Command::Test,
        &act,
        &plan_options,
        test.require_tests,
    )?;
    Ok((loaded, run))
}

impl Run {
    /// A run with default options that is shown on standard output.
    pub fn new(session: &Session, plan: Plan, common: &Common, concurrency: usize) -> Self {
        Self {
            plan,
            options: Options::default(),
            report: show::options(common, concurrency, &session.project().kitchen()),
            out: Box::new(io::stdout()),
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
        let selection = pace.split.of(loaded.choose_for(command, &act.names)?)?;
        if matches!(command, Command::Test | Command::Verify) && act.names.are_all() {
            loaded.print_left_out();
        }
        refuse(session.preflight(command, &selection))?;
        let plan = session.plan(&selection, command, plan_options)?;
        let mut run = Self::configured(session, plan, pace, &act.common)?;
        run.options.require_tests = require_tests || plan_options.gate;
        run.options.gate = plan_options.gate;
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
        report.runs = settings.record.then(|| (session.records(), keep(settings)));
        report.log_bytes = settings.log_bytes();
        if pace.debug || pace.reporting.verbose {
            report.level = Level::Debug;
        }
        match (pace.reporting.quiet, pace.reporting.format) {
            (true, _) => report.style = Style::Quiet,
            (_, Some(args::Shown::Json)) => report.style = Style::Json,
            _ => {}
        }
        if report.ci.server == report::ci::Server::Github {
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
            is_recorded: settings.record,
            seed: pace.seed.unwrap_or(run.options.seed),
        };
        Ok(run)
    }

    /// Runs the plan until it ends or signals stop it. Also returns how each subject ended.
    pub fn execute(self, session: &Session) -> Result<(Exit, Vec<SubjectSummary>), CliError> {
        let runtime = runtime()?;
        let RunHandle { events, stop, run } = session.start(self.plan, self.options);
        let renderer = show::show(self.report, self.out, runtime.handle().clone(), events);
        let summary = runtime.block_on_with_signals(run, &stop);
        let cause = renderer.join().unwrap_or(Some(Cause::Internal));
        Ok((cause.map_or(Exit::Success, Exit::from), summary.subjects))
    }
}

/// Removes the reports of an earlier run: where this one is refused, a build server must not read them.
fn forget_reports(reporting: &args::Reporting) {
    for path in [&reporting.junit, &reporting.html].into_iter().flatten() {
        // Whether the file can be written is reported when it is.
        let _ = std::fs::remove_file(path);
    }
}

/// The reports that are written afterwards. One that cannot be written fails now, not after an hour.
fn report_files(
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

fn keep(report: &Settings) -> Keep {
    Keep {
        runs: report.keep_runs,
        age: Duration::from_secs(u64::from(report.keep_days) * 24 * 60 * 60),
        bytes: report.record_bytes(),
    }
}
