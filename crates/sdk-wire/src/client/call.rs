//! A call of a plugin: what it asks meanwhile is answered, and where it is dropped early, somebody
//! sees to its end.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};

use banquet_sdk::{
    Connection, Context, Error, Finding, Identity, MemoryStore, Result, State, wording,
};
use banquet_system::{cleanup, trace};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::params::GIVEN;
use super::plugin::{Dropped, Plugin, failed};
use super::process::Process;
use super::renamed;
use crate::endpoint::{Event, Events, Heir, json, locked, parsed};
use crate::limit::{GRACE, limit};
use crate::message::{
    ConnectionId, ErrorObject, FindingsResult, Nothing, PluginRequest, Request, StateParams,
};
use crate::{connection, line};

/// Requests of a plugin that may be under way in the course of one call.
const AT_ONCE: usize = 256;

/// What a call may use of the kitchen.
#[derive(Default)]
pub(super) struct Uses<'a> {
    /// Changed by checkpoints and by the answer.
    pub state: Option<&'a mut State>,
    /// The way to the instance that the call comes with.
    pub connection: Option<&'a dyn Connection>,
}

impl<'a> Uses<'a> {
    pub fn state(state: &'a mut State) -> Self {
        Self {
            state: Some(state),
            connection: None,
        }
    }

    pub fn connection(mut self, connection: &'a dyn Connection) -> Self {
        self.connection = Some(connection);
        self
    }
}

impl Plugin {
    /// Like [`Self::call`], but returns the default if the plugin does not have the method.
    pub(super) async fn call_optional<T: DeserializeOwned + Default>(
        self: &Arc<Self>,
        cx: &Context,
        request: Request,
        uses: Uses<'_>,
    ) -> Result<T> {
        if !self.has(request.kind()) {
            return Ok(T::default());
        }
        self.call(cx, request, uses).await
    }

    pub(super) async fn findings(
        self: &Arc<Self>,
        cx: &Context,
        request: Request,
    ) -> Result<Vec<Finding>> {
        let FindingsResult { findings } = self.call_optional(cx, request, Uses::default()).await?;
        Ok(findings)
    }

    /// Asks the plugin; ends with the context's deadline or cancellation.
    pub(super) async fn call<T: DeserializeOwned>(
        self: &Arc<Self>,
        cx: &Context,
        request: Request,
        uses: Uses<'_>,
    ) -> Result<T> {
        let what = format!("{} of {}", request.method(), self.program.title());
        let result = self.call_untyped(cx, request, uses, &what).await?;
        parsed(result).map_err(|error| error.while_doing(what))
    }

    async fn call_untyped(
        self: &Arc<Self>,
        cx: &Context,
        request: Request,
        mut uses: Uses<'_>,
        what: &str,
    ) -> Result<Value> {
        let method = request.method();
        tracing::debug!(method, plugin = self.program.name, "request");
        let _call = trace::Call::begin(|| format!("{method} of the plugin {}", self.program.name));
        cx.output.debug(|| format!("call {what}")).await;
        let exchange = self.converse(cx, &method, &request, &mut uses);
        let answer = cx.bounded(what, exchange).await;
        let result = answer.map_err(|error| failed(error, &method))?;
        renamed::check_result(&method, &result).map_err(|error| error.while_doing(what))?;
        Ok(result)
    }

    async fn converse(
        self: &Arc<Self>,
        cx: &Context,
        method: &str,
        request: &Request,
        uses: &mut Uses<'_>,
    ) -> Result<Value> {
        let instance = key(&cx.identity);
        self.dropped.none(&instance).await;
        let mut lease = self.lease().await?;
        let process = lease.process.clone();
        process.heed(cx);
        lease.begin();
        let heir = Arc::new(Inheritance {
            process: process.clone(),
            instance,
            dropped: self.dropped.clone(),
            method: method.to_owned(),
            alone: lease.owner.is_some(),
        });
        let typed = super::typed::with_typed_settings(self.hello.get(), request);
        let call = process.endpoint.call(&typed).await?;
        let mut call = call.with_heir(heir);
        let desk = Desk::new(cx, &process, uses.connection);
        let mut serving = FuturesUnordered::new();
        let answer = loop {
            tokio::select! {
                event = call.next() => match event {
                    Event::Output(line) => cx.output.line(line).await,
                    Event::Request(id, request) => match desk.take(id, *request) {
                        PluginRequest::Checkpoint(it) => {
                            let saved = checkpoint(&mut uses.state, it.params);
                            desk.answer(id, saved).await;
                        }
                        request if serving.len() < AT_ONCE => serving.push(desk.serve(id, request)),
                        _ => desk.answer(id, Err(Error::unsupported("so many requests at once"))).await,
                    },
                    Event::Answer(answer) => break answer,
                    Event::Ended(error) => return Err(error),
                },
                Some(()) = serving.next(), if !serving.is_empty() => {}
            }
        };
        lease.finish();
        match answer {
            Ok(mut result) => {
                adopt(&mut uses.state, result.get_mut("state").map(Value::take));
                Ok(result)
            }
            Err(mut error) => {
                let state = error.data.as_mut().and_then(|data| data.state.take());
                adopt(&mut uses.state, state.map(Value::Object));
                Err(error.into())
            }
        }
    }
}

/// Whose calls wait for each other.
fn key(identity: &Identity) -> String {
    format!("{}/{}", identity.project, identity.instance)
}

/// Takes the state of an answer.
fn adopt(state: &mut Option<&mut State>, answer: Option<Value>) {
    if let (Some(state), Some(Value::Object(values))) = (state, answer) {
        state.replace(values);
    }
}

fn checkpoint(state: &mut Option<&mut State>, answer: StateParams) -> Result<Value> {
    let Some(state) = state else {
        return Err(Error::unsupported("this call has no state"));
    };
    state.replace(answer.state);
    state.checkpoint()?;
    Ok(json(&Nothing {}))
}

/// Where the plugin's requests are answered.
struct Desk<'a> {
    cx: &'a Context,
    process: &'a Process,
    given: Option<&'a dyn Connection>,
    /// Requests that are not answered yet.
    open: Mutex<HashSet<u64>>,
    opened: Mutex<HashMap<String, Arc<dyn Connection>>>,
    streams: tokio::sync::Mutex<JoinSet<()>>,
}

/// A connection that a request names.
enum Way<'a> {
    Given(&'a dyn Connection),
    Opened(Arc<dyn Connection>),
}

impl Way<'_> {
    fn get(&self) -> &dyn Connection {
        match self {
            Self::Given(connection) => *connection,
            Self::Opened(connection) => &**connection,
        }
    }
}

impl<'a> Desk<'a> {
    fn new(cx: &'a Context, process: &'a Process, given: Option<&'a dyn Connection>) -> Self {
        Self {
            cx,
            process,
            given,
            open: Mutex::default(),
            opened: Mutex::default(),
            streams: tokio::sync::Mutex::default(),
        }
    }

    async fn answer(&self, id: u64, answer: Result<Value>) {
        locked(&self.open).remove(&id);
        locked(&self.process.serving).remove(&id);
        let answer = line::answer(id, answer.map_err(ErrorObject::from));
        self.process.endpoint.send(&answer).await;
    }

    fn take(&self, id: u64, request: PluginRequest) -> PluginRequest {
        locked(&self.open).insert(id);
        request
    }

    async fn serve(&self, id: u64, request: PluginRequest) {
        let token = locked(&self.process.serving).get(&id).cloned();
        let token = token.unwrap_or_default();
        let answer = tokio::select! {
            biased;
            () = token.cancelled() => Err(Error::cancelled()),
            answer = self.perform(id, request) => answer,
        };
        self.answer(id, answer).await;
    }

    async fn perform(&self, id: u64, request: PluginRequest) -> Result<Value> {
        match request {
            PluginRequest::Checkpoint(_) => Err(Error::unsupported("a checkpoint here")),
            PluginRequest::Open(it) => {
                let state = State::new(it.params.state, Arc::new(MemoryStore::default()));
                let connection = self.cx.connect(&state).await?;
                let mut opened = locked(&self.opened);
                let name = format!("opened {id}");
                opened.insert(name.clone(), connection.into());
                Ok(json(&ConnectionId { connection: name }))
            }
            PluginRequest::Close(it) => {
                locked(&self.opened).remove(&it.params.connection);
                Ok(json(&Nothing {}))
            }
            PluginRequest::Exec(it) => {
                let (endpoint, output) = (&self.process.endpoint, &*self.cx.output);
                let way = self.way(&it.params.connection)?;
                let done = connection::exec(endpoint, id, way.get(), it.params, output).await?;
                Ok(json(&done))
            }
            PluginRequest::Upload(it) => {
                let way = self.way(&it.params.connection)?;
                Ok(json(&connection::upload(way.get(), it.params).await?))
            }
            PluginRequest::Download(it) => {
                let way = self.way(&it.params.connection)?;
                Ok(json(&connection::download(way.get(), it.params).await?))
            }
            PluginRequest::Dial(it) => {
                let way = self.way(&it.params.connection)?;
                let mut streams = self.streams.lock().await;
                let place = connection::dial(way.get(), it.params.port, &mut streams).await?;
                Ok(json(&place))
            }
        }
    }

    fn way(&self, name: &str) -> Result<Way<'a>> {
        if name == GIVEN
            && let Some(given) = self.given
        {
            return Ok(Way::Given(given));
        }
        let opened = locked(&self.opened).get(name).cloned();
        opened
            .map(Way::Opened)
            .ok_or_else(|| Error::unsupported(format!("connection {name:?} is not open")))
    }
}

/// Where the call is dropped, nothing is done any more.
impl Drop for Desk<'_> {
    fn drop(&mut self) {
        for id in locked(&self.open).drain() {
            locked(&self.process.serving).remove(&id);
            let refused = line::answer(id, Err(ErrorObject::cancelled()));
            self.process.endpoint.push(&refused);
        }
    }
}

/// Sees to the end of a call that was dropped.
struct Inheritance {
    process: Arc<Process>,
    instance: String,
    dropped: Dropped,
    method: String,
    /// Nothing else runs in the process.
    alone: bool,
}

impl Heir for Inheritance {
    fn inherit(self: Arc<Self>, _id: u64, events: Events) {
        let still_there = self.dropped.add(self.instance.clone());
        if self.alone {
            self.process.kill("what it was doing was cancelled");
        }
        let (dropped, instance) = (self.dropped.clone(), self.instance.clone());
        let Ok(pipes) = crate::endpoint::pipes() else {
            return;
        };
        pipes.spawn(
            async move {
                self.wind_up(events).await;
                drop(still_there);
            }
            .boxed(),
        );
        cleanup::leave(async move { dropped.none(&instance).await });
    }
}

impl Inheritance {
    async fn wind_up(&self, mut events: Events) {
        let grace = limit(GRACE);
        let deadline = Instant::now() + grace;
        loop {
            let event = if self.process.is_alive() {
                tokio::time::timeout_at(deadline, events.recv()).await
            } else {
                Ok(events.recv().await)
            };
            match event {
                Ok(Some((Event::Output(_), _))) => {}
                Ok(Some((Event::Request(id, _), _))) => {
                    locked(&self.process.serving).remove(&id);
                    let refused = line::answer(id, Err(ErrorObject::cancelled()));
                    self.process.endpoint.push(&refused);
                }
                Ok(Some((Event::Answer(_) | Event::Ended(_), _)) | None) => return,
                Err(_) => self.process.kill(&format!(
                    "it did not end {} within {} after that was cancelled",
                    self.method,
                    wording::time(grace)
                )),
            }
        }
    }
}

/// The heir of calls of a connection.
pub(super) fn heir(process: &Arc<Process>, plugin: &Plugin) -> Arc<dyn Heir> {
    Arc::new(Inheritance {
        process: process.clone(),
        instance: "connections".into(),
        dropped: plugin.dropped.clone(),
        method: "what its connection was asked".into(),
        alone: false,
    })
}
