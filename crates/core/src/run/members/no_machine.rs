//! The connection of an instance that has no machine. If the configuration names no driver, the
//! default `dummy` would say that every command succeeds, and so pass a test that never ran.

use std::path::Path;

use banquet_macros::async_trait;
use banquet_sdk::{Connection, Error, Exec, ExitStatus, Output, PortStream, Result};

/// Fails each call with this error.
pub(crate) struct NoMachine(pub fn() -> Error);

#[async_trait]
impl Connection for NoMachine {
    async fn exec(&self, _exec: &Exec, _output: &dyn Output) -> Result<ExitStatus> {
        Err(self.0())
    }

    async fn upload(&self, _locals: &[&Path], _remote: &str) -> Result<()> {
        Err(self.0())
    }

    async fn download(&self, _remotes: &[&str], _local: &Path) -> Result<()> {
        Err(self.0())
    }

    async fn dial(&self, _port: u16) -> Result<Box<dyn PortStream>> {
        Err(self.0())
    }
}
