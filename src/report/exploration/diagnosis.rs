//! The words for the cause of a finding, for its place among earlier runs, and for what `--since` has compared.

use banquet_core::explore::{Exploration, Finding, Since, Status};
use banquet_core::verdict::text::count_of;

use super::table::list;

/// Each label with its lines.
pub fn list_parts(finding: &Finding) -> Vec<(&'static str, Vec<String>)> {
    let Some(diagnosis) = &finding.diagnosis else {
        return Vec::new();
    };
    let mut parts = vec![
        (
            "Cause",
            vec![
                describe_cause(finding)
                    .unwrap_or_else(|| format!("unknown. {}", diagnosis.explanation)),
            ],
        ),
        ("Evidence", diagnosis.evidence.clone()),
        ("Remedy", diagnosis.remedy.iter().cloned().collect()),
        (
            "Place",
            diagnosis.place.iter().map(ToString::to_string).collect(),
        ),
    ];
    if !finding.suspects.is_empty() {
        parts.push(("Suspects", vec![list(&finding.suspects)]));
    }
    let status = match finding.status {
        Status::New => "new",
        Status::Known => "known",
        Status::Gone => "gone",
    };
    parts.push(("Id", vec![format!("{} ({status})", finding.id)]));
    parts.retain(|(_, lines)| !lines.is_empty());
    parts
}

/// `None` if it is unknown.
pub fn describe_cause(finding: &Finding) -> Option<String> {
    Some(finding.find_cause()?.explanation.clone())
}

pub fn describe_changes(since: &Since) -> (String, Vec<String>) {
    let release = &since.release;
    if since.changes.is_empty() {
        return (format!("No service differs from {release}"), Vec::new());
    }
    let changes = since.changes.iter();
    let lines = changes.map(|(service, reasons)| format!("{service}: {}", list(reasons)));
    (format!("What differs from {release}"), lines.collect())
}

/// What `--since` has left out, and the earlier findings without a result.
pub fn list_gaps(results: &Exploration) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(since) = &results.since {
        if !since.unchanged.is_empty() {
            let mut line = format!(
                "These are the same as in {}: {}.",
                since.release,
                list(&since.unchanged)
            );
            if !since.left_out.is_empty() {
                let names: Vec<String> = since
                    .left_out
                    .iter()
                    .map(|name| format!("`{name}`"))
                    .collect();
                line += &format!(
                    " So `--since` has left out {}: {}.",
                    count_of(names.len(), "experiment"),
                    list(&names)
                );
            }
            lines.push(line);
        }
        if !since.unused_files.is_empty() {
            lines.push(format!(
                "No Compose service is known to use these changed files: {}.",
                list(&since.unused_files)
            ));
        }
    }
    let earlier = results.not_retested.iter();
    lines.extend(earlier.map(|finding| {
        format!(
            "An earlier finding has not shown again, but its reproducer {} has not passed either.",
            finding.reproducer
        )
    }));
    lines
}

/// Such as "1 new, 2 known, 1 gone". `None` unless an earlier run has found something.
pub fn count_by_status(results: &Exploration) -> Option<String> {
    let all = || results.findings.iter().chain(&results.accepted);
    let new = all()
        .filter(|finding| finding.status == Status::New)
        .count();
    let (known, gone) = (all().count() - new, results.gone.len());
    (known + gone > 0).then(|| format!("{new} new, {known} known, {gone} gone"))
}
