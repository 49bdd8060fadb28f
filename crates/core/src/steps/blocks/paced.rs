//! `paced`: steps with a pause after each.

use std::time::Duration;

use crate::config::{Map, Node};
use crate::step::*;

#[derive(Clone, Serialize)]
pub(crate) struct Paced {
    rest: Duration,
}

impl DeclareBlock for Paced {
    const FORM: Form = Form {
        meaning: "Runs the steps one after another, and pauses after each.",
        example: "- {paced: [converge web1, converge web2], rest: 5s}",
        block_keys: keys! {
            /// A block: these steps, with a pause after each.
            paced: List(&STEP);
            /// The length of the pause.
            rest: DURATION, default "1s";
        },
        is_sequential: true,
        ..Form::new("paced: [STEP, …]")
    };

    fn read(reader: &mut Reader<'_>, map: &Map, node: &Node) -> Option<Parsed> {
        let steps = reader.steps_at("paced", map, node)?;
        let mut fields = Fields::new(map, Self::FORM.block_keys, reader.sources, reader.problems);
        let rest = fields.duration("rest").unwrap_or(Duration::from_secs(1));
        let content = Content::of_block(Self { rest }, steps);
        reader.whole(map, node, &["paced", "rest"], content)
    }
}

impl DescribeBlock for Paced {
    fn describe_order(&self) -> String {
        format!("one after another, with pauses of {:?}", self.rest)
    }
}

#[async_trait]
impl ExecuteBlock for Paced {
    async fn run(&self, cx: BlockContext<'_>) -> Result<(), Failure> {
        for index in 0..cx.steps.len() {
            cx.run_step(index).await?;
            cx.scope.limit("the pause", sleep(self.rest)).await?;
        }
        Ok(())
    }
}
