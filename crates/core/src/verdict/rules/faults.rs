//! Each fault needs a check that meets it, and each check beside faults must run while they are in force.

use std::collections::BTreeMap;

use super::contact::{Contact, contact_after, contact_during};
use super::evidence::{Evidence, FaultSpan, Observation};
use super::span_index::SpanIndex;
use super::traffic::{Measurements, has_tested_shutdown, has_witness};
use crate::matrix::{WarningCode, WeakPass};
use crate::timeline::checks::Timing;
use crate::timeline::outline::Outline;
use crate::timeline::traffic::FaultClass;
use crate::verdict::text::TRACE;

/// A converge that takes fewer microseconds may fall between two requests.
const SHORT_CONVERGE: u64 = 250_000;
/// With any of these, the file says that no check needs to meet the fault.
pub(super) const UNMET_FAULT_CODES: [WarningCode; 3] = [
    WarningCode::FaultNotMet,
    WarningCode::FaultNotObserved,
    WarningCode::FaultOutOfReach,
];

#[derive(Default)]
pub(crate) struct FaultReview {
    pub warnings: Vec<WeakPass>,
    /// The texts of the faults that count as met without a measurement.
    pub assumed: Vec<String>,
    /// Those of the faults beside which only other members were tested.
    pub bystanders: Vec<String>,
}

pub(crate) fn review_faults(evidence: &Evidence) -> FaultReview {
    // Rounds and `chaos` give one step several faults.
    let mut faults: BTreeMap<&[usize], Vec<&FaultSpan>> = BTreeMap::new();
    for span in evidence
        .faults
        .iter()
        .filter(|span| span.class != FaultClass::Converge)
    {
        faults.entry(&span.step).or_default().push(span);
    }
    let mut review = FaultReview::default();
    if faults.is_empty() {
        return review;
    }
    let plan = &evidence.plan;
    let checks = Checks::new(evidence);
    let mut reported = Vec::new();
    for (check, observations) in &checks.by_step {
        let is_continuous = matches!(observations[0].timing, Timing::Continuous(_));
        let paired = in_same_block(&faults, check)
            .filter(|(fault, _)| is_continuous || !is_requested(plan, fault))
            .filter(|(fault, _)| plan.run_side_by_side(check, fault));
        let contacts = Vec::from_iter(
            paired.map(|(_, spans)| (spans[0], checks.best_contact(spans, |step| step == *check))),
        );
        if let Some((span, contact)) = worst_pairing(&contacts, is_continuous)
            && !(contact == Contact::PassedAfterwards
                && checks.follows_expected_failure(observations[0], span))
        {
            let mut warning = warning(check, span, contact);
            // Without `during`, chance decides whether a command begins before the fault.
            warning.fails &=
                observations[0].timing != Timing::Once || plan.is_in_background_block(check);
            review.warnings.push(warning);
            reported.push(&span.step);
        }
    }
    for spans in faults
        .values()
        .filter(|spans| !reported.contains(&&spans[0].step))
    {
        checks.review_step(spans, &mut review);
    }
    review
}

struct Checks<'a> {
    evidence: &'a Evidence,
    measurements: Measurements<'a>,
    by_step: BTreeMap<&'a [usize], Vec<&'a Observation>>,
    /// All observations, in the order of their ends.
    by_end: Vec<&'a Observation>,
}

impl<'a> Checks<'a> {
    fn new(evidence: &'a Evidence) -> Self {
        let mut by_step: BTreeMap<&[usize], Vec<_>> = BTreeMap::new();
        for observation in evidence
            .observations
            .iter()
            .filter(|it| it.timing != Timing::Recovery)
        {
            by_step
                .entry(&observation.step)
                .or_default()
                .push(observation);
        }
        let mut by_end: Vec<_> = evidence.observations.iter().collect();
        by_end.sort_by_key(|check| check.ended);
        Self {
            by_end,
            evidence,
            measurements: Measurements::new(evidence),
            by_step,
        }
    }

    /// The observations that had not ended before the first of `spans`.
    fn not_before(&self, spans: &[&FaultSpan]) -> impl Iterator<Item = &'a Observation> {
        let first = spans.iter().map(|span| span.from).min().unwrap_or(0);
        let start = self.by_end.partition_point(|check| check.ended < first);
        self.by_end[start..].iter().copied()
    }

    fn best_contact(
        &self,
        spans: &[&'a FaultSpan],
        is_selected: impl Fn(&[usize]) -> bool,
    ) -> Contact {
        let observations = self
            .not_before(spans)
            .filter(|check| check.timing != Timing::Recovery && is_selected(&check.step));
        let index = SpanIndex::new(spans);
        Contact::best(observations.flat_map(|check| {
            index
                .relevant_to(check)
                .map(|span| contact_during(&self.evidence.plan, &self.measurements, check, span))
        }))
    }

    /// Each kind of fault that one step sets needs evidence of its own.
    fn review_step(&self, spans: &[&'a FaultSpan], review: &mut FaultReview) {
        let mut by_word: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for span in spans {
            by_word
                .entry(&span.properties.word)
                .or_default()
                .push(*span);
        }
        let contacts = Vec::from_iter(by_word.values().map(|it| (it, self.contact_of_fault(it))));
        for (spans, contact) in &contacts {
            tracing::debug!(target: TRACE, step = ?spans[0].step, ?contact, "the best contact of a check with `{}`", spans[0].text);
        }
        let best = Contact::best(contacts.iter().map(|(_, contact)| *contact));
        if !best.is_evidence() && best != Contact::NotMet {
            let (span, contact) = (
                spans[0],
                if best == Contact::OutOfReach {
                    best
                } else {
                    Contact::Missed
                },
            );
            if !self.is_accepted_by_check(spans, WarningCode::FaultOutOfReach) {
                let warning = warning(&span.step, span, contact);
                review
                    .warnings
                    .push(warning.fails_if(self.has_tested_nothing()));
            }
            return;
        }
        for (spans, contact) in contacts {
            let span = spans[0];
            if contact == Contact::Assumed {
                review.assumed.push(span.text.clone());
            } else if contact == Contact::Bystander {
                review.bystanders.push(span.text.clone());
            } else if contact != Contact::Met && !self.accepts_unmet_fault(spans) {
                review
                    .warnings
                    .push(warning(&span.step, span, Contact::NotMet));
            }
        }
    }

    /// Whether an earlier check has shown the outage, so that `check` is meant to see the recovery.
    fn follows_expected_failure(&self, check: &Observation, span: &FaultSpan) -> bool {
        self.not_before(&[span])
            .take_while(|other| other.ended <= check.began)
            .any(|other| other.failure.is_some() && span.overlaps(other.began, other.ended))
    }

    /// Whether the run has no check but waits before its first fault, which only prepare it.
    fn has_tested_nothing(&self) -> bool {
        let mut faults = self.evidence.faults.iter();
        let first = faults.find(|span| span.class != FaultClass::Converge);
        self.evidence.observations.iter().all(|check| {
            check.timing == Timing::LastProbe && first.is_some_and(|span| check.ended < span.from)
        })
    }

    fn contact_of_fault(&self, spans: &[&'a FaultSpan]) -> Contact {
        let contact = self.contact_of_checks(spans);
        let plan = &self.evidence.plan;
        if contact < Contact::Assumed
            && (has_witness(plan, &self.measurements, spans, self.not_before(spans))
                || has_tested_shutdown(self.evidence, &self.measurements, spans[0]))
        {
            return Contact::Met;
        }
        contact
    }

    fn contact_of_checks(&self, spans: &[&'a FaultSpan]) -> Contact {
        let plan = &self.evidence.plan;
        let fault = &spans[0].step;
        let is_paired =
            |check: &[usize]| !is_requested(plan, fault) && plan.run_side_by_side(check, fault);
        if in_same_block(&self.by_step, fault).any(|(check, _)| is_paired(check)) {
            return match self.best_contact(spans, is_paired) {
                // The check beside it may show that a bystander is unaffected, while another one meets it.
                beside @ (Contact::NotMet | Contact::Bystander) => {
                    Some(self.best_contact(spans, |_| true))
                        .filter(|it| it.is_evidence())
                        .unwrap_or(beside)
                }
                contact => contact,
            };
        }
        let index = SpanIndex::new(spans);
        let later = self.not_before(spans).flat_map(|check| {
            index
                .relevant_to(check)
                .map(move |span| contact_after(plan, &self.measurements, check, span))
        });
        Contact::best(later.chain(std::iter::once_with(|| self.best_contact(spans, |_| true))))
    }

    /// Whether a check that ran under the fault accepts `code`.
    fn is_accepted_by_check(&self, spans: &[&'a FaultSpan], code: WarningCode) -> bool {
        self.best_contact(spans, |check| self.evidence.plan.accepts(code, check)) >= Contact::NotMet
    }

    /// A file that accepts one of the wider codes has already said that no check needs to meet the fault.
    fn accepts_unmet_fault(&self, spans: &[&'a FaultSpan]) -> bool {
        UNMET_FAULT_CODES.into_iter().any(|code| {
            self.evidence.plan.accepts(code, &spans[0].step)
                || self.is_accepted_by_check(spans, code)
        })
    }
}

/// The entries for the top-level step that has `path`. No others can run beside it.
fn in_same_block<'m, 'a, T>(
    steps: &'m BTreeMap<&'a [usize], T>,
    path: &'a [usize],
) -> impl Iterator<Item = (&'m &'a [usize], &'m T)> {
    let block = path.get(..1).unwrap_or_default();
    steps
        .range::<&[usize], _>(block..)
        .take_while(move |(step, _)| step.starts_with(block))
}

/// Whether a test has set the fault with `kitchen step`. It is meant for that test, and not for the
/// checks that happen to run beside it.
fn is_requested(plan: &Outline, fault: &[usize]) -> bool {
    !fault.is_empty() && !plan.steps.contains_key(fault)
}

/// Heartbeats and workloads that sent no request during a converge beside them.
pub(super) fn unobserved_converges(evidence: &Evidence) -> Vec<WeakPass> {
    let find_missed = |observation: &Observation| {
        let Timing::Continuous(met) = &observation.timing else {
            return None;
        };
        let (_, span) = evidence.faults.iter().enumerate().find(|(index, span)| {
            span.class == FaultClass::Converge
                && span
                    .until
                    .is_some_and(|until| until - span.from >= SHORT_CONVERGE)
                && span.overlaps(observation.began, observation.ended)
                && !met.contains(index)
                && evidence
                    .plan
                    .run_side_by_side(&observation.step, &span.step)
        })?;
        Some(WeakPass::new(
            WarningCode::FaultNotObserved,
            &observation.step,
            format!("no request ran during `{}`", span.text),
            "Ask more often: a heartbeat needs an `every` that is shorter than the outage that it should find.",
        ))
    };
    evidence
        .observations
        .iter()
        .filter_map(find_missed)
        .collect()
}

/// The fault about which a check that runs beside faults deserves a warning.
fn worst_pairing<'a>(
    contacts: &[(&'a FaultSpan, Contact)],
    is_continuous: bool,
) -> Option<(&'a FaultSpan, Contact)> {
    let find = |wanted| {
        contacts
            .iter()
            .copied()
            .find(|(_, contact)| *contact == wanted)
    };
    let has_met_one = contacts
        .iter()
        .any(|(_, it)| it.is_evidence() || *it == Contact::NotMet);
    if is_continuous {
        find(Contact::Missed).or_else(|| find(Contact::OutOfReach).filter(|_| !has_met_one))
    } else {
        // A check before the fault, or out of its reach, may only prepare the real one.
        find(Contact::PassedAfterwards)
            .filter(|_| !has_met_one && find(Contact::OutOfReach).is_none())
    }
}

fn warning(step: &[usize], span: &FaultSpan, contact: Contact) -> WeakPass {
    let fault = &span.text;
    let (code, message, help) = match contact {
        Contact::PassedAfterwards => (
            WarningCode::PassedAfterFault,
            format!("the check passed only after `{fault}` had ended"),
            "Let the fault last as long as its `during` block: remove `for`, or the step that ends it. Put checks of the recovery after the block. If a request is meant to outlast the fault, accept this warning.",
        ),
        Contact::OutOfReach => (
            WarningCode::FaultOutOfReach,
            format!(
                "`{fault}` acts only on packets between members, and the check's own packets pass by it"
            ),
            "Send a request for which a service needs the broken link, or check from a member on the other side: `from: MEMBER`, `exec MEMBER`, or `remote_exec: true`. If the driver measures no traffic and the service needs the link, accept this warning.",
        ),
        Contact::NotMet if span.class == FaultClass::Machine => (
            WarningCode::FaultNotMet,
            format!(
                "no check under `{fault}` sent a request to its member, or to a service that uses it"
            ),
            "Ask that member, or a service that needs it; read the log of such a service with `wait`. A paused member still accepts connections, so use `http` and not `tcp` or `port`. To show that another member works without it, send that one a request.",
        ),
        Contact::NotMet if span.class == FaultClass::Dns => (
            WarningCode::FaultNotMet,
            format!("`{fault}` blocked no query that a check caused"),
            "Cached names and those in /etc/hosts, where most drivers put the members, need no name server. Send a request for which the member must look up another name.",
        ),
        Contact::NotMet => (
            WarningCode::FaultNotMet,
            format!("no check used the link while `{fault}` was in force"),
            "Send a request that needs that link while the fault is in force. For background work, let the fault last until the service uses the link, and check the result afterwards. The HTML report shows who talked to whom.",
        ),
        Contact::Missed | Contact::Bystander | Contact::Assumed | Contact::Met => (
            WarningCode::FaultNotObserved,
            format!("no request or probe ran while `{fault}` was in force"),
            "Run a check beside the fault with `during`. A heartbeat needs an `every` that is shorter than the fault.",
        ),
    };
    WeakPass::new(code, step, message, help)
}
