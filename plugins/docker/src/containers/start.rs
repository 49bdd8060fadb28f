//! Brings the container of an instance up: creates it if necessary, starts it, and waits until it
//! can be used.

use banquet_sdk::{Context, Residue, Result, State, Status};
use bollard::models::ContainerInspectResponse;
use futures::future::join;

use crate::access::transport::DockerTransport;
use crate::config::flavor::Flavor;
use crate::config::spec::Spec;
use crate::containers::create::Shared;
use crate::containers::find;
use crate::containers::find::{ID, NETWORK};
use crate::containers::{binds, boot, chef_container, container, remove};
use crate::engine::client::Engine;
use crate::images::prepare::login::{Login, Started};
use crate::images::prepare::sources;
use crate::images::snapshot::Saved;
use crate::networks::{attach, reach};

pub struct Starter<'a> {
    pub engine: &'a Engine,
    pub cx: &'a Context,
    pub shared: &'a Shared,
    pub transport: DockerTransport,
}

impl Starter<'_> {
    pub async fn make(&self, spec: Spec, state: &mut State, saved: Option<&Saved>) -> Result<()> {
        spec.check()?;
        self.engine.note(state);
        let container = self.bring_up(spec, state, saved);
        let (result, ()) = join(container, self.start_host_helper_early()).await;
        result
    }

    async fn bring_up(
        &self,
        mut spec: Spec,
        state: &mut State,
        saved: Option<&Saved>,
    ) -> Result<()> {
        let (engine, cx) = (self.engine, self.cx);
        let known = find::noted(engine, cx, state).await?;
        let known = known.filter(|found| container::status(found) != Status::Absent);
        let ran = |found: &ContainerInspectResponse| {
            container::status(found) != Status::Stopped || container::has_ended(found)
        };
        let is_new = !known.as_ref().is_some_and(ran);
        let id = match known.and_then(|found| found.id) {
            Some(id) => id,
            None => {
                if spec.flavor == Flavor::Dokken {
                    chef_container::bring_chef(engine, &self.shared.images, cx, &mut spec, state)
                        .await?;
                }
                self.shared
                    .make_container(engine, cx, &mut spec, state, saved)
                    .await?
            }
        };
        state.set(ID, id.clone());
        state.checkpoint()?;
        if let Err(error) = self.start(&spec, &id, is_new).await {
            // The next attempt may have other settings.
            if is_new && remove::remove_one(engine, cx, &id).await.is_ok() {
                state.remove(ID);
                state.checkpoint()?;
                return Err(error);
            }
            return Err(error.residue(Residue::Resources(vec![format!("container {id}")])));
        }
        self.started(&spec, &id, state).await?;
        let is_repaired = spec.preparation.is_some() || spec.repairs_sources_in_build();
        if is_new && saved.is_none() && spec.repairs_sources && !is_repaired {
            // The command of the container may have ended.
            if let Ok(connection) = self.transport.connect_plainly(cx, state).await {
                sources::repair(cx, &*connection).await;
            }
        }
        Ok(())
    }

    /// Saves time without a route.
    ///
    /// A network helper must start after the members. It would take a lower address, and once it has
    /// exited, the engine would move the next member that restarts there.
    async fn start_host_helper_early(&self) {
        let (engine, identity) = (self.engine, &self.cx.identity);
        if identity.cluster.is_some() && reach::expects_helper(engine).await {
            let helpers = &self.shared.reach.helpers;
            if helpers.try_host(engine, identity).await.is_none() {
                // The network helper needs the same image, and reports a failure itself.
                let _ = helpers.ensure_image(engine, identity).await;
            }
        }
    }

    async fn start(&self, spec: &Spec, id: &str, is_new: bool) -> Result<()> {
        let (engine, cx) = (self.engine, self.cx);
        if is_new {
            attach::connect_more(engine, cx, spec, id).await?;
            binds::check_project_files(engine, cx, spec, id).await?;
        }
        let starting = engine.docker.start_container(id, None);
        let started = engine.patiently(cx, "start the container", starting).await;
        started.map_err(engine.doing("start the container"))
    }

    /// Notes what the engine gives anew at every start, waits for an init to boot, and sets up the
    /// login of a prepared container.
    pub async fn started(&self, spec: &Spec, id: &str, state: &mut State) -> Result<()> {
        let reach = &self.shared.reach;
        let member = reach.look_up(self.engine, &self.cx.identity, id).await?;
        let has_address = container::address(&member.container, None).is_some();
        // Whoever needs the path later reports why it cannot be measured.
        let is_direct = has_address && member.is_direct().await.unwrap_or(false);
        let found = member.container;
        note_addresses(self.engine, found.clone(), is_direct, state)?;
        if spec.keys.systemd || boot::has_init(&found) {
            let connecting = self.transport.connect_plainly(self.cx, state);
            boot::wait(self.engine, self.cx, spec, id, connecting).await?;
        }
        if let Some(note) = super::systemd::missing_mounts(&found).filter(|_| spec.keys.systemd) {
            self.cx.note(note).await;
        }
        if Login::of(state).is_none() {
            return Ok(());
        }
        let connection = self.transport.connect_plainly(self.cx, state).await?;
        let started = Started {
            cx: self.cx,
            spec,
            endpoint: &self.engine.endpoint,
            container: &found,
            is_direct,
            connection: &*connection,
        };
        match started.set_up_login(state).await {
            Err(error) if spec.preparation.as_ref().is_none_or(|it| it.is_optional) => {
                let warning = format!("warning: ssh is not available: {}", error.message);
                self.cx.note(warning).await;
                Ok(())
            }
            result => result,
        }
    }
}

pub fn note_addresses(
    engine: &Engine,
    found: ContainerInspectResponse,
    is_direct: bool,
    state: &mut State,
) -> Result<()> {
    let address = container::address(&found, state.str(NETWORK));
    let direct = address.as_deref().filter(|_| is_direct);
    state.set(
        "hostname",
        direct.unwrap_or(container::engine_host(&engine.endpoint)),
    );
    let own_name = found.config.and_then(|config| config.hostname);
    match own_name.filter(|name| !name.is_empty()) {
        Some(name) => state.set("host_name", name),
        None => drop(state.remove("host_name")),
    }
    match address {
        Some(address) => state.set("address", address),
        None => drop(state.remove("address")),
    }
    state.checkpoint()
}
