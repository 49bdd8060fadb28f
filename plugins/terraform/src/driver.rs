//! The driver: chooses the deployment of each call, and keeps the instance's state up to date.

use banquet_macros::async_trait;
use banquet_sdk::power_control::{PowerControl, Shutdown, Switch};
use banquet_sdk::{
    Capabilities, Changes, Context, Driver, Error, Feature, Finding, LocalPath, Modules, Orphan,
    PluginInfo, Power, Result, Section, State, Status,
};
use banquet_sdk_tools::provider::power_commands;
use serde_json::{Map, Value, json};

use crate::deployment::place::Place;
use crate::deployment::record::Record;
use crate::deployment::{Current, Deployment, no_workspace, recovery, work_on};
use crate::members::{self, creates_machines};
use crate::provisioner::ProvisionerSettings;
use crate::settings::{ClientSettings, Module, Settings, examine};
use crate::variables::{Layer, VariableSettings, Variables};
use crate::{NAME, local_commands, secrets};

/// Creates resources and machines by applying a module.
#[derive(Clone, Copy, Debug, Default)]
pub struct TerraformDriver;

#[async_trait]
impl Driver for TerraformDriver {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<ClientSettings>(NAME, "a module of OpenTofu or Terraform")
            .with::<VariableSettings>()
            .with::<Settings>()
            .paths(ClientSettings::paths())
            .paths(VariableSettings::paths())
            .paths([LocalPath::directory("/plugin_directory")])
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            may_change_address: true,
            ..Capabilities::default()
        }
    }

    fn check(&self, cx: &Context) -> Result<()> {
        if Module::from_context(cx)?.options.parallelism == 0 {
            return Err(Error::config("/parallelism", "it must be at least 1"));
        }
        Ok(())
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        Layer::from_section(&cx.section)
            .unwrap_or_default()
            .warnings()
    }

    async fn create(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.create_together(cx, state, std::slice::from_ref(cx))
            .await
    }

    async fn destroy(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.destroy_together(cx, state, std::slice::from_ref(cx))
            .await
    }

    async fn dissolve(&self, cx: &Context) -> Result<()> {
        let (place, initial) = match Place::of_cluster(cx).filter(Place::exists) {
            Some(place) => (place, None),
            None => match recovery::of_cluster(cx) {
                Some((place, record)) => (place, Some(record)),
                None => return Ok(()),
            },
        };
        let work = async |deployment: &mut Deployment<'_>| {
            deployment
                .destroy(current_settings(cx))
                .await
                .map(|()| Changes::Unknown)
        };
        work_on(cx, &place, initial, "dissolve".into(), work)
            .await
            .map(drop)
    }

    async fn status(&self, cx: &Context, state: &State) -> Result<Status> {
        let exists = match Place::find(cx) {
            Some(place) if place.is_shared => Record::read(&place)?
                .is_some_and(|it| it.applied.suites.contains(&cx.identity.suite)),
            Some(_) => true,
            None => recovery::of_instance(cx, state).is_some(),
        };
        Ok(if exists {
            power_commands::status(state)
        } else {
            Status::Absent
        })
    }

    fn lacks(&self, cx: &Context, feature: Feature<'_>) -> Option<Error> {
        match feature {
            Feature::Power(Switch::Plain(power)) => {
                let settings: Settings = cx.config().ok()?;
                power_commands::lacks(NAME, settings.power_command(power), power)
            }
            Feature::Link(_) | Feature::Inside(_) => lacks_machine(cx),
            _ => None,
        }
    }

    fn modules(&self) -> Option<&dyn Modules> {
        Some(self)
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        // The transport reports a missing program, because it may name another one.
        examine(&self.info(), cx, cx.plugins.transport != NAME)
    }

    async fn orphans(&self, cx: &Context) -> Result<Vec<Orphan>> {
        let mut orphans = Vec::new();
        for place in Place::list(cx)? {
            if let Some(Record {
                owner,
                module,
                workspace: Some(workspace),
                ..
            }) = Record::read(&place)?
            {
                let mut orphan =
                    Orphan::new(owner, format!("workspace {workspace} in {}", module.name()));
                orphan.names.push(workspace);
                orphans.push(orphan);
            }
        }
        Ok(orphans)
    }

    fn power(&self) -> Option<&dyn PowerControl> {
        Some(self)
    }
}

#[async_trait]
impl PowerControl for TerraformDriver {
    async fn switch(
        &self,
        cx: &Context,
        state: &mut State,
        switch: Switch,
    ) -> Result<Option<Shutdown>> {
        let power = switch.power();
        let settings: Settings = cx.config()?;
        let command = settings.power_command(power);
        let mut command_context = cx.clone();
        for (name, value) in
            self.command_variables(&[(cx.clone(), state.clone())], Some(&cx.identity.suite))?
        {
            command_context.environment.insert(name, value);
        }
        power_commands::switch(
            &command_context,
            NAME,
            command,
            settings.reboot_timeout.0,
            state,
            power,
        )
        .await?;
        if power != Power::Start || !settings.refresh_after_start {
            return Ok(None);
        }
        let (place, initial) = find_deployment(cx, state)?;
        // A refresh for another member may have begun before this one was on.
        let request = json!(["refresh", cx.identity.suite]).to_string();
        let work = async |deployment: &mut Deployment<'_>| {
            deployment.refresh(Variables::configured(cx)?).await
        };
        work_on(cx, &place, initial, request, work).await?;
        update_state(cx, &place, state, true)?;
        state.checkpoint()?;
        Ok(None)
    }
}

#[async_trait]
impl Modules for TerraformDriver {
    fn has_machine(&self, state: &State) -> bool {
        state.get("hostname").is_some()
    }

    fn outputs(&self, state: &State) -> Map<String, Value> {
        members::output_values(state)
    }

    fn secrets(&self, cx: &Context) -> Vec<String> {
        secrets::find(cx)
    }

    fn test_variables(&self, cx: &Context, _state: &State) -> Vec<(String, String)> {
        let place = Place::of_instance(cx);
        let record = Record::read(&place).ok().flatten();
        record.map(|it| it.environment(&place)).unwrap_or_default()
    }

    fn command_variables(
        &self,
        members: &[(Context, State)],
        own: Option<&str>,
    ) -> Result<Vec<(String, String)>> {
        local_commands::list_variables(members, own)
    }

    async fn create_together(
        &self,
        cx: &Context,
        state: &mut State,
        together: &[Context],
    ) -> Result<()> {
        let (module, variables) = (Module::from_context(cx)?, Variables::configured(cx)?);
        let (place, needs_machine) = (choose_place(cx), creates_machines(cx));
        if needs_machine && cx.plugins.transport == NAME {
            return Err(Error::unsupported("the transport terraform cannot reach a machine")
                .hint("Use the transport ssh or winrm, and move `root_module_directory` and `client` to the driver."));
        }
        if place.is_shared && Place::of_instance(cx).exists() {
            let name = &cx.identity.instance;
            return Err(
                Error::unsupported(format!("{name} was created without a machine"))
                    .hint(format!("Run `kitchen destroy {name}` first.")),
            );
        }
        let suites = list_suites(cx, &place, together)?;
        let recovered = recovery::of_instance(cx, state).filter(|(found, _)| *found == place);
        let initial = recovered.map_or_else(|| Record::new(cx, &place, module.clone()), |it| it.1);
        // A missing tool must leave nothing behind.
        initial.program(&cx.root)?;
        let request = json!(["create", suites]).to_string();
        let work = async |deployment: &mut Deployment<'_>| {
            deployment.configure(&module).await?;
            deployment.prepare().await?;
            if needs_machine {
                deployment.add_members(&suites, variables).await?;
            }
            Ok(Changes::Unknown)
        };
        work_on(cx, &place, Some(initial), request, work).await?;
        update_state(cx, &place, state, needs_machine)?;
        state.checkpoint()
    }

    async fn destroy_together(
        &self,
        cx: &Context,
        state: &mut State,
        together: &[Context],
    ) -> Result<()> {
        let Ok((place, initial)) = find_deployment(cx, state) else {
            if let Some(warning) = recovery::describe_foreign_workspace(cx) {
                cx.note(warning).await;
            }
            return Ok(());
        };
        let suites: Vec<String> = together
            .iter()
            .map(|it| it.identity.suite.clone())
            .collect();
        if initial.is_none() && cx.identity.cluster.is_none() {
            // Once the workspace is deleted, another checkout may use its name.
            state.set(members::WORKSPACE, Value::Null);
            state.checkpoint()?;
        }
        let request = json!(["destroy", suites]).to_string();
        let work = async |deployment: &mut Deployment<'_>| {
            let removed = deployment
                .remove_members(&suites, current_settings(cx))
                .await;
            removed.map(|()| Changes::Unknown)
        };
        work_on(cx, &place, initial, request, work).await.map(drop)
    }

    async fn apply(&self, cx: &Context, state: &mut State, settings: &Section) -> Result<Changes> {
        let changes = run_module(cx, state, settings, Action::Apply).await?;
        self.refresh(cx, state)?;
        // The kitchen masks sensitive outputs from here on.
        state.checkpoint()?;
        if settings.parse::<ProvisionerSettings>()?.idempotent
            && let Changes::Changed(changes) = self.plan(cx, state, settings).await?
        {
            let message = format!(
                "the plan after the apply is not empty: {}",
                changes.join("; ")
            );
            return Err(Error::action(message));
        }
        Ok(changes)
    }

    async fn plan(&self, cx: &Context, state: &State, settings: &Section) -> Result<Changes> {
        run_module(cx, state, settings, Action::Plan).await
    }

    fn refresh(&self, cx: &Context, state: &mut State) -> Result<()> {
        Place::find(cx).map_or(Ok(()), |place| update_state(cx, &place, state, false))
    }
}

#[derive(Clone, Copy, Debug, serde::Serialize)]
enum Action {
    Apply,
    Plan,
}

async fn run_module(
    cx: &Context,
    state: &State,
    settings: &Section,
    action: Action,
) -> Result<Changes> {
    let (module, (place, initial)) = (Module::from_context(cx)?, find_deployment(cx, state)?);
    let variables = Variables::new(
        Layer::from_section(&cx.section)?,
        Layer::from_section(settings)?,
    );
    let request = json!([action, variables]).to_string();
    let work = async |deployment: &mut Deployment<'_>| {
        deployment.configure(&module).await?;
        deployment.prepare().await?;
        match action {
            Action::Apply => deployment.converge(variables).await,
            Action::Plan => deployment.plan(variables).await,
        }
    };
    work_on(cx, &place, initial, request, work).await
}

fn choose_place(cx: &Context) -> Place {
    let shared = Place::of_cluster(cx).filter(|_| creates_machines(cx));
    shared.unwrap_or_else(|| Place::of_instance(cx))
}

/// The instance's deployment, with a record for it if it has none.
fn find_deployment(cx: &Context, state: &State) -> Result<(Place, Option<Record>)> {
    let recovered =
        || recovery::of_instance(cx, state).map(|(place, record)| (place, Some(record)));
    let found = Place::find(cx)
        .map(|place| (place, None))
        .or_else(recovered);
    found.ok_or_else(no_workspace)
}

/// The suites of `together` that share `place`. One apply creates them, so their settings must agree.
fn list_suites(cx: &Context, place: &Place, together: &[Context]) -> Result<Vec<String>> {
    let settings = |cx: &Context| {
        Ok::<_, Error>((Module::from_context(cx)?, Layer::from_section(&cx.section)?))
    };
    let (own, mut suites) = (settings(cx)?, Vec::new());
    for other in together
        .iter()
        .filter(|it| it.plugins.driver == NAME && choose_place(it) == *place)
    {
        if settings(other)? != own {
            let (first, second) = (&cx.identity.suite, &other.identity.suite);
            return Err(Error::unsupported(format!(
                "{first} and {second} have different settings of the driver, but one apply creates both"
            ))
            .hint("Only `power` may differ. For values by suite, give the module a map as a variable."));
        }
        suites.push(other.identity.suite.clone());
    }
    Ok(suites)
}

/// None for invalid settings, and if `cx` has those of another instance or none, as in `gc`.
fn current_settings(cx: &Context) -> Option<Current> {
    let instance = cx.environment.get("KITCHEN_INSTANCE_NAME");
    let has_settings = !cx.section.values.is_empty()
        || [&cx.plugins.transport, &cx.plugins.provisioner]
            .iter()
            .any(|it| *it == NAME);
    let is_configured = has_settings && instance.is_some_and(|it| *it == cx.identity.instance);
    let current = Current {
        options: Module::from_context(cx).ok()?.options,
        variables: Variables::configured(cx).ok()?,
    };
    is_configured.then_some(current)
}

fn update_state(cx: &Context, place: &Place, state: &mut State, needs_machine: bool) -> Result<()> {
    match Record::read(place)? {
        Some(record) => members::update_state(cx, (place, &record), state, needs_machine),
        None => Ok(()),
    }
}

fn lacks_machine(cx: &Context) -> Option<Error> {
    let error =
        Error::unsupported("its module has no output `kitchen_members`, so it has no machine");
    (!creates_machines(cx)).then_some(error)
}
