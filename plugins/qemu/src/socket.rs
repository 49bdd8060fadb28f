//! Unix sockets in directories whose paths may be too long for a socket address.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_sdk::{Context, Result};
use banquet_system::scratch::Scratch;
use tokio::net::UnixStream;

/// macOS has the shortest limit.
const LONGEST_PATH: usize = 103;
const LINK: &str = "d";
const BUSY_PAUSE: Duration = Duration::from_millis(5);
const BUSY_ATTEMPTS: u32 = 400;

/// A path to a socket that `connect` and `bind` accept.
pub struct SocketPath {
    path: PathBuf,
    /// Holds a link to the directory, if its own path is too long.
    _scratch: Option<Scratch>,
}

impl SocketPath {
    pub fn new(cx: &Context, directory: &Path, name: &str) -> Result<Self> {
        let path = directory.join(name);
        if path.as_os_str().len() <= LONGEST_PATH {
            return Ok(Self {
                path,
                _scratch: None,
            });
        }
        let scratch = Scratch::for_sockets(&cx.kitchen_dir, LINK.len() + 1 + name.len())?;
        let link = scratch.path().join(LINK);
        std::os::unix::fs::symlink(directory, &link)?;
        Ok(Self {
            path: link.join(name),
            _scratch: Some(scratch),
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Connects, and waits briefly if the server's queue of connections is full.
    pub async fn connect(&self) -> io::Result<UnixStream> {
        for _ in 0..BUSY_ATTEMPTS {
            match UnixStream::connect(&self.path).await {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                result => return result,
            }
            tokio::time::sleep(BUSY_PAUSE).await;
        }
        Err(ErrorKind::TimedOut.into())
    }
}
