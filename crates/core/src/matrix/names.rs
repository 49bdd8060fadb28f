//! Names of instances and clusters.

use crate::config::{Node, Span};

/// Name of an instance or cluster: `_`, `,` and `/` become `-`, dots vanish (instance.rb,
/// `name_for`).
pub fn joined(suite: &str, platform: &str) -> String {
    format!("{suite}-{platform}")
        .replace(['_', ',', '/'], "-")
        .replace('.', "")
}

/// Where the name of a suite, platform or multisuite is written.
pub(super) fn name_span(node: &Node) -> Span {
    node.get("name").map_or(node.span, |name| name.span)
}
