//! The routes of the API, and their handlers.

mod events;
mod files;
mod health;
mod openapi;
mod projects;
mod relay;
mod reports;
pub mod request;
mod routes;
mod runs;
mod timeline;

pub use health::live;
pub use relay::relay;
pub use reports::report_link;
pub use routes::Route;
pub use runs::Paging;

/// The routes of `/openapi.json`, that document itself, and the signed links to reports.
pub fn all_routes() -> Vec<Route> {
    let mut all = routes::documented_routes();
    all.extend([
        Route::get("/openapi.json", openapi::describe, "").without_token(),
        Route::get("/report", reports::linked_report, "").without_token(),
    ]);
    all
}
