//! Passes the requests of local commands on to the engine, as far as the rules allow.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Error;
use banquet_system::os::socket::{Accepted, Listener};
use bytes::Bytes;
use futures::FutureExt;
use http_body_util::{BodyExt, Either, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::SendRequest;
use hyper::header::{CONTENT_LENGTH, CONTENT_TYPE, HOST, HeaderValue, TRANSFER_ENCODING};
use hyper::upgrade::OnUpgrade;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::cluster::GuardedCluster;
use super::ports::add_forwards;
use super::route::Route;
use super::rules::{Denial, Rules};
use crate::compose::on_demand;
use crate::engine::client::{Engine, lock};
use crate::engine::dial::{dial, find_server};

/// The limit in bytes for the description of a new container, volume or network.
const LARGEST_BODY: usize = 16 << 20;
const MOST_REFUSALS: usize = 5;
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

type Body = Either<Incoming, Full<Bytes>>;

/// One connection of a command, and its connection to the engine.
struct Relay {
    cluster: Arc<GuardedCluster>,
    upstream: Option<Upstream>,
    /// Drives the connections to the engine.
    drivers: JoinSet<()>,
    /// Both ends of a connection that has stopped being HTTP, as for `exec`, `attach` and BuildKit.
    upgrade: Option<(OnUpgrade, OnUpgrade)>,
}

struct Upstream {
    engine: Engine,
    sender: SendRequest<Body>,
    /// A proxy before a remote engine needs its own name in the header `Host`.
    server: Option<HeaderValue>,
}

pub async fn serve(mut listener: Listener, cluster: Arc<GuardedCluster>) {
    let mut clients = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok(client) => drop(clients.spawn(serve_client(client, cluster.clone()).boxed())),
                // The process is out of file descriptors.
                Err(_) => sleep(ACCEPT_PAUSE).await,
            },
            Some(_) = clients.join_next() => {}
        }
    }
}

/// The time limit is that of the command: a stream such as `logs --follow` has none of its own.
async fn serve_client(client: Accepted, cluster: Arc<GuardedCluster>) {
    let relay = Arc::new(Mutex::new(Relay {
        cluster,
        upstream: None,
        drivers: JoinSet::new(),
        upgrade: None,
    }));
    let service = hyper::service::service_fn(|request| {
        let relay = relay.clone();
        async move { Ok::<_, Infallible>(relay.lock().await.answer(request).await) }.boxed()
    });
    let mut server = hyper::server::conn::http1::Builder::new();
    server.title_case_headers(true).auto_date_header(false);
    let connection = server.serve_connection(TokioIo::new(client), service);
    // A client may leave at any time.
    let _ = connection.with_upgrades().await;
    if let Some((client, engine)) = relay.lock().await.upgrade.take() {
        let _ = join_streams(client, engine).await;
    }
}

/// The client may close its half and go on reading: that is how a command in a container gets the end of its input.
async fn join_streams(client: OnUpgrade, engine: OnUpgrade) -> io::Result<()> {
    let (client, engine) = tokio::try_join!(client, engine).map_err(io::Error::other)?;
    let (mut from_client, mut to_client) = tokio::io::split(TokioIo::new(client));
    let (mut from_engine, mut to_engine) = tokio::io::split(TokioIo::new(engine));
    let input = async {
        // After an error, the engine's last output may still be on its way.
        let _ = tokio::io::copy(&mut from_client, &mut to_engine).await;
        let _ = to_engine.shutdown().await;
        std::future::pending::<()>().await;
    };
    tokio::select! {
        copied = tokio::io::copy(&mut from_engine, &mut to_client) => copied.map(drop),
        () = input => Ok(()),
    }
}

impl Relay {
    async fn answer(&mut self, request: Request<Incoming>) -> Response<Body> {
        let denial = match self.pass_on(request).await {
            Ok(response) => return response,
            Err(denial) => denial,
        };
        let message = denial.to_string();
        let mut refusals = lock(&self.cluster.refusals);
        let status = match denial {
            Denial::Refused { .. } => StatusCode::FORBIDDEN,
            Denial::Failed(_) => StatusCode::BAD_GATEWAY,
        };
        if status == StatusCode::FORBIDDEN
            && refusals.len() < MOST_REFUSALS
            && !refusals.contains(&message)
        {
            refusals.push(message.clone());
        }
        respond(status, &json!({ "message": message }))
    }

    async fn pass_on(&mut self, mut request: Request<Incoming>) -> Result<Response<Body>, Denial> {
        let route = Route::parse(request.method(), request.uri().path());
        if route == Route::PruneBuildCache {
            // The cache does not say who has filled it.
            let nothing = json!({"CachesDeleted": [], "SpaceReclaimed": 0});
            return Ok(respond(StatusCode::OK, &nothing));
        }
        if request.uri().path() == on_demand::PATH {
            let demand =
                serde_json::from_value(read_json(request.into_body()).await?).map_err(explain)?;
            return Ok(match self.cluster.define_on_demand(&demand).boxed().await {
                Ok(model) => respond(StatusCode::OK, &model.to_json()),
                Err(error) => respond(StatusCode::BAD_REQUEST, &json!({"message": error.message})),
            });
        }
        let client_upgrade = hyper::upgrade::on(&mut request);
        let (mut head, body) = request.into_parts();
        let mut upstream = match self.take_upstream().await {
            Ok(upstream) => upstream,
            Err(error) => return deny_after(body, error.into()).await,
        };
        let rules = Rules::new(&self.cluster, &upstream.engine);
        let body = if route.has_body() {
            let mut content = read_json(body).await?;
            rules.review(&route, &mut head.uri, &mut content).await?;
            head.headers.remove(TRANSFER_ENCODING);
            head.headers.remove(CONTENT_LENGTH);
            Either::Right(Full::from(content.to_string()))
        } else {
            let review = rules.review(&route, &mut head.uri, &mut Value::Null).await;
            if let Err(denial) = review {
                return deny_after(body, denial).await;
            }
            Either::Left(body)
        };
        if let Some(server) = &upstream.server {
            head.headers.insert(HOST, server.clone());
        }
        let sending = upstream
            .sender
            .send_request(Request::from_parts(head, body));
        let mut response = sending.await.map_err(explain)?;
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            self.upgrade = Some((client_upgrade, hyper::upgrade::on(&mut response)));
        } else {
            self.upstream = Some(upstream);
        }
        let forwards = &self.cluster.forwards;
        if route != Route::Describe || response.status() != StatusCode::OK || forwards.is_empty() {
            return Ok(response.map(Either::Left));
        }
        let (mut head, body) = response.into_parts();
        let bytes = body.collect().await.map_err(explain)?.to_bytes();
        let mut answer = serde_json::from_slice(&bytes).map_err(explain)?;
        add_forwards(&mut answer, forwards);
        head.headers.remove(TRANSFER_ENCODING);
        head.headers.remove(CONTENT_LENGTH);
        Ok(Response::from_parts(
            head,
            Either::Right(Full::from(answer.to_string())),
        ))
    }

    /// The connection of the last request, or a new one if the engine has closed that.
    async fn take_upstream(&mut self) -> Result<Upstream, Error> {
        if let Some(mut upstream) = self.upstream.take()
            && upstream.sender.ready().await.is_ok()
        {
            return Ok(upstream);
        }
        let engine = self.cluster.connect().await?;
        let address = self.cluster.find_address(&engine);
        let limit = engine.asked.timeout();
        let stream = timeout(limit, dial(&address, &engine.endpoint)).await;
        let stream = stream.map_err(|_| Error::timeout("connecting to the engine", limit))??;
        let handshake = hyper::client::conn::http1::handshake(TokioIo::new(stream));
        let (sender, connection) = handshake.await.map_err(explain)?;
        while self.drivers.try_join_next().is_some() {}
        // Its errors reach the request or the body that they concern.
        self.drivers
            .spawn(connection.with_upgrades().map(drop).boxed());
        Ok(Upstream {
            engine,
            sender,
            server: find_server(&address).and_then(|server| server.parse().ok()),
        })
    }
}

/// If the connection closed while a client was still writing, it would report that instead of the reason.
async fn deny_after(mut body: Incoming, denial: Denial) -> Result<Response<Body>, Denial> {
    while let Some(Ok(_)) = body.frame().await {}
    Err(denial)
}

async fn read_json(body: Incoming) -> Result<Value, Error> {
    let collected = Limited::new(body, LARGEST_BODY).collect().await;
    let bytes = collected.map_err(explain)?.to_bytes();
    let object = serde_json::from_slice(&bytes).map_err(explain)?;
    Ok(Value::Object(object))
}

fn explain(error: impl std::fmt::Display) -> Error {
    Error::machine(error.to_string())
}

/// Answers as an engine does, so that every client shows the message of an error.
fn respond(status: StatusCode, content: &Value) -> Response<Body> {
    let mut response = Response::new(Either::Right(Full::from(content.to_string())));
    *response.status_mut() = status;
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(CONTENT_TYPE, json);
    response
}
