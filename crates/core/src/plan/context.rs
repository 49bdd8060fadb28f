//! What plugins know about an instance, before anything runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Context, Discard, Environment, Identity, Platform, Plugins, Section};
use banquet_sdk_tools::Secrets;
use banquet_sdk_tools::shell::Commands;
use tokio_util::sync::CancellationToken;

use crate::matrix::{Instance, Kind};
use crate::registry::Registry;
use crate::state::Project;

/// A context with the given settings, without peers, limits or output. The variables are those of
/// Test Kitchen's hooks (lib/kitchen/lifecycle_hook/local.rb).
pub fn context(
    project: &Project,
    instance: &Instance,
    section: Arc<Section>,
    run: &str,
) -> Context {
    let environment = [
        ("KITCHEN_INSTANCE_NAME", &instance.name),
        ("KITCHEN_SUITE_NAME", &instance.suite),
        ("KITCHEN_PLATFORM_NAME", &instance.platform),
    ];
    let identity = Identity {
        project: project.id.clone(),
        cluster: instance.cluster.clone(),
        instance: instance.name.clone(),
        suite: instance.suite.clone(),
        platform: instance.platform.clone(),
        run: run.into(),
    };
    Context {
        plugins: Plugins {
            driver: instance.driver.name.clone(),
            transport: instance.transport.name.clone(),
            provisioner: instance.provisioner.name.clone(),
            verifier: instance.verifier.name.clone(),
        },
        platform: instance.system(),
        provisioner: instance.provisioner.section.shared(),
        environment: BTreeMap::from(environment.map(|(key, value)| (key.into(), value.clone())))
            .into(),
        ..context_of(project, identity, section)
    }
}

/// The [`context`] of the instance's plugin of this kind, with its settings as they are written.
pub(crate) fn plugin_context(
    project: &Project,
    instance: &Instance,
    kind: Kind,
    run: &str,
) -> Context {
    context(
        project,
        instance,
        instance.plugin(kind).section.shared(),
        run,
    )
}

/// Says where the list of peers is on the member. The workstation and services have none.
pub(crate) fn name_peers_file(registry: &Registry, instance: &Instance, cx: &mut Context) {
    let driver = registry.driver(&instance.driver.name);
    if !driver.is_ok_and(|it| instance.is_workstation(&*it) || it.as_services().is_some()) {
        cx.environment
            .insert("KITCHEN_PEERS_FILE", cx.shell().peers_file());
    }
}

/// A context for what `identity` names, of which the configuration need not know.
pub fn context_of(project: &Project, identity: Identity, section: Arc<Section>) -> Context {
    Context {
        tests_name: identity.suite.clone(),
        tests_names: vec![identity.suite.clone()],
        identity,
        plugins: Plugins::default(),
        platform: Platform::default(),
        section,
        after_crash: false,
        provisioner: Arc::default(),
        peers: Arc::default(),
        root: project.root.clone(),
        kitchen_dir: project.kitchen(),
        test_dir: project.test_dir.clone(),
        environment: Environment::default(),
        local_prefix: Vec::new(),
        transport: None,
        targets: Arc::default(),
        debug: false,
        secrets: Arc::new(Secrets::default()),
        output: Arc::new(Discard),
        deadline: None,
        cancel: CancellationToken::new(),
    }
}
