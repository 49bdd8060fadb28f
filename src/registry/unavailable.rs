//! A driver that cannot be built for this system, so that a configuration gets a reason.

use banquet_sdk::{Capabilities, Context, Driver, PluginInfo, Result, State, Status, async_trait};
use banquet_system::os;

/// Takes the place of a driver on Windows.
pub struct Unavailable {
    name: &'static str,
    alternative: &'static str,
}

pub const QEMU: Unavailable = Unavailable {
    name: "qemu",
    alternative: "Use `driver: vagrant`, or run the kitchen for Linux in WSL 2.",
};

pub const METAL: Unavailable = Unavailable {
    name: "metal",
    alternative: "Run the kitchen on a Linux machine in the network of the hosts.",
};

#[async_trait]
impl Driver for Unavailable {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<serde_json::Value>(self.name, "not available on Windows")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    fn check(&self, _cx: &Context) -> Result<()> {
        os::needs_unix(&format!("the driver {}", self.name), self.alternative)
    }

    async fn create(&self, cx: &Context, _state: &mut State) -> Result<()> {
        self.check(cx)
    }

    /// No machine of it can exist on this system.
    async fn destroy(&self, _cx: &Context, _state: &mut State) -> Result<()> {
        Ok(())
    }

    async fn status(&self, _cx: &Context, _state: &State) -> Result<Status> {
        Ok(Status::Absent)
    }
}
