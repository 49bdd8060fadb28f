//! The contract of a driver whose cluster is a copy of a project that the user also runs by hand.
//!
//! Create the values with `default()`, and then set their fields.

use std::net::SocketAddr;
use std::path::Path;

use crate::{Context, Result, State, async_trait};

/// Set in the driver's [`Context::environment`] if a step waits for the exit code of the service.
/// The driver must then leave the judgement of an exit to that step.
pub const AWAITED_EXIT: &str = "KITCHEN_AWAITS_EXIT";

/// The file beside the [wrappers](ProjectCopy::install_wrappers). It grows whenever one of them reads
/// from the copy, or runs a command in it.
pub const WRAPPER_CALLS: &str = "calls";

/// Key of the state: the TCP ports that the image of the service exposes. It need not open them.
#[doc(hidden)]
pub const IMAGE_PORTS: &str = "image_ports";

/// Who leads a host port to the copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Publisher {
    /// The host port does not lead to the copy.
    #[default]
    Nobody,
    /// The kitchen forwards it while it runs.
    Kitchen,
    /// The driver publishes it while the service runs.
    Driver,
}

/// A port that the project's files name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServicePort {
    /// The suite of the member, such as `web-1` for a replica.
    pub suite: String,
    /// The member's own port.
    pub port: u16,
    /// False for TCP.
    pub is_udp: bool,
    /// The loopback addresses at which the user's tests expect it. They have the same port.
    pub host: Vec<SocketAddr>,
    /// Who leads those addresses to the copy.
    pub publisher: Publisher,
    /// The words of the releases that have this port. Empty if the project names no release.
    #[doc(hidden)]
    pub releases: Vec<Vec<String>>,
}

/// A container that has a host port.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PortOwner {
    /// The engine's name of the container, without the leading slash.
    pub container: String,
    /// Whether it belongs to this cluster.
    pub is_member: bool,
}

/// Something of the user's that the copy can reach or change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SharedData {
    /// Names it and its services.
    pub message: String,
    /// How to stop sharing it.
    pub advice: String,
    /// Whether a running container that is not the kitchen's uses it too.
    pub is_in_use: bool,
}

/// See [`Services::as_project_copy`](crate::Services::as_project_copy). Each call gets the driver's
/// context of any member, and answers for the whole cluster.
#[async_trait]
pub trait ProjectCopy: Send + Sync {
    /// The ports of all services. It must not contact a machine.
    fn ports(&self, cx: &Context) -> Result<Vec<ServicePort>>;

    /// The running container that publishes `host_port`.
    async fn find_port_owner(&self, cx: &Context, host_port: u16) -> Result<Option<PortOwner>>;

    /// Lists the shared data that the user has not declared as shared. It contacts a machine only
    /// with `finds_users`.
    async fn shared_data(&self, cx: &Context, finds_users: bool) -> Result<Vec<SharedData>>;

    /// Fills `directory` with programs that turn commands for the user's project into commands for the
    /// copy. It comes first in the `PATH` of local commands. `kitchen` is the kitchen's own program.
    async fn install_wrappers(
        &self,
        cx: &Context,
        state: &State,
        directory: &Path,
        kitchen: &Path,
    ) -> Result<()>;
}
