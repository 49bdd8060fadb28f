//! `snapshot`. The command of that name and `--reuse` save disks with the same service.

use std::collections::HashSet;

use crate::matrix::snapshot_name;
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Snapshot {
    pub name: String,
}

impl Declare for Snapshot {
    const FORM: Form = Form {
        meaning: "Saves the disks of all members at one moment. It replaces a snapshot of this name.",
        example: "- converge web1\n- snapshot installed",
        group: "create",
        is_read_only: true,
        never_reused: Some("it uses a snapshot"),
        limits_itself: true,
        stops_all_members: true,
        ..Form::new("snapshot NAME")
    };

    fn read(_: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        read_name(draft.operand).map(|name| Self { name })
    }
}

impl Describe for Snapshot {
    fn review(&self, _: &Step, _: &[usize], snapshots: &mut HashSet<String>) -> Option<WeakPass> {
        snapshots.insert(self.name.clone());
        None
    }
}

#[async_trait]
impl Execute for Snapshot {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        cx.cluster().save_snapshot(&self.name).await
    }
}

pub(super) fn read_name(text: &str) -> Result<String, Incomplete> {
    snapshot_name(text)
        .map_err(|help| incomplete(format!("`{text}` is no name of a snapshot"), help))
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn nothing_can_run_beside_it() {
        assert_refused(
            "{concurrent: [snapshot clean, sleep 1s]}",
            "nothing can run beside them",
        );
    }
}
