//! The key `accept_warnings` of steps, blocks and multisuites.

use super::fields::Fields;
use crate::matrix::model::weak_pass::{ACCEPT_KEY, WarningCode};

/// Reads `accept_warnings`, and reports unknown codes.
pub(in crate::matrix) fn read_accepted_codes(fields: &mut Fields<'_, '_>) -> Vec<WarningCode> {
    let Some((node, names)) = fields.take(ACCEPT_KEY).zip(fields.words(ACCEPT_KEY)) else {
        return Vec::new();
    };
    let known = || WarningCode::ALL.iter().map(|code| code.name());
    let read_code = |name: &String| {
        let code = WarningCode::from_name(name);
        if code.is_none() {
            fields.report_unknown_name(node, "warning code", name, known());
        }
        code
    };
    names.iter().filter_map(read_code).collect()
}
