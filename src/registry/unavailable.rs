//! A driver that cannot be built for this system, so that a configuration gets a reason.

use banquet_sdk::{Capabilities, Context, Driver, PluginInfo, Result, State, Status, async_trait};
use banquet_sdk_tools::os;

/// Takes the place of the driver `qemu` on Windows.
pub struct Qemu;

#[async_trait]
impl Driver for Qemu {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<serde_json::Value>("qemu", "not available on Windows")
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    fn check(&self, _cx: &Context) -> Result<()> {
        let alternative = "Use `driver: vagrant`, or run the kitchen for Linux in WSL 2.";
        os::needs_unix("the driver qemu", alternative)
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
