//! What plugins know about an instance, before anything runs.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use banquet_sdk::{
    Context, Discard, Environment, Identity, Mask, Output, Peers, Platform, Plugins, Section,
    Target,
};
use banquet_sdk_tools::shell::Commands;
use banquet_sdk_tools::shell::login::MULTISUITES_VARIABLE;
use banquet_sdk_tools::tool::lookup::BASE_SUITE_VARIABLE;
use banquet_system::Secrets;
use tokio_util::sync::CancellationToken;

use crate::matrix::{Instance, Kind};
use crate::registry::Registry;
use crate::state::Project;

/// The parts of a context that start empty. They cannot change, so all contexts share them.
#[derive(Clone)]
struct Empty {
    provisioner: Arc<Section>,
    peers: Arc<Peers>,
    targets: Arc<BTreeMap<String, Target>>,
    environment: Environment,
    secrets: Arc<dyn Mask>,
    output: Arc<dyn Output>,
}

static EMPTY: LazyLock<Empty> = LazyLock::new(|| Empty {
    provisioner: Arc::default(),
    peers: Arc::default(),
    targets: Arc::default(),
    environment: Environment::default(),
    secrets: Arc::new(Secrets::default()),
    output: Arc::new(Discard),
});

/// A context with the given settings, without peers, limits or output. The variables are those of
/// Test Kitchen's hooks (lib/kitchen/lifecycle_hook/local.rb).
pub fn context(
    project: &Project,
    instance: &Instance,
    section: Arc<Section>,
    run: &str,
) -> Context {
    let identity = Identity {
        project: project.id.clone(),
        cluster: instance.cluster.clone(),
        instance: instance.name.clone(),
        suite: instance.suite.clone(),
        platform: instance.platform.clone(),
        run: run.into(),
    };
    let mut cx = context_of(project, identity, section);
    cx.plugins = Plugins {
        driver: instance.driver.name.clone(),
        transport: instance.transport.name.clone(),
        provisioner: instance.provisioner.name.clone(),
        verifier: instance.verifier.name.clone(),
    };
    cx.platform = instance.system();
    cx.provisioner = instance.provisioner.section.shared();
    for (name, value) in [
        ("KITCHEN_INSTANCE_NAME", &instance.name),
        ("KITCHEN_SUITE_NAME", &instance.suite),
        ("KITCHEN_PLATFORM_NAME", &instance.platform),
    ] {
        cx.environment.insert(name, value);
    }
    if let Some(base) = &instance.service.base_suite {
        let number = instance.suite.strip_prefix(base).unwrap_or_default();
        cx.environment.insert(BASE_SUITE_VARIABLE, base);
        cx.environment
            .insert("KITCHEN_SUITE_NUMBER", number.trim_start_matches('-'));
    }
    if instance.cluster.is_none() && instance.driver.section.has_multisuites() {
        cx.environment.insert(MULTISUITES_VARIABLE, "1");
    }
    cx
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
    if !driver.is_ok_and(|it| instance.is_workstation(&*it) || it.services().is_some()) {
        cx.environment
            .insert("KITCHEN_PEERS_FILE", cx.shell().peers_file());
    }
}

/// A context for what `identity` names, of which the configuration need not know.
pub fn context_of(project: &Project, identity: Identity, section: Arc<Section>) -> Context {
    let Empty {
        provisioner,
        peers,
        targets,
        environment,
        secrets,
        output,
    } = EMPTY.clone();
    Context {
        tests_name: identity.suite.clone(),
        tests_names: vec![identity.suite.clone()],
        identity,
        plugins: Plugins::default(),
        platform: Platform::default(),
        section,
        after_crash: false,
        provisioner,
        peers,
        root: project.root.clone(),
        kitchen_dir: project.kitchen(),
        test_dir: project.test_dir.clone(),
        environment,
        local_prefix: Vec::new(),
        transport: None,
        targets,
        debug: false,
        secrets,
        output,
        deadline: None,
        cancel: CancellationToken::new(),
    }
}
