//! Moves services to a release with their driver, and keeps the job's knowledge of them true.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use banquet_sdk::releases::{DeployOptions, Layout, Participant, Release, Releases};
use banquet_sdk::{Context, Power, State};

use super::members::store_release;
use super::updates::find_driver;
use crate::event::{Cause, Failure};
use crate::matrix::Action;
use crate::run::actions::action::action_of_fault;
use crate::run::actions::gossip::{gossip, late_gossip};
use crate::run::engine::context::driver_context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::events::sink::Printed;
use crate::run::fault::{lost, powered, rejoin_after_upgrade, relink_all, restarts};
use crate::run::members::member::Member;
use crate::run::members::service;
use crate::run::monitor::checkpoints;
use crate::run::services::health::mask_variables;
use crate::run::services::update::update_failure;
use crate::run::services::uptime::require_uptime;

pub(super) const ADDED: &str = "added";
pub(super) const REMOVED: &str = "removed";

pub(super) struct ServiceMove<'a> {
    pub job: &'a Job<'a>,
    pub scope: &'a Scope,
    pub driver: &'a dyn Releases,
    pub release: Release,
    /// The suites of all services that the release has.
    suites: Vec<String>,
    /// A service that exists. Its context and state serve the calls that concern all.
    anchor: &'a Member,
    /// The members that will run the release, each with its changes.
    wanted: Vec<(&'a Member, Vec<String>)>,
    removed: Vec<&'a Member>,
}

impl<'a> ServiceMove<'a> {
    /// Builds the images, and changes no member. Returns `None` if `named` is empty.
    pub async fn plan(
        job: &'a Job<'a>,
        named: &[&'a Member],
        release: &Release,
        takes_dependencies: bool,
        scope: &'a Scope,
    ) -> Result<Option<Self>, Failure> {
        let Some(first) = named.first() else {
            return Ok(None);
        };
        let mut living = job.members.living();
        let found = living.find_map(|member| Some((member, find_driver(job, member)?)));
        let Some((anchor, driver)) = found else {
            return first.must_live("upgrade").map(|()| None);
        };
        let (_, cx) = shared_context(job, anchor, scope).await?;
        let layout = driver.read_layout(&cx, release).await?;
        mask_variables(job, &layout.variables);
        let mut removed = named.to_vec();
        removed.retain(|member| {
            let mut definitions = layout.members.iter();
            member.is_known() && !definitions.any(|other| other.suite == member.instance.suite)
        });
        let mut plan = Self {
            job,
            scope,
            driver,
            release: release.clone(),
            suites: layout
                .members
                .iter()
                .map(|member| member.suite.clone())
                .collect(),
            anchor,
            wanted: Vec::new(),
            removed,
        };
        let members = plan.choose(named, &layout, takes_dependencies)?;
        plan.wanted = plan.compare(members).await?;
        Ok(Some(plan))
    }

    fn choose(
        &self,
        named: &[&Member],
        layout: &Layout,
        takes_dependencies: bool,
    ) -> Result<Vec<&'a Member>, Failure> {
        let is_named = |suite: &str| named.iter().any(|member| member.instance.suite == suite);
        let mut services = self.job.members.living();
        let means_all = services.all(|member| {
            is_named(&member.instance.suite) || find_driver(self.job, member).is_none()
        });
        let mut suites = BTreeSet::new();
        for definition in &layout.members {
            let is_unknown = self.job.members.of_suite(&definition.suite).is_none();
            if is_named(&definition.suite) || (means_all && is_unknown) {
                suites.insert(&definition.suite);
                suites.extend(
                    definition
                        .dependencies
                        .iter()
                        .filter(|_| takes_dependencies),
                );
            }
        }
        let find = |suite: &String| {
            self.job.members.of_suite(suite).ok_or_else(|| {
                let name = self.release.name();
                let message = format!("{name} has the service {suite}, which this cluster lacks");
                Failure::new(Cause::Config, message).hint(
                    "Name that release in the kitchen file, as `release` or in a step `upgrade`.",
                )
            })
        };
        suites.into_iter().map(find).collect()
    }

    async fn compare(
        &self,
        members: Vec<&'a Member>,
    ) -> Result<Vec<(&'a Member, Vec<String>)>, Failure> {
        let (state, cx) = shared_context(self.job, self.anchor, self.scope).await?;
        let suites = list_suites(members.iter().copied());
        let comparing = self.driver.compare(&cx, &state, &self.release, &suites);
        let mut changes: BTreeMap<String, Vec<String>> = comparing
            .await
            .map_err(|error| Failure::of(Cause::Converge, error))?;
        let describe = |member: &'a Member| {
            let own = changes
                .remove(&member.instance.suite)
                .filter(|_| member.lives());
            (member, own.unwrap_or_else(|| vec![ADDED.into()]))
        };
        Ok(members.into_iter().map(describe).collect())
    }

    /// All members that take part.
    pub fn list_changes(&self) -> Vec<(&'a Member, Vec<String>)> {
        let removed = self
            .removed
            .iter()
            .map(|member| (*member, vec![REMOVED.into()]));
        self.wanted.iter().cloned().chain(removed).collect()
    }

    pub fn list_wanted(&self) -> Vec<&'a Member> {
        self.wanted.iter().map(|(member, _)| *member).collect()
    }

    pub fn list_changed(&self) -> Vec<&'a Member> {
        let changed = self
            .wanted
            .iter()
            .filter(|(_, changes)| !changes.is_empty());
        changed.map(|(member, _)| *member).collect()
    }

    /// Stores the new definitions and code, so that the next start of each member has them.
    async fn stage(&self) -> Result<(), Failure> {
        let suites = list_suites(self.list_changed());
        if suites.is_empty() {
            return Ok(());
        }
        let (mut state, cx) = shared_context(self.job, self.anchor, self.scope).await?;
        self.driver
            .stage(&cx, &mut state, &self.release, &suites)
            .await?;
        Ok(state.checkpoint()?)
    }

    /// The services that do not take part, and that a command can change all the same. Each has its changes.
    pub async fn compare_others(&self) -> Result<Vec<(&'a Member, Vec<String>)>, Failure> {
        let named = self.list_changes();
        let is_other = |member: &&Member| {
            find_driver(self.job, member).is_some()
                && !named.iter().any(|(other, _)| std::ptr::eq(*other, *member))
        };
        let others = self.job.members.iter().filter(is_other);
        let (kept, mut removed): (Vec<&Member>, Vec<&Member>) =
            others.partition(|member| self.suites.contains(&member.instance.suite));
        removed.retain(|member| member.lives());
        let mut all = self.compare(kept).await?;
        all.extend(
            removed
                .into_iter()
                .map(|member| (member, vec![REMOVED.into()])),
        );
        Ok(all)
    }

    pub async fn perform(&self, options: DeployOptions) -> Result<(), Failure> {
        let Self { job, scope, .. } = *self;
        let wanted = self.list_wanted();
        let mut added = wanted.clone();
        added.retain(|member| !member.lives());
        let _changing = checkpoints::intervene(job, wanted.iter().chain(&self.removed).copied());
        // They must release their ports and volumes. Destroying the last service would remove the data too.
        for member in self.removed.iter().filter(|member| member.lives()) {
            job.services.set_updating(&member.instance.suite, true);
            powered(job, member, Power::Stop, scope).await?;
        }
        for member in &added {
            store_release(member, &self.release.words)?;
            gossip(job, std::slice::from_ref(&member.instance), scope).await?;
        }
        self.stage().await?;
        let touched = self.deploy(options).await?;
        self.exchange_members(&added, &self.removed).await?;
        rejoin_after_upgrade(job, &touched, scope).await?;
        let started = touched.iter().map(|(member, _)| *member).chain(added);
        let started: Vec<&Member> = started.collect();
        job.for_each(started, |member| self.await_service(member, options))
            .await
    }

    /// Returns the members that existed and were started or replaced, each with its former state.
    async fn deploy(&self, options: DeployOptions) -> Result<Vec<(&'a Member, State)>, Failure> {
        let Self { job, scope, .. } = *self;
        let table = &job.services;
        let mut participants = Vec::new();
        let mut earlier = Vec::new();
        let mut excuses = Vec::new();
        for (member, changes) in &self.wanted {
            let suite = &member.instance.suite;
            let is_changed = !changes.is_empty();
            let (state, cx) = shared_context(job, member, scope).await?;
            excuses.push(table.excuse(suite));
            job.recorder
                .undo_began(&job.ledger.silences(&member.instance.name));
            if is_changed {
                // It stays set after a failure. That failure is the step's, and a later step may roll back.
                table.set_updating(suite, true);
                table.addresses.release(suite);
                table.addresses.contest(suite);
            }
            earlier.push((*member, member.state()));
            participants.push(Participant::new(cx, state, changes.clone()));
        }
        let deployed = self
            .driver
            .deploy(&self.release, &mut participants, options)
            .await;
        let may_stay_off = options.interruption.is_some() && !options.waits;
        let mut touched = Vec::new();
        for (participant, (member, before)) in participants.into_iter().zip(earlier) {
            let suite = &member.instance.suite;
            participant.state.checkpoint()?;
            if participant.is_touched || table.is_updating(suite) {
                table.set_updating(
                    suite,
                    deployed.is_err() || (may_stay_off && !participant.changes.is_empty()),
                );
                table.set_ended(suite, false);
                table.addresses.hold(suite, true);
                member.connection.forget().await;
                touched.extend(member.lives().then_some((member, before)));
            }
        }
        job.look_around();
        deployed.map_err(|error| update_failure(error, scope))?;
        Ok(touched)
    }

    /// Completes the states of the `added` members, and destroys the `removed` ones.
    pub async fn exchange_members(
        &self,
        added: &[&Member],
        removed: &[&Member],
    ) -> Result<(), Failure> {
        let Self { job, scope, .. } = *self;
        if added.is_empty() && removed.is_empty() {
            return Ok(());
        }
        let _settled = job.membership.write().await;
        for member in added {
            self.act(member, &Action::create()).await?;
        }
        for member in removed {
            self.act(member, &Action::destroy()).await?;
            job.converges.forget(&member.instance.suite);
            job.services.set_updating(&member.instance.suite, false);
            lost(job, member, scope).await?;
        }
        job.look_around();
        relink_all(job, scope).await?;
        late_gossip(job, scope).await
    }

    async fn act(&self, member: &Member, action: &Action) -> Result<(), Failure> {
        let work = Arc::new(Work::of(action.clone(), &member.instance, self.job.task));
        action_of_fault(self.job, member, &work, self.scope).await
    }

    pub async fn await_service(
        &self,
        member: &Member,
        options: DeployOptions,
    ) -> Result<(), Failure> {
        let Self { job, scope, .. } = *self;
        if options.waits {
            service::ready(job, member, scope).await?;
            return require_uptime(job, member, scope).await;
        }
        checkpoints::started_without_waiting(job, member);
        restarts::track_new_service(job, member, scope).await
    }
}

/// The state of `member`, and the context for a call whose output concerns the whole cluster.
pub(super) async fn shared_context(
    job: &Job<'_>,
    member: &Member,
    scope: &Scope,
) -> Result<(State, Context), Failure> {
    let (state, mut cx) = driver_context(job, member, scope).await?;
    cx.output = Arc::new(Printed::new(
        &job.run.sink,
        job.place_of_subject(scope),
        scope,
    ));
    Ok((state, cx))
}

fn list_suites<'a>(members: impl IntoIterator<Item = &'a Member>) -> Vec<String> {
    let members = members.into_iter();
    members
        .map(|member| member.instance.suite.clone())
        .collect()
}
