//! The `kitchen.yml` of `kitchen init --compose`: all services become healthy, and each recovers from
//! a kill.

use std::fmt::Write;
use std::path::Path;

use banquet_core::config::{self, Problem};
use banquet_stack::compose::{Lifetime, Outline, Project, Service, read_outline};
use serde_json::json;

use crate::cli::error::CliError;

pub const NEXT: &str = "\
Run `kitchen test` to start the services, kill each one, and see that it recovers.
It works on a copy of your project and its data, so your own services can keep running.
It asks health checks and ports. To run your own tests too, add `{step: run, command: pytest}`.
`kitchen explore` tries many more faults by itself.
`kitchen plan` prints the steps, and `kitchen help steps` lists all that you can write.";

/// Without `files`, it takes those that Compose would.
pub fn kitchen_yml(files: &[String], root: &Path) -> Result<String, CliError> {
    let mut project = Project {
        files: files.to_vec(),
        ..Project::default()
    };
    if files.is_empty() {
        project.files = project.find_files(root);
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
    // The choice of files in `.env` is each developer's own.
    let is_chosen_by_file = files.is_empty()
        && std::env::var_os("COMPOSE_FILE").is_none()
        && project.files != Project::default_files(&root);
    if is_chosen_by_file {
        project.files.clear();
    }
    Ok(render(&project, &outline))
}

fn render(project: &Project, outline: &Outline) -> String {
    let mut text = "compose:\n".to_owned();
    if !project.files.is_empty() {
        let _ = writeln!(text, "  files: {}", list(&project.files));
    }
    if !project.profiles.is_empty() {
        let _ = writeln!(text, "  profiles: {}", list(&project.profiles));
    }
    text += "  shared: []  # tests write to copies of your data; list the exceptions here\n";
    let mut services = Vec::from_iter(
        outline
            .services
            .iter()
            .filter(|it| !is_job(it) && !it.members.is_empty()),
    );
    let is_taken = |name: &String| outline.service_of(name).is_some();
    let mut names =
        std::iter::successors(Some("recovery".to_owned()), |it| Some(format!("{it}-test")));
    let (name, checks) = (
        names.find(|it| !is_taken(it)).unwrap_or_default(),
        render_checks(&services),
    );
    let _ = write!(text, "\nmultisuites:\n- name: {name}\n  steps:\n{checks}");
    // Those that may be jobs get the most time to end.
    services.sort_by_key(|it| it.lifetime != Lifetime::Server);
    for service in services {
        let rest = match service.lifetime {
            Lifetime::Server if service.has_health_check || has_ports(service) => "}",
            Lifetime::Server => "}  # without a healthcheck, it only has to stay up",
            _ => ", accept_warnings: [fault-ineffective]}  # skipped if it is a job that has ended",
        };
        for member in &service.members {
            let _ = write!(text, "  - {{step: kill {member}, for: 1s{rest}\n{checks}");
        }
    }
    text
}

fn render_checks(services: &[&Service]) -> String {
    let names = Vec::from_iter(
        services
            .iter()
            .filter(|it| has_ports(it))
            .map(|it| it.name.as_str()),
    );
    let mut text = "  - wait all\n".to_owned();
    if !names.is_empty() {
        let _ = writeln!(
            text,
            "  - {{step: \"wait {}\", ports: true, timeout: 40s}}",
            names.join(", ")
        );
    }
    text
}

fn has_ports(service: &Service) -> bool {
    service.ports.iter().any(|it| !it.is_udp)
}

fn is_job(service: &Service) -> bool {
    service.lifetime == Lifetime::OneShot
        || (service.lifetime == Lifetime::Unknown && service.forbids_restarts)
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
            "migrate-data": {"restart": "no"},
            "no": {"scale": 2, "restart": "always",
                   "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
        }});
        let project = Project {
            files: vec!["my stack.yml".into()],
            ..Project::default()
        };
        let model = banquet_stack::compose::Model::from_json(model).unwrap();
        let text = render(&project, &Outline::from_model(&model).unwrap());
        assert!(
            text.starts_with("compose:\n  files: [\"my stack.yml\"]\n"),
            "{text}"
        );
        assert!(!text.contains("allow_exit"), "{text}");
        assert!(
            text.contains("kill no-1,") && text.contains("kill no-2,"),
            "{text}"
        );
        assert!(!text.contains("migrate"), "{text}");
    }
}
