//! Which provisioners and verifiers run the user's code on the workstation.

use std::sync::Arc;

use banquet_sdk::{Connection, Exec};

use super::access::LocalCommand;
use crate::matrix::Kind;
use crate::plan::{port_variable, section_texts};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::rewriting::Rewriting;

/// The provisioner or verifier of `work`, if it runs on the workstation.
pub(in crate::run) fn local_tool<'a>(job: &Job<'_>, work: &'a Work) -> Option<LocalCommand<'a>> {
    let kind = work.action.kind().user_code()?;
    let plugin = work.instance.plugin(kind);
    let remote_exec = plugin.section.values.get("remote_exec");
    let remote_exec = remote_exec.and_then(banquet_sdk::lenient::as_bool);
    let is_local = remote_exec != Some(true);
    let mut command = LocalCommand {
        own: Some(&work.instance),
        ..LocalCommand::default()
    };
    let is_executable = || {
        let found = job.registry().outside(kind, &plugin.name);
        found.is_ok_and(|it| it.is_some())
    };
    match (kind, plugin.name.as_str()) {
        // The other tools may pass an address to a member, where it works.
        (Kind::Verifier, "shell") if is_local => command.texts = section_texts(&plugin.section),
        _ if job.is_workstation(&work.instance) => {}
        (Kind::Verifier, "testinfra") if is_local => {}
        (Kind::Verifier, "serverspec") if remote_exec == Some(false) => {}
        (Kind::Provisioner, "external") => {}
        (_, "ansible" | "ansible_push" | "inspec" | "cinc_auditor" | "cinc-auditor") => {
            command.is_for_variables_only = true;
        }
        (Kind::Verifier, _) if is_local && is_executable() => {}
        _ => return None,
    }
    Some(command)
}

/// The connection for a verifier. If the verifier passes its variables on to the member, those of
/// forwarded ports get the values that work there.
pub(in crate::run) fn with_member_variables(
    job: &Job<'_>,
    work: &Work,
    connection: Arc<dyn Connection>,
    scope: &Scope,
) -> Arc<dyn Connection> {
    let known = job.members.known();
    let forwarded = scope.forwarded.iter().flat_map(|it| &it.addresses);
    let replacement = |((suite, port), local): (&(String, u16), _)| {
        let name = port_variable(suite, *port);
        Some(Replacement {
            on_member: known.environment.get(&name)?.clone(),
            on_workstation: ToString::to_string(local),
            name,
        })
    };
    let replacements: Vec<_> = forwarded.filter_map(replacement).collect();
    if replacements.is_empty() || job.is_workstation(&work.instance) {
        return connection;
    }
    Arc::new(Rewriting(connection, move |exec: &Exec| {
        let mut exec = exec.clone();
        for it in &replacements {
            if exec.environment.get(&it.name) == Some(&it.on_workstation) {
                exec.environment.insert(&it.name, &it.on_member);
            }
        }
        exec
    }))
}

struct Replacement {
    name: String,
    on_workstation: String,
    on_member: String,
}
