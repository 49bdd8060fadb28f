//! Removes what a client prints around its operations.

use banquet_history::History;
use banquet_sdk_tools::escapes;

/// Removes a byte order mark, and the colours of a line that may be an operation.
pub(super) fn remove_decoration(line: &mut String) {
    line.drain(..line.len() - line.trim_start_matches('\u{FEFF}').len());
    if line.contains('\x1b') {
        let without_colours = escapes::shown(line);
        if History::takes(&without_colours) || has_operation_type(&without_colours) {
            *line = without_colours;
        }
    }
}

/// Colours must not hide an operation behind other text.
fn has_operation_type(line: &str) -> bool {
    let mut words = line.split(|letter: char| !letter.is_alphanumeric());
    words.any(|word| word.eq_ignore_ascii_case("invoke") || word.eq_ignore_ascii_case("ok"))
}
