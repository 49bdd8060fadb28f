//! The view of one run.

use banquet_core::verdict::progress::{Progress, Running, Subject};
use banquet_core::verdict::text::path;
use banquet_core::verdict::{Fault, Verdict};
use maud::{Markup, html};

use super::labels::{run_title, short, status_badge, status_label};
use super::network::{self, Node};
use crate::report::formats::html::live::LiveRun;
use crate::report::formats::html::markup::{Text, section, took};
use crate::serve::api::report_link;
use crate::serve::error::ApiError;
use crate::serve::links::run_link;
use crate::serve::model::{FaultKind, FaultView, Member, PendingApproval, RunSummary, Status};

use crate::serve::server::Server;

/// Steps that are shown as running.
const MOST_STEPS: usize = 20;

/// Returns the faults in force of the cluster with this name.
pub type StoredFaults<'a> = &'a dyn Fn(&str) -> Vec<FaultView>;

pub struct RunView<'a> {
    pub project: &'a str,
    pub run: &'a RunSummary,
    /// The sections of [`recorded`], if it has a readable record.
    pub body: Option<Markup>,
    pub can_write: bool,
    /// Whether it has ended, and the server can run it again.
    pub is_repeatable: bool,
    /// Whether its request tells of a record, which may have been removed since.
    pub had_record: bool,
}

pub fn render(server: &Server, view: RunView<'_>) -> Markup {
    let RunView {
        project,
        run,
        body,
        can_write,
        ..
    } = view;
    let report = body.as_ref().map(|_| report_link(server, project, &run.id));
    let can_repeat = can_write && view.is_repeatable;
    let title = run_title(run);
    html! {
        div #title data-title={ (Text(&title)) ": " (status_label(run)) } data-status=(run.status.word()) {
            h1 { (Text(&title)) " " (status_badge(run)) }
            p.buttons {
                @if can_write && !run.status.is_final() { button #cancel { "Cancel" } }
                @if can_repeat { button #repeat data-repeats=(Text(&run.command)) { "Run again" } }
                @if let Some(link) = report { a #report href=(link) { "Open the report" } }
            }
        }
        (facts(run))
        (remarks(project, run, view.had_record))
        @if let Some(error) = &run.error { pre #error .message { (Text(error)) } }
        @for approval in &run.pending_approvals { (question(approval, can_write)) }
        (body.unwrap_or_default())
    }
}

/// Its relation to other runs, and why it has no record.
fn remarks(project: &str, run: &RunSummary, had_record: bool) -> Markup {
    let link = |id: &str| html! { a href=(run_link(project, id)) { "run " (Text(&short(id))) } };
    let had_record = had_record
        || run.status == Status::Passed
        || (run.status == Status::Failed && run.error.is_none());
    html! {
        div #remarks {
            @if let Some(id) = &run.repeats { p.none { "It repeats " (link(id)) "." } }
            @if let Some(id) = &run.replaced_by {
                p.remark { "This commit was not tested, because a newer push has replaced it: " (link(id)) "." }
            } @else if let Some(at) = run.next_attempt {
                p.remark { "Git cannot fetch the commit. The next attempt is at " (at.strftime("%H:%M:%S UTC")) "." }
            } @else if run.started.is_none() && had_record {
                p.remark {
                    "The record of this run was removed, with its output and files. "
                    code { "keep_runs" } ", " code { "keep_days" } " and " code { "keep_mb" } " below "
                    code { "report" } " in kitchen.yml say how long records stay."
                }
            } @else if run.started.is_none() && run.status.is_final() {
                p.remark { "This run has ended before its first step, so it has no record." }
            }
        }
    }
}

fn facts(run: &RunSummary) -> Markup {
    let tested = run.tested.clone().unwrap_or_default();
    let facts = [
        (
            "Began",
            run.started
                .map(|it| it.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()),
        ),
        ("Took", run.seconds.map(took)),
        (
            "By",
            Some(run.by.clone().unwrap_or_else(|| "command line".into())),
        ),
        ("Cancelled by", run.cancelled_by.clone()),
        ("Commit", run.commit.clone().or(tested.commit)),
        ("Build", tested.build),
        (
            "Partial",
            Some(tested.partial.join(" ")).filter(|it| !it.is_empty()),
        ),
        (
            "Tests",
            run.tests
                .map(|it| format!("{} passed, {} failed", it.passed, it.failed)),
        ),
        ("Run", Some(run.id.clone())),
    ];
    html! {
        dl #facts .facts {
            @for (name, value) in facts {
                @if let Some(value) = value { div { dt { (name) } dd { (Text(&value)) } } }
            }
        }
    }
}

fn question(approval: &PendingApproval, can_write: bool) -> Markup {
    let number = approval.number;
    html! {
        section.approval id={ "approval-" (number) } aria-label="Approval" {
            h2 { (Text(&approval.cluster)) " waits for an approval" }
            p { (Text(&approval.question)) }
            @if can_write {
                p.buttons {
                    input id={ "comment-" (number) } maxlength="1000" placeholder="Comment" aria-label="Comment";
                    button.primary id={ "approve-" (number) } data-approval=(number) data-approved="true" { "Approve" }
                    button id={ "refuse-" (number) } data-approval=(number) data-approved="false" { "Refuse" }
                }
            }
        }
    }
}

/// Without `stored` there is no section "Now".
pub fn recorded(
    live: &mut LiveRun,
    is_running: bool,
    stored: Option<StoredFaults<'_>>,
    files: &str,
) -> Result<Markup, ApiError> {
    let sections = live.sections(is_running, files)?;
    Ok(html! {
        div #position hidden data-events=(live.event_count()) data-started=[live.verdict().started.map(jiff::Timestamp::as_millisecond)] {}
        @if let Some(stored) = stored.filter(|_| is_running) { (section("now", "Now", now(live.progress(), live.verdict(), stored))) }
        (decisions(live.verdict()))
        (sections)
    })
}

fn decisions(verdict: &Verdict) -> Markup {
    let approvals = verdict.subjects.iter().flat_map(|it| &it.approvals);
    let decided: Vec<_> = approvals
        .filter_map(|it| Some((it, it.decision.as_ref()?, it.ended?)))
        .collect();
    let list = html! {
        ul {
            @for (approval, decision, at) in &decided {
                li {
                    "Step " (path(&approval.step)) ": " (Text(&decision.to_string()))
                    " " small { (at.strftime("%Y-%m-%d %H:%M:%S UTC")) }
                }
            }
        }
    };
    html! { @if !decided.is_empty() { (section("decisions", "Approvals", list)) } }
}

fn now(progress: &Progress, verdict: &Verdict, stored: StoredFaults<'_>) -> Markup {
    let subjects = progress.subjects.iter().zip(&verdict.subjects);
    html! {
        @for (subject, judged) in subjects.filter(|(it, _)| it.ended.is_none()) {
            div.cards {
                @if subject.cluster { article.card { (picture(subject, &judged.faults, &stored(&subject.name))) } }
                article.card.running {
                    @for running in subject.running.iter().filter(|it| it.step || it.place.step.is_empty()).take(MOST_STEPS) {
                        (running_step(running))
                    }
                }
            }
        }
    }
}

/// The script puts the last output of the step into the `pre`.
fn running_step(running: &Running) -> Markup {
    let place = &running.place;
    let owner = if place.step.is_empty() {
        place.instance.clone().unwrap_or_default()
    } else {
        path(&place.step)
    };
    html! {
        h3 { (Text(&running.what)) " " small { @if !place.step.is_empty() { "step " } (Text(&owner)) } }
        pre.output data-place={ (Text(&place.subject)) " " (Text(&owner)) } {}
    }
}

fn picture(subject: &Subject, faults: &[Fault], stored: &[FaultView]) -> Markup {
    let state = |name: &String| {
        let reached = subject.reached.get(name).map(String::as_str);
        // Other commands than `test` may have found the machine.
        Member::state_after(reached.or((subject.command != "test").then_some("create")))
    };
    let states: Vec<String> = subject.members.iter().map(state).collect();
    let members = subject.members.iter().zip(&subject.suites).zip(&states);
    let nodes = members.map(|((name, label), state)| Node {
        name,
        label,
        state,
        has_failed: subject
            .failures
            .iter()
            .any(|it| it.place.instance.as_ref() == Some(name)),
    });
    // Only the cluster's record has the groups, and only the run's record has masked text.
    let view = |fault: &Fault| {
        let has_members = |it: &&FaultView| {
            it.groups
                .iter()
                .flatten()
                .all(|it| fault.members.contains(it))
        };
        let same = stored
            .iter()
            .filter(has_members)
            .min_by_key(|it| it.since.duration_since(fault.set).abs());
        let (kind, groups) = same.cloned().map_or_else(
            || (FaultKind::Other, vec![fault.members.clone()]),
            |it| (it.kind, it.groups),
        );
        FaultView {
            step: fault.what.clone(),
            kind,
            groups,
            since: fault.set,
        }
    };
    let in_force: Vec<FaultView> = faults
        .iter()
        .filter(|it| it.healed.is_none())
        .map(view)
        .collect();
    network::render(&subject.name, nodes.collect(), &in_force)
}
