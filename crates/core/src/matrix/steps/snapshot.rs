//! `snapshot` and `restore`.

use crate::matrix::action::form::{Effect, Form};
use crate::matrix::fields::{Incomplete, incomplete};
use crate::matrix::keeping::snapshot_name;

pub(super) const SNAPSHOT: Form = Form {
    meaning: "Saves the disks of all members at one moment. It replaces a snapshot of this name.",
    example: "- converge web1\n- snapshot installed",
    group: "create",
    is_read_only: true,
    never_reused: Some("it uses a snapshot"),
    ..Form::new("snapshot NAME")
};

pub(super) const RESTORE: Form = Form {
    meaning: "Brings all members back to a snapshot, runs their `start`, and waits for `ready`.",
    example: "- snapshot clean\n- verify web1\n- restore clean",
    effect: Effect::Removes,
    group: "create",
    never_reused: Some("it uses a snapshot"),
    ..Form::new("restore NAME")
};

pub(super) fn name(text: &str) -> Result<String, Incomplete> {
    snapshot_name(text)
        .map_err(|help| incomplete(format!("`{text}` is no name of a snapshot"), help))
}
