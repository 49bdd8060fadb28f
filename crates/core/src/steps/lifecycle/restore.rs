//! `restore`.

use std::collections::HashSet;

use super::snapshot::read_name;
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Restore {
    pub name: String,
}

impl Declare for Restore {
    const FORM: Form = Form {
        meaning: "Brings all members back to a snapshot, runs their `start`, and waits for `ready`.",
        example: "- snapshot clean\n- verify web1\n- restore clean",
        effect: Effect::Removes,
        group: "create",
        never_reused: Some("it uses a snapshot"),
        limits_itself: true,
        stops_all_members: true,
        resets_cluster: true,
        ..Form::new("restore NAME")
    };

    fn read(_: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        read_name(draft.operand).map(|name| Self { name })
    }
}

impl Describe for Restore {
    fn review(
        &self,
        _: &Step,
        path: &[usize],
        snapshots: &mut HashSet<String>,
    ) -> Option<WeakPass> {
        let name = &self.name;
        if snapshots.contains(name) {
            return None;
        }
        let message = format!(
            "no earlier step of this run saves the snapshot {name}, so it has the disks of another run"
        );
        let help = format!("Add the step `snapshot {name}` before it, or correct the name.");
        Some(WeakPass::new(
            WarningCode::StaleSnapshot,
            path,
            message,
            help,
        ))
    }
}

#[async_trait]
impl Execute for Restore {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        cx.cluster().restore_snapshot(&self.name).await
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn snapshot_of_another_run_is_a_weak_pass() {
        assert_planned("snapshot new, restore old", "saves the snapshot old");
    }
}
