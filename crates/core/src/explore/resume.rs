//! Reads the last results back for `--resume`.

use std::time::Duration;

use super::code::CodeVersion;
use super::earlier::list_earlier;
use super::lab::journal::Options;
use super::lab::template::LAST_FILE;
use super::lab::workspace::Workspace;
use crate::event::{Cause, Failure};
use crate::explore::model::{Exploration, Finding, NotCovered, Severity, Stack, Status, hash};
use crate::explore::rules::are_related;
use crate::plan::and_more;
use crate::state::Format;
use crate::verdict::text::count_of;

/// The results to begin with, their code, and a note on what `--resume` has kept.
type Start = (Exploration, Option<CodeVersion>, Option<String>);

pub(super) fn prepare_start(workspace: &Workspace, options: &Options) -> Result<Start, Failure> {
    let stack = &workspace.stack;
    let described = describe_settings(stack, options.part);
    let settings = format!("{:08x}", hash(&workspace.secrets().mask(&described)));
    let mut code = CodeVersion::read(workspace, options.id.as_str());
    let mut results = Exploration::default();
    let mut note = None;
    if options.resume {
        results = read_last(stack, &settings)?;
        apply_settings(&mut results, stack);
        let change = describe_change(code.as_mut(), CodeVersion::load(workspace, &results.run));
        if change.is_some() {
            forget_passes(&mut results);
        }
        refuse_allowed_delays(&results, stack)?;
        forget_unsettled(&mut results, stack);
        note = Some(describe_resumption(&results, change));
    } else {
        // This exploration would replace the file.
        Format::EXPLORATION.check_file(&stack.root.join(LAST_FILE))?;
    }
    let results = Exploration {
        not_retested: list_earlier(workspace, &settings, options.part),
        since: stack.since.clone(),
        format: Format::EXPLORATION.version,
        run: options.id.to_string(),
        cluster: stack.cluster.name.clone(),
        settings,
        error: None,
        copies: 1,
        allows_delays: stack.settings.fail_on == Some(Severity::Damage),
        ..results
    };
    Ok((results, code, note))
}

fn refuse(message: impl Into<String>) -> Failure {
    Failure::new(Cause::Config, message).hint("`--resume` continues only the last exploration, with the same settings. Leave it out to begin a new one.")
}

fn read_last(stack: &Stack, settings: &str) -> Result<Exploration, Failure> {
    match Exploration::read(&stack.root.join(LAST_FILE)) {
        Ok(Some(last)) if last.settings == settings => Ok(last),
        Ok(Some(_)) => Err(refuse(
            "the last exploration had another cluster, `--prepare`, check, `--write`, `--read`, old release, `--partition` or other rules",
        )),
        Ok(None) => Err(refuse("there is no exploration to resume")),
        Err(error) => Err(refuse(format!("read {LAST_FILE}: {error}"))),
    }
}

/// The budget could end before these delays are confirmed, and the run would pass.
fn refuse_allowed_delays(last: &Exploration, stack: &Stack) -> Result<(), Failure> {
    let mut delays = last.delays.iter();
    let fails_now = delays.any(|delay| {
        (delay.is_allowed || last.allows_delays)
            && stack.settings.fails_on(&delay.rule, Severity::Delay)
    });
    if fails_now {
        return Err(refuse(
            "the last exploration let its delays pass, so it needs `--fail-on damage`",
        ));
    }
    Ok(())
}

/// Returns `None` if the code is the same.
fn describe_change(now: Option<&mut CodeVersion>, last: Option<CodeVersion>) -> Option<String> {
    let Some((now, last)) = now.zip(last) else {
        return Some("The code of the last run is not known".into());
    };
    let changed = now.follow(last);
    let first = changed.first()?;
    let more = and_more(changed.len() - 1);
    Some(format!("The code has changed ({first}{more})"))
}

fn describe_resumption(kept: &Exploration, change: Option<String>) -> String {
    let findings = count_of(kept.findings.len(), "finding");
    match change {
        None => format!(
            "Resuming with {} and {findings} of the last run. They are not tested again.",
            count_of(kept.experiments.len(), "experiment"),
        ),
        Some(change) if kept.findings.is_empty() => {
            format!("{change}, so all experiments run again.")
        }
        Some(change) => format!(
            "{change}, so the experiments that had passed run again. Keeping {findings} of the last run; to test a fix, run the reproducer, or leave out `--resume`."
        ),
    }
}

/// The settings that `--resume` must not change. Stored results have the hash of this text, so it is a format.
fn describe_settings(stack: &Stack, part: Option<(usize, usize)>) -> String {
    const RULE_NAMES: [(&str, &str); 5] = [
        ("recovers", "Recovers"),
        ("returns", "Returns"),
        ("answers", "Answers"),
        ("fails-over", "FailsOver"),
        ("stops", "Stops"),
    ];
    let settings = &stack.settings;
    let mut rules = settings.rules.clone();
    let position = |word: &str| RULE_NAMES.iter().position(|(known, _)| *known == word);
    rules.sort_by_key(|(word, _)| position(word).unwrap_or(RULE_NAMES.len()));
    let describe_rule = |(word, limit): &(&str, Option<Duration>)| {
        let name = position(word).map_or(*word, |index| RULE_NAMES[index].1);
        format!("({name}, {limit:?})")
    };
    let rules: Vec<String> = rules.iter().map(describe_rule).collect();
    let work = String::from_iter(stack.work.iter().map(|keys| format!(" {keys}")));
    let outside = match (&settings.outside[..], &settings.answers) {
        ([], None) => String::new(),
        chosen => format!(" {chosen:?}"),
    };
    let upgrade = match &settings.upgrade_from[..] {
        [] => String::new(),
        words => format!(
            " {words:?} {:?} {:?}",
            settings.upgrade_command, settings.promises
        ),
    };
    format!(
        "({:?}, {:?}, {:?}, [{}], {:?}, {:?}, {part:?}){upgrade}{work}{outside}",
        stack.cluster.name,
        stack.check,
        settings.prepare,
        rules.join(", "),
        settings.entrance,
        settings.replicas.as_ref().map(|table| &table.0),
    )
}

/// Applies today's `accept` and `fail_on`.
fn apply_settings(results: &mut Exploration, stack: &Stack) {
    let Exploration {
        findings, accepted, ..
    } = results;
    let reopened = accepted.extract_if(.., |finding| !stack.accepts(finding));
    findings.extend(reopened.filter(|finding| finding.confirmed || finding.has_damaged_work()));
    accepted.extend(findings.extract_if(.., |finding| stack.accepts(finding)));
    findings.retain(|finding| stack.settings.fails_on(&finding.rule, finding.severity()));
    results.unconfirmed.clear();
    for finding in findings.iter_mut().chain(accepted) {
        finding.status = Status::Known;
    }
}

/// Keeps only what fails the run, because nothing else is known to hold for other code.
fn forget_passes(results: &mut Exploration) {
    for finding in &mut results.findings {
        let caveat = "An earlier run found it, and the code may have changed since. Its reproducer shows whether it is fixed.";
        finding.add_caveats([caveat.into()]);
    }
    let findings = &results.findings;
    let fails = |name: &String| {
        let mut all = findings.iter();
        all.any(|finding| finding.shown_by.contains_key(name))
    };
    results.experiments.retain(|trial| fails(&trial.name));
    results.delays.retain(|delay| fails(&delay.experiment));
    results.accepted.clear();
    results.gone.clear();
    results.request.clear();
    results.not_covered = NotCovered::default();
}

/// Forgets the experiments that have no result, or whose broken rule has no finding.
fn forget_unsettled(results: &mut Exploration, stack: &Stack) {
    results.experiments.retain_mut(|trial| {
        trial.subject = None;
        let is_settled = |rule: &String| {
            let shows = |finding: &Finding| {
                are_related(&finding.rule, rule) && finding.shown_by.contains_key(&trial.name)
            };
            let is_allowed = results.delays.iter().any(|delay| {
                delay.experiment == trial.name
                    && are_related(&delay.rule, rule)
                    && !stack.settings.fails_on(&delay.rule, Severity::Delay)
            });
            is_allowed || results.findings.iter().chain(&results.accepted).any(shows)
        };
        trial.has_result() && trial.broken.iter().all(is_settled)
    });
    let trials = &results.experiments;
    let delays = &mut results.delays;
    delays.retain(|delay| trials.iter().any(|trial| trial.name == delay.experiment));
}
