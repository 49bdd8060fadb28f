//! Connections between processes of this user: named pipes. By default, only their creator and the
//! administrators can write to them, and clients on other computers are rejected.

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use tokio::net::windows::named_pipe::{ClientOptions, ServerOptions};
pub use tokio::net::windows::named_pipe::{NamedPipeClient as Client, NamedPipeServer as Accepted};
use windows_sys::Win32::Foundation::ERROR_PIPE_BUSY;

/// How long a client waits for its turn.
const BUSY_LIMIT: Duration = Duration::from_secs(60);

/// Accepts connections until it is dropped.
pub struct Listener {
    /// Each client needs an instance of the pipe.
    next: Accepted,
    address: PathBuf,
}

impl Listener {
    /// Listens at a new pipe, whose name is made from `path` and a random number.
    pub fn bind(path: &Path) -> io::Result<Self> {
        let number = RandomState::new().hash_one(path);
        let address = PathBuf::from(format!(r"\\.\pipe\kitchen-{number:016x}"));
        let next = ServerOptions::new()
            .first_pipe_instance(true)
            .create(&address)?;
        Ok(Self { next, address })
    }

    /// The address for [`connect`].
    pub fn address(&self) -> &Path {
        &self.address
    }

    /// Waits for a client. No client is lost if the future is dropped.
    pub async fn accept(&mut self) -> io::Result<Accepted> {
        let connected = self.next.connect().await;
        let fresh = ServerOptions::new().create(&self.address)?;
        let accepted = std::mem::replace(&mut self.next, fresh);
        connected.map(|()| accepted)
    }
}

/// Connects to a [`Listener`].
pub async fn connect(address: &Path) -> io::Result<Client> {
    let started = Instant::now();
    loop {
        match ClientOptions::new().open(address) {
            Err(error)
                if error.raw_os_error() == Some(ERROR_PIPE_BUSY.cast_signed())
                    && started.elapsed() < BUSY_LIMIT =>
            {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            opened => return opened,
        }
    }
}
