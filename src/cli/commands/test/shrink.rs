//! `kitchen test --shrink`: runs a test again and again, with fewer faults of `chaos`.

use std::io::{self, Write};

use banquet_core::Suspect;
use banquet_core::inspect::obstacle_problems;
use banquet_core::plan::{Command, DestroyPolicy, Plan, fewest};
use banquet_core::run::{Options, Outcome};

use crate::cli::approval;
use crate::cli::args::Test;
use crate::cli::error::{CliError, refuse};
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::run::Run;

pub fn shrink(test: &Test) -> Result<Exit, CliError> {
    let loaded = Loaded::read_for_test(&test.common, &test.part)?;
    let (session, plan) = (&loaded.session, plan(&loaded, test)?);
    let mut goes = Options {
        wait: test.pace.wait,
        require_tests: test.require_tests,
        debug: test.pace.debug,
        ..Options::default()
    };
    goes.seed = test.pace.seed.unwrap_or(goes.seed);
    let approver = approval::without_asking(&plan, &test.pace, approval::REPEATS)?;
    let mut kept = Suspect::all(&plan.tasks[0]);
    let all = kept.len();
    let attempt = |these: &[Suspect]| {
        let plan = Plan {
            command: Command::Test,
            tasks: vec![Suspect::only(these, &plan.tasks[0])],
        };
        let mut run = Run::new(session, plan, &test.common, 1);
        run.options = goes.clone();
        run.control.approver = approver.clone();
        run.out = Box::new(io::sink());
        say(&format!("Testing with {} of {all} faults.", these.len()));
        let (exit, subjects) = run.execute(session)?;
        // The same failure is one of the same step, which is a verdict or not.
        let kind = subjects.first().map(|it| {
            (
                it.steps.len(),
                matches!(&it.outcome, Outcome::Failed(failure) if failure.verdict),
            )
        });
        Ok::<_, CliError>((exit, kind))
    };
    let (first, kind) = attempt(&kept)?;
    if matches!(first, Exit::Success | Exit::Interrupted) {
        say("The test has not failed, so there is nothing to shrink.");
        return Ok(first);
    }
    let ended = fewest(&mut kept, |these| match attempt(these) {
        Ok(it) if it.0 != Exit::Interrupted => Ok(it == (first, kind)),
        other => Err(other.map(|it| it.0)),
    });
    say(&format!("It fails with {} of {all} faults.", kept.len()));
    // The exit code still has the result.
    let _ = write!(io::stdout(), "{}", Suspect::yaml(&kept));
    ended.err().unwrap_or(Ok(first))
}

/// The test of the one selected cluster that has `chaos`.
fn plan(loaded: &Loaded, test: &Test) -> Result<Plan, CliError> {
    let selection = test
        .pace
        .split
        .of(loaded.choose_for(Command::Test, &test.names)?)?;
    refuse(loaded.session.preflight(Command::Test, &selection))?;
    let mut how = test.part.options(test.destroy);
    how.destroy = DestroyPolicy::Always;
    let mut plan = loaded.session.plan(&selection, Command::Test, &how)?;
    plan.tasks.retain(|task| !Suspect::all(task).is_empty());
    refuse(obstacle_problems(&plan, loaded.session.configuration()))?;
    match plan.tasks.len() {
        1 => Ok(plan),
        count => Err(CliError::usage(
            format!("`--shrink` needs one cluster with a `chaos` step, and {count} are selected"),
            ["Run `kitchen test --shrink CLUSTER`."],
        )),
    }
}

/// Progress goes to standard error, so that standard output is YAML.
fn say(line: &str) {
    let _ = writeln!(io::stderr(), "{line}");
}
