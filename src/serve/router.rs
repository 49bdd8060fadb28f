//! Joins the routes of the API and of the page, and puts the guard before them.

use std::sync::Arc;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::middleware::from_fn_with_state;

use super::api::{self, Route};
use super::error::ApiError;
use super::server::Server;
use super::{guard, page};

/// These are not a part of the API, and may change with the page.
fn page_routes() -> [Route; 4] {
    [
        Route::get("/", page::shell, "").without_token(),
        Route::get("/page.js", page::script, "").without_token(),
        Route::get("/page.css", page::style, "").without_token(),
        Route::get("/view", page::view, ""),
    ]
}

/// The routes of a replica that waits for the Lease. It is alive, but not ready.
pub fn standby() -> Router {
    let refuse = async || ApiError::unavailable("this replica is the standby");
    Router::new()
        .route("/healthz", axum::routing::get(api::live))
        .fallback(refuse)
}

pub fn build(server: &Arc<Server>) -> Router {
    let mut router = Router::new();
    for mut route in api::all_routes().into_iter().chain(page_routes()) {
        if route.is_relayed() {
            let media = Vec::from_iter(route.answers.iter().map(|it| it.1));
            route.handler = route
                .handler
                .route_layer(from_fn_with_state((server.clone(), media), api::relay));
        }
        let authorize = from_fn_with_state((server.clone(), route.access), guard::authorize);
        router = router.route(&route.path, route.handler.route_layer(authorize));
    }
    router
        .fallback(async || ApiError::not_found("there is no such route; /openapi.json lists them"))
        // The guard has the limits.
        .layer(DefaultBodyLimit::disable())
        .layer(from_fn_with_state(server.clone(), guard::protect))
        .with_state(server.clone())
}
