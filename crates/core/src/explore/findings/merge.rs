//! Decides whether two findings have one cause. docs/design/explore.md has the reasons.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use crate::explore::model::{
    Effect, Experiment, Exploration, FAILOVER, Finding, Severity, Stack, UPGRADE_FAULTS,
};
use crate::explore::rules::{self, Rule, are_related};
use crate::explore::scenarios::RECREATE;
use crate::timeline::work::{Message, MessageFault, Piece};

/// The kinds of `experiment` and of all its milder forms.
pub(crate) fn list_included(experiment: &Experiment) -> BTreeSet<String> {
    let mut kinds = BTreeSet::from([experiment.kind()]);
    let mut pending = if experiment.cast.has_group() {
        experiment.list_parts()
    } else {
        experiment.list_milder()
    };
    while let Some(milder) = pending.pop() {
        if kinds.insert(milder.kind()) {
            pending.extend(milder.list_milder());
        }
    }
    kinds
}

/// The services whose loss can have broken `rule`.
pub(crate) fn list_lost(experiment: &Experiment, rule: &Rule) -> BTreeSet<String> {
    let mut lost = experiment.lost_services();
    // It also loses its own servers, or their connections time out.
    if experiment.scenario.effect == Effect::Silences && !rule.is_about_service {
        let targets = experiment.cast.target.singles().iter();
        lost.extend(targets.flat_map(|target| target.servers.clone()));
    }
    lost
}

/// Whether `experiment` would probably only show known damage again.
pub(crate) fn is_predicted(results: &Exploration, experiment: &Experiment) -> bool {
    let all = results.list_known().chain(&results.unconfirmed);
    let mut known =
        all.filter(|finding| finding.severity() == Severity::Damage && !finding.is_about_service());
    let included = LazyCell::new(|| list_included(experiment));
    known.any(|finding| {
        let evidence = &finding.evidence;
        let has_own_cause =
            experiment.scenario.is_distinct && !evidence.is_distinct && evidence.broken.is_empty();
        !has_own_cause && included.contains(&evidence.kind)
    })
}

impl Stack {
    /// Whether `new` belongs to the `known` finding. An accepted one must not take another bug.
    pub(crate) fn may_merge(&self, known: &Finding, new: &Finding) -> bool {
        known.explains(new) && (!self.accepts(known) || self.accepts(new) || known.covers(new))
    }
}

impl Exploration {
    /// Whether the experiment `name` has run without breaking `rule` or a related one.
    pub(crate) fn has_passed(&self, name: &str, rule: &str) -> bool {
        self.experiments.iter().any(|trial| {
            let is_broken = trial.broken.iter().any(|other| are_related(other, rule));
            trial.name == name && trial.has_result() && !is_broken
        })
    }
}

impl Finding {
    /// A finding of release d0ead41d counts as the worst that its rule can be.
    pub fn severity(&self) -> Severity {
        let worst = rules::find(&self.rule).map(|rule| rule.worst);
        self.severity.or(worst).unwrap_or(Severity::Damage)
    }

    fn is_about_service(&self) -> bool {
        rules::find(&self.rule).is_some_and(|rule| rule.is_about_service)
    }

    /// Whether both may have one cause, so that their confirmations should not run at the same time.
    pub(crate) fn is_near(&self, other: &Self) -> bool {
        are_related(&self.rule, &other.rule)
            && (!self.causes.is_disjoint(&other.causes)
                || self.includes(other)
                || other.includes(self))
    }

    /// Whether its experiment has the fault of `other`, or a harsher form of it.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        self.evidence.includes.contains(&other.evidence.kind)
            && (self.cumulative || !other.cumulative)
    }

    /// Whether the evidence shows that `new` is another symptom of this bug.
    pub(crate) fn explains(&self, new: &Self) -> bool {
        let has_same_cause = self.has_cause_of(new);
        if !(has_same_cause || self.is_near(new)) || self.severity() < new.severity() {
            return false;
        }
        if self.reproducer == new.reproducer {
            return true;
        }
        // Each stage of an upgrade answers a question of its own.
        if UPGRADE_FAULTS.contains(&&*self.fault) || self.differs_from(new) {
            return false;
        }
        let (own, other) = (&self.evidence, &new.evidence);
        // Release d0ead41d stored no evidence.
        if own.kind.is_empty() || other.kind.is_empty() {
            return self.fault == new.fault;
        }
        if self.has_damaged_work() && !has_same_cause {
            return self.explains_work(new);
        }
        // A milder fault makes the better reproducer.
        if own.kind != other.kind && self.includes(new) && !new.includes(self) {
            return self.severity() > new.severity();
        }
        if has_same_cause || self.is_about_service() || self.severity() == Severity::Delay {
            return true;
        }
        if own.broken != other.broken {
            return false;
        }
        let has_crash = !own.broken.is_empty();
        if own.is_distinct != other.is_distinct && !has_crash {
            return false;
        }
        let has_same_error = has_crash || !own.errors.is_disjoint(&other.errors);
        let shared_lines = own.lines.intersection(&other.lines).count();
        let has_same_lines = 2 * shared_lines > own.lines.union(&other.lines).count();
        if new.includes(self) {
            // A check that hangs says nothing against it.
            return has_same_error
                || has_same_lines
                || own.errors.is_empty()
                || other.errors.is_empty();
        }
        let both_hang = own.errors.is_empty() && other.errors.is_empty();
        (has_same_error || both_hang)
            && (has_same_lines || !own.hazards.is_disjoint(&other.hazards))
    }

    /// One bug damages work at several messages and under several faults. But a client that crashes cannot handle
    /// the error of a cut, so it has bugs of its own.
    fn explains_work(&self, new: &Self) -> bool {
        // Whether a `read` has shown the writes of a former leader is a matter of chance.
        let is_of_leader = |own: &Self| own.evidence.kind.contains(&format!(" {FAILOVER}"));
        if is_of_leader(self) && is_of_leader(new) {
            return true;
        }
        if self.has_lost_finished_work() != new.has_lost_finished_work() {
            return false;
        }
        let own_restarts = &self.evidence.restarted;
        let new_restarts = &new.evidence.restarted;
        match (self.find_culprit(), new.find_culprit()) {
            (Some((MessageFault::Cut, own)), Some((MessageFault::Cut, other))) => {
                own.client == other.client
            }
            // The exact fault makes the better reproducer, and so does the milder one.
            (None, Some(_)) | (_, Some((MessageFault::Cut, _))) => false,
            (Some((MessageFault::Cut, own)), other) if new_restarts.contains(&own.client) => {
                let [first, second] =
                    [self, new].map(|finding| Some(finding.sweep.as_ref()?.culprit?.message));
                other.is_some_and(|(_, other)| own == other) && first == second
            }
            _ => own_restarts.is_empty() || !own_restarts.is_disjoint(new_restarts),
        }
    }

    /// Whether accepting this finding also accepts `new`, which it explains, although `accept` does not fit that.
    /// A wrong answer would hide a bug, so this needs more evidence than a merge.
    pub(crate) fn covers(&self, new: &Self) -> bool {
        let own = &self.evidence;
        let other = &new.evidence;
        if self.differs_from(new) {
            return false;
        }
        let is_harsher_form = new.includes(self) && own.is_distinct == other.is_distinct;
        if self.has_damaged_work() {
            let has_same_cause = match (self.find_culprit(), new.find_culprit()) {
                (Some((_, own)), Some((_, other))) => is_harsher_form && own == other,
                // A plain fault has met such a message by luck.
                (Some(_), None) => true,
                // A replacement also loses all that is outside of a volume.
                (None, _) => is_harsher_form && new.fault != RECREATE.fault,
            };
            return has_same_cause
                && self.rule == new.rule
                && new.list_damages().is_subset(&self.list_damages());
        }
        let has_suspects = self.find_cause().is_some() && !new.suspects.is_empty();
        if has_suspects && self.suspects.first() != new.suspects.first() {
            return false;
        }
        if !own.broken.is_empty() {
            return new.includes(self) && own.broken == other.broken;
        }
        let has_same_error = own.errors == other.errors || !own.errors.is_disjoint(&other.errors);
        is_harsher_form && (has_same_error || self.severity() == Severity::Delay)
    }

    /// For each kind of damaged piece: whether each read lacks it, shows it once, or more often.
    fn list_damages(&self) -> BTreeSet<Vec<u32>> {
        let describe = |piece: &Piece| piece.counts.iter().map(|&count| count.min(2)).collect();
        self.work.iter().map(describe).collect()
    }

    /// Whether a store has forgotten what it once showed. That needs no exact moment.
    pub(crate) fn has_lost_finished_work(&self) -> bool {
        let mut pieces = self.work.iter();
        pieces.any(|piece| piece.was_complete && piece.counts.contains(&0))
    }

    fn find_culprit(&self) -> Option<(MessageFault, &Message)> {
        let sweep = self.sweep.as_ref()?;
        let point = sweep.culprit?;
        Some((point.fault, sweep.messages.get(point.message)?))
    }

    /// Takes the experiments and the symptoms of a finding that it explains.
    pub(crate) fn absorb(&mut self, other: &Self) {
        self.add_experiments(other);
        self.evidence.errors.extend(&other.evidence.errors);
    }

    /// Takes the experiments of a finding that it explains, and the item of `accept` that they need.
    pub(crate) fn add_experiments(&mut self, other: &Self) {
        self.shown_by.extend(other.shown_by.clone());
        // The item of a group may name an innocent service, and a suspicion has no diagnosis yet.
        let is_narrow = other.causes.is_subset(&self.causes) && !other.is_open;
        // A check that fails again under the same fault has only got a better diagnosis.
        let is_matched = self.evidence.kind == other.evidence.kind && !self.has_damaged_work();
        let is_needed = !is_matched && !self.has_cause_of(other) && !self.covers(other);
        if is_narrow && is_needed && !self.accept.contains(&other.accept) {
            self.accept = format!("{}, {}", self.accept, other.accept);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    /// Damage by `fault` of db, whose check fails with `error`.
    fn finding(fault: &str, milder: &[&str], error: u32, lines: &[u32]) -> Finding {
        from_value(json!({
            "rule": "recovers", "severity": "damage", "members": ["db"], "fault": fault, "reproducer": fault,
            "confirmed": true, "message": "", "hint": "", "logs": [], "accept": "", "shown_by": {}, "causes": ["db"],
            "evidence": {
                "kind": fault, "includes": ([&[fault], milder].concat()), "hazards": [fault],
                "is_distinct": fault == "silent-kill", "errors": [error], "lines": lines,
            },
        }))
        .unwrap()
    }

    #[test]
    fn restart_explains_a_harsher_fault_only_with_the_same_error() {
        let restart = finding("stop", &[], 1, &[]);
        let recreate = finding("recreate", &["stop"], 1, &[]);
        assert!(restart.explains(&recreate));
        assert!(!recreate.explains(&restart));
        assert!(!restart.explains(&finding("recreate", &["stop"], 2, &[])));
    }

    #[test]
    fn silent_loss_keeps_its_own_reproducer() {
        let restart = finding("stop", &[], 1, &[7]);
        assert!(!restart.explains(&finding("silent-kill", &["stop"], 1, &[7])));
    }

    #[test]
    fn unrelated_faults_need_the_same_new_lines() {
        let moved = finding("new-address", &["stop"], 1, &[7, 8]);
        assert!(!moved.explains(&finding("recreate", &["stop"], 1, &[])));
        assert!(!moved.explains(&finding("recreate", &["stop"], 1, &[7, 9])));
        assert!(moved.explains(&finding("recreate", &["stop"], 1, &[7, 8])));
    }

    /// `counts` says how often each of two reads shows the damaged piece.
    fn loss(fault: &str, milder: &[&str], counts: [u32; 2]) -> Finding {
        let piece = json!({"id": "1", "is_acknowledged": true, "was_complete": true, "counts": counts, "story": ""});
        Finding {
            rule: "keeps".into(),
            accept: format!("{{fault: {fault}}}"),
            work: vec![from_value(piece).unwrap()],
            ..finding(fault, milder, 1, &[])
        }
    }

    #[test]
    fn accepted_error_does_not_cover_a_hang() {
        let restart = finding("stop", &[], 1, &[]);
        let mut recreate = finding("recreate", &["stop"], 1, &[]);
        assert!(restart.covers(&recreate));
        recreate.evidence.errors.clear();
        assert!(restart.explains(&recreate) && !restart.covers(&recreate));
    }

    #[test]
    fn accepted_loss_covers_neither_other_damage_nor_a_replacement() {
        let restart = loss("stop", &[], [1, 0]);
        assert!(restart.covers(&loss("kill", &["stop"], [1, 0])));
        assert!(!restart.covers(&loss("kill", &["stop"], [0, 1])));
        assert!(!restart.covers(&loss("recreate", &["stop"], [1, 0])));
    }

    #[test]
    fn merged_finding_names_each_item_of_accept_that_it_needs() {
        let mut restart = loss("stop", &[], [0, 0]);
        for fault in ["kill", "recreate", "recreate"] {
            restart.absorb(&loss(fault, &["stop"], [0, 0]));
        }
        assert_eq!(restart.accept, "{fault: stop}, {fault: recreate}");
    }

    #[test]
    fn crash_of_a_client_is_another_bug_than_a_cut_at_another_message() {
        let at = |fault: &str, message: usize| {
            let call =
                json!({"client": "worker", "server": "db", "is_reply": true, "label": "reply"});
            let culprit = json!({"message": message, "fault": fault});
            let mut finding = loss(fault, &[], [0, 0]);
            finding.sweep =
                from_value(json!({"messages": [call, call], "culprit": culprit})).unwrap();
            finding.evidence.restarted = match fault {
                "kill-client" => ["worker".into()].into(),
                "kill-server" => ["db".into()].into(),
                _ => [].into(),
            };
            finding
        };
        let cut = at("cut", 0);
        assert!(cut.explains(&at("kill-client", 0)) && cut.explains(&at("kill-server", 1)));
        assert!(!cut.explains(&at("kill-client", 1)));
        assert!(!at("kill-client", 1).explains(&at("kill-server", 1)));
    }

    #[test]
    fn stages_of_an_upgrade_keep_their_own_findings() {
        let first = finding("mixed", &[], 1, &[]);
        let mut second = first.clone();
        second.reproducer = "another stage".into();
        assert!(!first.explains(&second));
    }

    #[test]
    fn delay_explains_no_damage() {
        let damage = finding("stop", &[], 1, &[]);
        let delay = Finding {
            severity: Some(Severity::Delay),
            ..damage.clone()
        };
        assert!(damage.explains(&delay));
        assert!(!delay.explains(&damage));
    }
}
