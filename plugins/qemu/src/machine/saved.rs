//! A machine in a directory: its record, key, overlay and memory. Snapshots and the boot cache use it.

use std::path::Path;
use std::time::Duration;

use banquet_sdk::{Error, Result, Status};
use banquet_system::files::remove_if_exists;
use banquet_system::private;
use serde_json::json;
use tokio::net::{UnixListener, UnixStream};

use super::hardware::SEED;
use super::qmp::Monitor;
use super::record::{KEY, Machine};
use crate::images::sources::BOOT_FILES;
use crate::socket::SocketPath;
use crate::store::files::{blocking, copy, failed_to, link, write_json};
use crate::store::members::RECORD;

pub const MEMORY: &str = "memory";
/// The files of a machine that are its own, apart from its disks.
pub const OWN_FILES: [&str; 2] = [KEY, SEED];
const MIGRATION_SOCKET: &str = "memory.sock";
/// For each pause in a transfer, and for its end.
const PATIENCE: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(5);
/// In bytes a second. By default, QEMU spares a network that is not involved here.
const UNLIMITED: u64 = 1 << 40;

impl Machine<'_> {
    /// Saves the machine, without its boot files. Unless it is off, its processors stay stopped.
    pub async fn save_to(&mut self, directory: &Path) -> Result<()> {
        private::directory(directory).map_err(failed_to("create", directory))?;
        let mut machine_type = None;
        if self.status() != Status::Stopped {
            let mut monitor = self.stop_processors().await?;
            let name = monitor
                .call("qom-get", json!({"path": "/machine", "property": "type"}))
                .await?;
            machine_type = name
                .as_str()
                .and_then(|it| it.strip_suffix("-machine"))
                .map(Into::into);
            let saved = self
                .save_memory(&mut monitor, &directory.join(MEMORY))
                .await;
            if saved.is_err() {
                let _ = monitor.call("migrate_cancel", json!({})).await;
            }
            saved.map_err(|error| error.while_doing("save the memory"))?;
        }
        for name in OWN_FILES
            .into_iter()
            .chain(self.record.hardware.disk_files())
        {
            copy(&self.member.file(name), &directory.join(name)).await?;
        }
        let mut record = self.record.clone();
        record.hardware.machine_type = machine_type;
        (record.is_on, record.is_frozen, record.ssh_port) = (false, false, 0);
        write_json(&directory.join(RECORD), &record)
    }

    async fn save_memory(&self, monitor: &mut Monitor, path: &Path) -> Result<()> {
        remove_if_exists(&self.member.file(MIGRATION_SOCKET))?;
        let socket = SocketPath::new(self.cx, &self.member.directory, MIGRATION_SOCKET)?;
        let listener = UnixListener::bind(socket.path())?;
        let mut file = private::create(path).map_err(failed_to("write", path))?;
        monitor
            .send(
                "migrate-set-parameters",
                json!({"max-bandwidth": UNLIMITED}),
            )
            .await?;
        monitor
            .call(
                "migrate",
                json!({"uri": format!("unix:{MIGRATION_SOCKET}")}),
            )
            .await?;
        let accepted = tokio::time::timeout(PATIENCE, listener.accept()).await;
        let mut stream = to_blocking(accepted.map_err(|_| Error::timeout("QEMU", PATIENCE))??.0)?;
        let copied = blocking(move || std::io::copy(&mut stream, &mut file)).await;
        copied.map_err(failed_to("write", path))?;
        let waiting = async {
            loop {
                let progress = monitor.call("query-migrate", json!({})).await?;
                match progress["status"].as_str() {
                    Some("completed") if monitor.status().await? == "postmigrate" => return Ok(()),
                    Some("failed" | "cancelled") => {
                        return Err(Error::machine(format!(
                            "QEMU reports {}",
                            progress["error-desc"]
                        )));
                    }
                    _ => tokio::time::sleep(POLL).await,
                }
            }
        };
        let waited = tokio::time::timeout(PATIENCE, waiting).await;
        waited.unwrap_or_else(|_| Err(Error::timeout("QEMU", PATIENCE)))
    }

    /// Starts QEMU with the saved `memory`. The disk must be in place. The processors stay stopped.
    pub async fn load_memory(&mut self, memory: &Path) -> Result<()> {
        remove_if_exists(&self.member.file(MIGRATION_SOCKET))?;
        let mut file = std::fs::File::open(memory).map_err(failed_to("read", memory))?;
        let (mut monitor, _) = self.launch(&["-incoming", "defer"]).await?;
        let loading = async {
            monitor
                .call(
                    "migrate-incoming",
                    json!({"uri": format!("unix:{MIGRATION_SOCKET}")}),
                )
                .await?;
            let socket = SocketPath::new(self.cx, &self.member.directory, MIGRATION_SOCKET)?;
            let mut stream = to_blocking(socket.connect().await?)?;
            // QEMU stops reading before the description at the end, and ends if the data is wrong.
            let _ = blocking(move || std::io::copy(&mut file, &mut stream)).await;
            let waiting = async {
                while monitor.status().await? == "inmigrate" {
                    tokio::time::sleep(POLL).await;
                }
                Ok(())
            };
            let waited = tokio::time::timeout(PATIENCE, waiting).await;
            waited.unwrap_or_else(|_| Err(Error::timeout("QEMU", PATIENCE)))
        };
        let Err(error) = loading.await else {
            return Ok(());
        };
        let error = self.explain_exit(error).await;
        self.cut_power().await?;
        Err(error.while_doing("load the saved memory"))
    }
}

/// Links the boot files that `from` has into `to`.
pub async fn link_boot_files(from: &Path, to: &Path) -> Result<()> {
    for name in BOOT_FILES.into_iter().filter(|it| from.join(it).exists()) {
        link(&from.join(name), &to.join(name)).await?;
    }
    Ok(())
}

fn to_blocking(stream: UnixStream) -> Result<std::os::unix::net::UnixStream> {
    let stream = stream.into_std()?;
    stream.set_nonblocking(false)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.set_write_timeout(Some(PATIENCE))?;
    Ok(stream)
}
