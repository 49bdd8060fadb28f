//! The connection of a verifier where the configuration names no driver. The default, `dummy`, says
//! that every command succeeds, which would pass a test that never ran.

use std::path::Path;

use banquet_sdk::{Connection, Exec, ExitStatus, Output, PortStream, Result, async_trait};

use crate::plan::no_machine;

pub(crate) struct NoMachine;

#[async_trait]
impl Connection for NoMachine {
    async fn exec(&self, _exec: &Exec, _output: &dyn Output) -> Result<ExitStatus> {
        Err(no_machine())
    }

    async fn upload(&self, _locals: &[&Path], _remote: &str) -> Result<()> {
        Err(no_machine())
    }

    async fn download(&self, _remotes: &[&str], _local: &Path) -> Result<()> {
        Err(no_machine())
    }

    async fn dial(&self, _port: u16) -> Result<Box<dyn PortStream>> {
        Err(no_machine())
    }
}
