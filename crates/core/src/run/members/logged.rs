//! `-l debug`: a connection that says what it is used for, whichever plugin uses it.

use std::path::Path;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{Connection, Exec, ExitStatus, Output, PortStream, Result};
use banquet_system::trace::Call;

/// Input and variables of commands are left out: secrets travel there.
pub(crate) struct Logged {
    pub connection: Arc<dyn Connection>,
    pub log: Box<dyn Output>,
    pub instance: String,
}

#[async_trait]
impl Connection for Logged {
    fn is_open(&self) -> bool {
        self.connection.is_open()
    }

    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        self.log
            .debug(|| format!("run on the machine: {}", exec.command))
            .await;
        let _call = Call::begin(|| format!("command on {}", self.instance));
        let status = self.connection.exec(exec, output).await?;
        self.log.debug(|| format!("exit code {}", status.0)).await;
        Ok(status)
    }

    async fn exec_piped(&self, exec: &Exec) -> Result<Option<Box<dyn PortStream>>> {
        let stream = self.connection.exec_piped(exec).await?;
        if stream.is_some() {
            self.log
                .debug(|| format!("started on the machine: {}", exec.command))
                .await;
        }
        Ok(stream)
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        for local in locals {
            self.log
                .debug(|| format!("upload {} to {remote}", local.display()))
                .await;
        }
        let _call = Call::begin(|| format!("upload to {}", self.instance));
        self.connection.upload(locals, remote).await
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        for remote in remotes {
            self.log
                .debug(|| format!("download {remote} to {}", local.display()))
                .await;
        }
        let _call = Call::begin(|| format!("download from {}", self.instance));
        self.connection.download(remotes, local).await
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        self.log.debug(|| format!("connect to port {port}")).await;
        self.connection.dial(port).await
    }
}
