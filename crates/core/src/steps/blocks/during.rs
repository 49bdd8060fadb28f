//! `during`: steps in the background of others. The main steps begin when the faults beside them are
//! in force, and are cancelled if the background fails.

use std::sync::Arc;

use banquet_system::tasks::join_all;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::concurrent::Concurrent;
use super::sequence::Sequence;
use crate::config::{Map, Node};
use crate::plan::title::title;
use crate::step::*;

#[derive(Serialize)]
pub(crate) struct During {
    pub background_count: usize,
}

impl DeclareBlock for During {
    const FORM: Form = Form {
        meaning: "Runs a step, or a list of steps, while the other steps run, and ends with \
                  them. The block fails if either side fails.",
        declared_keys: Sequence::FORM.block_keys,
        block_keys: keys! {
            /// A block: steps that run while `steps` run, and end with them.
            during: Either(&[List(&STEP), STEP]);
        },
        example: "- during:\n    heartbeat: {http: \"http://web1:8080/\", every: 50ms, max_outage: 10s}\n  steps:\n  - sleep 1s\n  - {step: kill web1, for: 1s}",
        is_parallel: true,
        ..Form::new("during: STEP beside steps: [STEP, …]")
    };

    fn read(reader: &mut Reader<'_>, map: &Map, node: &Node) -> Option<Parsed> {
        let entry = map.get("during")?;
        if !map.contains_key("steps") {
            return reader.report(
                "`during` without `steps`".into(),
                entry.key,
                if entry.node.get("steps").is_some() {
                    "indent `steps:` less, so that it stands beside `during:`"
                } else {
                    "write what happens meanwhile below `steps:`"
                },
            );
        }
        let steps = reader.steps_at("steps", map, node)?;
        let was_beside = std::mem::replace(&mut reader.beside, true);
        let beside = reader.steps_at("during", map, node);
        reader.beside = was_beside;
        let mut children = beside?;
        let count = children.len();
        children.extend(steps);
        let content = Content::new(children, move |content, cast| {
            let mut children = Parsed::resolve_all(&content.children[..count], cast);
            let background_count = children.len();
            children.extend(Parsed::resolve_all(&content.children[count..], cast));
            Block::new(Self { background_count }, children)
        });
        reader.whole(map, node, &["during", "steps"], content)
    }
}

impl DescribeBlock for During {
    fn background_count(&self) -> Option<usize> {
        Some(self.background_count)
    }

    fn describe_order(&self) -> String {
        match self.background_count {
            1 => "during: the first step goes on while the others run".into(),
            count => format!("during: the first {count} steps go on while the others run"),
        }
    }
}

#[async_trait]
impl ExecuteBlock for During {
    fn keep_children(&self, kept: &[Option<StepNode>]) -> Option<Remainder> {
        let (beside, steps) = kept.split_at(self.background_count);
        let background_count = beside.iter().flatten().count();
        Some(if background_count == 0 {
            (&Sequence::FORM, Arc::new(Sequence))
        } else if steps.iter().all(Option::is_none) {
            // Nothing ends the background any more, so it runs to its own end.
            (&Concurrent::FORM, Arc::new(Concurrent))
        } else {
            (&Self::FORM, Arc::new(Self { background_count }))
        })
    }

    async fn run(&self, cx: BlockContext<'_>) -> Result<(), Failure> {
        let BlockContext { run, scope, .. } = cx;
        let (beside, steps) = cx.steps.split_at(self.background_count);
        let (aside, scopes) = cx.scopes.split_at(beside.len());
        let (enough, started) = (Enough::default(), Instant::now());
        let mut main = scope.clone();
        main.cancel = scope.cancel.child_token();
        let stop: &CancellationToken = &main.cancel;
        let scopes: Vec<Scope> = scopes
            .iter()
            .map(|scope| Scope {
                cancel: stop.clone(),
                ..scope.clone()
            })
            .collect();
        let sides: Vec<Side<'_>> = beside.iter().map(Side::new).collect();
        let side_scopes = aside;
        let aside = sides.iter().zip(aside).map(|(side, scope)| {
            let inner = Scope {
                enough: Some(enough.clone()),
                in_force: Some(side.in_force.clone()),
                ..scope.clone()
            };
            async move {
                let ended = run.node(side.node, &inner).await;
                side.in_force.cancel();
                if matches!(ended, Outcome::Failed(_)) {
                    stop.cancel();
                }
                ended
            }
        });
        let aside: Vec<_> = aside.collect();
        let steps = async {
            for side in sides.iter().filter(|side| is_awaited(side.node)) {
                side.in_force.cancelled().await;
                // This block may run beside steps itself.
                if side.node.has(&sets_fault) {
                    scope.fault_is_set();
                }
            }
            let inner = BlockContext {
                run,
                steps,
                scopes: &scopes,
                scope: &main,
            };
            let ended = Sequence.run(inner).await;
            let mut ended = ended.and_then(|()| {
                let in_time = sides.iter().try_for_each(Side::was_in_time);
                in_time.map_err(|it| run.blame_stall(scope, started.elapsed(), it))
            });
            // Heartbeats and workloads must see the recovery, so the faults end before they do.
            if ended.is_ok()
                && beside
                    .iter()
                    .any(|node| node.has(&|step| step.form().watches))
            {
                ended = run.end_faults(side_scopes, scope).await;
            }
            if let Err(failure) = &ended {
                scope.hold_at(failure);
                enough.failed.cancel();
            }
            enough.over.cancel();
            ended
        };
        let (aside, steps) = tokio::join!(join_all(aside), steps);
        let undone = run.end_faults(side_scopes, scope).await;
        match (first_failure(aside), steps) {
            // The steps were ended because the other side had failed.
            (Err(failure), Err(ended)) if ended.cause == Cause::Interrupted => Err(failure),
            (Err(aside), Err(steps)) => Err(steps.or_worse(aside)),
            (aside, steps) => steps.and(aside).and(undone),
        }
    }
}

/// A step or block in `during`.
struct Side<'a> {
    node: &'a StepNode,
    /// Cancelled when its first fault is set, or when it has ended.
    in_force: CancellationToken,
}

impl<'a> Side<'a> {
    fn new(node: &'a StepNode) -> Self {
        Self {
            node,
            in_force: CancellationToken::new(),
        }
    }

    /// Fails where it has faults and has set none so far.
    fn was_in_time(&self) -> Result<(), Failure> {
        if self.in_force.is_cancelled() || !self.node.has(&sets_fault) {
            return Ok(());
        }
        let message = format!("the steps ended before `{}` set a fault", title(self.node));
        Err(Failure::new(Cause::Verify, message)
            .hint("Let the steps take longer, or put the fault first: the steps then wait for it."))
    }
}

fn sets_fault(step: &Step) -> bool {
    step.form().sets_faults
}

/// Whether it begins with a step that signals its start.
fn is_awaited(node: &StepNode) -> bool {
    match node {
        StepNode::Step(step) => step.form().signals_start,
        StepNode::Block(block) if block.form.starts_all_at_once() => {
            block.children.iter().any(is_awaited)
        }
        StepNode::Block(block) => block.children.first().is_some_and(is_awaited),
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn needs_main_steps() {
        assert_refused("{during: sleep 1s}", "`during` without `steps`");
    }

    #[test]
    fn background_may_be_a_list() {
        assert_planned(
            "{during: [pause a, pause b], steps: [sleep 1s]}",
            "the first 2 steps go on while the others run",
        );
    }
}
