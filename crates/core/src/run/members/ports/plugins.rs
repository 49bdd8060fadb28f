//! Which provisioners and verifiers run the user's code on the workstation.

use std::sync::Arc;

use banquet_sdk::{Connection, Exec, Placement};

use super::access::LocalCommand;
use crate::plan::{port_variable, section_texts};
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::rewriting::Rewriting;

/// The provisioner or verifier of `work`, if it runs on the workstation.
pub(in crate::run) fn local_tool<'a>(job: &Job<'_>, work: &'a Work) -> Option<LocalCommand<'a>> {
    let kind = work.action.form.user_code()?;
    let plugin = work.instance.plugin(kind);

    let mut command = LocalCommand {
        own: Some(&work.instance),
        accepts_requests: work.action.form.accepts_requests,
        ..LocalCommand::default()
    };
    match job.registry().placement(kind, plugin) {
        // The other tools may pass an address to a member, where it works.
        Placement::LocalCommand => command.texts = section_texts(&plugin.section),
        _ if job.is_workstation(&work.instance) => {}
        Placement::LocalTool => {}
        Placement::LocalController => command.is_for_variables_only = true,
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
