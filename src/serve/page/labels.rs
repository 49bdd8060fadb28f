//! How the views name projects and runs.

use maud::{Markup, html};

use crate::report::{SHORT, pass_label};
use crate::serve::model::{RunSummary, Status};

/// The beginning of an id or a commit.
pub fn short(id: &str) -> String {
    id.chars().take(SHORT).collect()
}

/// The status of a run in words.
pub fn status_label(run: &RunSummary) -> &'static str {
    match run.status {
        _ if !run.pending_approvals.is_empty() => "waiting for approval",
        _ if run.next_attempt.is_some() => "waiting for git",
        _ if run.replaced_by.is_some() => "replaced",
        Status::Passed => pass_label(run.strength.warnings, run.strength.flaky),
        status => status.word(),
    }
}

/// The status, and whether the run is a gate or partial.
pub fn status_badge(run: &RunSummary) -> Markup {
    let strength = &run.strength;
    let class = match run.status {
        _ if !run.pending_approvals.is_empty() || run.next_attempt.is_some() => "waiting",
        Status::Passed if strength.weak || strength.flaky => "weak",
        status => status.word(),
    };
    html! {
        span class={ "badge " (class) } { (status_label(run)) }
        @if strength.gate == Some(true) { " " span.badge.mode { "gate" } }
        @if !strength.partial.is_empty() { " " span.badge.mode { "partial" } }
    }
}

/// `test web-debian and 2 more`.
pub fn run_title(run: &RunSummary) -> String {
    let first = run.names.first().map_or("all", String::as_str);
    let others = banquet_core::plan::and_more(run.names.len().saturating_sub(1));
    format!("{} {first}{others}", run.command)
}
