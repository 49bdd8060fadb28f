//! Reads the last results back for `--resume`.

use std::time::Duration;

use super::hash::hash;
use super::lab::template::LAST_FILE;
use super::results::{Exploration, Finding, Severity};
use super::rules::are_related;
use super::shared::Options;
use super::stack::Stack;
use crate::event::{Cause, Failure};
use crate::state::Format;

pub(super) fn initial_results(stack: &Stack, options: &Options) -> Result<Exploration, Failure> {
    let cluster = stack.cluster.name.clone();
    let described = describe_settings(stack, options.part);
    let settings = format!("{:08x}", hash(&stack.session.secrets().mask(&described)));
    let allows_delays = stack.settings.least_severity() == Severity::Damage;
    let mut results = Exploration::default();
    if options.resume {
        let refuse = |message: String| {
            Failure::new(Cause::Config, message).hint("`--resume` continues only the last exploration, with the same settings. Leave it out to begin a new one.")
        };
        results = match Exploration::read(&stack.root().join(LAST_FILE)) {
            Ok(Some(last)) if last.settings == settings => last,
            Ok(Some(_)) => {
                return Err(refuse(
                    "the last exploration had another cluster, `--prepare`, check, `--write`, `--read`, old release, `--partition` or other rules".into(),
                ));
            }
            Ok(None) => return Err(refuse("there is no exploration to resume".into())),
            Err(error) => return Err(refuse(format!("read {LAST_FILE}: {error}"))),
        };
        // The budget could end before these delays are confirmed, and the run would pass.
        if results.allows_delays && !allows_delays && !results.delays.is_empty() {
            return Err(refuse(
                "the last exploration let its delays pass, so it needs `--fail-on damage`".into(),
            ));
        }
        prepare_resumption(&mut results, stack);
    } else {
        // This exploration would replace the file.
        Format::EXPLORATION.check_file(&stack.root().join(LAST_FILE))?;
    }
    Ok(Exploration {
        format: Format::EXPLORATION.version,
        run: options.id.to_string(),
        cluster,
        settings,
        error: None,
        copies: 1,
        allows_delays,
        ..results
    })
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
    let work = stack
        .work
        .as_ref()
        .map(|keys| format!(" {keys}"))
        .unwrap_or_default();
    let upgrade = match &settings.upgrade_from[..] {
        [] => String::new(),
        words => format!(
            " {words:?} {:?} {:?}",
            settings.upgrade_command, settings.promises
        ),
    };
    format!(
        "({:?}, {:?}, {:?}, [{}], {:?}, {:?}, {part:?}){upgrade}{work}",
        stack.cluster.name,
        stack.check,
        settings.prepare,
        rules.join(", "),
        settings.entrance,
        settings.replicas,
    )
}

/// Forgets the experiments that must run again, and applies today's `accept` and `fail_on`.
fn prepare_resumption(results: &mut Exploration, stack: &Stack) {
    let least = stack.settings.least_severity();
    let reopened = results
        .accepted
        .extract_if(.., |finding| !stack.accepts(finding));
    results
        .findings
        .extend(reopened.filter(|finding| finding.confirmed));
    let accepted = results
        .findings
        .extract_if(.., |finding| stack.accepts(finding));
    results.accepted.extend(accepted);
    results
        .findings
        .retain(|finding| finding.severity() >= least);
    results.unconfirmed.clear();
    results.experiments.retain_mut(|trial| {
        trial.subject = None;
        let is_settled = |rule: &String| {
            let shows = |finding: &Finding| {
                are_related(&finding.rule, rule) && finding.shown_by.contains_key(&trial.name)
            };
            let mut delays = results.delays.iter();
            let is_allowed = least == Severity::Damage
                && delays
                    .any(|delay| delay.experiment == trial.name && are_related(&delay.rule, rule));
            is_allowed || results.findings.iter().chain(&results.accepted).any(shows)
        };
        trial.undecided.is_none() && trial.broken.iter().all(is_settled)
    });
    let trials = &results.experiments;
    results
        .delays
        .retain(|delay| trials.iter().any(|trial| trial.name == delay.experiment));
}
