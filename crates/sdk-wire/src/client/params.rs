//! Params of requests, as all kinds make them.

use banquet_sdk::{Context, Peers, State};

use crate::message::{Plain, WithConnection, WithPeers, WithState};

/// Name of the connection that a call comes with.
pub(super) const GIVEN: &str = "machine";

pub(super) fn plain(cx: &Context) -> Plain {
    Plain {
        context: Box::new(cx.into()),
    }
}

pub(super) fn with_state(cx: &Context, state: &State) -> WithState {
    WithState {
        context: Box::new(cx.into()),
        state: state.values().clone(),
    }
}

pub(super) fn with_peers(cx: &Context, peers: &Peers, state: &State) -> WithPeers {
    WithPeers {
        context: Box::new(cx.into()),
        peers: peers.0.clone(),
        state: state.values().clone(),
    }
}

pub(super) fn with_connection(cx: &Context, state: Option<&State>) -> WithConnection {
    WithConnection {
        context: Box::new(cx.into()),
        state: state.map(|it| it.values().clone()).unwrap_or_default(),
        connection: GIVEN.into(),
    }
}
