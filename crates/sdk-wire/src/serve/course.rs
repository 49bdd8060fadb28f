//! A request in the course of which the plugin works: its context, state and ways to the kitchen.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Discard, Error, Line, LoginCommand, Output, PluginInfo, Result, State,
    StateStore, Transport,
};
use serde::Serialize;
use serde_json::{Map, Value};
use tokio_util::sync::CancellationToken;

use crate::connection::Remote;
use crate::endpoint::{Endpoint, json};
use crate::message::{
    self, Capabilities, ConnectionId, ErrorObject, METHODS, Need, Nothing, Ours, PluginKind,
    PluginRequest, Request, StateParams,
};

/// A request under way.
pub(super) struct Course {
    pub endpoint: Arc<Endpoint>,
    pub id: u64,
    token: CancellationToken,
}

impl Course {
    pub fn new(endpoint: Arc<Endpoint>, id: u64, token: CancellationToken) -> Self {
        Self {
            endpoint,
            id,
            token,
        }
    }

    fn way(&self) -> Way {
        Way {
            endpoint: self.endpoint.clone(),
            call: self.id,
        }
    }

    /// What the plugin is given.
    pub fn cx(&self, context: message::Context) -> Context {
        let transport: Arc<dyn Transport> = Arc::new(self.way());
        context.into_context(Arc::new(self.way()), Some(transport), self.token.clone())
    }

    /// As [`Course::cx`], for a transport.
    pub fn cx_of_transport(&self, context: message::Context) -> Context {
        context.into_context(Arc::new(self.way()), None, self.token.clone())
    }

    /// The state, whose checkpoints the kitchen writes.
    pub fn state(&self, values: Map<String, Value>) -> State {
        State::new(values, Arc::new(self.way()))
    }

    /// The kitchen's connection of this name.
    pub fn connection(&self, id: String) -> impl Connection {
        self.way().remote(id, false)
    }

    /// Does `work` unless the kitchen no longer wants it.
    pub async fn until_cancelled<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        tokio::select! {
            biased;
            () = self.token.cancelled() => Err(Error::cancelled()),
            result = work => result,
        }
    }
}

/// An answer without a state.
pub(super) fn plain(result: Result<impl Serialize>) -> Answer {
    match result {
        Ok(result) => Ok(json(&result)),
        Err(error) => Err(error.into()),
    }
}

/// An answer with the state from now on.
pub(super) fn changed(result: Result<impl Serialize>, state: &State) -> Answer {
    let values = state.values().clone();
    match result {
        Ok(result) => {
            let mut result = json(&result);
            if let Value::Object(result) = &mut result {
                result.insert("state".into(), Value::Object(values));
            }
            Ok(result)
        }
        Err(error) => Err(ErrorObject::from(error).with_state(values)),
    }
}

/// As [`changed`], where there is nothing to say but the state.
pub(super) fn done(result: Result<()>, state: &State) -> Answer {
    changed(result.map(|()| Nothing {}), state)
}

/// The way back to the kitchen: for output, checkpoints and connections.
#[derive(Clone)]
struct Way {
    endpoint: Arc<Endpoint>,
    call: u64,
}

impl Way {
    fn remote(&self, id: String, own: bool) -> Remote {
        Remote {
            endpoint: self.endpoint.clone(),
            id,
            call: Some(self.call),
            heir: None,
            own,
            lost: Arc::new(AtomicBool::new(false)),
        }
    }
}

#[async_trait]
impl Output for Way {
    async fn line(&self, line: Line) {
        self.endpoint.output(self.call, line).await;
    }
}

impl StateStore for Way {
    fn save(&self, values: &Map<String, Value>) -> Result<()> {
        let request = PluginRequest::Checkpoint(Ours {
            call: self.call,
            params: StateParams {
                state: values.clone(),
            },
        });
        let Nothing {} = self.endpoint.ask(&request)?;
        Ok(())
    }
}

/// The instance's transport, which is the kitchen's.
#[async_trait]
impl Transport for Way {
    fn info(&self) -> PluginInfo {
        PluginInfo::of_schema("kitchen", "the kitchen's way to the instance", None)
    }

    async fn connect(&self, _cx: &Context, state: &State) -> Result<Box<dyn Connection>> {
        let request = PluginRequest::Open(Ours {
            call: self.call,
            params: StateParams {
                state: state.values().clone(),
            },
        });
        let call = self.endpoint.call(&request).await?;
        let ConnectionId { connection } = call.answer(&Discard).await?;
        Ok(Box::new(self.remote(connection, true)))
    }

    async fn login(&self, _cx: &Context, _state: &State) -> Result<LoginCommand> {
        Err(Error::unsupported("a plugin cannot log in"))
    }
}

/// The result of a request, as it is sent.
pub(super) type Answer = std::result::Result<Value, ErrorObject>;

/// The answer to what no plugin of this kind is asked.
pub(super) fn other(request: &Request) -> Answer {
    Err(ErrorObject::unknown(&format!(
        "method {} in this plugin",
        request.method()
    )))
}

/// What every served plugin can: all optional methods of its `kind`, many at once.
pub(super) fn capable(kind: PluginKind) -> Capabilities {
    let methods = METHODS
        .iter()
        .filter(|it| it.need == Need::Optional && it.name.starts_with(kind.key()));
    Capabilities {
        concurrent: true,
        methods: methods.map(|it| it.name.to_owned()).collect(),
        ..Capabilities::default()
    }
}
