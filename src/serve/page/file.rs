//! The view of a collected file or directory.

use banquet_system::encoding::url_component;
use maud::{Markup, html};

use super::labels::short;
use crate::report::formats::html::markup::Text;
use crate::serve::error::ApiError;
use crate::serve::links::{file_link, run_link};
use crate::serve::server::Server;

/// Browsers become slow with more bytes. A download has the rest.
const SHOWN: usize = 512 << 10;

/// `copy` has the text, and whether it lists a directory.
pub fn render(
    server: &Server,
    project: &str,
    id: &str,
    name: &str,
    copy: Result<(String, bool), ApiError>,
) -> Markup {
    html! {
        div #title data-title=(Text(name)) {
            h1.path { (Text(name)) }
            p.buttons {
                @if matches!(copy, Ok((_, false))) { button #download { "Download" } }
                a #back href=(run_link(project, id)) { "Back to run " (Text(&short(id))) }
            }
        }
        @match copy {
            Err(error) => pre #error .message { (Text(&error.error)) },
            Ok((names, true)) => ul #file {
                @for name in names.lines() {
                    li.file { a href={ (file_link(project, id)) (url_component(name)) } { (Text(name)) } }
                }
            },
            // The cut could split a secret, so this cannot wait for the mask of the answer.
            Ok((text, false)) => (content(&server.secrets.mask(&text))),
        }
    }
}

fn content(text: &str) -> Markup {
    let start = text.ceil_char_boundary(text.len().saturating_sub(SHOWN));
    html! {
        @if start > 0 { p #cut .remark { "This is the end of the file. Download it to see more." } }
        @if text.is_empty() { p #empty .none { "The file is empty." } }
        pre #file .output { (Text(&text[start..])) }
    }
}
