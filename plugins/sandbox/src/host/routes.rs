//! How commands of the workstation reach a sandbox: they run in the network of its group.

use banquet_macros::async_trait;
use banquet_sdk::{Context, Error, Result, Routes, State};

use super::driver::SandboxDriver;
use super::group::Keeper;
use super::state::keeper_of;

#[async_trait]
impl Routes for SandboxDriver {
    async fn local_prefix(&self, _cx: &Context, state: &State) -> Result<Vec<String>> {
        let keeper = keeper_of(state)
            .filter(Keeper::lives)
            .ok_or_else(|| Error::machine("the sandbox's network does not exist"))?;
        Ok(self.helper.entering("net", keeper.target))
    }

    async fn has_route(&self, _cx: &Context, _state: &State) -> Result<Option<bool>> {
        Ok(Some(true))
    }
}
