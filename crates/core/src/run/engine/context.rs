//! What the kitchen passes to a plugin, and to the user's commands, with every call.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::project_copy::{AWAITED_EXIT, HAS_HOST_PORTS, IS_EXPLORATION};
use banquet_sdk::{Context, Environment, Section, State};
use banquet_sdk_tools::shell::{ERREXIT_VARIABLE, GATE_VARIABLE};
use banquet_system::Gather;

use super::expression::has_expressions;
use super::job::Job;
use super::scope::Scope;
use super::work::Work;
use crate::event::Failure;
use crate::matrix::{Instance, Kind};
use crate::plan::{self, name_peers_file};
use crate::run::events::sink::Printed;
use crate::run::members::member::Member;
use crate::run::members::{own, workstation};
use crate::run::requests::protocol::STEP_SOCKET_VARIABLE;

/// The variable in which the user's commands find the name of the test directory.
pub(crate) const TESTS_NAME: &str = "KITCHEN_TESTS_NAME";

/// What a plugin of the instance is given.
pub(crate) async fn context(
    job: &Job<'_>,
    work: &Work,
    kind: Kind,
    state: &State,
    scope: &Scope,
) -> Result<Context, Failure> {
    let (instance, kitchen) = (&*work.instance, job.run.kitchen);
    let known = job.members.known();
    let section = section(job, work, kind, scope)?;
    let mut cx = plan::context(&kitchen.project, instance, section, &job.run.id);
    if matches!(kind, Kind::Provisioner | Kind::Verifier) {
        work.enter_release(&mut cx);
    }
    cx.after_crash = job.after_crash;
    cx.debug = job.run.options.debug;
    cx.peers = known.peers.clone();
    cx.targets = known.targets.clone();
    cx.tests_names.clone_from(&work.tests.names);
    cx.take_first_directory();
    cx.secrets = Arc::new(job.run.sink.secrets.clone());
    let place = job.place(instance, scope);
    cx.output = Arc::new(Printed::new(&job.run.sink, place, scope));
    cx.deadline = scope.deadline;
    cx.cancel = scope.cancel.clone();
    if kind != Kind::Driver {
        // Drivers run none of the user's code that asks for peers.
        cx.environment.share(known.environment.clone());
        scope.set_port_variables(&mut cx.environment);
    }
    if kind == Kind::Verifier {
        set_step_variables(job, scope, &mut cx.environment);
    }
    cx.environment.insert(TESTS_NAME, cx.tests_name.as_str());
    for name in list_mode_variables(job) {
        cx.environment.insert(name, "1");
    }
    let user = instance
        .transport
        .section
        .values
        .get("username")
        .and_then(|it| it.as_str());
    for (name, value) in [
        ("KITCHEN_INSTANCE_HOSTNAME", state.str("hostname")),
        ("KITCHEN_USERNAME", state.str("username").or(user)),
    ] {
        if let Some(value) = value {
            cx.environment.insert(name, value);
        }
    }
    if kind != Kind::Transport {
        set_transport(job, instance, &mut cx);
    }
    if kind == Kind::Driver {
        cx.environment.share(known.hosts_variable.clone());
        add_service_variables(job, &mut cx);
        learn_module_secrets(job, work, &cx);
        return Ok(cx);
    }
    if kind != Kind::Transport {
        name_peers_file(job.registry(), instance, &mut cx);
    }
    if let Ok(driver) = kitchen.registry.driver(&instance.driver.name) {
        if instance.is_workstation(&*driver) {
            keep_apart(job, &mut cx, kind, instance)?;
        }
        let mut own = plan::plugin_context(&kitchen.project, instance, Kind::Driver, &job.run.id);
        if let Some(modules) = driver.modules().filter(|_| kind == Kind::Verifier) {
            own.transport.clone_from(&cx.transport);
            learn_module_secrets(job, work, &own);
            for (name, value) in modules.test_variables(&own, state) {
                cx.environment.insert(name, value);
            }
        }
        cx.local_prefix = match driver.routes().local_prefix(&own, state).await {
            Ok(prefix) => prefix,
            // Where the machine is not there yet, nothing leads to it.
            Err(_) if state.str("last_action").is_none() => Vec::new(),
            Err(error) => return Err(error.into()),
        };
    }
    Ok(cx)
}

/// The state of `member` and the context for its driver, outside of an action.
pub(crate) async fn driver_context(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(State, Context), Failure> {
    let (work, state) = (Work::plain(&member.instance, job.task), member.state());
    let cx = context(job, &work, Kind::Driver, &state, scope).await?;
    Ok((state, cx))
}

/// A context for the driver that prints nothing.
pub(crate) fn quiet_context(job: &Job<'_>, member: &Member) -> Context {
    let project = &job.run.kitchen.project;
    let mut cx = plan::plugin_context(project, &member.instance, Kind::Driver, &job.run.id);
    cx.cancel = job.run.stop.now.clone();
    cx.secrets = Arc::new(job.run.sink.secrets.clone());
    add_service_variables(job, &mut cx);
    cx
}

/// The variables with which a local command finds the deployment of `own`, or those of the cluster.
pub(crate) fn list_module_variables(
    job: &Job<'_>,
    own: Option<&Instance>,
) -> Result<BTreeMap<String, String>, Failure> {
    let mut driver = None;
    let mut members = Vec::new();
    for member in job
        .members
        .iter()
        .filter(|member| member.instance.driver.section.has_outputs())
    {
        driver = job.modules(&member.instance).or(driver);
        let mut cx = quiet_context(job, member);
        set_transport(job, &member.instance, &mut cx);
        members.push((cx, member.state()));
    }
    let Some(driver) = driver else {
        return Ok(BTreeMap::new());
    };
    let suite = own.map(|instance| instance.suite.as_str());
    Ok(driver
        .command_variables(&members, suite)?
        .into_iter()
        .collect())
}

fn set_transport(job: &Job<'_>, instance: &Instance, cx: &mut Context) {
    let transport = job.registry().transport(&instance.transport.name).ok();
    cx.transport =
        transport.map(|transport| (transport.clone(), instance.transport.section.shared()));
}

/// Masks the secrets that a module gets. Each action reads the files again, because hooks write them.
fn learn_module_secrets(job: &Job<'_>, work: &Work, driver: &Context) {
    let is_action = work.action.form.doing.is_some();
    if let Some(modules) = job.modules(&work.instance).filter(|_| is_action) {
        let mut found = Gather::default();
        modules
            .secrets(driver)
            .iter()
            .for_each(|it| found.value(it));
        job.run.sink.secrets.learn(found);
    }
}

fn add_service_variables(job: &Job<'_>, cx: &mut Context) {
    if job.services.is_exit_awaited(&cx.identity.suite) {
        cx.environment.insert(AWAITED_EXIT, "1");
    }
    if job.run.control.is_exploration() {
        cx.environment.insert(IS_EXPLORATION, "1");
    }
    if job.services.has_upgrade_command.get() == Some(&true) {
        cx.environment
            .insert(banquet_sdk::releases::HAS_COMMAND, "1");
    }
    if job.ports.has_host_ports() {
        cx.environment.insert(HAS_HOST_PORTS, "1");
    }
}

/// Keeps files of the plugin apart from those of other users of the workstation.
fn keep_apart(
    job: &Job<'_>,
    cx: &mut Context,
    kind: Kind,
    instance: &Instance,
) -> Result<(), Failure> {
    let (registry, name) = (&job.run.kitchen.registry, &instance.plugin(kind).name);
    let plugin = match kind {
        Kind::Provisioner => registry.provisioner(name).map(|it| it.info()),
        Kind::Verifier => registry.verifier(name).map(|it| it.info()),
        _ => return Ok(()),
    };
    match plugin {
        Ok(plugin) => workstation::place(cx, kind, &plugin, &job.run.kitchen.environment),
        // Whoever uses it says so.
        Err(_) => Ok(()),
    }
}

fn section(job: &Job<'_>, work: &Work, kind: Kind, scope: &Scope) -> Result<Arc<Section>, Failure> {
    let section: &Arc<Section> = &work.instance.plugin(kind).section;
    let user_code = matches!(kind, Kind::Provisioner | Kind::Verifier);
    // A project without clusters has no expressions, unless an instance names one of its ports
    // or has outputs.
    let is_enabled = !job.run.kitchen.matrix.clusters.is_empty()
        || !job.members.named_ports.0.is_empty()
        || work.instance.driver.section.has_outputs();
    if !is_enabled || !user_code || !has_expressions(section) {
        return Ok(section.clone());
    }
    let rolling = work.step.as_ref().is_some_and(|step| step.rolling);
    job.expressions(Some(&work.instance), rolling)
        .with_ports(scope)
        .section(section, &work.overrides)
}

/// What a command on the member of `work` is given: `exec`, `wait` and heartbeats give it the
/// variables of this context.
pub(crate) async fn on_member(
    job: &Job<'_>,
    work: &Work,
    state: &State,
    scope: &Scope,
) -> Result<Context, Failure> {
    let mut cx = context(job, work, Kind::Transport, state, scope).await?;
    name_peers_file(job.registry(), &work.instance, &mut cx);
    Ok(cx)
}

/// Gives a test what it needs to call `kitchen step`, if the scope accepts requests.
pub(crate) fn set_step_variables(job: &Job<'_>, scope: &Scope, environment: &mut Environment) {
    let Some(socket) = &scope.step_socket else {
        return;
    };
    environment.insert(STEP_SOCKET_VARIABLE, socket.to_string_lossy());
    environment.insert("KITCHEN_CLUSTER", job.task.subject.lock());
    if let Some(program) = &job.run.kitchen.program {
        let program = own::still_there(program);
        environment.insert("KITCHEN_PROGRAM", program.to_string_lossy());
    }
}

/// The variables of a command of the workstation that is no member's.
pub(crate) fn on_workstation(job: &Job<'_>) -> Environment {
    let cluster = job.task.subject.name().to_owned();
    let mut own = BTreeMap::from([("KITCHEN_CLUSTER".to_owned(), cluster)]);
    own.extend(list_mode_variables(job).map(|name| (name.into(), "1".into())));
    Environment::new(job.members.known().environment.clone(), own)
}

/// Whether the user's commands end at their first failure. Outside of multisuites, the last line
/// decides, as in Test Kitchen.
pub(crate) fn stops_on_error(job: &Job<'_>) -> bool {
    job.run.options.gate || job.task.cluster.is_some()
}

fn list_mode_variables(job: &Job<'_>) -> impl Iterator<Item = &'static str> {
    let gate = job.run.options.gate.then_some(GATE_VARIABLE);
    let errexit = stops_on_error(job).then_some(ERREXIT_VARIABLE);
    gate.into_iter().chain(errexit)
}
