//! The router, with the routes of the API and those of the page.

mod events;
mod health;
mod openapi;
mod projects;
mod reports;
pub mod request;
mod routes;
mod runs;

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;

use super::error::ApiError;
use super::server::Server;
use super::{guard, page};
pub use reports::report_link;
use routes::{Route, documented_routes};
pub use runs::{Paging, submit};

/// These serve the page, and may change with it.
fn other_routes() -> Vec<Route> {
    vec![
        Route::get("/openapi.json", openapi::describe, "").without_token(),
        Route::get("/", page::shell, "").without_token(),
        Route::get("/page.js", page::script, "").without_token(),
        Route::get("/page.css", page::style, "").without_token(),
        Route::get("/view", page::view, ""),
        Route::get("/report", reports::linked_report, "").without_token(),
    ]
}

pub fn router(server: &Arc<Server>) -> Router {
    let mut router = Router::new();
    for route in documented_routes().into_iter().chain(other_routes()) {
        let authorize = from_fn_with_state((server.clone(), route.access), guard::authorize);
        router = router.route(&route.path, route.handler.route_layer(authorize));
    }
    router
        .fallback(async || ApiError::not_found("there is no such route; /openapi.json lists them"))
        .layer(from_fn_with_state(server.clone(), guard::protect))
        .with_state(server.clone())
}
