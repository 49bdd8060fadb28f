//! Turns a command of Compose for several services into steps that follow `depends_on`.

use banquet_stack::compose::{Dependency, Lifetime, Outline, Service};
use serde_json::json;

/// A service may become healthy only with those that follow it. So a step waits early only if
/// `service_healthy` asks for that, and the last one waits for all.
pub fn plan_start(outline: &Outline, named: &[String], running: &[String]) -> Vec<String> {
    let mut members = select_members(outline, named);
    let mut off = members.clone();
    off.retain(|member| !running.contains(member));
    // Tests often begin with `up -d`, and that must not run the jobs of a new cluster twice.
    let jobs = list_jobs(outline);
    let awaits_job = |member: &String| {
        jobs.iter()
            .any(|job| find_edge(outline, member, job).is_some())
    };
    if named.is_empty() && off.iter().any(awaits_job) {
        off.extend(jobs);
    }
    let layers = divide_into_layers(outline, &off);
    let mut steps = Vec::new();
    if layers.len() > 1 {
        for mut layer in layers {
            let mut awaited = members.clone();
            awaited.retain(|other| {
                let mut edges = layer
                    .iter()
                    .filter_map(|member| find_edge(outline, member, other));
                edges.any(|edge| edge.needs_health)
            });
            steps.extend(write_step("start", &awaited));
            let servers = extract(outline, &mut layer, Lifetime::Server);
            let start = write_step("start", &servers);
            steps.extend(start.map(|step| json!({"step": step, "wait": false}).to_string()));
            // These may end, and would then run again with each further start.
            steps.extend(write_step("start", &layer));
            members.retain(|member| !layer.contains(member));
        }
    }
    steps.extend(write_step("start", &members));
    steps
}

pub fn plan_restart(outline: &Outline, named: &[String], has_followers: bool) -> Vec<String> {
    let mut members = select_members(outline, named);
    if named.is_empty() {
        members.extend(list_jobs(outline));
    } else if has_followers {
        add_followers(outline, &mut members);
    }
    let mut steps = Vec::new();
    for mut layer in divide_into_layers(outline, &members) {
        let jobs = extract(outline, &mut layer, Lifetime::OneShot);
        steps.extend(write_step("reboot", &layer));
        steps.extend(write_step("start", &jobs));
    }
    steps
}

/// `resume` of a member that runs would fail the whole test, and not only the command.
pub fn plan_resume(outline: &Outline, named: &[String], running: &[String]) -> Vec<String> {
    let mut members = select_members(outline, named);
    members.retain(|member| !running.contains(member));
    write_step("resume", &members).into_iter().collect()
}

pub fn plan_other(outline: &Outline, named: &[String], action: &str) -> Vec<String> {
    let members = select_members(outline, named);
    let layers = match action {
        "stop" => divide_into_layers(outline, &members)
            .into_iter()
            .rev()
            .collect(),
        "recreate" => divide_into_layers(outline, &members),
        _ => vec![members],
    };
    layers
        .iter()
        .filter_map(|layer| write_step(action, layer))
        .collect()
}

fn write_step(action: &str, members: &[String]) -> Option<String> {
    (!members.is_empty()).then(|| format!("{action} {}", members.join(", ")))
}

/// A command without names means all members but the jobs.
fn select_members(outline: &Outline, named: &[String]) -> Vec<String> {
    if !named.is_empty() {
        return named.to_vec();
    }
    let lasting = outline
        .members()
        .filter(|(service, _)| service.lifetime != Lifetime::OneShot);
    lasting.map(|(_, member)| member.into()).collect()
}

fn list_jobs(outline: &Outline) -> Vec<String> {
    let jobs = outline
        .members()
        .filter(|(service, _)| service.lifetime == Lifetime::OneShot);
    jobs.map(|(_, member)| member.into()).collect()
}

fn extract(outline: &Outline, members: &mut Vec<String>, lifetime: Lifetime) -> Vec<String> {
    let has_it = |member: &mut String| {
        outline
            .service_of(member)
            .is_some_and(|service| service.lifetime == lifetime)
    };
    members.extract_if(.., has_it).collect()
}

/// Adds the members that have `restart: true` for one of `members`. The driver itself restarts those
/// that share a network.
fn add_followers(outline: &Outline, members: &mut Vec<String>) {
    while let Some((_, follower)) = outline.members().find(|(service, candidate)| {
        let is_sidecar = service
            .network_mode
            .as_ref()
            .is_some_and(|mode| mode.starts_with("service:"));
        let mut edges = members
            .iter()
            .filter_map(|member| find_edge(outline, candidate, member));
        !is_sidecar
            && members.iter().all(|member| member != candidate)
            && edges.any(|edge| edge.shares_restarts)
    }) {
        members.push(follower.into());
    }
}

/// Each member comes after all on which it depends, also through other services.
fn divide_into_layers(outline: &Outline, members: &[String]) -> Vec<Vec<String>> {
    let mut layers = Vec::new();
    let mut remaining = members.to_vec();
    let mut services: Vec<&Service> = outline.services.iter().collect();
    // Compose refuses cycles, so each round takes at least one service.
    for _ in 0..=outline.services.len() {
        let names: Vec<&String> = services.iter().map(|service| &service.name).collect();
        services.retain(|service| {
            service
                .dependencies
                .iter()
                .any(|edge| names.contains(&&edge.service))
        });
        let is_due = |member: &mut String| {
            services
                .iter()
                .all(|service| !service.members.contains(member))
        };
        let layer: Vec<String> = remaining.extract_if(.., is_due).collect();
        if !layer.is_empty() {
            layers.push(layer);
        }
    }
    layers
}

fn find_edge<'a>(outline: &'a Outline, member: &str, other: &str) -> Option<&'a Dependency> {
    let name = &outline.service_of(other)?.name;
    let mut edges = outline.service_of(member)?.dependencies.iter();
    edges.find(|edge| edge.service == *name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shop() -> Outline {
        let model = json!({"services": {
            "db": {"expose": [1]},
            "lb": {"expose": [1], "depends_on": {"web": {}}},
            "migrate": {"depends_on": {"db": {"condition": "service_healthy"}}},
            "web": {"expose": [1], "depends_on": {
                "db": {"restart": true},
                "migrate": {"condition": "service_completed_successfully"},
            }},
        }});
        Outline::from_model(&banquet_stack::compose::Model::from_json(model).unwrap()).unwrap()
    }

    #[test]
    fn stop_begins_with_the_dependents() {
        let named = ["db", "lb"].map(String::from);
        assert_eq!(plan_other(&shop(), &named, "stop"), ["stop lb", "stop db"]);
    }

    #[test]
    fn restart_includes_only_those_that_ask_for_it() {
        let named = ["db".to_owned()];
        assert_eq!(
            plan_restart(&shop(), &named, true),
            ["reboot db", "reboot web"]
        );
        assert_eq!(plan_restart(&shop(), &named, false), ["reboot db"]);
    }

    #[test]
    fn start_waits_early_only_for_health_and_jobs() {
        let mut steps = plan_start(&shop(), &[], &[]);
        steps.retain(|step| !step.contains("false"));
        assert_eq!(steps, ["start db", "start migrate", "start db, lb, web"]);
    }

    #[test]
    fn start_of_a_running_project_runs_no_job() {
        let running = ["db", "lb", "web"].map(String::from);
        assert_eq!(plan_start(&shop(), &[], &running), ["start db, lb, web"]);
    }
}
