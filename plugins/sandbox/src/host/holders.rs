//! The packet holders of a sandbox: helper processes whose label `id` is the holder's name.

use std::process::Command;
use std::sync::OnceLock;

use banquet_macros::async_trait;
use banquet_network::links::holders::{self, Holder, Launcher};
use banquet_network::monitor::Stack;
use banquet_sdk::{Context, Error, Result, State};

use super::client::Helper;
use super::processes;
use crate::HELPER;
use crate::labels::Labels;
use crate::wire::{CANNOT_DELAY, Request, Target};

pub struct HolderProcesses<'a> {
    pub helper: &'a Helper,
    pub cx: &'a Context,
    /// `None` if the sandbox is off.
    pub init: Option<Target>,
}

#[async_trait]
impl Launcher for HolderProcesses<'_> {
    fn boot_id(&self) -> String {
        self.init.map(identify_boot).unwrap_or_default()
    }

    async fn start(&self, holder: &Holder) -> Result<()> {
        let target = self
            .init
            .ok_or_else(|| Error::machine("the sandbox is not running"))?;
        let labels = Labels::of_instance("hold", &self.cx.identity, &holder.name);
        let request = Request::Hold {
            target,
            chain: holder.chain(),
        };
        let mut call = self.helper.ask(&labels, &request, true).await?;
        self.cx
            .bounded("starting the packet holder", call.answer())
            .await
            .map(drop)
    }

    async fn remove(&self, holder: &Holder) -> Result<()> {
        processes::kill_all(self.cx, |labels| labels.id == holder.name).await
    }
}

/// Fails if a holder has ended. An ordinary user may not read the list of queues in /proc.
pub async fn check(stack: &dyn Stack, state: &State, init: Target) -> Result<()> {
    for holder in holders::list_active(state, &identify_boot(init)) {
        if !holders::is_bound(stack, holder.queue).await? {
            return Err(holders::explain_death());
        }
    }
    Ok(())
}

/// Why the kernel cannot delay packets. Only a new process can enter a user namespace to try it.
pub fn lacks_delay(helper: &Helper) -> Option<Error> {
    static CODE: OnceLock<Option<i32>> = OnceLock::new();
    let code = CODE.get_or_init(|| {
        let tried = Command::new(&helper.0).args([HELPER, "try-delay"]).output();
        tried.ok()?.status.code()
    });
    (*code == Some(CANNOT_DELAY.into())).then(holders::explain_missing_support)
}

fn identify_boot(init: Target) -> String {
    format!("{} {}", init.process.pid, init.process.start)
}
