//! `kitchen create`, `converge`, `setup`, `verify`, `destroy` and `test`: a plan, run and shown.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_core::Session;
use banquet_core::config::{self, Config, Problem, Report as Settings};
use banquet_core::plan::{self, Command, Plan};
use banquet_core::record::Keep;
use banquet_core::run::{Cause, Options, RunHandle, Stop, SubjectSummary};

use super::init::init_where_missing;
use crate::cli::args;
use crate::cli::args::{Act, Pace, Test, Verify};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::foreseen::placed;
use crate::cli::loaded::Loaded;
use crate::cli::runtime::runtime;
use crate::cli::terminal::places;
use crate::cli::terminal::show::{options, show};
use crate::cli::terminal::signals::Signals;
use crate::report::{self, Format, Level, Style, prepare};

/// One of the five actions.
pub fn act(command: Command, act: &Act) -> Result<Exit, CliError> {
    perform(command, act, &plan::Options::default(), false)
}

pub fn verify(verify: &Verify) -> Result<Exit, CliError> {
    let how = plan::Options::default();
    perform(Command::Verify, &verify.act, &how, verify.require_tests)
}

pub fn test(test: &Test) -> Result<Exit, CliError> {
    if test.auto_init {
        init_where_missing()?;
    }
    let loaded = load_for_test(test)?;
    let (act, options) = test_options(test, &loaded);
    run_prepared(
        &loaded,
        prepare_run(&loaded, Command::Test, &act, &options, test.require_tests)?,
    )
}

pub fn load_for_test(test: &Test) -> Result<Loaded, CliError> {
    forget_reports(&test.pace.reporting);
    Loaded::read_for_test(&test.common, &test.part)
}

pub fn test_options(test: &Test, loaded: &Loaded) -> (Act, plan::Options) {
    let act = Act {
        names: test.names.clone(),
        pace: test.pace.clone(),
        common: test.common.clone(),
    };
    (
        act,
        plan::Options {
            gate: loaded.is_gate,
            ..test.part.options(test.destroy)
        },
    )
}

pub fn perform(
    command: Command,
    act: &Act,
    how: &plan::Options,
    require_tests: bool,
) -> Result<Exit, CliError> {
    forget_reports(&act.pace.reporting);
    let loaded = match command {
        Command::Destroy => Loaded::read_for_removal(&act.common)?,
        _ => Loaded::read(&act.common)?,
    };
    run_prepared(
        &loaded,
        prepare_run(&loaded, command, act, how, require_tests)?,
    )
}

/// A plan that can run, with the options of the run and of its reports.
pub struct PreparedRun {
    pub plan: Plan,
    pub options: Options,
    pub shown: Shown,
}

pub fn run_prepared(loaded: &Loaded, run: PreparedRun) -> Result<Exit, CliError> {
    carry_out(&loaded.session, run.plan, run.options, run.shown)
}

pub fn prepare_run(
    loaded: &Loaded,
    command: Command,
    act: &Act,
    how: &plan::Options,
    require_tests: bool,
) -> Result<PreparedRun, CliError> {
    let Act {
        names,
        pace,
        common,
    } = act;
    let selection = pace.split.of(loaded.choose_for(command, names)?)?;
    if matches!(command, Command::Test | Command::Verify) && names.are_all() {
        loaded.print_left_out();
    }
    loaded.refuse(command, &selection)?;
    let plan = loaded.session.plan(&selection, command, how)?;
    refuse(&plan, loaded.session.configuration())?;
    let root = &loaded.session.project().root;
    let concurrency = pace.at_once().min(plan.tasks.len()).max(1);
    let mut goes = Options {
        concurrency,
        members: pace.at_once().max(Options::default().members),
        fail_fast: pace.fail_fast,
        wait: pace.wait,
        require_tests: require_tests || how.gate,
        gate: how.gate,
        debug: pace.debug,
        ..Options::default()
    };
    let mut shown = options(common, concurrency, &loaded.session.project().kitchen());
    let settings = &loaded.session.configuration().report;
    shown.files = files(pace, settings, root)?;
    goes.reports = shown.files.iter().map(|it| it.1.clone()).collect();
    let runs = || (loaded.session.records(), keep(settings));
    shown.runs = settings.record.then(runs);
    goes.is_recorded = settings.record;
    goes.seed = pace.seed.unwrap_or(goes.seed);
    shown.log_bytes = settings.log_bytes();
    if pace.debug || pace.reporting.verbose {
        shown.level = Level::Debug;
    }
    goes.log_debug = shown.level == Level::Debug;
    match (pace.reporting.quiet, pace.reporting.format) {
        (true, _) => shown.style = Style::Quiet,
        (_, Some(args::Shown::Json)) => shown.style = Style::Json,
        _ => {}
    }
    if shown.ci.server == report::ci::Server::Github {
        shown.ci.places = places::of(&plan, &report::workspace_root(root));
    }
    let shown = Shown {
        report: shown,
        out: Box::new(io::stdout()),
    };
    Ok(PreparedRun {
        plan,
        options: goes,
        shown,
    })
}

/// Removes the reports of an earlier run: where this one is refused, a build server must not read them.
fn forget_reports(reporting: &args::Reporting) {
    for path in [&reporting.junit, &reporting.html].into_iter().flatten() {
        // Whether the file can be written is reported when it is.
        let _ = std::fs::remove_file(path);
    }
}

/// How a run is shown, and where; errors go to standard error.
pub struct Shown {
    pub report: report::Options,
    pub out: Box<dyn Write + Send>,
}

/// Runs a plan until it ends or signals end it.
pub fn carry_out(
    session: &Session,
    plan: Plan,
    goes: Options,
    shown: Shown,
) -> Result<Exit, CliError> {
    summarised(session, plan, goes, shown).map(|it| it.0)
}

/// As [`carry_out`], with how each subject ended.
pub fn summarised(
    session: &Session,
    plan: Plan,
    goes: Options,
    shown: Shown,
) -> Result<(Exit, Vec<SubjectSummary>), CliError> {
    let runtime = runtime()?;
    let RunHandle { events, stop, run } = session.start(plan, goes);
    let renderer = show(shown.report, shown.out, runtime.handle().clone(), events);
    let signals = {
        let _entered = runtime.enter();
        Signals::take()
    };
    let subjects = runtime.block_on(async {
        tokio::select! {
            summary = run => summary.subjects,
            () = obey(signals, &stop) => Vec::new(),
        }
    });
    let cause = renderer.join().unwrap_or(Some(Cause::Internal));
    Ok((cause.map_or(Exit::Success, Exit::from), subjects))
}

/// The reports that are written afterwards. One that cannot be written fails now, not after an hour.
fn files(pace: &Pace, report: &Settings, root: &Path) -> Result<Vec<(Format, PathBuf)>, CliError> {
    let configured = |path: &Option<PathBuf>| path.as_ref().map(|path| root.join(path));
    let junit = pace
        .reporting
        .junit
        .clone()
        .or_else(|| configured(&report.junit));
    let html = pace
        .reporting
        .html
        .clone()
        .or_else(|| configured(&report.html));
    let files: Vec<_> = [(Format::Junit, junit), (Format::Html, html)]
        .into_iter()
        .filter_map(|(format, path)| Some((format, path?)))
        .collect();
    for (_, path) in &files {
        prepare(path).map_err(|error| {
            let message = format!("write a report to {}: {error}", path.display());
            CliError::usage(
                message,
                ["Nothing was run: name a file that can be written."],
            )
        })?;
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

/// The first signal stops the run in order, the second at once. Without signals nothing does.
pub async fn obey(signals: std::io::Result<Signals>, stop: &Stop) {
    if let Ok(mut signals) = signals {
        signals.next().await;
        stop.soon.cancel();
        signals.next().await;
        stop.now.cancel();
    }
    std::future::pending::<()>().await;
}

/// A plan that cannot run is reported as a whole, before anything runs.
pub fn refuse(plan: &Plan, config: &Config) -> Result<(), CliError> {
    let mut problems: Vec<Problem> = Vec::new();
    for obstacle in plan.tasks.iter().flat_map(|task| &task.obstacles) {
        let problem = placed(Problem::error(&obstacle.message), obstacle, config);
        let known =
            |other: &Problem| other.message == problem.message && other.help == problem.help;
        if !problems.iter().any(known) {
            problems.push(problem);
        }
    }
    if problems.is_empty() {
        Ok(())
    } else {
        Err(CliError::from(config::Error { problems }))
    }
}
