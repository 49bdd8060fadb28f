//! Relative links to the server's page.

use banquet_system::encoding::url_component;
use serde::Deserialize;

pub const SITES_LINK: &str = "?sites";

/// The query of a link.
#[derive(Deserialize)]
pub struct Location {
    pub sites: Option<String>,
    pub project: Option<String>,
    pub run: Option<String>,
    pub file: Option<String>,
    #[serde(default)]
    pub offset: u32,
}

pub fn project_link(project: &str) -> String {
    format!("?project={}", url_component(project))
}

pub fn run_link(project: &str, id: &str) -> String {
    format!("{}&run={}", project_link(project), url_component(id))
}

/// The link to a collected file, up to its name. It leads to the page, which has the token.
pub fn file_link(project: &str, id: &str) -> String {
    format!("./{}&file=", run_link(project, id))
}
