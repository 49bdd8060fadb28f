//! `steps`.

use crate::config::{Map, Node};
use crate::step::*;

#[derive(Clone, Serialize)]
pub(crate) struct Sequence;

impl DeclareBlock for Sequence {
    const FORM: Form = Form {
        meaning: "Runs the steps one after another. The block ends at the first failure.",
        example: "- repeat: 3\n  steps:\n  - reboot web1\n  - verify web1",
        block_keys: keys! {
            /// A block: these steps, one after another.
            steps: Either(&[List(&STEP), STEP]);
        },
        is_sequential: true,
        ..Form::new("steps: [STEP, …]")
    };

    fn read(reader: &mut Reader<'_>, map: &Map, node: &Node) -> Option<Parsed> {
        let steps = reader.steps_at("steps", map, node)?;
        let content = Content::of_block(Self, steps);
        // With `during` among the known keys, a misspelling of it gets a hint.
        reader.whole(map, node, &["during", "steps"], content)
    }
}

impl DescribeBlock for Sequence {
    fn describe_order(&self) -> String {
        "one after another".into()
    }
}

#[async_trait]
impl ExecuteBlock for Sequence {
    async fn run(&self, cx: BlockContext<'_>) -> Result<(), Failure> {
        for index in 0..cx.steps.len() {
            cx.run_step(index).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn empty_list_is_refused() {
        assert_refused("{steps: []}", "must be a list of steps, and is empty");
    }
}
