//! How the views name projects and runs.

use banquet_sdk_tools::encoding::url_component;
use maud::{Markup, html};

use crate::serve::model::RunSummary;

pub fn project_link(project: &str) -> String {
    format!("?project={}", url_component(project))
}

/// The status of a run in words.
pub fn status_label(run: &RunSummary) -> &'static str {
    if run.pending_approvals.is_empty() {
        run.status.word()
    } else {
        "waiting for approval"
    }
}

pub fn status_badge(run: &RunSummary) -> Markup {
    let class = if run.pending_approvals.is_empty() {
        run.status.word()
    } else {
        "waiting"
    };
    html! { span class={ "badge " (class) } { (status_label(run)) } }
}

/// `test web-debian and 2 more`.
pub fn run_title(run: &RunSummary) -> String {
    let first = run.names.first().map_or("all", String::as_str);
    let others = banquet_core::plan::and_more(run.names.len().saturating_sub(1));
    format!("{} {first}{others}", run.command)
}
