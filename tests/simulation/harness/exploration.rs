//! Runs an exploration in paused time.

use std::cell::RefCell;

use banquet_core::config::Problems;
use banquet_core::event::Failure;
use banquet_core::explore::{Exploration, Options, Settings, Workspace, explore};
use banquet_core::record::Keep;
use banquet_core::state::unique_id;
use banquet_core::{Session, SessionOptions};
use banquet_sdk::names::RunId;
use banquet_system::cleanup;
use kitchen::report::exploration::text::describe_update;

use super::command::DEADLINE;

#[tokio::main(flavor = "current_thread", start_paused = true)]
pub async fn run(
    project: SessionOptions,
    since: Option<String>,
    change: impl FnOnce(&mut Options),
    progress: &RefCell<String>,
) -> Result<Exploration, Failure> {
    let (session, mut problems) = (Session::open(project.clone()).unwrap(), Problems::default());
    let mut settings = Settings::read(session.configuration(), &mut problems);
    settings.since = since;
    problems.finish(true).unwrap();
    let workspace = Workspace::open(
        project,
        Some(&session),
        Some(&session.matrix().clusters[0]),
        settings,
    )
    .unwrap();
    let mut options = Options {
        id: RunId::parse(unique_id()).unwrap(),
        records: (
            session.records(),
            Keep {
                runs: 9,
                age: DEADLINE,
                bytes: 1 << 30,
            },
        ),
        resume: false,
        part: None,
        gate: false,
        control: Default::default(),
        stop: Default::default(),
    };
    change(&mut options);
    let began = tokio::time::Instant::now();
    let show = |update| {
        let text = describe_update(&update, "kitchen");
        println!("{:4} {text}", began.elapsed().as_secs());
        progress.borrow_mut().push_str(&text);
    };
    let work = cleanup::complete(Box::pin(explore(&workspace, &options, &show)));
    tokio::time::timeout(DEADLINE, work).await.unwrap()
}
