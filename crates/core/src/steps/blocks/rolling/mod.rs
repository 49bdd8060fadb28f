//! `rolling`: the same steps for one member after another. `parse` makes the turns, and `turns` runs them.

mod parse;
mod rules;
mod turns;

use std::sync::Arc;

pub(crate) use self::rules::Rolling;
use crate::config::{Map, Node};
use crate::step::*;

impl DeclareBlock for Rolling {
    const FORM: Form = Form {
        meaning: "Runs the step for one member after another, and waits for each member before \
                  the next. The block ends at the first failure. Every other key belongs to the \
                  step. Without further keys, `rolling: reboot web*` is enough.",
        example: "- rolling:\n    step: converge web*\n    max_unavailable: 1\n    wait: {port: 8080}",
        block_keys: keys! {
            /// A block: a step for several suites, a few members at a time.
            rolling: Either(&[Text, Named("Rolling", &OpenObject(parse::ROLLING_KEYS))]);
        },
        has_equal_branches: true,
        has_optional_steps: true,
        ..Form::new("rolling: {step: ACTION MEMBERS}")
    };

    fn read(reader: &mut Reader<'_>, map: &Map, node: &Node) -> Option<Parsed> {
        reader.rolling(map, node)
    }
}

impl DescribeBlock for Rolling {
    fn fallback_count(&self) -> usize {
        self.back_count
    }

    fn describe_order(&self) -> String {
        let window = self
            .rules
            .window
            .as_ref()
            .map(|it| format!(", within {it}"));
        format!(
            "rolling, {} at once{}",
            self.rules.max_unavailable,
            window.unwrap_or_default()
        )
    }
}

#[async_trait]
impl ExecuteBlock for Rolling {
    fn keep_children(&self, kept: &[Option<StepNode>]) -> Option<Remainder> {
        let back = &kept[kept.len() - self.back_count..];
        let rolling = Self {
            back_count: back.iter().flatten().count(),
            rules: self.rules.clone(),
        };
        Some((&Self::FORM, Arc::new(rolling)))
    }

    async fn run(&self, cx: BlockContext<'_>) -> Result<(), Failure> {
        let (turns, back) = cx.steps.split_at(cx.steps.len() - self.back_count);
        turns::rolling(cx.run, turns, back, &self.rules, cx.scopes).await
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn takes_the_short_forms_of_other_blocks() {
        for step in [
            "{rolling: reboot a b}",
            "{rolling: {over: [a, b], steps: 'reboot {{member.suite}}'}}",
        ] {
            assert_planned(step, "reboot b");
        }
    }

    #[test]
    fn one_member_must_be_free_for_a_turn() {
        assert_refused(
            "{rolling: {step: reboot a b, min_in_service: 2}}",
            "no turn could begin",
        );
    }
}
