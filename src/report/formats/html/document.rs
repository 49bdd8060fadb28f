//! The head of every report.

use maud::{Markup, PreEscaped, html};

use super::markup::Text;

pub(crate) const STYLE: &str = include_str!("page.css");

/// Nothing is loaded and nothing is sent, whatever a machine has printed.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; \
                      base-uri 'none'; form-action 'none'";

pub(super) fn head(title: &str, more_style: &'static str) -> Markup {
    html! {
        head {
            meta charset="utf-8";
            meta http-equiv="Content-Security-Policy" content=(POLICY);
            meta name="viewport" content="width=device-width, initial-scale=1";
            meta name="color-scheme" content="light dark";
            title { (Text(title)) }
            style { "\n" (PreEscaped(STYLE)) (PreEscaped(more_style)) }
        }
    }
}
