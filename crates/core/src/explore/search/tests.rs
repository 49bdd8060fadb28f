//! The search gets invented results and times.

use std::path::Path;
use std::time::Duration;

use serde_json::{from_value, json};
use tokio::time::Instant;

use super::copy::Condition;
use super::state::{Baseline, Search};
use crate::config::Problems;
use crate::explore::model::*;
use crate::explore::scripts::writer::Writer;
use crate::matrix::{Matrix, NoPlugins};
use crate::timeline::work::{Damage, ProblemKind};

const SECOND: Duration = Duration::from_secs(1);

fn open(settings: &str) -> Stack {
    let cluster = "platforms: [{name: p}]\nsuites: [{name: web}, {name: db}]\nmultisuites: [{name: m, steps: [create all, sleep 1s]}]";
    let config =
        crate::matrix::tests::load(&format!("{cluster}\nexplore: {{{settings}}}")).unwrap();
    let cluster = Matrix::build(&config, &NoPlugins).unwrap().clusters[0].clone();
    let settings = Settings::read(&config, &mut Problems::default());
    Stack::new(
        settings,
        (cluster, None),
        (Path::new("/"), None),
        Default::default(),
    )
    .unwrap()
}

fn begin(stack: &Stack, copies: usize, now: Instant) -> Search<'_> {
    let mut baseline = Baseline::new(Writer::new(stack));
    baseline.writer.usual_check = SECOND;
    let copies = vec![Condition::Used; copies];
    Search::new(
        stack,
        (baseline, Exploration::default()),
        &copies,
        (now, None),
    )
}

/// Lets each job pass in ten seconds, and returns their names. The job `lost` loses a write, and `cancelled` breaks its copy once.
fn run(search: &mut Search<'_>, now: &mut Instant, lost: &str, cancelled: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut damage = Vec::new();
    while let Some((copy, job)) = search.choose_job(*now, 1) {
        let mut seen = Observation::empty(*now);
        seen.fault_began = Some(*now);
        *now += 10 * SECOND;
        seen.ended = *now;
        if job.machines != Machines::Same {
            damage.clear();
        }
        if job.name == lost {
            let piece = json!({"id": "7", "is_acknowledged": true, "was_complete": false, "counts": [0], "story": ""});
            let piece = from_value(piece).unwrap();
            let kind = ProblemKind::Lost;
            damage.push(Damage {
                piece,
                kind,
                since: *now,
                written_at: seen.began,
                point: None,
            });
        }
        seen.writes.damage = damage.clone();
        seen.writes.read_at = Some(*now);
        let is_cancelled = job.name == cancelled && !names.contains(&job.name);
        let end = if is_cancelled {
            JobEnd::Cancelled
        } else {
            JobEnd::Ran(seen.into())
        };
        search.finish(copy, end).unwrap();
        names.push(job.name);
    }
    names
}

#[test]
fn each_fault_comes_once_before_any_comes_twice_and_the_budget_ends_them() {
    let stack = open("check: ./smoke, budget: 2m");
    let mut now = Instant::now();
    let names = run(&mut begin(&stack, 1, now), &mut now, "", "");
    let faults = names[..7].iter().map(|name| name.split(' ').next());
    assert_eq!(std::collections::HashSet::<_>::from_iter(faults).len(), 7);
    assert!((11..=14).contains(&names.len()), "{names:?}");
}

#[test]
fn search_goes_on_while_a_write_is_missing_and_blames_its_writer() {
    let stack = open("write: ./w, read: ./r, experiments: [stop, pause], budget: 5m");
    let mut now = Instant::now();
    let mut search = begin(&stack, 1, now);
    let names = run(&mut search, &mut now, "stop web", "");
    let mut later = names.iter().skip_while(|name| *name != "stop web");
    assert!(later.nth(1).unwrap().starts_with("pause"), "{names:?}");
    let findings = search.into_results().findings;
    assert_eq!(findings.len(), 1);
    assert_eq!(
        findings[0].reproducer,
        ".kitchen/explore/keeps-stop-web.yml"
    );
}

#[test]
fn missing_write_outlives_its_copy() {
    let stack = open("write: ./w, read: ./r, experiments: [stop web, pause], budget: 5m");
    let mut now = Instant::now();
    let mut search = begin(&stack, 1, now);
    let names = run(&mut search, &mut now, "stop web", "pause db");
    assert!(names.contains(&"confirm stop web".into()), "{names:?}");
    assert_eq!(search.into_results().unconfirmed[0].rule, "keeps");
}

#[test]
fn suspect_is_confirmed_beside_the_copy_that_still_waits_if_a_processor_has_time() {
    let stack = open("check: ./smoke");
    let now = Instant::now();
    let mut search = begin(&stack, 2, now);
    let (first, suspect) = search.choose_job(now, 1).unwrap();
    let mut progress = Progress::new(now);
    progress.phase = Phase::Recovery;
    search.observe(first, progress, now + 5 * SECOND);
    assert!(search.choose_job(now + 5 * SECOND, 1).is_none());
    search.observe(first, progress, now + 12 * SECOND);
    search.is_saturated = true;
    assert!(search.choose_job(now + 12 * SECOND, 1).is_none());
    search.is_saturated = false;
    let (second, test) = search.choose_job(now + 12 * SECOND, 1).unwrap();
    assert_eq!(test.name, format!("confirm {}", suspect.name));
    assert!(first != second && search.results().findings.is_empty());
}

#[test]
fn only_replacements_follow_a_replacement_on_the_same_machines() {
    let stack = open("prepare: ./seed, check: ./smoke, experiments: [recreate]");
    let now = Instant::now();
    let mut search = begin(&stack, 2, now);
    let (first, _) = search.choose_job(now, 2).unwrap();
    assert!(search.choose_job(now, 2).is_none());
    let end = JobEnd::Ran(Observation::empty(now).into());
    search.finish(first, end).unwrap();
    let restart = search.list_possible_faults().swap_remove(0);
    assert!(!search.copies[first].fits(&restart));
    let (second, job) = search.choose_job(now, 2).unwrap();
    assert_eq!((second, job.machines), (first, Machines::Same));
}
