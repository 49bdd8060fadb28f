//! Connections between processes of this user: Unix sockets.

use std::io;
use std::path::{Path, PathBuf};

use tokio::net::UnixListener;
pub use tokio::net::{UnixStream as Client, UnixStream as Accepted};

/// Accepts connections until it is dropped.
pub struct Listener {
    listener: UnixListener,
    address: PathBuf,
}

impl Listener {
    /// Listens at `path`, which must be short and in a private directory.
    pub fn bind(path: &Path) -> io::Result<Self> {
        let address = std::path::absolute(path)?;
        let listener = UnixListener::bind(&address)?;
        Ok(Self { listener, address })
    }

    /// The address for [`connect`].
    pub fn address(&self) -> &Path {
        &self.address
    }

    /// Waits for a client. No client is lost if the future is dropped.
    pub async fn accept(&mut self) -> io::Result<Accepted> {
        Ok(self.listener.accept().await?.0)
    }
}

/// Connects to a [`Listener`].
pub async fn connect(address: &Path) -> io::Result<Client> {
    Client::connect(address).await
}
