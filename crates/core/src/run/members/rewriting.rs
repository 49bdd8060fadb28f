//! A connection that changes every command, whichever plugin sends it and whichever transport runs it.

use std::path::Path;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{Connection, Exec, ExitStatus, Output, PortStream, Result};

pub(crate) struct Rewriting<F>(pub Arc<dyn Connection>, pub F);

#[async_trait]
impl<F: Fn(&Exec) -> Exec + Send + Sync> Connection for Rewriting<F> {
    fn is_open(&self) -> bool {
        self.0.is_open()
    }

    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        self.0.exec(&self.1(exec), output).await
    }

    async fn exec_piped(&self, exec: &Exec) -> Result<Option<Box<dyn PortStream>>> {
        self.0.exec_piped(&self.1(exec)).await
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        self.0.upload(locals, remote).await
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        self.0.download(remotes, local).await
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        self.0.dial(port).await
    }
}
