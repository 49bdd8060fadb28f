//! The HTTP server of the boot files.
//!
//! DHCP names `/SECRET/start`, the same for all hosts. Its script asks for `/SECRET/MAC`, which leads
//! the host to its own files below `/TOKEN`. Both secrets are random, and end with the boot.

use std::convert::Infallible;
use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, Result};
use banquet_system::tasks;
use futures::TryStreamExt;
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::{Bytes, Frame};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Response, StatusCode, header};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_util::io::ReaderStream;
use tokio_util::task::AbortOnDropHandle;

use super::clients::{Client, Clients, Progress, new_token};

const PIECE: usize = 256 << 10;
const MOST_CONNECTIONS: usize = 400;

/// An installer reboots after the answer to `done`. The controller has this long to be set before.
const DONE_LIMIT: Duration = Duration::from_secs(20);

type Answer = Response<BoxBody<Bytes, io::Error>>;

struct Site {
    /// `http://ADDRESS:PORT`.
    origin: String,
    secret: String,
    clients: Arc<Clients>,
}

/// Returns the URL for DHCP, and the task that serves.
pub async fn start(
    address: Ipv4Addr,
    port: u16,
    clients: Arc<Clients>,
) -> Result<(String, AbortOnDropHandle<()>)> {
    let listener = TcpListener::bind((address, port)).await.map_err(|error| {
        Error::machine(format!("listen on {address}:{port}: {error}"))
            .hint("Choose another `boot.http_port`.")
    })?;
    let site = Arc::new(Site {
        origin: format!("http://{}", listener.local_addr()?),
        secret: new_token(),
        clients,
    });
    let url = format!("{}/{}/start", site.origin, site.secret);
    Ok((
        url,
        AbortOnDropHandle::new(tasks::spawn(serve(listener, site))),
    ))
}

async fn serve(listener: TcpListener, site: Arc<Site>) {
    let mut connections = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept(), if connections.len() < MOST_CONNECTIONS => accepted,
            Some(_) = connections.join_next() => continue,
        };
        let Ok((stream, _)) = accepted else {
            // Usually there is no free file descriptor, until a connection ends.
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let site = site.clone();
        let service = service_fn(move |request| {
            let site = site.clone();
            async move {
                let answer = site.answer(request.uri().path()).await;
                Ok::<_, Infallible>(
                    answer.unwrap_or_else(|| text(StatusCode::NOT_FOUND, String::new())),
                )
            }
        });
        let mut builder = http1::Builder::new();
        connections.spawn(
            builder
                .timer(TokioTimer::new())
                .serve_connection(TokioIo::new(stream), service),
        );
    }
}

impl Site {
    async fn answer(&self, path: &str) -> Option<Answer> {
        let (token, name) = path.strip_prefix('/')?.split_once('/')?;
        let origin = &self.origin;
        if token == self.secret {
            let next = match name {
                "start" => format!("{token}/${{netX/mac:hexhyp}}"),
                mac => {
                    let client = self
                        .clients
                        .find(|it| it.mac == mac.replace('-', ":") && it.boots_from_network())?;
                    format!("{}/boot/script", client.token)
                }
            };
            return Some(text(
                StatusCode::OK,
                format!("#!ipxe\nchain {origin}/{next}\n"),
            ));
        }
        let client = self.clients.find(|it| it.token == token)?;
        // cloud-init's `phone_home` and people add slashes.
        let (recipe, name) = (client.recipe.as_ref()?, name.trim_matches('/'));
        if name == "done" {
            client.advance(Progress::Installed);
            if recipe.is_installer {
                let _ = tokio::time::timeout(DONE_LIMIT, client.on_disk.cancelled()).await;
            }
            return Some(text(StatusCode::OK, "ok\n".into()));
        }
        match recipe.files.get(name) {
            Some(path) => file(client.clone(), name.into(), path).await.ok(),
            None => Some(text(
                StatusCode::OK,
                recipe.generate(name, &format!("{origin}/{token}"))?,
            )),
        }
    }
}

fn text(status: StatusCode, text: String) -> Answer {
    let mut answer = Response::new(Full::from(text).map_err(|never| match never {}).boxed());
    *answer.status_mut() = status;
    answer
}

async fn file(client: Arc<Client>, name: String, path: &Path) -> io::Result<Answer> {
    let file = tokio::fs::File::open(path).await?;
    let length = file.metadata().await?.len();
    let mut sent = 0;
    let frames = ReaderStream::with_capacity(file, PIECE).map_ok(move |piece| {
        sent += piece.len() as u64;
        if sent >= length {
            client.note_download(&name);
        }
        Frame::data(piece)
    });
    let mut answer = Response::new(BodyExt::boxed(StreamBody::new(frames)));
    answer
        .headers_mut()
        .insert(header::CONTENT_LENGTH, length.into());
    Ok(answer)
}
