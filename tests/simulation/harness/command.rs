//! Runs one command through the public API of the core, in paused time.
//!
//! The options have the names of the real ones, but `tests/end_to_end` tests how those are read.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use banquet_core::config::{self, LoadOptions, Problem, Problems};
use banquet_core::event::Decision;
use banquet_core::inspect::{Validation, obstacle_problems};
use banquet_core::matrix::WeakPass;
use banquet_core::plan::{self, Command, DestroyPolicy, Mutation, Plan, Task};
use banquet_core::record::{EVENTS, Keep};
use banquet_core::run::{self, Approver, CheckCoverage, Control, EventKind, RunHandle};
use banquet_core::run::{HeldFailure, Hold, HoldEnd, HoldPrompt};
use banquet_core::verdict::stored;
use banquet_core::{Environment, Session, SessionOptions};
use banquet_sdk::{Output, async_trait};
use banquet_system::cleanup;
use clap::Parser;
use jiff::Timestamp;
use kitchen::cli::Exit;
use kitchen::report::{self, HoldNotices, Level, Report, Style};
use tokio::time::Instant;

use super::machines::Machines;
use super::plugins;
use super::screen::Screen;

/// In simulated time, so a run that is stuck fails at once.
pub const DEADLINE: Duration = Duration::from_secs(2 * 60 * 60);
const HOLD: Duration = Duration::from_secs(30 * 60);
const STALL: Duration = Duration::from_secs(4);

#[derive(Parser)]
struct Arguments {
    command: String,
    names: Vec<String>,
    #[arg(long = "for", default_value = "test")]
    planned_command: String,
    #[arg(long, value_parser = ["always", "never"])]
    destroy: Option<String>,
    #[arg(long)]
    from: Option<String>,
    #[arg(long)]
    until: Option<String>,
    #[arg(long)]
    resume: bool,
    #[arg(long)]
    gate: bool,
    #[arg(long)]
    mutate: bool,
    #[arg(long)]
    hold: bool,
    #[arg(long)]
    require_tests: bool,
    #[arg(long)]
    quiet: bool,
    #[arg(long, default_value_t = 1)]
    seed: u32,
    /// Only in the simulation: after so many milliseconds, everything stands still for [`STALL`].
    #[arg(long)]
    stall_at: Option<u64>,
    /// Stands for `KITCHEN_YAML`.
    #[arg(long)]
    file: Option<String>,
}

pub fn session_options(root: &Path, machines: &Machines, file: Option<&str>) -> SessionOptions {
    let environment = Environment {
        directory: root.into(),
        temporary: std::env::temp_dir(),
        ..Environment::default()
    };
    SessionOptions {
        configuration: LoadOptions {
            project: file.map(Into::into),
            ..LoadOptions::new(root, environment)
        },
        registry: plugins::build_registry(machines),
        ..SessionOptions::default()
    }
}

/// Returns the exit code and the simulated duration.
pub fn run(call: &str, root: &Path, machines: &Machines, screen: &Screen) -> (Exit, Duration) {
    let arguments = Arguments::try_parse_from(call.split_whitespace()).unwrap();
    let options = session_options(root, machines, arguments.file.as_deref());
    if arguments.command == "validate" {
        return (validate(&options, screen), Duration::ZERO);
    }
    match prepare(&arguments, options, screen) {
        Ok((_, plan)) if arguments.command == "plan" => {
            write!(screen.stdout(), "{}", plan::render(&plan)).unwrap();
            (Exit::Success, Duration::ZERO)
        }
        Ok((session, plan)) if arguments.mutate => {
            let (exit, took) = execute(&arguments, &session, plan.clone(), screen);
            mutate(&session, &plan.tasks[0], took, screen);
            (exit, took)
        }
        Ok((session, plan)) => execute(&arguments, &session, plan, screen),
        Err(error) => {
            screen.show_problem(&error);
            (Exit::Config, Duration::ZERO)
        }
    }
}

fn validate(options: &SessionOptions, screen: &Screen) -> Exit {
    let validation = Validation::check(options);
    for problem in &validation.problems {
        screen.show_problem(problem);
    }
    if validation.is_valid() {
        Exit::Success
    } else {
        Exit::Config
    }
}

fn prepare(
    arguments: &Arguments,
    options: SessionOptions,
    screen: &Screen,
) -> Result<(Session, Plan), config::Error> {
    let session = Session::open(options)?;
    let selection = session.matrix().select_many(&arguments.names).unwrap();
    let mut list = session.configuration().warnings.clone();
    list.extend_from_slice(&session.matrix().warnings);
    list.extend(session.unknown_keys(&selection.members()));
    for warning in (Problems { list }).finish(arguments.gate)? {
        screen.show_problem(&warning);
    }
    let command = parse_command(match &*arguments.command {
        "plan" => &arguments.planned_command,
        word => word,
    });
    refuse_problems(session.preflight(command, &selection))?;
    let options = plan::Options {
        from: arguments.from.clone(),
        until: arguments.until.clone(),
        resume: arguments.resume,
        gate: arguments.gate,
        destroy: match arguments.destroy.as_deref() {
            Some("always") => DestroyPolicy::Always,
            Some(_) => DestroyPolicy::Never,
            None => DestroyPolicy::Passing,
        },
        ..plan::Options::default()
    };
    let plan = session.plan(&selection, command, &options).unwrap();
    refuse_problems(obstacle_problems(&plan, session.configuration()))?;
    Ok((session, plan))
}

fn parse_command(word: &str) -> Command {
    use Command::{Converge, Create, Destroy, Heal, Test, Verify};
    let mut commands = [Create, Converge, Verify, Destroy, Test, Heal].into_iter();
    let command = commands.find(|it| it.word() == word);
    command.unwrap_or_else(|| panic!("the simulation has no command `{word}`"))
}

fn refuse_problems(problems: Vec<Problem>) -> Result<(), config::Error> {
    if problems.is_empty() {
        return Ok(());
    }
    Err(config::Error { problems })
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn execute(
    arguments: &Arguments,
    session: &Session,
    plan: Plan,
    screen: &Screen,
) -> (Exit, Duration) {
    let options = run::Options {
        require_tests: arguments.require_tests,
        seed: arguments.seed,
        is_recorded: true,
        ..run::Options::default()
    };
    let mut control = Control::default();
    control.approver = Some(Arc::new(Operator));
    let notices = HoldNotices::default();
    let prompt = Arc::new(Absent(notices.clone()));
    control.hold = arguments.hold.then(|| Hold::new(HOLD, prompt));
    let RunHandle {
        mut events, run, ..
    } = session.start_controlled(plan, options, control);
    let mut report = open_report(arguments, session, screen, notices);
    let (start_time, started) = (Timestamp::now(), Instant::now());
    if let Some(moment) = arguments.stall_at {
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(moment)).await;
            tokio::time::advance(STALL).await;
        });
    }
    let mut warnings = Vec::new();
    let show_events = async {
        while let Some(mut event) = events.recv().await {
            // The notices of a hold.
            report.flush();
            // These two come from clocks that are not paused.
            event.at = start_time + started.elapsed();
            if let EventKind::TestFinished { case, .. } = &mut event.kind {
                case.duration = None;
            }
            if let EventKind::PassedWeakly { subject, warning } = &event.kind {
                warnings.push((subject.clone(), warning.clone()));
            }
            screen.show_event(&mut report, &event);
        }
    };
    let work = async { tokio::join!(biased; cleanup::complete(run), show_events) };
    let Ok((summary, ())) = tokio::time::timeout(DEADLINE, work).await else {
        panic!("the run did not end:\n{}", screen.take().all);
    };
    let is_gate = arguments.gate || session.matrix().gate;
    assert_same_judgement(session, &summary, &warnings, is_gate);
    let exit = report.cause().map_or(Exit::Success, Exit::from);
    (exit, started.elapsed())
}

/// Each simulated run also shows that its stored timeline gives the same verdict.
fn assert_same_judgement(
    session: &Session,
    summary: &run::Summary,
    warnings: &[(String, WeakPass)],
    gate: bool,
) {
    let record = session
        .records()
        .directory()
        .join(summary.run.as_str())
        .join(EVENTS);
    let results = match stored::judge_again(&record, gate) {
        // The plan was refused.
        Err(stored::Error::NotStored) => Default::default(),
        results => results.unwrap(),
    };
    for subject in &summary.subjects {
        let Some(result) = results.get(&subject.name) else {
            assert_ne!(subject.outcome, run::Outcome::Passed);
            continue;
        };
        let own = warnings.iter().filter(|(name, _)| *name == subject.name);
        assert_eq!(
            result.warnings,
            own.map(|(_, warning)| warning.clone()).collect::<Vec<_>>()
        );
        assert_eq!(result.failure.is_some(), result.had_failed);
    }
}

/// Prints the checks that no mutation makes fail. `took` is the time of the unchanged test.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn mutate(session: &Session, task: &Task, took: Duration, screen: &Screen) {
    let coverage = CheckCoverage::new(task, took);
    for mutation in Mutation::list(task) {
        let mut control = Control::default();
        control.mutated_run = Some(coverage.begin_run(&mutation));
        let plan = Plan {
            command: Command::Test,
            tasks: vec![mutation.apply(task, session.registry()).unwrap()],
        };
        let RunHandle { events, run, .. } =
            session.start_controlled(plan, run::Options::default(), control);
        drop(events);
        let ended = tokio::time::timeout(DEADLINE, cleanup::complete(run)).await;
        assert!(ended.is_ok(), "the run with {mutation:?} did not end");
    }
    for warning in coverage.warnings(task) {
        writeln!(screen.stdout(), "{warning}").unwrap();
    }
}

fn open_report(
    arguments: &Arguments,
    session: &Session,
    screen: &Screen,
    hold_notices: HoldNotices,
) -> Report {
    let settings = &session.configuration().report;
    let keep = Keep {
        runs: settings.keep_runs,
        age: DEADLINE,
        bytes: settings.record_bytes(),
    };
    let options = report::Options {
        style: if arguments.quiet {
            Style::Quiet
        } else {
            Style::Lines
        },
        level: Level::Info,
        colours: false,
        concurrent: false,
        logs: Some(session.project().kitchen().join("logs")),
        log_bytes: settings.log_bytes(),
        overwrite: true,
        runs: Some((session.records(), keep)),
        files: Vec::new(),
        columns: None,
        program: "kitchen".into(),
        hold_notices,
        ..report::Options::default()
    };
    Report::new(&options, screen.stdout(), screen.stderr())
}

/// Shows a hold, and never ends it.
struct Absent(HoldNotices);

#[async_trait]
impl HoldPrompt for Absent {
    async fn wait(&self, held: &HeldFailure) {
        // The events of the failure come first.
        tokio::time::sleep(Duration::from_millis(1)).await;
        self.0.announce(held, "kitchen", false);
        std::future::pending::<()>().await;
    }

    fn ended(&self, end: HoldEnd) {
        self.0.announce_end(end);
    }
}

/// Answers each question after a minute, and refuses those with the word "delete".
struct Operator;

#[async_trait]
impl Approver for Operator {
    async fn ask(&self, _approval: u32, prompt: &str, _output: &dyn Output) -> Decision {
        tokio::time::sleep(Duration::from_secs(60)).await;
        Decision {
            approved: !prompt.contains("delete"),
            by: "the operator".into(),
            comment: None,
        }
    }
}
