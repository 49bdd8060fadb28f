//! `concurrent`.

use crate::config::{Map, Node};
use crate::step::*;

#[derive(Clone, Serialize)]
pub(crate) struct Concurrent;

impl DeclareBlock for Concurrent {
    const FORM: Form = Form {
        meaning: "Runs all steps at the same time. The block ends when all have ended, and fails \
                  if one fails.",
        example: "- name: both\n  timeout: 10m\n  concurrent:\n  - converge web1\n  - converge web2",
        block_keys: keys! {
            /// A block: these steps at the same time.
            concurrent: Either(&[List(&STEP), STEP]);
        },
        is_parallel: true,
        has_equal_branches: true,
        ..Form::new("concurrent: [STEP, …]")
    };

    fn read(reader: &mut Reader<'_>, map: &Map, node: &Node) -> Option<Parsed> {
        if map.contains_key("steps") || map.contains_key("during") {
            return reader.report(
                "`concurrent` beside `steps` or `during`".into(),
                map.get("concurrent")?.key,
                if map["concurrent"].node.as_list().is_some() {
                    "put the `concurrent` block among the `steps`"
                } else {
                    "`concurrent` takes the steps themselves: `- concurrent: [STEP, STEP]`"
                },
            );
        }
        let steps = reader.steps_at("concurrent", map, node)?;
        let content = Content::of_block(Self, steps);
        reader.whole(map, node, &["concurrent"], content)
    }
}

impl DescribeBlock for Concurrent {
    fn describe_order(&self) -> String {
        "concurrent".into()
    }
}

#[async_trait]
impl ExecuteBlock for Concurrent {
    async fn run(&self, cx: BlockContext<'_>) -> Result<(), Failure> {
        let steps = cx.steps.iter().zip(cx.scopes);
        let steps: Vec<_> = steps
            .map(|(node, scope)| async move { cx.run.node(node, scope).await })
            .collect();
        concurrent(cx.run, steps).await
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn cannot_stand_beside_steps() {
        assert_refused(
            "{concurrent: [sleep 1s], steps: [sleep 1s]}",
            "`concurrent` beside `steps`",
        );
    }
}
