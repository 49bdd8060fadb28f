//! The local socket of an engine at `ssh://`. It logs in for the first connection, and again after
//! the login was lost.

use std::io;
use std::path::Path;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_system::scratch::Scratch;
use futures::FutureExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::address::Address;
use super::session::{Channel, Loss, Method, Session};

/// ssh adds 17 characters to the name of its control socket while it creates it.
const LONGEST_SOCKET_NAME: usize = 24;
const LOGIN_LIMIT: Duration = Duration::from_secs(50);
/// A failure is repeated for this long, so that many requests do not cause many logins.
const RETRY_PAUSE: Duration = Duration::from_secs(2);
/// Time for a client to send its request and to read the refusal.
const REFUSAL_LIMIT: Duration = Duration::from_secs(5);

/// Dropping it ends the login and removes the socket.
#[derive(Debug)]
pub struct Tunnel {
    url: String,
    loss: Loss,
    server: AbortOnDropHandle<()>,
}

impl Tunnel {
    /// Creates the socket. Nothing is sent to the server yet.
    pub fn open(address: Address, kitchen_dir: &Path) -> Result<Self> {
        banquet_sdk_tools::tool::needs("ssh", "Install the client of OpenSSH.")?;
        let runtime = tokio::runtime::Handle::try_current();
        let runtime = runtime.map_err(|error| Error::machine(error.to_string()))?;
        let directory = Scratch::for_sockets(kitchen_dir, LONGEST_SOCKET_NAME)?;
        let socket = directory.path().join("engine");
        let listener = UnixListener::bind(&socket)?;
        let loss = Loss::default();
        let dialer = Dialer {
            address,
            loss: loss.clone(),
            state: Mutex::default(),
            directory,
        };
        Ok(Self {
            url: format!("unix://{}", socket.display()),
            loss,
            server: AbortOnDropHandle::new(
                runtime.spawn(serve(listener, Arc::new(dialer)).boxed()),
            ),
        })
    }

    /// The value for `DOCKER_HOST`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Whether its runtime has shut down.
    pub fn is_closed(&self) -> bool {
        self.server.is_finished()
    }

    /// The reason, if a login was lost since the last call.
    pub fn take_loss(&self) -> Option<String> {
        let loss = self.loss.lock();
        loss.unwrap_or_else(PoisonError::into_inner).take()
    }
}

async fn serve(listener: UnixListener, dialer: Arc<Dialer>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((client, _)) => drop(connections.spawn(connect(client, dialer.clone()).boxed())),
                // The process is out of file descriptors.
                Err(_) => tokio::time::sleep(RETRY_PAUSE).await,
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn connect(client: UnixStream, dialer: Arc<Dialer>) {
    match dialer.dial().await {
        Ok(channel) => relay(client, channel).await,
        Err(reason) => drop(timeout(REFUSAL_LIMIT, refuse(client, &reason)).await),
    }
}

/// Copies in both directions. The client may close its half and go on reading: that is how a
/// command in a container gets the end of its input.
async fn relay(mut client: UnixStream, mut channel: Channel) {
    let (mut from_client, mut to_client) = client.split();
    let mut writer = channel.writer;
    let upstream = async move {
        // After an error, the engine's response may still be on its way.
        let _ = tokio::io::copy(&mut from_client, &mut writer).await;
        drop(writer);
        std::future::pending::<()>().await;
    };
    tokio::select! {
        _ = tokio::io::copy(&mut channel.reader, &mut to_client) => {}
        () = upstream => {}
    }
}

/// Answers as an engine answers with an error, so that every client shows `reason`.
async fn refuse(mut client: UnixStream, reason: &str) -> io::Result<()> {
    let body = serde_json::json!({ "message": reason }).to_string();
    let response = format!(
        "HTTP/1.1 502 Bad Gateway\r\nContent-Type: application/json\r\n\
         Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    // Clients discard a response that comes before their request.
    client.read_u8().await?;
    client.write_all(response.as_bytes()).await?;
    tokio::io::copy(&mut client, &mut tokio::io::sink()).await?;
    Ok(())
}

struct Dialer {
    address: Address,
    loss: Loss,
    state: Mutex<DialerState>,
    directory: Scratch,
}

#[derive(Default)]
struct DialerState {
    /// The login, and the method once the engine has answered.
    login: Option<(Session, Option<Method>)>,
    last_failure: Option<(Instant, String)>,
}

impl Dialer {
    async fn dial(&self) -> Result<Channel, String> {
        let mut state = self.state.lock().await;
        if let Some((at, reason)) = &state.last_failure
            && at.elapsed() < RETRY_PAUSE
        {
            return Err(reason.clone());
        }
        let dialing = async {
            let opened = self.open_channel(&mut state).await;
            match &state.login {
                Some((session, _)) if opened.is_err() && session.is_ending().await => {
                    self.open_channel(&mut state).await
                }
                _ => opened,
            }
        };
        let reason = match timeout(LOGIN_LIMIT, dialing).await {
            Ok(Ok(channel)) => return Ok(channel),
            Ok(Err(error)) => error.to_string(),
            Err(_) => Error::timeout("the ssh login", LOGIN_LIMIT).message,
        };
        state.last_failure = Some((Instant::now(), reason.clone()));
        Err(reason)
    }

    async fn open_channel(&self, state: &mut DialerState) -> io::Result<Channel> {
        let login = match state.login.take() {
            Some(login) if !login.0.has_ended() => login,
            _ => {
                let (directory, loss) = (self.directory.path(), self.loss.clone());
                (Session::log_in(&self.address, directory, loss).await?, None)
            }
        };
        let (session, known_method) = state.login.insert(login);
        let method = match *known_method {
            Some(method) => method,
            None => *known_method.insert(session.choose_method().await?),
        };
        session.open(method).await
    }
}
