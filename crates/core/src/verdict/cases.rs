//! Parts and tests as cases that build servers follow from run to run. What names a case is what
//! the file says of it: multisuite, platform, member, and the step as written or its name. A number,
//! an address, an id or a time is no part of it, so that a step that is inserted renames no other.

use std::collections::{HashMap, HashSet};

use crate::event::{Cause, NO_TEST, Planned};

use super::Subject;
use super::case::{Case, Kind};
use super::lasting::lasting;
use super::part::{Ended, Part, Test};
use super::text::named;
use crate::matrix::Form;

/// The case of all steps that neither check nor converge: faults, pauses, blocks.
pub const OTHERS: &str = "other steps";

/// Why a run that passed has a skipped test and no other.
pub const UNTESTED: &str =
    "nothing that was run verifies, runs a command, waits or asks a heartbeat";

/// The class of a cluster's cases that are of no member.
const WHOLE: &str = "cluster";

/// The cases of a subject, each part in the order in which it began, followed by its tests; without
/// the parts that others replace (`again`). `planned` has the steps of the file by their
/// paths.
pub(super) fn of(
    subject: &Subject,
    planned: &HashMap<&[usize], &Planned>,
    again: &HashMap<usize, usize>,
) -> Vec<Case> {
    let mut cases: Vec<Case> = Vec::new();
    let known = Known::of(subject, planned);
    let mut shared = HashMap::new();
    let parts = subject.parts.iter();
    for part in parts.filter(|part| !again.contains_key(&part.number)) {
        match folded(&known, part) {
            Some(name) => fold(&mut cases, &mut shared, &known, part, name),
            None => cases.push(of_part(&known, part)),
        }
        let tests = known
            .tests_of(part)
            .filter(|(_, test)| test.name != NO_TEST);
        cases.extend(tests.map(|(index, test)| of_test(&known, part, index, test)));
    }
    cases.extend(whole(&known, &cases));
    for case in cases.iter_mut().filter(|case| case.parts.len() > 1) {
        case.seconds = together(subject, &case.parts);
    }
    number(&mut cases);
    cases
}

/// The subject itself, where no part of it says how it ended: it was skipped, or failed before
/// anything began; or where it passed and nothing has checked it, which is a skipped test.
fn whole(known: &Known<'_>, cases: &[Case]) -> Option<Case> {
    let subject = known.subject;
    let worst = subject.parts.iter().map(|part| part.result).max();
    let reported = worst.is_some_and(|worst| worst >= subject.result);
    let asks = matches!(&*subject.command, "test" | "verify");
    let untested = asks && !cases.iter().any(|case| case.kind == Kind::Test);
    let cause = subject.failure.as_ref().map(|failure| failure.cause);
    let of_test = cause == Some(Cause::Verify);
    let (name, kind, result) = match subject.result {
        Ended::Passed if untested => (NO_TEST, Kind::Test, Ended::Skipped),
        Ended::Failed if untested && !reported && of_test => (NO_TEST, Kind::Test, Ended::Failed),
        result => (&*subject.command, Kind::Phase, result),
    };
    (!reported || kind == Kind::Test).then(|| Case {
        class: known.class(None),
        name: name.into(),
        kind,
        result,
        seconds: subject.seconds,
        flaky: false,
        parts: Vec::new(),
        test: None,
    })
}

/// The name of the case that a part shares with others.
fn folded(known: &Known<'_>, part: &Part) -> Option<&'static str> {
    let form = Form::named(&part.action);
    let own = form.is_some_and(|it| it.provisions) || known.checks(part);
    match form.and_then(|it| it.shared_case) {
        Some(name) => Some(name),
        // A block that has failed by itself has given a verdict.
        None if part.block && known.own_result(part) == Ended::Failed => None,
        None => (!own).then_some(OTHERS),
    }
}

/// Adds a part to the case that it shares.
fn fold(
    cases: &mut Vec<Case>,
    shared: &mut HashMap<&'static str, usize>,
    known: &Known<'_>,
    part: &Part,
    name: &'static str,
) {
    let new = Case {
        class: known.class(None),
        name: name.into(),
        kind: Kind::Phase,
        result: known.own_result(part),
        ..of_part(known, part)
    };
    let Some(index) = shared.get(name) else {
        shared.insert(name, cases.len());
        cases.push(new);
        return;
    };
    let case = &mut cases[*index];
    case.result = worse(case.result, new.result);
    case.flaky |= new.flaky;
    case.parts.push(part.number);
}

/// What was not done says least where anything else was.
fn worse(a: Ended, b: Ended) -> Ended {
    let weight = |it: Ended| match it {
        Ended::NotRun | Ended::Skipped => 0,
        Ended::Passed => 1,
        Ended::Partly => 2,
        Ended::Allowed => 3,
        Ended::Stopped => 4,
        Ended::Unfinished => 5,
        Ended::Failed => 6,
    };
    if weight(b) > weight(a) { b } else { a }
}

/// The case of a part alone. A verify that found no test is a skipped one, even if it passed.
fn of_part(known: &Known<'_>, part: &Part) -> Case {
    let mut tests = known.tests_of(part);
    let none = known.tests_of(part).find(|(_, test)| test.name == NO_TEST);
    // Where tests had to fail, it is the step that passed.
    let must_fail = |(_, test): (usize, &Test)| test.result == Ended::Allowed;
    let expected = part.result == Ended::Passed && known.tests_of(part).any(must_fail);
    let kind = match known.checks(part) || part.block {
        true if none.is_none() && !expected && tests.next().is_some() => Kind::Verify,
        true => Kind::Test,
        false => Kind::Phase,
    };
    let skipped = none.filter(|_| part.result == Ended::Passed);
    Case {
        class: known.class(part.instance.as_deref()),
        name: known.name(part).into(),
        kind,
        result: skipped.map_or(part.result, |(_, test)| test.result),
        seconds: part.seconds,
        flaky: part.flaky,
        parts: vec![part.number],
        test: skipped.map(|(index, _)| index),
    }
}

fn of_test(known: &Known<'_>, part: &Part, index: usize, test: &Test) -> Case {
    let instance = test.instance.as_deref().or(part.instance.as_deref());
    Case {
        class: known.class(instance),
        name: format!("{}: {}", known.name(part), lasting(&test.name)),
        kind: Kind::Test,
        result: test.result,
        seconds: test.seconds.unwrap_or_default(),
        flaky: test.flaky,
        parts: vec![part.number],
        test: Some(index),
    }
}

/// A subject, in which nothing is searched for.
struct Known<'a> {
    subject: &'a Subject,
    planned: &'a HashMap<&'a [usize], &'a Planned>,
    /// Indices of the tests of each part.
    tests: HashMap<usize, Vec<usize>>,
    /// The suite of each member.
    suites: HashMap<&'a str, &'a str>,
    /// Paths around what has not ended well.
    troubled: HashSet<&'a [usize]>,
    /// What all classes begin with.
    class: String,
}

impl<'a> Known<'a> {
    fn of(subject: &'a Subject, planned: &'a HashMap<&'a [usize], &'a Planned>) -> Self {
        let mut tests: HashMap<usize, Vec<usize>> = HashMap::new();
        for (index, test) in subject.tests.iter().enumerate() {
            if let Some(part) = test.part {
                tests.entry(part).or_default().push(index);
            }
        }
        let (suite, platform) = (named(&subject.suite), named(&subject.platform));
        let bad = |part: &&Part| part.result >= Ended::Unfinished;
        let bad = subject.parts.iter().filter(bad).map(|part| &part.step);
        let members = subject.members.iter().map(String::as_str);
        // Of equal names the first counts.
        let members = members.zip(subject.suites.iter().map(String::as_str));
        Self {
            subject,
            planned,
            tests,
            suites: members.rev().collect(),
            troubled: bad
                .flat_map(|step| (0..step.len()).map(|end| &step[..end]))
                .collect(),
            class: if platform.is_empty() {
                suite
            } else {
                format!("{suite}.{platform}")
            },
        }
    }

    fn tests_of(&self, part: &Part) -> impl Iterator<Item = (usize, &'a Test)> {
        let tests = self.tests.get(&part.number).into_iter().flatten();
        tests.map(|index| (*index, &self.subject.tests[*index]))
    }

    /// What the case of a part is called.
    fn name<'b>(&'b self, part: &'b Part) -> &'b str {
        let planned = self.planned.get(&part.step[..]);
        planned.map_or(&part.title, |planned| &planned.case)
    }

    /// Whether the end of a part is a test: of the actions of an instance that of its verify.
    fn checks(&self, part: &Part) -> bool {
        match self.planned.get(&part.step[..]) {
            Some(planned) => planned.checks,
            None => Form::named(&part.action).is_some_and(|it| it.runs_tests),
        }
    }

    fn class(&self, instance: Option<&str>) -> String {
        let whole = &self.class;
        let suite = instance.and_then(|instance| self.suites.get(instance));
        match (self.subject.cluster, suite) {
            (false, _) => whole.clone(),
            (true, Some(member)) => format!("{whole}.{}", named(member)),
            (true, None) => format!("{whole}.{WHOLE}"),
        }
    }

    /// How a part ended by itself: a block that failed by a step in it has not.
    fn own_result(&self, part: &Part) -> Ended {
        let reported = part.block && self.troubled.contains(&part.step[..]);
        if part.result >= Ended::Unfinished && reported {
            Ended::Passed
        } else {
            part.result
        }
    }
}

/// Equal names of a class are counted, in order.
fn number(cases: &mut [Case]) {
    let mut seen: HashMap<(String, String), usize> = HashMap::new();
    for case in cases {
        let key = (case.class.clone(), case.name.clone());
        let count = seen.entry(key).or_default();
        *count += 1;
        if *count > 1 {
            let mut name = format!("{} ({count})", case.name);
            while seen.contains_key(&(case.class.clone(), name.clone())) {
                name.push('\'');
            }
            seen.insert((case.class.clone(), name.clone()), 1);
            case.name = name;
        }
    }
}

/// How long at least one of these parts went on, in seconds.
fn together(subject: &Subject, parts: &[usize]) -> f64 {
    let part = |number: &usize| {
        let part = subject.part(*number)?;
        let start = part.started?.duration_since(subject.started).as_secs_f64();
        Some((start, start + part.seconds))
    };
    let mut spans: Vec<(f64, f64)> = parts.iter().filter_map(part).collect();
    spans.sort_by(|a, b| a.0.total_cmp(&b.0));
    let (mut whole, mut until) = (0.0, f64::MIN);
    for (start, end) in spans {
        whole += (end - start.max(until)).max(0.0);
        until = until.max(end);
    }
    (whole * 1000.0_f64).round() / 1000.0
}
