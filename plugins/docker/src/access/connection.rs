//! A connection to one container.

use std::path::Path;
use std::sync::Arc;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Exec, ExitStatus, Identity, Line, Output, PortStream, Result, Stream,
};

use crate::access::exec;
use crate::access::exec::Place;
use crate::access::{files, no_shell};
use crate::engine::client::Engine;
use crate::networks::reach::Reach;

/// A way to a container through its engine.
pub struct ToContainer {
    pub engine: Engine,
    pub reach: Arc<Reach>,
    /// The owner of the helpers that a connection to a port may need.
    pub identity: Identity,
    /// Id or name of the container.
    pub container: String,
    /// Who runs commands, and where.
    pub place: Place,
    /// Hears of links that a download leaves out.
    pub output: Arc<dyn Output>,
    /// Whether simple commands run directly if the image has no shell.
    pub is_service: bool,
}

#[async_trait]
impl Connection for ToContainer {
    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        if self.is_service {
            return no_shell::run(&self.engine, &self.container, &self.place, exec, output).await;
        }
        exec::run(
            &self.engine,
            &self.container,
            self.place.clone(),
            exec,
            output,
        )
        .await
    }

    async fn exec_piped(&self, exec: &Exec) -> Result<Option<Box<dyn PortStream>>> {
        exec::start_piped(&self.engine, &self.container, self.place.clone(), exec)
            .await
            .map(Some)
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        files::upload(
            &self.engine,
            &self.container,
            self.place.clone(),
            locals,
            remote,
        )
        .await
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        for remote in remotes {
            let left_out = files::download(
                &self.engine,
                &self.container,
                self.place.clone(),
                remote,
                local,
            )
            .await?;
            if let Some(text) = left_out.note() {
                let stream = Stream::Note;
                self.output.line(Line { stream, text }).await;
            }
        }
        Ok(())
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        let found = self
            .reach
            .look_up(&self.engine, &self.identity, &self.container);
        found.await?.dial(port).await
    }
}
