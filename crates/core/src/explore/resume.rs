//! Reads the last results back for `--resume`.

use super::catalog::hash;
use super::experiment::Rule;
use super::results::Exploration;
use super::shared::Options;
use super::stack::Stack;
use super::template::LAST_FILE;
use crate::event::{Cause, Failure};
use crate::state::Format;

pub(super) fn initial_results(stack: &Stack, options: &Options) -> Result<Exploration, Failure> {
    let (own, cluster) = (&stack.settings, stack.cluster.name.clone());
    let described = format!(
        "{:?}",
        (
            &cluster,
            &stack.check,
            &own.prepare,
            &own.rules,
            &own.entrance,
            &own.replicas,
            options.part
        )
    );
    let settings = format!("{:08x}", hash(&stack.session.secrets().mask(&described)));
    let mut results = Exploration::default();
    if options.resume {
        let refuse = |message: String| {
            Failure::new(Cause::Config, message).hint("`--resume` continues only the last exploration, with the same settings. Leave it out to begin a new one.")
        };
        results = match Exploration::read(&stack.root().join(LAST_FILE)) {
            Ok(Some(last)) if last.settings == settings => last,
            Ok(Some(_)) => {
                return Err(refuse(
                    "the last exploration had another cluster, `--prepare`, check, `--partition` or other rules".into(),
                ));
            }
            Ok(None) => return Err(refuse("there is no exploration to resume".into())),
            Err(error) => return Err(refuse(format!("read {LAST_FILE}: {error}"))),
        };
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
        ..results
    })
}

/// Forgets the experiments that must run again, and applies today's `accept`.
fn prepare_resumption(results: &mut Exploration, stack: &Stack) {
    let reopened = results.accepted.extract_if(.., |it| !it.is_accepted(stack));
    results.findings.extend(reopened.filter(|it| it.confirmed));
    results
        .accepted
        .extend(results.findings.extract_if(.., |it| it.is_accepted(stack)));
    results.unconfirmed.clear();
    results.experiments.retain_mut(|trial| {
        trial.subject = None;
        let is_settled = |rule: &Rule| {
            results
                .findings
                .iter()
                .chain(&results.accepted)
                .any(|it| it.rule.is_related_to(*rule) && it.shown_by.contains_key(&trial.name))
        };
        trial.undecided.is_none() && trial.broken.iter().all(is_settled)
    });
}
