//! The tap of a container: a helper container that ends with its input.

use banquet_sdk::{Identity, PortStream, Result, Status};
use bollard::container::LogOutput;
use bollard::models::ContainerInspectResponse;
use futures::TryStreamExt;
use tokio_util::io::StreamReader;

use crate::containers::container;
use crate::engine::client::Engine;
use crate::helper::{Helpers, Site, Task};
use crate::networks::addresses;

/// Returns `None` unless `found` runs, and has a network of its own.
pub async fn start_tap(
    engine: &Engine,
    helpers: &Helpers,
    identity: &Identity,
    found: &ContainerInspectResponse,
) -> Result<Option<Box<dyn PortStream>>> {
    if container::status(found) != Status::Running || !addresses::has_own_network(found) {
        return Ok(None);
    }
    let task = Task::Tap {
        site: &Site::inside(found),
    };
    let helper = helpers.start_attached(engine, identity, task).await?;
    let bytes = helper
        .output
        .map_ok(LogOutput::into_bytes)
        .map_err(std::io::Error::other);
    Ok(Some(Box::new(tokio::io::join(
        StreamReader::new(bytes),
        helper.input,
    ))))
}
