//! The requests that Redfish and IPMI have in common.

use banquet_macros::async_trait;
use banquet_sdk::{Error, ErrorKind, Result};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PowerState {
    On,
    Off,
    Changing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Switch {
    On,
    Cut,
    /// Asks the system to shut down, like a press of the power button.
    ShutDown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Device {
    Network,
    Disk,
}

/// An error that is [`Error::lost`] may pass. One of the kind `Config` is about the login.
#[async_trait]
pub trait Protocol: Send + Sync {
    async fn power_state(&self) -> Result<PowerState>;

    async fn switch(&self, switch: Switch) -> Result<()>;

    /// The device of the next boot, if it is one of ours.
    async fn boot_device(&self) -> Result<Option<Device>>;

    async fn set_boot_device(&self, device: Device) -> Result<()>;
}

pub fn wrong_login(username: &str, answer: &str) -> Error {
    Error::new(ErrorKind::Config, format!("it refuses the user {username} or the password ({answer})"))
        .hint("Correct `bmc.username` and `bmc.password`. The login is not tried again, because controllers lock accounts.")
}
