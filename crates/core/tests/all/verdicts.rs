//! The verdict of generated tests agrees with what the simulated service really did.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use banquet_core::plan::{self, Command};
use banquet_core::run::{self, Cause, EventKind, Outcome, RunHandle};
use banquet_sdk::monitor::Ending;
use banquet_test_kit::needs;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use crate::simulation::{MEMBERS, Service, Simulation, Truth};
use crate::support::{Project, open_session};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Green,
    Weak,
    Red,
    /// A timeout, which build servers retry.
    Undecided,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Limit {
    NoLoss,
    /// `allow_failures` is larger than the number of requests.
    AnyLoss,
    /// `max_outage` is shorter than an outage that is caused by the fault.
    ShortOutage,
    LongOutage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Check {
    Heartbeat { only_connects: bool, limit: Limit },
    Wait { timeout_ms: u64 },
    Exec,
    Workload,
}

#[derive(Clone, Debug)]
struct Case {
    members: usize,
    fault: &'static str,
    check: Check,
    service: Service,
    before_ms: u64,
    fault_ms: u64,
    after_ms: u64,
    gate: bool,
    /// When the kitchen stands still, and for how long.
    stall_ms: Option<(u64, u64)>,
}

/// Requests come at multiples of 100 ms and faults never do, so the truth has no ties.
fn cases() -> impl Strategy<Value = Case> {
    let tenths = |range: std::ops::Range<u64>| range.prop_map(|it| it * 100);
    let limit = prop::sample::select(
        &[
            Limit::NoLoss,
            Limit::AnyLoss,
            Limit::ShortOutage,
            Limit::LongOutage,
        ][..],
    );
    let check = prop_oneof![
        4 => (any::<bool>(), limit).prop_map(|(only_connects, limit)| Check::Heartbeat { only_connects, limit }),
        2 => tenths(3..60).prop_map(|timeout_ms| Check::Wait { timeout_ms }),
        1 => Just(Check::Exec),
        2 => Just(Check::Workload),
    ];
    let fault = prop::sample::select(
        &[
            "kill server",
            "pause server",
            "partition client | server",
            "partition server | rest",
            "partition server | backend",
        ][..],
    );
    let service = (
        prop::bool::weighted(0.4),
        prop::option::weighted(0.8, tenths(0..30)),
        any::<bool>(),
        prop_oneof![tenths(1..4), tenths(10..40)],
        prop::bool::weighted(0.9),
    )
        .prop_map(
            |(is_redundant, recovery, loses_data, interval, reads_at_end)| Service {
                is_redundant,
                recovery: recovery.map(Duration::from_millis),
                loses_one_in: None,
                loses_data,
                write_interval: Duration::from_millis(interval),
                reads_at_end,
            },
        );
    let times = (tenths(0..15), tenths(1..25), tenths(0..15));
    (
        3..=MEMBERS.len(),
        fault,
        check,
        service,
        times,
        any::<bool>(),
    )
        .prop_map(
            |(members, fault, check, service, (before, fault_ms, after), gate)| Case {
                members,
                fault,
                check,
                service,
                before_ms: before + 37,
                fault_ms: fault_ms + 20,
                after_ms: after + 11,
                gate,
                stall_ms: None,
            },
        )
}

/// The service comes back, but goes on losing some requests, for longer than any `max_outage`.
fn cases_with_partial_loss() -> impl Strategy<Value = Case> {
    let watching = cases().prop_filter("one request says nothing about a share", |it| {
        matches!(
            it.check,
            Check::Heartbeat {
                limit: Limit::NoLoss | Limit::AnyLoss | Limit::LongOutage,
                ..
            } | Check::Workload
        )
    });
    (watching, 2..=10_usize).prop_map(|(mut case, nth)| {
        case.service.loses_one_in = Some(nth);
        case.service.recovery.get_or_insert_default();
        case.after_ms += 2 * case.outage_ms().next_multiple_of(100) + 50 * case.interval_ms();
        case
    })
}

impl Case {
    /// Whether the heartbeat asks too rarely for its limit.
    fn has_too_few_requests(&self, limit: Limit, requests: usize) -> bool {
        match (limit, self.max_outage_ms(limit)) {
            (Limit::AnyLoss, _) => false,
            (Limit::NoLoss, _) | (_, 0) => requests < 5 && self.interval_ms() > 500,
            (_, max_outage) => self.interval_ms() > max_outage,
        }
    }

    fn interval_ms(&self) -> u64 {
        self.service.write_interval.as_millis().try_into().unwrap()
    }

    /// The length of the outage, if the fault causes one and the service comes back.
    fn outage_ms(&self) -> u64 {
        let recovery = self.service.recovery.unwrap_or_default();
        self.fault_ms + u64::try_from(recovery.as_millis()).unwrap()
    }

    /// A heartbeat measures an outage only to within its interval, so limits keep clear of that.
    fn max_outage_ms(&self, limit: Limit) -> u64 {
        let margin = 2 * self.interval_ms();
        match limit {
            Limit::ShortOutage => self.outage_ms().saturating_sub(margin),
            _ => self.outage_ms() + margin,
        }
    }

    fn configuration(&self) -> String {
        let Self {
            fault,
            before_ms,
            fault_ms,
            after_ms,
            ..
        } = self;
        let fault = format!("{{step: '{fault}', for: {fault_ms}ms}}");
        let around_fault = format!("sleep {before_ms}ms, {fault}, sleep {after_ms}ms");
        let (beside, steps) = match self.check {
            Check::Heartbeat {
                only_connects,
                limit,
            } => {
                let probe = if only_connects {
                    "tcp: 'server:80'"
                } else {
                    "exec: simulated-request"
                };
                let limit = match limit {
                    Limit::NoLoss => "allow_failures: 0".into(),
                    Limit::AnyLoss => "allow_failures: 100000".into(),
                    _ => format!("max_outage: {}ms", self.max_outage_ms(limit)),
                };
                let every = self.interval_ms();
                let beat =
                    format!("{{heartbeat: {{from: client, {probe}, every: {every}ms, {limit}}}}}");
                (beat, around_fault)
            }
            Check::Workload => (
                "{workload: {from: client, command: simulated-workload}, check: set}".into(),
                around_fault,
            ),
            Check::Wait { timeout_ms } => (
                fault,
                format!(
                    "sleep {before_ms}ms, {{step: wait client, command: simulated-request, timeout: {timeout_ms}ms}}"
                ),
            ),
            Check::Exec => (
                fault,
                format!("sleep {before_ms}ms, {{step: exec client, command: simulated-request}}"),
            ),
        };
        let members = &MEMBERS[..self.members];
        let suites: Vec<_> = members.iter().map(|it| format!("{{name: {it}}}")).collect();
        let setup: Vec<_> = members.iter().map(|it| format!("converge {it}")).collect();
        format!(
            "driver: simulation\nprovisioner: dummy\nplatforms: [{{name: host}}]\nsuites: [{}]\n\
             multisuites: [{{name: case, steps: [{}, {{during: {beside}, steps: [{steps}]}}]}}]\n",
            suites.join(", "),
            setup.join(", ")
        )
    }

    fn expected_verdict(&self, truth: &Truth) -> Verdict {
        let requests = &truth.requests;
        let last = requests.last().unwrap();
        let has_loss = requests.iter().any(|it| !it.is_answered);
        let never_recovers = has_loss && self.service.recovery.is_none();
        let has_met_fault = requests.iter().any(|it| it.is_during_fault);
        let (is_broken, could_see) = match self.check {
            Check::Heartbeat {
                only_connects,
                limit,
            } => (
                never_recovers || has_loss && matches!(limit, Limit::NoLoss | Limit::ShortOutage),
                has_met_fault
                    && (!only_connects
                        || (truth.is_fault_on_path && !self.fault.starts_with("pause"))),
            ),
            Check::Workload => (
                truth.has_lost_data || never_recovers || !self.service.reads_at_end,
                has_met_fault,
            ),
            Check::Wait { .. } | Check::Exec => (!last.is_answered, last.is_during_fault),
        };
        let is_unsteady = self.service.loses_one_in.is_some();
        let is_doubtful = match self.check {
            Check::Heartbeat { limit, .. } => {
                (is_unsteady && limit != Limit::AnyLoss)
                    || self.has_too_few_requests(limit, requests.len())
            }
            _ => is_unsteady,
        };
        match (is_broken, could_see && !is_doubtful) {
            (true, _) => Verdict::Red,
            (false, false) => Verdict::Weak,
            (false, true) => Verdict::Green,
        }
    }

    /// Runs the test, and checks that only a gate fails because of advice.
    #[tokio::main(flavor = "current_thread", start_paused = true)]
    async fn actual_verdict(&self, simulation: &Simulation) -> (Verdict, Outcome) {
        let project = Project::with_whole_file(&self.configuration());
        let session = open_session(project.directory.path(), |registry| {
            registry.add_driver(simulation.clone());
            registry.add_transport(simulation.clone());
        });
        let selection = session.matrix().select(None).unwrap();
        let plan = session.plan(&selection, Command::Test, &plan::Options::default());
        let options = run::Options {
            gate: self.gate,
            is_recorded: false,
            ..run::Options::default()
        };
        let RunHandle {
            mut events, run, ..
        } = session.start(plan.unwrap(), options);
        if let Some((moment, length)) = self.stall_ms {
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_millis(moment)).await;
                tokio::time::advance(Duration::from_millis(length)).await;
            });
        }
        let find_warning = async {
            let mut warnings = Vec::new();
            while let Some(event) = events.recv().await {
                if let EventKind::PassedWeakly { warning, .. } = event.kind {
                    warnings.push(warning);
                }
            }
            warnings
        };
        let (mut summary, warnings) = tokio::join!(run, find_warning);
        let has_warning = !warnings.is_empty();
        let has_failing = warnings.iter().any(|warning| warning.fails);
        let outcome = summary.subjects.remove(0).outcome;
        let verdict = match &outcome {
            Outcome::Passed if !has_warning => Verdict::Green,
            Outcome::Passed if !self.gate && !has_failing => Verdict::Weak,
            Outcome::Failed(failure)
                if failure.is_weak_pass() && (self.gate || has_failing) && has_warning =>
            {
                Verdict::Weak
            }
            Outcome::Failed(failure)
                if failure.cause == Cause::Verify && !failure.is_weak_pass() =>
            {
                Verdict::Red
            }
            Outcome::Failed(failure)
                if failure.cause == Cause::Timeout
                    || (failure.cause == Cause::Infrastructure && simulation.crash.is_some()) =>
            {
                Verdict::Undecided
            }
            other => panic!("{other:?}\n{}", self.configuration()),
        };
        (verdict, outcome)
    }
}

/// Runs `test` on generated values. Each of the `expected` verdicts must come in a tenth of them.
fn check_property<T: std::fmt::Debug>(
    values: &impl Strategy<Value = T>,
    cases: u32,
    expected: &[Verdict],
    test: impl Fn(T) -> Result<Verdict, TestCaseError>,
) {
    let config = Config {
        cases,
        max_shrink_iters: 100,
        failure_persistence: None,
        ..Config::default()
    };
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let counts = RefCell::new(BTreeMap::new());
    let result = runner.run(values, |value| {
        let verdict = test(value)?;
        *counts.borrow_mut().entry(verdict).or_insert(0) += 1;
        Ok(())
    });
    if let Err(error) = result {
        panic!("{error}");
    }
    let counts = counts.into_inner();
    assert!(
        expected
            .iter()
            .all(|it| counts.get(it) >= Some(&(cases / 10))),
        "the generator is one-sided: {counts:?}"
    );
}

fn compare_with_truth(case: &Case) -> Result<Verdict, TestCaseError> {
    let simulation = Simulation::new(case.service);
    let (actual, outcome) = case.actual_verdict(&simulation);
    let truth = simulation.truth.lock().unwrap();
    let expected = case.expected_verdict(&truth);
    prop_assert_eq!(
        actual,
        expected,
        "{:?}\n{}{:?}",
        outcome,
        case.configuration(),
        truth.requests
    );
    Ok(actual)
}

#[test]
fn verdict_agrees_with_the_simulated_service() {
    let expected = [Verdict::Green, Verdict::Weak, Verdict::Red];
    check_property(&cases(), 500, &expected, |case| compare_with_truth(&case));
}

#[needs("time")]
#[test]
fn partial_losses_pass_only_if_they_are_allowed() {
    let expected = [Verdict::Weak, Verdict::Red];
    check_property(&cases_with_partial_loss(), 100, &expected, |case| {
        compare_with_truth(&case)
    });
}

#[needs("time")]
#[test]
fn stall_neither_causes_nor_hides_a_failure() {
    let values = (cases(), 1..4000_u64, 1000..5000_u64);
    let expected = [Verdict::Green, Verdict::Red, Verdict::Undecided];
    check_property(&values, 200, &expected, |(mut case, moment, length)| {
        let (usual, _) = case.actual_verdict(&Simulation::new(case.service));
        case.stall_ms = Some((moment, length));
        let (stalled, outcome) = case.actual_verdict(&Simulation::new(case.service));
        let is_right = match usual {
            _ if stalled == Verdict::Undecided => true,
            Verdict::Green => outcome == Outcome::Passed,
            Verdict::Red => outcome != Outcome::Passed,
            // Its check saw nothing, and may see more at another time.
            _ => true,
        };
        prop_assert!(
            is_right,
            "{usual:?} became {outcome:?}\n{}",
            case.configuration()
        );
        Ok(stalled)
    });
}

#[needs("time")]
#[test]
fn late_crash_of_a_member_that_nobody_asks_is_never_a_clean_pass() {
    let endings =
        prop::sample::select(&[Ending::Exit(1), Ending::OutOfMemory, Ending::Outside][..]);
    let expected = [Verdict::Weak, Verdict::Red, Verdict::Undecided];
    check_property(
        &(cases(), 800..3000_u64, endings),
        100,
        &expected,
        |(mut case, moment, ending)| {
            case.members = MEMBERS.len();
            case.before_ms += moment.next_multiple_of(100);
            let (usual, _) = case.actual_verdict(&Simulation::new(case.service));
            let mut simulation = Simulation::new(case.service);
            simulation.crash = Some((Duration::from_millis(moment), ending));
            let (actual, outcome) = case.actual_verdict(&simulation);
            let wanted = match ending {
                Ending::Outside => Verdict::Undecided,
                _ => usual.max(Verdict::Weak),
            };
            prop_assert_eq!(actual, wanted, "{:?}\n{}", outcome, case.configuration());
            Ok(actual)
        },
    );
}
