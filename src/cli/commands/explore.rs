//! `kitchen explore`: reads the options, and shows the progress and the results.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use banquet_core::config::Problems;
use banquet_core::explore::{
    self, Concurrency, Exploration, Options, Settings, Severity, Update, Workspace,
};
use banquet_core::matrix::Cluster;
use banquet_core::plan::Command;
use banquet_core::record::{EVENTS, Inbox, Provenance, Runs};
use banquet_core::run::{Control, Stop};
use banquet_core::state::{Lock, unique_id};
use banquet_sdk::names::RunId;
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum, ValueHint};
use clap_complete::engine::ArgValueCompleter;
use futures::FutureExt;

use crate::cli::args::{ALL, Common, Names, Pace, Reporting, Shown, duration};
use crate::cli::error::{CliError, print, refuse};
use crate::cli::exit::Exit;
use crate::cli::loaded::{self, Loaded};
use crate::cli::partition::Part;
use crate::cli::runtime::runtime;
use crate::cli::terminal::{mask, show, streams};
use crate::cli::{approval, completion, provenance, run};
use crate::report::exploration::text;
use crate::report::formats::ci::{self, Server};
use crate::report::{Format, Replay, put};

const AUTO: &str = "auto";

pub const EXAMPLES: &str = "\
Examples:
  kitchen explore --prepare ./seed --check ./smoke     beside a compose.yaml
  kitchen explore --check ./smoke --fail-on any
  kitchen explore --check ./smoke --experiment 'kill db'   runs one experiment
  kitchen explore --write ./order --read ./list-orders     finds lost and doubled work
  kitchen explore --write ./order --read ./list-orders --outside payments   with a mock of a provider
  kitchen explore --upgrade-from v1.4.0 --check ./smoke    tests an upgrade
  kitchen explore --since origin/main --check ./smoke      for a pull request
  kitchen explore --url http://localhost:8080/orders
  kitchen explore web-debian-12                        with its own steps and verifiers

The key `explore` of kitchen.yml takes the same settings, the limits of the rules, and known findings.";

#[derive(Args, Clone, Debug)]
pub struct Explore {
    /// The cluster [default: the only one, or the Compose project]
    #[arg(value_name = "CLUSTER", add = ArgValueCompleter::new(completion::names))]
    cluster: Option<String>,
    /// Run COMMAND once on new machines, for example to store data
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    prepare: Option<String>,
    /// COMMAND exits with 0 if the cluster works; it runs hundreds of times
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    check: Option<String>,
    /// Check the cluster by requesting URL with curl; an error status or a new redirect fails
    #[arg(long, conflicts_with = "check")]
    url: Option<String>,
    /// COMMAND does one piece of work, and exits with 0 if that was acknowledged; it gets a new id in KITCHEN_ID,
    /// and as its last argument unless it names that variable
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    write: Option<String>,
    /// COMMAND prints the id of each effect of --write on a line; repeat it for effects that must agree, and
    /// write 'NAME: COMMAND' to give each a name
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    read: Vec<String>,
    /// A second --write with the same id must be harmless, so try that too
    #[arg(long)]
    idempotent: bool,
    /// These members or services are mocks of outside services: they get no faults and no findings, and their
    /// clients get wrong answers first
    #[arg(long, value_name = "MEMBERS", value_delimiter = ',')]
    outside: Vec<String>,
    /// Let these members or services call hosts outside of the cluster for each --write or check
    #[arg(long, value_name = "MEMBERS", value_delimiter = ',')]
    allow_outside: Vec<String>,
    /// Run these commands on MEMBER, which then gets no faults
    #[arg(long, value_name = "MEMBER")]
    from: Option<String>,
    /// Test the upgrade from RELEASE to the working tree, in place of the faults: a git ref, a directory, or
    /// NAME=VALUE; repeat it to add variables
    #[arg(long, value_name = "RELEASE", value_parser = NonEmptyStringValueParser::new())]
    upgrade_from: Vec<String>,
    /// Upgrade with the project's own COMMAND, which runs in the directory of its target
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    upgrade_command: Option<String>,
    /// Run the reproducers of earlier findings, and then only the experiments on what differs from REF, which is a
    /// git ref or a directory
    #[arg(long, value_name = "REF", value_parser = NonEmptyStringValueParser::new())]
    since: Option<String>,
    /// Time limit of the check before any fault [default: 60s]
    #[arg(long, value_name = "TIME", value_parser = positive_duration)]
    check_timeout: Option<Duration>,
    /// Begin no experiment after TIME [default: 15m]
    #[arg(long, value_name = "TIME", value_parser = positive_duration)]
    budget: Option<Duration>,
    /// Stop at the first finding
    #[arg(short, long)]
    fail_fast: bool,
    /// With `any`, all delays fail the run, and with `damage` none [default: those of rules whose limit you have set]
    #[arg(long, value_enum, value_name = "SEVERITY", hide_possible_values = true)]
    fail_on: Option<FailOn>,
    /// Break only these members or services, separated by commas
    #[arg(long, value_name = "MEMBERS", value_delimiter = ',')]
    only: Vec<String>,
    /// Run only the experiment NAME, such as `cut web > db`, or those of a fault or variation; repeat it for more
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    experiment: Vec<String>,
    /// Try the variations in another order [default: 1]
    #[arg(long, value_name = "N")]
    seed: Option<u32>,
    /// Run the remaining experiments, and those that passed on other code
    #[arg(long)]
    resume: bool,
    /// Run N copies side by side, or one for each processor without N; `=auto` follows the load [default: auto, if
    /// the machines are local and the copies do not disturb each other]
    #[arg(short, long, value_name = "N", num_args = 0..=1, require_equals = true, default_missing_value = "9999", value_parser = concurrency)]
    concurrency: Option<Concurrency>,
    /// Run only part N of M of the experiments
    #[arg(long, value_name = "N/M")]
    partition: Option<Part>,
    /// For release gates: a weak pass fails
    #[arg(long)]
    gate: bool,
    /// Break machines that the kitchen did not create, without asking
    #[arg(long)]
    yes: bool,
    /// Answer every step `approve` with yes
    #[arg(long)]
    approve: bool,
    /// json: the results as one object, and the progress on standard error
    #[arg(long, value_enum, value_name = "FORMAT", hide_possible_values = true)]
    format: Option<Shown>,
    /// Write a JUnit report to FILE
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    junit: Option<PathBuf>,
    /// Write an HTML report to FILE, as one page
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    html: Option<PathBuf>,
    #[command(flatten)]
    common: Common,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum FailOn {
    Any,
    Damage,
}

fn concurrency(text: &str) -> Result<Concurrency, &'static str> {
    match text.parse() {
        _ if text == AUTO => Ok(Concurrency::Auto),
        Ok(ALL) => {
            let processors = std::thread::available_parallelism().map_or(1, usize::from);
            Ok(Concurrency::Fixed(processors))
        }
        Ok(count) => Ok(Concurrency::Fixed(count)),
        Err(_) => Err("it must be a number or `auto`"),
    }
}

fn positive_duration(text: &str) -> Result<Duration, String> {
    Some(duration(text)?)
        .filter(|it| !it.is_zero())
        .ok_or_else(|| "it must be more than 0".into())
}

pub fn explore(args: &Explore) -> Result<Exit, CliError> {
    let reporting = Reporting {
        junit: args.junit.clone(),
        html: args.html.clone(),
        ..Reporting::default()
    };
    let pace = Pace {
        approve: args.approve,
        reporting,
        ..Pace::default()
    };
    run::forget_reports(&pace.reporting);
    let _lock = lock_project()?;
    run::note_attempt(args.partition);
    let args = &read_separate_auto(args);
    let (mut workspace, tested) = open_workspace(args)?;
    let files = run::report_files(&pace, &workspace.report, workspace.root())?;
    let reports = files.iter().map(|(_, path)| path.clone());
    workspace.own_files.extend(reports);
    let mut control = Control::default();
    control.approver =
        approval::without_asking(&workspace.plan(Command::Test)?, &pace, approval::REPEATS)?;
    if !args.yes {
        confirm(workspace.foreign_members())?;
    }
    // Reports are made from a record, even if the project keeps none.
    let temporary = (!workspace.report.record)
        .then(tempfile::tempdir)
        .transpose()?;
    let store = temporary
        .as_ref()
        .map_or(workspace.root().join(".kitchen"), |it| it.path().into());
    let options = Options {
        id: RunId::parse(unique_id()).map_err(|it| CliError::invalid(it.to_string()))?,
        gate: tested.gate,
        records: (
            Runs::new(&store).with_provenance(tested),
            run::keep(&workspace.report),
        ),
        resume: args.resume,
        part: args.partition.map(|it| (it.number, it.of)),
        stop: Stop::default(),
        control,
    };
    let directory = options.records.0.directory().join(options.id.as_str());
    let results = run_and_show(args, &workspace, &options, &directory)?;
    write_reports(&files, &directory)?;
    Ok(results.cause().map_or(Exit::Success, Exit::from))
}

/// In `-c auto`, the second word is the name of a cluster only if the project has such a cluster.
fn read_separate_auto(args: &Explore) -> Explore {
    let mut args = args.clone();
    let names_cluster = |loaded: Loaded| loaded.session.matrix().select(Some(AUTO)).is_ok();
    if args.concurrency.is_some()
        && args.cluster.as_deref() == Some(AUTO)
        && !Loaded::quietly(&args.common).is_ok_and(names_cluster)
    {
        args.cluster = None;
        args.concurrency = Some(Concurrency::Auto);
    }
    args
}

pub(super) fn lock_project() -> Result<Lock, CliError> {
    let kitchen = loaded::working_directory()?.join(".kitchen");
    let hint = "A project can have one exploration at a time.";
    Lock::take(&kitchen, explore::LOCK, "explore", None)
        .map_err(|it| CliError::new(Exit::Infrastructure, it.to_string(), [hint]))
}

/// Also returns what it tests, and whether as a gate.
fn open_workspace(args: &Explore) -> Result<(Workspace, Provenance), CliError> {
    let options = loaded::options(&args.common)?;
    let files = &options.configuration;
    let has_file = files.project.is_some() || loaded::has_usual_file(&files.root);
    let (mut settings, mut cluster) = (Settings::default(), None);
    if let Some(name) = args.cluster.as_ref().filter(|_| !has_file) {
        return Err(CliError::usage(
            format!("there is no kitchen.yml, and so no cluster `{name}`"),
            ["A Compose project needs no name. To choose services, use `--only`."],
        ));
    }
    let loaded = has_file.then(|| Loaded::read(&args.common)).transpose()?;
    if let Some(loaded) = &loaded {
        let mut problems = Problems::default();
        settings = Settings::read(loaded.session.configuration(), &mut problems);
        for warning in problems.finish(args.common.strict)? {
            print(&warning, args.common.color);
        }
        cluster = choose_cluster(loaded, args.cluster.as_deref())?;
    }
    override_settings(&mut settings, args.clone());
    if args.upgrade_command.is_some() && settings.upgrade_from.is_empty() {
        return Err(CliError::usage(
            "`--upgrade-command` needs an old release",
            ["Name it with `--upgrade-from`."],
        ));
    }
    let session = loaded.as_ref().map(|it| &it.session);
    let workspace = Workspace::open(options, session, cluster.as_deref(), settings)?;
    let configuration = session.map(banquet_core::Session::configuration);
    let mut tested = provenance::observe(workspace.root(), configuration, "explore");
    tested.gate = args.gate || session.is_some_and(|it| it.matrix().gate);
    let only = (!args.only.is_empty())
        .then(|| provenance::for_header(&format!("--only {}", args.only.join(","))));
    let names = args.experiment.iter();
    let named = names.map(|name| provenance::for_header(&format!("--experiment {name}")));
    let resumed = args.resume.then(|| "--resume".into());
    let since = args.since.iter();
    let since = since.map(|word| provenance::for_header(&format!("--since {word}")));
    tested
        .partial
        .extend(named.chain(only).chain(since).chain(resumed));
    Ok((workspace, tested))
}

fn choose_cluster(loaded: &Loaded, name: Option<&str>) -> Result<Option<Arc<Cluster>>, CliError> {
    let matrix = loaded.session.matrix();
    if name.is_none() && matrix.clusters.is_empty() {
        return Ok(None);
    }
    refuse(matrix.refusals.clone())?;
    match &loaded.choose(&Names::of(name))?.clusters[..] {
        [cluster] => Ok(Some(cluster.clone())),
        chosen => {
            let names =
                Vec::from_iter(matrix.clusters.iter().map(|it| it.name.as_str())).join(", ");
            let hint = if names.is_empty() {
                "Add `multisuites` to the file.".into()
            } else {
                format!("Name one of: {names}.")
            };
            Err(CliError::usage(
                format!(
                    "`explore` needs one cluster, and {} are selected",
                    chosen.len()
                ),
                [hint],
            ))
        }
    }
}

fn override_settings(settings: &mut Settings, args: Explore) {
    if args.check.is_some() || args.url.is_some() {
        (settings.check, settings.url) = (args.check, args.url);
    }
    for (setting, names) in [
        (&mut settings.only, args.only),
        (&mut settings.outside, args.outside),
        (&mut settings.allow_outside, args.allow_outside),
    ] {
        if !names.is_empty() {
            let words = names.iter().flat_map(|name| name.split_whitespace());
            *setting = words.map(String::from).collect();
        }
    }
    settings.idempotent |= args.idempotent;
    if !args.experiment.is_empty() {
        settings.experiments = args.experiment;
    }
    if !args.upgrade_from.is_empty() {
        settings.upgrade_from = args.upgrade_from;
    }
    if !args.read.is_empty() {
        settings.set_reads(&args.read);
    }
    settings.since = args.since;
    settings.write = args.write.or(settings.write.take());
    settings.upgrade_command = args.upgrade_command.or(settings.upgrade_command.take());
    settings.concurrency = args.concurrency.or(settings.concurrency);
    let fail_on = args.fail_on.map(|word| match word {
        FailOn::Any => Severity::Delay,
        FailOn::Damage => Severity::Damage,
    });
    settings.fail_on = fail_on.or(settings.fail_on);
    settings.prepare = args.prepare.or(settings.prepare.take());
    settings.from = args.from.or(settings.from.take());
    settings.check_timeout = args.check_timeout.or(settings.check_timeout);
    settings.budget = args.budget.or(settings.budget);
    settings.seed = args.seed.or(settings.seed);
    settings.fail_fast |= args.fail_fast;
}

fn confirm(foreign: &[String]) -> Result<(), CliError> {
    /// A build job can have a terminal at which nobody sits.
    const ANSWER_LIMIT: Duration = Duration::from_secs(300);

    if foreign.is_empty() {
        return Ok(());
    }
    let message = format!(
        "the kitchen did not create {}, and would switch them off and cut their network many times",
        foreign.join(", ")
    );
    let mut answer = String::new();
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        mask::note(&format!("Warning: {message}. Type `yes` to go on."));
        let (sender, lines) = std::sync::mpsc::channel();
        std::thread::spawn(move || sender.send(io::stdin().lines().next()));
        if let Ok(Some(line)) = lines.recv_timeout(ANSWER_LIMIT) {
            answer = line?;
        }
    }
    if answer.trim() == "yes" {
        Ok(())
    } else {
        Err(CliError::usage(
            message,
            ["Nothing was done. Confirm it with `--yes`."],
        ))
    }
}

fn run_and_show(
    args: &Explore,
    workspace: &Workspace,
    options: &Options,
    directory: &Path,
) -> Result<Exploration, CliError> {
    let (is_json, program) = (
        args.format == Some(Shown::Json),
        show::program(args.common.directory.as_deref()),
    );
    let say = |text: &str| {
        if is_json {
            mask::note(text);
        } else {
            // A reader that has gone must not keep the machines from being removed.
            let _ = writeln!(mask::out(), "{text}");
        }
    };
    let show = |update: Update| say(&text::describe_update(&update, &program));
    let runtime = runtime()?;
    // It ends with the runtime.
    runtime.spawn(run::forward_stop_requests(Inbox::new(directory), options.stop.clone()).boxed());
    let results = runtime.block_on_with_signals(
        Box::pin(explore::explore(workspace, options, &show)),
        &options.stop,
    )?;
    if !results.map.services.is_empty() || (results.since.is_some() && results.error.is_none()) {
        say(&text::summarize(&results, &program));
    }
    if is_json {
        // The results are masked. A password that is also the name of a member must not change their paths.
        writeln!(streams::json(), "{}", serde_json::json!(results))?;
    }
    if let Some(failure) = results.error.clone() {
        CliError::from(failure).print(args.common.color);
    }
    if streams::server() == Server::Github {
        report_to_github(&results, &program, is_json);
    }
    Ok(results)
}

fn report_to_github(results: &Exploration, program: &str, is_json: bool) {
    // These commands must pass the guard of `streams`. GitHub reads them on both streams.
    let mut out: Box<dyn Write> = if is_json {
        Box::new(io::stderr())
    } else {
        Box::new(io::stdout())
    };
    for line in ci::exploration::annotations(results, program, mask::secrets()) {
        let _ = writeln!(out, "{line}");
    }
    if let Some(file) = show::summary(Server::Github)
        && let Err(error) = ci::exploration::append(results, program, &file, mask::secrets())
    {
        let file = file.display();
        mask::note(&format!("$$$$$$ no summary is written to {file}: {error}"));
    }
}

fn write_reports(files: &[(Format, PathBuf)], directory: &Path) -> Result<(), CliError> {
    for (format, path) in files {
        let text = Replay::read(&directory.join(EVENTS)).and_then(|it| it.text(*format));
        text.and_then(|it| put(path, it.as_bytes())).map_err(|it| {
            CliError::failed(
                Exit::Infrastructure,
                format!("write a report to {}", path.display()),
                it,
            )
        })?;
    }
    Ok(())
}
