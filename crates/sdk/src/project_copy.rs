//! The contract of a driver whose cluster is a copy of a project that the user also runs by hand.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::{Context, Result, State, async_trait};

/// Set in the driver's [`Context::environment`] if a step waits for the exit code of the service.
/// The driver must then leave the judgement of an exit to that step.
pub const AWAITED_EXIT: &str = "KITCHEN_AWAITS_EXIT";

/// Set in the driver's [`Context::environment`] during an exploration. The restarts of its experiments add up, so the
/// driver must not take their number for a crash loop.
pub const IS_EXPLORATION: &str = "KITCHEN_IS_EXPLORATION";

/// Set in the driver's [`Context::environment`] if the job has taken the host ports. Only then may the driver publish
/// [its share](Publisher::Driver) of them.
pub const HAS_HOST_PORTS: &str = "KITCHEN_HAS_HOST_PORTS";

/// The file beside the [wrappers](CommandGuard::wrappers). It grows whenever one of them reads
/// from the copy, or runs a command in it.
pub const WRAPPER_CALLS: &str = "calls";

/// Key of the state: the TCP ports that the image of the service exposes. It need not open them.
pub const IMAGE_PORTS: &str = "image_ports";

/// Key of the state: the service has failed at its start, and no other service requires it.
pub const IS_DISPENSED: &str = "is_dispensed";

/// Who leads a host port to the copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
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
pub struct ServicePort {
    /// The suite of the member, such as `web-1` for a replica.
    pub suite: String,
    /// The member's own port.
    pub port: u16,
    /// False for TCP.
    pub is_udp: bool,
    /// Whether the files give it a host port, which may be any free one.
    pub is_mapped: bool,
    /// The loopback addresses at which the user's tests expect it. They have the same port.
    pub host: Vec<SocketAddr>,
    /// Who leads those addresses to the copy.
    pub publisher: Publisher,
    /// The words of the releases that have this port. Empty if the project names no release.
    pub releases: Vec<Vec<String>>,
}

/// A container that has a host port.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PortOwner {
    /// The engine's name of the container, without the leading slash.
    pub container: String,
    /// Whether it belongs to this cluster.
    pub is_member: bool,
}

/// Something of the user's that the copy can reach or change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SharedData {
    /// Names it and its services.
    pub message: String,
    /// How to stop sharing it.
    pub advice: String,
    /// Whether a running container that is not the kitchen's uses it too.
    pub is_in_use: bool,
    /// Whether no run may begin, because the copy could reach the user's own project through it.
    pub is_refused: bool,
    /// Whether only the living cluster shares it, and a new one would not.
    pub ends_with_cluster: bool,
}

/// For [`ProjectCopy::guard_commands`].
#[derive(Clone, Copy, Debug)]
pub struct GuardOptions<'a> {
    /// The kitchen's own program, which serves as the wrappers.
    pub kitchen: Option<&'a Path>,
    /// Whether the host ports lead to the copy only for the processes that the kitchen starts.
    pub has_redirected_ports: bool,
    /// The TCP ports of `localhost` that lead to the copy.
    pub host_ports: &'a [u16],
    /// For tools that ask the engine for a host port: the suite, its TCP port, and the address that leads there.
    pub forwards: &'a [(String, u16, SocketAddr)],
}

/// Leads a local command to the guard in place of the engine.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct EngineDetour {
    /// The variables that the command gets, such as `DOCKER_HOST`.
    pub variables: BTreeMap<String, String>,
    /// The names of those that would lead it past the guard.
    pub removed_variables: Vec<String>,
    /// The values of `DOCKER_HOST` that mean the cluster's engine. A command with another one keeps its variables.
    pub engine_addresses: Vec<String>,
    /// Set if the engine has a socket on the workstation.
    pub engine_socket: Option<PathBuf>,
    /// The socket that the command sees in place of that one, if the system allows it.
    pub guard_socket: PathBuf,
}

/// What happened on the engine while a command ran.
#[derive(Clone, Debug, Default)]
pub struct CommandReview {
    /// The containers and volumes that the user's own project has lost, such as `the volume shop_data`.
    pub removed: Vec<String>,
    /// The messages of the requests that the guard has refused.
    pub refusals: Vec<String>,
}

/// Keeps the local commands of a job away from the user's own project, until it is dropped.
#[async_trait]
pub trait CommandGuard: Send + Sync {
    /// It is the same for all commands.
    fn detour(&self) -> &EngineDetour;

    /// The directory with the programs that turn commands for the user's project into commands for the copy. It
    /// comes first in the `PATH` of local commands.
    fn wrappers(&self) -> Option<&Path>;

    /// Call it before each command.
    async fn watch(&self) -> Box<dyn CommandWatch>;
}

/// Observes the engine during one command.
#[async_trait]
pub trait CommandWatch: Send + Sync {
    /// Call it after the command. The review is empty if the engine does not answer.
    async fn finish(&self) -> CommandReview;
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

    /// Brings the files that the user has edited into the copies of a living cluster.
    async fn refresh_files(&self, cx: &Context, state: &State) -> Result<()>;

    /// The engine need not be up, nor the cluster exist.
    async fn guard_commands(
        &self,
        cx: &Context,
        state: &State,
        options: GuardOptions<'_>,
    ) -> Result<Box<dyn CommandGuard>>;
}
