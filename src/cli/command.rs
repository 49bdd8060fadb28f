//! The commands of `kitchen`, and the options that stand before them.

use std::path::PathBuf;

use clap::builder::styling::{AnsiColor, Styles};
use clap::{Parser, Subcommand};

use super::args::{Act, Named, Test, Verify, examples};
use super::terminal::streams::Ci;

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().bold())
    .usage(AnsiColor::Green.on_default().bold())
    .literal(AnsiColor::Cyan.on_default());

const COMMANDS: &str = "\
{about}

{usage-heading} {usage}

Run tests:
  test       Destroy, create, run all steps, destroy again
  explore    Break a cluster in many ways, and report its bugs
  watch      Test again each time you save a file
  serve      Run and watch tests through a web page and an API
  create     Create the machines
  converge   Configure them
  setup      Prepare them for their tests
  verify     Run their tests
  destroy    Remove them and what was created for them
  gc         Remove what killed runs have left behind

Inspect:
  list       List clusters and instances, with their last step
  plan       Show what a command would do; change nothing
  diagnose   Show the configuration with all its defaults
  doctor     Check that the plugins have what they need
  logs       Show the output of instances
  runs       List earlier runs
  report     Show one of them as text, HTML, JUnit, JSON or TAP
  check      Check the history of a workload again

On machines:
  login      Open a shell
  exec       Run a command
  snapshot   Save the disks of a cluster
  restore    Bring a cluster back to a snapshot
  package    Save one machine as an image
  step       Run one step, such as a fault
  heal       Undo the faults of `step` or of an interrupted run
  console    Go through the steps one by one

Configuration:
  init       Start a project here
  validate   Find its mistakes
  migrate    Propose improvements for a file of Test Kitchen
  schema     Print a JSON Schema for editors
  plugin     List, check or write plugins

For shells:
  completions, man

  version
  help [COMMAND|PLUGIN|STEP|KEY|WARNING|keys|steps|faults|gate|exit-codes]

Options:
{options}{after-help}";

/// Tests clusters as easily as one machine. Reads the files of Test Kitchen.
#[derive(Debug, Parser)]
#[command(
    name = "kitchen",
    styles = STYLES,
    help_template = COMMANDS,
    after_help = examples::ALL,
    max_term_width = 100,
    infer_subcommands = true,
    disable_version_flag = true,
    disable_help_subcommand = true
)]
pub struct Arguments {
    /// Work as if started in DIR
    #[arg(short = 'C', long, global = true, value_name = "DIR")]
    pub directory: Option<PathBuf>,
    /// Build server that reads the output: auto, none, github, gitlab
    #[arg(
        long,
        global = true,
        value_enum,
        hide_possible_values = true,
        hide_default_value = true,
        default_value = "auto",
        value_name = "SERVER"
    )]
    pub ci: Ci,
    /// Print the version
    #[arg(short = 'v', long)]
    pub version: bool,
    #[command(subcommand)]
    pub command: Option<Command>,
}

// Only the options of the chosen command are built. A documentation comment on a struct of options would
// replace the description here, so those structs have plain comments.
#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// List clusters and instances, with their last step
    ///
    /// Lists the clusters if there are multisuites, otherwise the instances.
    #[command(visible_alias = "status", after_long_help = examples::LIST)]
    List(super::commands::list::List),
    /// Show the configuration with all its defaults, as YAML
    #[command(after_long_help = examples::DIAGNOSE)]
    Diagnose(super::commands::diagnose::Diagnose),
    /// Create the machines
    ///
    /// The members of a cluster are created at the same time, and learn each other's addresses.
    #[command(after_long_help = examples::ACT)]
    Create(Act),
    /// Configure the machines, and create them first if necessary
    ///
    /// On a cluster, this runs all converge steps in order, and the wait steps before them.
    #[command(after_long_help = examples::ACT)]
    Converge(Act),
    /// Prepare the machines for their tests
    #[command(after_long_help = examples::ACT)]
    Setup(Act),
    /// Run the tests
    ///
    /// On a cluster, this runs all verify steps in order, and never converges. An instance outside
    /// of clusters is converged first if necessary, as in Test Kitchen.
    #[command(after_long_help = examples::ACT)]
    Verify(Verify),
    /// Remove the machines and what was created for them
    #[command(after_long_help = examples::ACT)]
    Destroy(super::commands::destroy::Destroy),
    /// Destroy, create, run all steps, destroy again
    ///
    /// Stops at the first step that fails. `--destroy` says what happens then.
    #[command(after_long_help = examples::TEST)]
    Test(Test),
    /// Break a cluster in many ways, and report its bugs
    ///
    /// Starts a copy of the Compose project or the cluster, learns who uses whom, and tries faults on each
    /// member and link. Each finding comes with a test that shows it. Exits with 10 if there is one.
    #[command(after_long_help = super::commands::explore::EXAMPLES)]
    Explore(super::commands::explore::Explore),
    /// Accept the findings of the last exploration, so that later ones fail only on new bugs
    ///
    /// Writes each finding and its reproducer to the directory `kitchen-findings`, which you commit. Removes
    /// those from it that the last exploration has shown to be gone.
    #[command(after_long_help = super::commands::accept::EXAMPLES)]
    Accept(super::commands::accept::Accept),
    /// Test again whenever a file changes, from the first step that the change concerns
    ///
    /// Keys: enter runs again, `a` runs everything, `f` the failed step, `s` opens a shell on the failed
    /// member, `q` quits. The machines stay.
    Watch(super::commands::watch::Watch),
    /// Save the disks of a cluster; list, remove, export and import such snapshots
    #[command(subcommand)]
    Snapshot(super::commands::snapshot::Snapshot),
    /// Bring a cluster or an instance back to a snapshot, also after `destroy`
    Restore(super::snapshots::Named),
    /// List what earlier runs of this project left behind; `--yes` removes it
    ///
    /// It finds machines, networks and images by their labels: those of a killed run, those that no
    /// state knows, and those that the configuration no longer has. It never touches what belongs
    /// to another project, or what another process uses.
    #[command(after_long_help = examples::GC)]
    Gc(super::commands::gc::Gc),
    /// Run one step, such as a fault, on a cluster that exists
    ///
    /// A fault stays in force until `heal`. Inside a verifier or a `run` step on the workstation,
    /// the running kitchen executes the step, and undoes its fault when that verifier or step ends.
    #[command(after_long_help = super::commands::step::EXAMPLES)]
    Step(super::commands::step::Step),
    /// Undo the faults of `step` or of an interrupted run: start and resume machines, and heal the network.
    /// Also ends the wait of `test --hold`
    Heal(Act),
    /// Show what a command would do, step by step; change nothing
    #[command(after_long_help = examples::PLAN)]
    Plan(super::commands::plan::Plan),
    /// List the plugins, check one, or write a new one
    #[command(subcommand)]
    Plugin(super::commands::plugin::Plugin),
    /// Open a shell on one instance
    #[command(after_long_help = examples::LOGIN)]
    Login(Named),
    /// Run a command on instances, or on every existing member of a cluster
    #[command(after_long_help = examples::EXEC)]
    Exec(super::commands::exec::Exec),
    /// Save an instance as an image
    Package(Named),
    /// Check that the plugins have the tools and services that they need
    #[command(after_long_help = examples::DOCTOR)]
    Doctor(super::commands::doctor::Doctor),
    /// Print the version
    Version,
    /// Explain a command, a plugin, a step, a key, a warning or the gate
    Help(super::commands::help::Help),
    /// Start a project here: write kitchen.yml; never overwrite a file
    #[command(after_long_help = examples::INIT)]
    Init(super::commands::init::Init),
    /// Find all mistakes in the configuration
    ///
    /// With `--strict`, warnings are errors as well.
    #[command(after_long_help = examples::VALIDATE)]
    Validate(super::commands::validate::Validate),
    /// Show the output of instances, from their logs
    #[command(after_long_help = examples::LOGS)]
    Logs(super::commands::logs::Logs),
    /// Propose improvements for a project of Test Kitchen; change nothing
    ///
    /// Prints the warnings about the configuration. If scripts of the project run suites in order,
    /// it proposes a multisuite for them.
    #[command(after_long_help = examples::MIGRATE)]
    Migrate(super::commands::migrate::Migrate),
    /// Open a prompt that runs the steps one by one
    #[command(after_long_help = examples::CONSOLE)]
    Console(super::commands::console::Console),
    /// Show an earlier run
    ///
    /// The report can be text, JUnit, JSON, TAP or HTML. It needs only the record of the run.
    #[command(after_long_help = examples::REPORT)]
    Report(super::commands::report::Report),
    /// Check the history of a workload again
    ///
    /// Exits with 10 if the history is wrong or proves nothing.
    Check(super::commands::check::CheckArgs),
    /// List earlier runs
    Runs(super::commands::runs::Runs),
    /// Print the script with which a shell completes commands, options and names
    ///
    /// bash: `source <(kitchen completions bash)` in ~/.bashrc; zsh: the same in ~/.zshrc; fish:
    /// `kitchen completions fish > ~/.config/fish/completions/kitchen.fish`; PowerShell:
    /// `kitchen completions powershell | Out-String | Invoke-Expression` in $PROFILE.
    Completions(super::commands::completions::Completions),
    /// Write the manual pages
    Man(super::commands::man::Man),
    /// Print the JSON Schema of kitchen.yml, records, reports or the plugin protocol
    Schema(super::commands::schema::Print),
    /// Run and watch tests through a web page and an API
    ///
    /// Prints a link with a new token, unless KITCHEN_SERVE_TOKEN or `--token-file` sets tokens.
    Serve(super::commands::serve::Serve),
    /// Answers `serve` about the project in the working directory.
    #[command(name = "__project", hide = true)]
    Project(super::commands::serve::helper::Helper),
    /// Test Kitchen's joke.
    #[command(hide = true)]
    Sink,
}
