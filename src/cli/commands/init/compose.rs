//! The `kitchen.yml` of `kitchen init --compose`: all services become healthy, and each recovers from
//! a kill.

use std::fmt::Write;
use std::path::Path;

use banquet_core::config::{self, Problem};
use banquet_sdk_tools::compose::{Lifetime, Outline, Project, read_outline};
use serde_json::json;

use crate::cli::error::CliError;

pub const NEXT: &str = "\
Run `kitchen test` to start the services, kill each one, and see that it recovers.
Only a `healthcheck` shows that a service works. Remove the kills of services that run only once.
`kitchen plan` prints the steps, and `kitchen help steps` lists all that you can write.";

/// Without `files`, it takes those that Compose would.
pub fn kitchen_yml(files: &[String], root: &Path) -> Result<String, CliError> {
    let mut project = Project {
        files: files.to_vec(),
        ..Project::default()
    };
    if files.is_empty() {
        project.files = Project::default_files(root);
    }
    if project.files.is_empty() {
        return Err(CliError::usage(
            "this directory has no compose.yaml or docker-compose.yml",
            ["Name the file: `kitchen init --compose FILE`."],
        ));
    }
    let profiles = std::env::var("COMPOSE_PROFILES").unwrap_or_default();
    project.profiles = profiles
        .split(',')
        .filter(|it| !it.is_empty())
        .map(String::from)
        .collect();
    let root = std::path::absolute(root)?;
    let read = |project: &Project| {
        read_outline(project, &root).map_err(|error| {
            let mut problem = Problem::error(error.message);
            problem.help = Some(error.hints.join("\n")).filter(|it| !it.is_empty());
            config::Error::from(problem)
        })
    };
    let mut outline = read(&project)?;
    if outline.members().next().is_none() {
        project.profiles = vec!["*".into()];
        outline = read(&project)?;
    }
    if outline.members().next().is_none() {
        let problem = Problem::error(format!("{} has no service", project.name()));
        return Err(config::Error::from(problem).into());
    }
    Ok(render(&project, &outline))
}

fn render(project: &Project, outline: &Outline) -> String {
    let mut text = match (&project.files[..], &project.profiles[..]) {
        ([file], []) => format!("compose: {}\n", quote(file)),
        (files, []) => format!("compose:\n  files: {}\n", list(files)),
        (files, profiles) => {
            format!(
                "compose:\n  files: {}\n  profiles: {}\n",
                list(files),
                list(profiles)
            )
        }
    };
    let long_running = || {
        outline
            .members()
            .filter(|(it, _)| it.lifetime != Lifetime::OneShot)
    };
    let mut restarting: Vec<_> = long_running().filter(|(it, _)| it.restarts).collect();
    restarting.dedup_by_key(|(service, _)| &service.name);
    if !restarting.is_empty() {
        text += "\n# These have a restart policy. Remove an entry to fail the test if its service exits.\nsuites:\n";
    }
    for (service, _) in restarting {
        let name = quote(&service.name);
        let _ = writeln!(text, "- {{name: {name}, driver: {{allow_exit: true}}}}");
    }
    let is_taken = |name: &String| outline.service_of(name).is_some();
    let mut names =
        std::iter::successors(Some("recovery".to_owned()), |it| Some(format!("{it}-test")));
    let name = names.find(|it| !is_taken(it)).unwrap_or_default();
    let _ = write!(
        text,
        "\nmultisuites:\n- name: {name}\n  steps:\n  - wait all\n"
    );
    for (service, member) in long_running() {
        let remark = match (service.has_health_check, service.lifetime) {
            (true, _) => "",
            (false, Lifetime::Server) => "  # without a healthcheck, it only has to stay up",
            (false, _) => "  # without a healthcheck, it only has to stay up or exit with 0",
        };
        let _ = write!(
            text,
            "  - {{step: kill {member}, for: 1s}}{remark}\n  - wait all\n"
        );
    }
    text
}

fn list(texts: &[String]) -> String {
    let quoted: Vec<_> = texts.iter().map(|it| quote(it)).collect();
    format!("[{}]", quoted.join(", "))
}

/// Quotes `text` unless YAML is sure to read it as text.
fn quote(text: &str) -> String {
    let is_word = text.starts_with(|it: char| it.is_ascii_alphabetic())
        && text
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_./".contains(it));
    let is_keyword =
        ["yes", "no", "on", "off", "true", "false", "null"].contains(&&*text.to_lowercase());
    if is_word && !is_keyword {
        text.to_owned()
    } else {
        json!(text).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_member_but_one_shots_is_killed() {
        let model = json!({"services": {
            "migrate": {},
            "no": {"scale": 2, "restart": "always",
                   "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
        }});
        let project = Project {
            files: vec!["my stack.yml".into()],
            ..Project::default()
        };
        let text = render(&project, &Outline::from_model(&model).unwrap());
        assert!(text.starts_with("compose: \"my stack.yml\"\n"), "{text}");
        assert_eq!(
            text.matches("{name: \"no\", driver: {allow_exit: true}}")
                .count(),
            1,
            "{text}"
        );
        assert!(
            text.contains("kill no-1,") && text.contains("kill no-2,"),
            "{text}"
        );
        assert!(!text.contains("migrate"), "{text}");
    }
}
