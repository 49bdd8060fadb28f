//! The contract of a driver whose members are services. A service has one main process, may have no
//! shell, and may end when its work is done.

use std::net::IpAddr;
use std::time::Duration;

use serde_json::Value;

use crate::project_copy::ProjectCopy;
use crate::releases::Releases;
use crate::{Changes, Context, Error, Result, Section, State, async_trait};

/// Key of the state: the suite whose network stack the member uses, if it has none of its own.
pub const NETWORK_OWNER: &str = "network_owner";

/// Key of the state: the host ports that the service's definition asks for and does not get, each
/// with the service's own port.
pub const UNPUBLISHED_PORTS: &str = "unpublished_ports";

/// Key of the state: the addresses of the service on all its networks.
pub const SERVICE_ADDRESSES: &str = "service_addresses";

/// The note that precedes the output of a service in a run. Reports keep what follows off the terminal.
pub const SERVICE_OUTPUT_NOTE: &str = "output of the service:";

/// The condition of a service. Each text continues the sentence "the service …".
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Health {
    /// It runs, and passes its health check if it has one.
    Ready,
    /// It runs or restarts, and is not ready.
    NotReady(String),
    /// It has done its work and ended.
    Finished,
    /// It has ended, which its settings allow.
    Down(String),
    /// It has ended, although it should run.
    Exited(String),
    /// It keeps ending, and has used up its restarts.
    CrashLoop(String),
}

/// A place in the output of a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputPosition {
    /// Before the first line.
    Beginning,
    /// Before the first line since the service was last started.
    LastStart,
    /// After the last line so far.
    End,
    /// After the line with this time stamp, in nanoseconds on the driver's clock.
    After(i128),
}

/// See [`Driver::services`](crate::Driver::services). All calls get the driver's context.
#[async_trait]
pub trait Services: Send + Sync {
    /// Set if the cluster is a copy of a project that the user also runs by hand.
    fn as_project_copy(&self) -> Option<&dyn ProjectCopy> {
        None
    }

    /// Set if its services can move between releases of the project.
    fn as_releases(&self) -> Option<&dyn Releases> {
        None
    }

    /// The condition of the service now.
    async fn health(&self, cx: &Context, state: &State) -> Result<Health>;

    /// For a service that is [ready](Health::Ready) by its last health check, which may be old:
    /// whether it is ready now. This may take some seconds.
    async fn confirm_health(&self, cx: &Context, state: &State) -> Result<Health>;

    /// For a service that is [not ready](Health::NotReady) by its last health check: the result of a new
    /// one. `None` if the caller must wait for [`Services::health`] to change.
    async fn recheck_health(&self, _cx: &Context, _state: &State) -> Result<Option<Health>> {
        Ok(None)
    }

    /// Gives a service that has just started, and has no health check, time to open a port. A port that
    /// stays closed is not an error. The caller may cancel it.
    async fn wait_for_listener(&self, _cx: &Context, _state: &State) -> Result<()> {
        Ok(())
    }

    /// Sends the output after `position` to [`Context::output`], and advances `position` with each
    /// line. With `follow`, it returns only when the service has ended.
    async fn read_output(
        &self,
        cx: &Context,
        state: &State,
        position: &mut OutputPosition,
        follow: bool,
    ) -> Result<()>;

    /// Brings the service to its definition, changed by `settings`, and waits until it is ready. This
    /// is the converge of the provisioner that has the driver's name, and `settings` is its section.
    async fn update(&self, cx: &Context, state: &mut State, settings: &Section) -> Result<Changes>;

    /// How long the service must run after an update to show that it stays up. Zero if a health check
    /// has shown that.
    async fn required_uptime(&self, _cx: &Context, _state: &State) -> Result<Duration> {
        Ok(Duration::ZERO)
    }

    /// The suite of the service with the name `host`, and the address at which this service reaches it
    /// unless it is off. None if no service has that name.
    async fn resolve(
        &self,
        cx: &Context,
        state: &State,
        host: &str,
    ) -> Result<Option<(String, Option<IpAddr>)>>;

    /// The variables of all services of the cluster, in which the kitchen looks for secrets.
    async fn variables(&self, cx: &Context) -> Result<Value>;

    /// As [`Services::variables`], but those that [`Services::update`] would now give to the services.
    async fn variables_after_update(&self, cx: &Context) -> Result<Value>;

    /// Fails unless the service has a volume that can be filled without harm to a disk. It must not contact a machine.
    fn require_fillable_volumes(&self, _cx: &Context) -> Result<()> {
        Err(Error::unsupported("this driver cannot fill volumes"))
    }

    /// Fills these volumes with a file called `file`, or removes that file. The service may be off.
    async fn set_volumes_full(
        &self,
        cx: &Context,
        _state: &State,
        _file: &str,
        _is_full: bool,
    ) -> Result<()> {
        self.require_fillable_volumes(cx)
    }
}
