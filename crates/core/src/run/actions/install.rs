//! The calls of a driver that installs hosts of a pool.

use std::collections::BTreeMap;
use std::sync::Arc;

use banquet_sdk::{Error, ErrorKind, Result};

use crate::event::Failure;
use crate::matrix::Instance;
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;

/// Gets the hosts of all `instances` at once, so that none takes the only host that suits another.
pub(crate) async fn reserve(
    job: &Job<'_>,
    instances: &[Arc<Instance>],
    scope: &Scope,
) -> Result<(), Failure> {
    let mut by_driver: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for instance in instances {
        let member = job.members.member(instance)?;
        if job.driver_of(member)?.installer().is_some() {
            let members = by_driver.entry(&instance.driver.name).or_default();
            members.push(driver_context(job, member, scope).await?);
        }
    }
    for (name, mut members) in by_driver {
        if let Some(installer) = job.registry().driver(name)?.installer() {
            let reserved = installer.reserve(&mut members).await;
            reserved.map_err(|error| Failure::driver(error, &members[0].1))?;
        }
    }
    Ok(())
}

/// Replaces the expressions in a file for `instance`. Members that only have a host count too.
pub(crate) fn expand(job: &Job<'_>, instance: &Instance, text: &str) -> Result<String> {
    let expressions = job
        .expressions(Some(instance), false)
        .with_peers(job.members.peers());
    let expanded = expressions.setting(text, None);
    expanded.map_err(|it| Error::new(ErrorKind::Config, it.message).with_hints(it.hints))
}
