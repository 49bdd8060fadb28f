//! Starts a block, and runs steps at the same time.

use futures::StreamExt;
use futures::stream::FuturesOrdered;

use super::node::RunNode;
use super::scope::Scope;
use crate::event::{Failure, Outcome};
use crate::matrix::Block;
use crate::run::api::traits::BlockContext;

/// The steps of a block, each under the number that it has in the block as it is written.
pub(crate) async fn run_block(
    run: &dyn RunNode,
    block: &Block,
    scope: &Scope,
) -> Result<(), Failure> {
    let children = block.children.iter().enumerate();
    let scopes: Vec<Scope> = children
        .map(|(index, _)| scope.at(block.number(index)))
        .collect();
    let cx = BlockContext {
        run,
        steps: &block.children,
        scopes: &scopes,
        scope,
    };
    block.behavior.run(cx).await
}

/// No step waits for another one. But it begins only when its events have room: thousands of steps
/// that wait for a slow reader would need memory, and gain nothing.
pub(crate) async fn concurrent(
    run: &dyn RunNode,
    steps: Vec<impl Future<Output = Outcome>>,
) -> Result<(), Failure> {
    let (mut running, mut ended) = (FuturesOrdered::new(), Vec::new());
    for step in steps {
        running.push_back(step);
        let mut room = run.room();
        loop {
            tokio::select! {
                biased;
                Some(outcome) = running.next() => ended.push(outcome),
                () = &mut room => break,
            }
        }
    }
    ended.extend(running.collect::<Vec<_>>().await);
    first_failure(ended)
}

pub(crate) fn first_failure(ended: Vec<Outcome>) -> Result<(), Failure> {
    let failed = ended.into_iter().filter_map(|outcome| match outcome {
        Outcome::Failed(failure) => Some(failure),
        _ => None,
    });
    failed.reduce(Failure::or_worse).map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use futures::FutureExt;

    use futures::future::BoxFuture;
    use tokio_util::sync::CancellationToken;

    use super::*;
    use crate::event::Cause;
    use crate::matrix::StepNode;
    use crate::matrix::{Matrix, NoPlugins};
    use crate::plan::title::title;

    /// Runs steps that do nothing but end: one of them with a failure, one only when it is cancelled,
    /// and those beside others when these have ended.
    #[derive(Default)]
    struct Fake {
        fails: &'static str,
        endless: &'static str,
        /// Whether the reader of events has room only while no step runs.
        is_read_slowly: bool,
        /// What began, and how many steps ran at once at most.
        began: Mutex<Vec<String>>,
        running: Mutex<(usize, usize)>,
    }

    impl RunNode for Fake {
        fn end_faults<'a>(
            &'a self,
            _: &'a [Scope],
            _: &'a Scope,
        ) -> BoxFuture<'a, Result<(), Failure>> {
            Box::pin(async { Ok(()) })
        }

        fn blame_stall(&self, _: &Scope, _: std::time::Duration, failure: Failure) -> Failure {
            failure
        }

        fn room(&self) -> BoxFuture<'_, ()> {
            Box::pin(async {
                while self.is_read_slowly && self.running.lock().unwrap().0 > 0 {
                    tokio::task::yield_now().await;
                }
            })
        }

        fn note<'a>(&'a self, _: &'a Scope, _: String) -> BoxFuture<'a, ()> {
            Box::pin(async {})
        }

        fn in_service<'a>(
            &'a self,
            _: &'a [String],
            _: usize,
            _: &'a Scope,
        ) -> BoxFuture<'a, Result<(), Failure>> {
            Box::pin(async { Ok(()) })
        }

        fn node<'a>(&'a self, node: &'a StepNode, scope: &'a Scope) -> BoxFuture<'a, Outcome> {
            async move {
                let title = title(node);
                self.began.lock().unwrap().push(title.clone());
                {
                    let (now, most) = &mut *self.running.lock().unwrap();
                    *now += 1;
                    *most = (*most).max(*now);
                }
                tokio::task::yield_now().await;
                let outcome = if title == self.fails {
                    Outcome::Failed(Failure::verdict(Cause::Verify, "no"))
                } else if title == self.endless {
                    scope.cancel.cancelled().await;
                    Outcome::Failed(Failure::interrupted())
                } else {
                    if let Some(enough) = &scope.enough {
                        enough.over.cancelled().await;
                    }
                    Outcome::Passed
                };
                self.running.lock().unwrap().0 -= 1;
                outcome
            }
            .boxed()
        }
    }

    /// Runs the block that is written as `text`; gives how it ended and what began.
    async fn run(text: &str, fake: Fake) -> (Result<(), String>, Vec<String>, usize) {
        let text = format!(
            "platforms: [{{name: host}}]\nsuites: [{{name: a}}, {{name: b}}, {{name: c}}]\n\
             multisuites: [{{name: all, steps: [{text}, converge a, converge b, converge c]}}]\n"
        );
        let config = crate::matrix::tests::load(&text).unwrap();
        let matrix = Matrix::build(&config, &NoPlugins).unwrap();
        let StepNode::Block(block) = &matrix.clusters[0].steps[0] else {
            panic!("{text} has no block");
        };
        let ended = run_block(&fake, block, &Scope::new(&CancellationToken::new())).await;
        let (_, most) = *fake.running.lock().unwrap();
        let ended = ended.map_err(|failure| failure.message);
        (ended, fake.began.into_inner().unwrap(), most)
    }

    fn failing(fails: &'static str) -> Fake {
        Fake {
            fails,
            ..Fake::default()
        }
    }

    #[tokio::test]
    async fn steps_at_once_all_run_though_one_fails() {
        let text = "{concurrent: [converge a, converge b, converge c]}";
        let (ended, began, at_once) = run(text, failing("converge a")).await;
        assert_eq!(ended, Err("no".into()));
        assert_eq!((began.len(), at_once), (3, 3));
    }

    #[tokio::test]
    async fn steps_do_not_pile_up_before_a_slow_reader() {
        let text = "{concurrent: [converge a, converge b, converge c]}";
        let fake = Fake {
            is_read_slowly: true,
            ..Fake::default()
        };
        let (ended, began, at_once) = run(text, fake).await;
        assert_eq!((ended, began.len(), at_once), (Ok(()), 3, 1));
    }

    #[tokio::test]
    async fn a_sequence_ends_with_its_first_failure() {
        let text = "{steps: [converge a, converge b, converge c]}";
        let (ended, began, at_once) = run(text, failing("converge b")).await;
        assert_eq!(ended, Err("no".into()));
        assert_eq!(
            (began, at_once),
            (vec!["converge a".into(), "converge b".into()], 1)
        );
    }

    #[tokio::test]
    async fn what_runs_beside_steps_ends_with_them() {
        let text = "{during: converge a, steps: [converge b, converge c]}";
        let (ended, began, _) = run(text, Fake::default()).await;
        assert_eq!((ended, began.len()), (Ok(()), 3));
    }

    #[tokio::test]
    async fn steps_are_cancelled_where_what_runs_beside_them_fails() {
        let text = "{during: converge a, steps: [converge b, converge c]}";
        let fake = Fake {
            endless: "converge b",
            ..failing("converge a")
        };
        let (ended, began, _) = run(text, fake).await;
        assert_eq!(ended, Err("no".into()), "and not that it was interrupted");
        assert_eq!(began, ["converge a", "converge b"]);
    }

    #[tokio::test]
    async fn rolling_begins_no_turn_after_one_has_failed() {
        // Each turn is a block with the name of its suite.
        let text = "{rolling: {step: 'converge *', max_unavailable: 1}}";
        let (ended, began, at_once) = run(text, failing("b")).await;
        let message = "b: no; not begun any more: c";
        assert_eq!(ended, Err(message.into()));
        assert_eq!((began.len(), at_once), (2, 1));
        let text = "{rolling: {step: 'converge *', max_unavailable: 2}}";
        let (ended, began, at_once) = run(text, Fake::default()).await;
        assert_eq!((ended, began.len(), at_once), (Ok(()), 3, 2));
    }
}
