//! The transport's connections to the kit's sshd, and a relay that breaks them.

use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use banquet_sdk::{Connection, Result, State, Transport};
use banquet_ssh::Ssh;
use banquet_test_kit::Lines;
pub use banquet_test_kit::answer;
use banquet_test_kit::stand_ins::sshd;
pub use banquet_test_kit::stand_ins::sshd::{context, keygen, ssh_keygen, user};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

pub struct Sshd(sshd::Sshd);

impl Deref for Sshd {
    type Target = sshd::Sshd;

    fn deref(&self) -> &sshd::Sshd {
        &self.0
    }
}

impl Sshd {
    pub fn start() -> Self {
        Self(sshd::Sshd::start())
    }

    pub fn with(more: &str) -> Self {
        Self(sshd::Sshd::with(more))
    }

    pub async fn connect(&self, over: Value) -> Result<Box<dyn Connection>> {
        connect(
            &Ssh::default(),
            self.settings_with(over),
            self.directory.path(),
        )
        .await
    }

    /// Logs in, which must succeed, and returns what the transport printed.
    pub async fn notes_of_login(&self, over: Value) -> String {
        let notes = Arc::new(Lines::default());
        let mut cx = context(self.settings_with(over), self.directory.path());
        cx.output = notes.clone();
        let connection = Ssh::default().connect(&cx, &State::in_memory()).await;
        assert_eq!(answer(&*connection.unwrap(), "echo in").await, "in");
        let lines = notes.all().into_iter().map(|(_, text)| text);
        Vec::from_iter(lines).join("\n")
    }
}

pub async fn connect(ssh: &Ssh, values: Value, root: &Path) -> Result<Box<dyn Connection>> {
    ssh.connect(&context(values, root), &State::in_memory())
        .await
}

/// A TCP relay that can cut its connections.
pub struct Cut {
    pub port: u16,
    shared: Arc<Shared>,
    accepting: tokio::task::JoinHandle<()>,
}

#[derive(Default)]
struct Shared {
    /// Wakes every relay to its end.
    cut: tokio::sync::Notify,
    /// Wakes every relay to hold its connections open in silence.
    freeze: tokio::sync::Notify,
    accepted: AtomicUsize,
    /// So many connections are closed as they come.
    refused: AtomicUsize,
    /// Bytes to the server until the cut; 0: no limit.
    left: AtomicUsize,
}

impl Drop for Cut {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

impl Cut {
    pub async fn before(server: u16) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let shared = Arc::new(Shared::default());
        let accepting = tokio::spawn({
            let shared = shared.clone();
            async move {
                while let Ok((client, _)) = listener.accept().await {
                    let refuse = |left: usize| left.checked_sub(1);
                    if shared
                        .refused
                        .fetch_update(Relaxed, Relaxed, refuse)
                        .is_ok()
                    {
                        continue;
                    }
                    shared.accepted.fetch_add(1, Relaxed);
                    let server = tokio::net::TcpStream::connect(("127.0.0.1", server)).await;
                    tokio::spawn(relay(client, server.unwrap(), shared.clone()));
                }
            }
        });
        Self {
            port,
            shared,
            accepting,
        }
    }

    /// Cuts every connection.
    pub fn now(&self) {
        self.shared.cut.notify_waiters();
    }

    /// Lets nothing through any more, without closing the connection.
    pub fn freeze(&self) {
        self.shared.freeze.notify_waiters();
    }

    /// Cuts once so many bytes more went to the server.
    pub fn after(&self, bytes: usize) {
        self.shared.left.store(bytes, Relaxed);
    }

    /// Closes the next connections as they come.
    pub fn refuse(&self, connections: usize) {
        self.shared.refused.store(connections, Relaxed);
    }

    pub fn connections(&self) -> usize {
        self.shared.accepted.load(Relaxed)
    }
}

async fn relay(client: tokio::net::TcpStream, server: tokio::net::TcpStream, shared: Arc<Shared>) {
    let (mut from_client, mut to_client) = client.into_split();
    let (mut from_server, mut to_server) = server.into_split();
    let up = async {
        let mut buffer = vec![0; 16 * 1024];
        while let Ok(read @ 1..) = from_client.read(&mut buffer).await {
            if to_server.write_all(&buffer[..read]).await.is_err() {
                return;
            }
            let left = shared.left.load(Relaxed);
            if left > 0 {
                shared.left.store(left.saturating_sub(read), Relaxed);
                if left <= read {
                    return;
                }
            }
        }
    };
    tokio::select! {
        () = up => {}
        _ = tokio::io::copy(&mut from_server, &mut to_client) => {}
        () = shared.cut.notified() => {}
        () = shared.freeze.notified() => std::future::pending().await,
    }
}
