//! A connection that adds the members to `no_proxy` of every command that has a proxy, whichever
//! plugin sends the command and whichever transport runs it.

use std::collections::BTreeMap;
use std::path::Path;

use banquet_sdk::{Connection, Exec, ExitStatus, Output, PortStream, Result, async_trait};
use banquet_sdk_tools::no_proxy;

pub(crate) struct ProxyBypass(pub Box<dyn Connection>);

#[async_trait]
impl Connection for ProxyBypass {
    fn is_open(&self) -> bool {
        self.0.is_open()
    }

    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        let exec = no_proxy::for_machine(exec, &BTreeMap::new());
        self.0.exec(&exec, output).await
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
