//! The annotations and the job summary of `kitchen explore`, in the words of its terminal.

use std::io;
use std::path::{Path, PathBuf};

use banquet_core::explore::{Exploration, Finding};
use banquet_sdk::Origin;
use banquet_system::Secrets;

use super::annotations::{SHOWN, command};
use super::summary::{append_lines, clean, item};
use crate::report::exploration::{deployment, table, text};

/// Something that the reader of a pull request must see.
struct Notice {
    fails: bool,
    title: String,
    details: Vec<String>,
    origin: Option<Origin>,
}

fn list_notices(results: &Exploration, program: &str) -> Vec<Notice> {
    let findings = table::group_findings(results).enumerate();
    let findings = findings.map(|(index, (kind, finding))| Notice {
        fails: index < results.findings.len(),
        title: text::title(kind, finding),
        details: text::describe_finding(finding, program),
        origin: find_origin(finding),
    });
    let error = results.error.iter().map(|failure| Notice {
        fails: true,
        title: failure.message.clone(),
        details: failure.hints.clone(),
        origin: None,
    });
    let warnings = results.warnings.iter().map(|warning| Notice {
        fails: false,
        title: warning.to_string(),
        details: vec![warning.help.clone()],
        origin: None,
    });
    findings.chain(error).chain(warnings).collect()
}

fn find_origin(finding: &Finding) -> Option<Origin> {
    let place = finding.diagnosis.as_ref()?.place.as_ref()?;
    Some(Origin {
        file: PathBuf::from(&place.file).into(),
        line: place.line,
        column: 1,
    })
}

/// One command for GitHub for each finding, error and warning.
pub fn annotations(results: &Exploration, program: &str, secrets: &Secrets) -> Vec<String> {
    let notices = list_notices(results, program);
    let title = format!("Exploration of {}", results.cluster);
    let mut commands = Vec::new();
    for (name, fails) in [("error", true), ("warning", false)] {
        let notices = notices.iter().filter(|notice| notice.fails == fails);
        for notice in notices.take(SHOWN) {
            let text = format!("{}\n{}", notice.title, notice.details.join("\n"));
            commands.push(command(
                name,
                notice.origin.as_ref(),
                &title,
                secrets.mask(&text).lines(),
            ));
        }
    }
    commands
}

/// Appends the findings to the summary in `file`, and below them all results, folded.
pub fn append(
    results: &Exploration,
    program: &str,
    file: &Path,
    secrets: &Secrets,
) -> io::Result<()> {
    let masked = |text: &str| clean(&secrets.mask(text));
    let result = results.cause().map_or("passed", |_| "failed");
    let mut lines = vec![
        format!("### kitchen explore: {result}"),
        String::new(),
        masked(&format!(
            "{}: {}",
            results.cluster,
            table::headline(results)
        )),
        String::new(),
    ];
    if let Some(advice) = results.advise() {
        let details = deployment::describe_advice(&advice).join("\n");
        lines.push(item(&advice.summary, &details, secrets));
    }
    for notice in list_notices(results, program) {
        let mark = if notice.fails { "❌" } else { "⚠" };
        let title = format!("{mark} {}", notice.title);
        lines.push(item(&title, &notice.details.join("\n"), secrets));
    }
    if !results.experiments.is_empty() {
        let report = text::summarize(results, program);
        let report: Vec<String> = secrets.mask(&report).lines().map(clean).collect();
        // One piece, so that a full file does not end inside of the tags.
        lines.push(format!(
            "\n<details><summary>All results</summary>\n\n<pre>{}</pre>\n\n</details>",
            report.join("\n")
        ));
    }
    lines.push(String::new());
    append_lines(file, &lines)
}
