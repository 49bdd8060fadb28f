//! The main process of a container. `docker kill` cannot crash it, because the engine then skips the
//! restart policy.

use std::net::IpAddr;

use banquet_macros::async_trait;
use banquet_sdk::main_process::{Launch, MainProcess, Phase, Process};
use banquet_sdk::{Context, Result, State};

use super::processes::Processes;
use super::{free_addresses, last_addresses};
use crate::containers::{boot, find};
use crate::driver::Docker;
use crate::monitor::ending;
use crate::networks::addresses;

#[async_trait]
impl MainProcess for Docker {
    fn has_main_process(&self, cx: &Context) -> bool {
        self.settings(cx).is_ok_and(|spec| {
            let commands = Vec::from_iter(spec.entrypoint.iter().chain(&spec.run_command));
            !spec.keys.systemd
                && !commands.is_empty()
                && !boot::names_init(commands.iter().flat_map(|it| &it.0))
        })
    }

    async fn possible_addresses(&self, cx: &Context, state: &State) -> Result<Vec<IpAddr>> {
        let engine = self.connect(cx, state).await?;
        // An interrupted `recreate` may have left no container.
        match find::noted(&engine, cx, state).await?.and_then(|it| it.id) {
            Some(id) => free_addresses::list(&engine, &id).await,
            None => Ok(Vec::new()),
        }
    }

    async fn processes(&self, cx: &Context, state: &State) -> Result<Vec<Process>> {
        let switcher = self.switcher(cx, state).await?;
        let member = switcher.look_up().await?;
        let tree = Processes::new(&member).list().await?;
        let processes = tree.entries.iter().map(|entry| Process {
            id: entry.id,
            name: entry.name.clone(),
            command_line: entry.command_line.clone(),
            role: tree.role(entry),
        });
        Ok(processes.collect())
    }

    async fn signal(&self, cx: &Context, state: &State, process: u32, signal: &str) -> Result<()> {
        let switcher = self.switcher(cx, state).await?;
        let member = switcher.look_up().await?;
        last_addresses::record(cx, &addresses::assigned(&member.container))?;
        Processes::new(&member).signal(&[process], signal).await
    }

    async fn launch(&self, cx: &Context, state: &State) -> Result<Launch> {
        let switcher = self.switcher(cx, state).await?;
        let found = switcher
            .look_up()
            .await?
            .container
            .state
            .unwrap_or_default();
        let id = found.started_at.unwrap_or_default();
        let phase = match (found.restarting, found.running, found.paused) {
            (Some(true), ..) => Phase::Restarting,
            (_, Some(true), _) | (.., Some(true)) => Phase::Running,
            _ => Phase::Ended,
        };
        Ok(Launch { id, phase })
    }

    async fn last_exit_code(&self, cx: &Context, state: &State) -> Result<Option<i64>> {
        let switcher = self.switcher(cx, state).await?;
        let member = switcher.look_up().await?;
        Ok(ending::last_exit_code(member.engine, &member.container).await)
    }

    /// This driver never turns a policy off.
    async fn allow_restarts(&self, _: &Context, _: &State, _: bool) -> Result<()> {
        Ok(())
    }

    async fn adopt_restart(&self, cx: &Context, state: &mut State) -> Result<()> {
        self.finish_start(&self.switcher(cx, state).await?, state)
            .await
    }
}
