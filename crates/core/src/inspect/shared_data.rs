//! Finds the data that clusters would share with the user's own project.

use std::collections::HashSet;
use std::time::Duration;

use banquet_sdk::Context;
use banquet_sdk::project_copy::{ProjectCopy, SharedData};
use banquet_system::tasks::block_on_own_thread;

use crate::matrix::Kind;
use crate::plan::{Planner, plugin_context};

const ENGINE_LIMIT: Duration = Duration::from_secs(10);

/// With `finds_users` it asks the engines. A configuration can be valid without one.
pub(super) fn find_shared_data(planner: &Planner<'_>, finds_users: bool) -> Vec<SharedData> {
    let (mut found, mut platforms) = (Vec::new(), HashSet::new());
    for instance in planner
        .matrix
        .instances
        .iter()
        .filter(|it| it.is_compose_service() && platforms.insert(&it.platform))
    {
        let driver = planner.registry.builtin_driver(&instance.driver.name);
        if let Some(copy) = driver.and_then(|it| it.services()?.as_project_copy()) {
            let cx = plugin_context(planner.project, instance, Kind::Driver, "");
            found.extend(
                ask(copy, &cx, finds_users)
                    .or_else(|| ask(copy, &cx, false))
                    .unwrap_or_default(),
            );
        }
    }
    let mut messages = HashSet::new();
    found.retain(|it| messages.insert(it.message.clone()));
    found
}

fn ask(copy: &dyn ProjectCopy, cx: &Context, finds_users: bool) -> Option<Vec<SharedData>> {
    let ask = async || tokio::time::timeout(ENGINE_LIMIT, copy.shared_data(cx, finds_users)).await;
    block_on_own_thread(ask).ok()?.ok()?.ok()
}
