//! Goes through what there is, lock by lock, and removes what was left behind.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, Identity, MemoryStore, Orphan, State};

use super::classify::{Class, Facts, is_ended};
use super::survey::{Asked, Thing, is_same};
use crate::matrix::Matrix;
use crate::state::{self, ClusterRecord, Found, Holder, Lock, Project};

/// How a cleanup goes.
#[derive(Clone, Copy, Debug)]
pub struct How {
    /// Remove it, not only say so.
    pub remove: bool,
    /// Also what instances use that exist.
    pub all: bool,
    /// Only what is older.
    pub older_than: Option<Duration>,
    /// Longest time that one call of a driver may take.
    pub limit: Duration,
}

/// What became of a thing.
pub struct Row {
    pub thing: Thing,
    /// How it stands; none where it was not looked at, since it is held.
    pub class: Option<Class>,
    /// What became of it.
    pub outcome: Outcome,
}

/// What becomes of a thing.
#[derive(Debug)]
pub enum Outcome {
    /// It was left behind, and is still there: nothing was to be removed.
    Left,
    /// It was removed.
    Removed,
    /// It could not be removed.
    Failed(Error),
    /// It was left behind, and is too young, or of unknown age.
    Young,
    /// It is still wanted.
    Kept,
    /// Another process works on its cluster or instance: who.
    Held(String),
}

/// Checks `things`, and removes what was left behind where `how` says so.
pub async fn remove(
    project: &Project,
    matrix: &Matrix,
    things: Vec<Thing>,
    how: How,
) -> Result<Vec<Row>, state::Error> {
    let mut facts = Facts::of(matrix);
    let mut rows = Vec::with_capacity(things.len());
    for group in groups(&facts, things) {
        rows.extend(group.removed(project, &mut facts, how).await?);
    }
    Ok(rows)
}

impl How {
    /// What is of unknown age may be young.
    fn is_old_enough(&self, orphan: &Orphan) -> bool {
        self.older_than
            .is_none_or(|least| orphan.age.is_some_and(|age| age >= least.as_secs()))
    }
}

/// Things that are worked on under the same locks.
struct Group {
    locks: BTreeSet<String>,
    things: Vec<Thing>,
}

fn groups(facts: &Facts, things: Vec<Thing>) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for thing in things {
        let mut locks = facts.locks(&thing.orphan.identity);
        let (joined, mut apart): (Vec<_>, Vec<_>) = groups
            .into_iter()
            .partition(|group| !group.locks.is_disjoint(&locks));
        let mut things = Vec::new();
        for group in joined {
            locks.extend(group.locks);
            things.extend(group.things);
        }
        things.push(thing);
        apart.push(Group { locks, things });
        groups = apart;
    }
    groups
}

impl Group {
    async fn removed(
        self,
        project: &Project,
        facts: &mut Facts,
        how: How,
    ) -> Result<Vec<Row>, state::Error> {
        let locks = facts.ours(project, &self.locks)?;
        let mut grip = Grip::default();
        if let Err(error) = grip.acquire(project, &locks, how.remove) {
            grip.let_go(true);
            return match error {
                state::Error::Held { .. } => Ok(self.held(&error.to_string())),
                _ => Err(error),
            };
        }
        // Not before the locks are held: until then states change.
        facts.read_states(project)?;
        let classify = |thing: &Thing| facts.classify(&thing.orphan, &grip.killed);
        let classes: Vec<Class> = self.things.iter().map(classify).collect();
        let outcome = |(class, thing): (&Class, &Thing)| match class.is_left(how.all) {
            true if how.is_old_enough(&thing.orphan) => Outcome::Left,
            true => Outcome::Young,
            false => Outcome::Kept,
        };
        let mut outcomes: Vec<Outcome> = classes.iter().zip(&self.things).map(outcome).collect();
        if how.remove {
            let clearing = Clearing {
                project,
                facts,
                things: &self.things,
                limit: how.limit,
                after_crash: !grip.killed.is_empty(),
            };
            clearing.clear(&mut outcomes).await?;
        }
        let killed = |(class, outcome): (&Class, &Outcome)| {
            matches!(class, Class::Killed(_)) && !matches!(outcome, Outcome::Removed)
        };
        let remains = classes.iter().zip(&outcomes).any(killed);
        grip.let_go(remains);
        let rows = self.things.into_iter().zip(classes).zip(outcomes);
        let row = |((thing, class), outcome)| Row {
            thing,
            class: Some(class),
            outcome,
        };
        Ok(rows.map(row).collect())
    }

    fn held(self, by: &str) -> Vec<Row> {
        let row = |thing| Row {
            thing,
            class: None,
            outcome: Outcome::Held(by.to_owned()),
        };
        self.things.into_iter().map(row).collect()
    }
}

/// The locks of a group: held, or only looked at where nothing is to be removed.
#[derive(Default)]
struct Grip {
    taken: Vec<Lock>,
    /// Their last holders, where those were killed.
    killed: Vec<Holder>,
}

impl Grip {
    fn acquire(
        &mut self,
        project: &Project,
        locks: &BTreeSet<String>,
        take: bool,
    ) -> Result<(), state::Error> {
        let kitchen = project.kitchen();
        for name in locks {
            let killed = match Lock::look(&kitchen, name)? {
                Found::Free => None,
                Found::Killed(holder) => Some(holder),
                Found::Held(holder) => {
                    let (name, holder) = (name.clone(), Some(holder));
                    return Err(state::Error::Held { name, holder });
                }
            };
            if take {
                let run = killed.as_ref().and_then(|holder| holder.run.as_deref());
                self.taken.push(Lock::take(&kitchen, name, "gc", run)?);
            }
            self.killed.extend(killed);
        }
        Ok(())
    }

    /// Lets go. Where something of a killed run remains, the next holder learns of it as well.
    fn let_go(self, remains: bool) {
        if remains {
            self.taken.into_iter().for_each(Lock::give_back);
        }
    }
}

/// The removal of what was left behind of one group.
struct Clearing<'a> {
    project: &'a Project,
    facts: &'a Facts,
    things: &'a [Thing],
    limit: Duration,
    after_crash: bool,
}

impl Clearing<'_> {
    /// What is [`Outcome::Left`] is removed: whole instances and clusters by their drivers, as
    /// `kitchen destroy` does, all else one by one.
    async fn clear(&self, outcomes: &mut [Outcome]) -> Result<(), state::Error> {
        let mut whys = Vec::new();
        for (thing, whole) in self.wholes(outcomes) {
            if let Err(error) = self.destroy(thing, whole).await {
                whys.push((whole, error));
            }
        }
        for (at, thing) in self.things.iter().enumerate() {
            if matches!(outcomes[at], Outcome::Left) {
                let why = whys.iter().find(|(whole, _)| whole.has(thing));
                if thing.noted {
                    outcomes[at] =
                        why.map_or(Outcome::Removed, |(_, why)| Outcome::Failed(why.clone()));
                    continue;
                }
                outcomes[at] = match self.reclaim(thing).await {
                    Ok(true) => Outcome::Removed,
                    Ok(false) => {
                        Outcome::Failed(why.map_or_else(|| cannot(thing), |(_, why)| why.clone()))
                    }
                    Err(error) => Outcome::Failed(error),
                };
            }
        }
        self.forget(outcomes)
    }

    /// The instances, then the clusters, of which nothing stays: each with one of its things.
    fn wholes(&self, outcomes: &[Outcome]) -> Vec<(&Thing, Whole<'_>)> {
        let mut wholes: Vec<(&Thing, Whole<'_>)> = Vec::new();
        let instances = self.things.iter().filter_map(|thing| {
            let instance = &thing.orphan.identity.instance;
            let machine = !instance.is_empty() && !thing.orphan.cache;
            machine.then_some((thing, Whole::Instance(&thing.asked, instance)))
        });
        let clusters = self.things.iter().filter_map(|thing| {
            let cluster = thing.orphan.identity.cluster.as_ref()?;
            Some((thing, Whole::Cluster(&thing.asked, cluster)))
        });
        for (thing, whole) in instances.chain(clusters) {
            let known = wholes.iter().any(|(_, known)| known.is(whole));
            let mut parts = self
                .things
                .iter()
                .zip(outcomes)
                .filter(|(it, _)| whole.has(it));
            if !known && parts.all(|(_, outcome)| matches!(outcome, Outcome::Left)) {
                wholes.push((thing, whole));
            }
        }
        wholes
    }

    async fn destroy(&self, thing: &Thing, whole: Whole<'_>) -> Result<(), Error> {
        let Thing { orphan, asked, .. } = thing;
        let mut cx = asked.context(&orphan.identity, self.limit);
        cx.after_crash = self.after_crash;
        match whole {
            Whole::Instance(_, instance) => {
                let values = self.facts.states.get(instance).cloned().flatten();
                let mut state =
                    State::new(values.unwrap_or_default(), Arc::new(MemoryStore::default()));
                let what = format!("destroying {instance}");
                cx.bounded(&what, asked.driver.destroy(&cx, &mut state))
                    .await
            }
            Whole::Cluster(_, cluster) => {
                let what = format!("removing what {cluster} shared");
                cx.bounded(&what, asked.driver.dissolve(&cx)).await
            }
        }
    }

    /// Whether it is gone; removes it where it is not. False where it can only go with others.
    async fn reclaim(&self, thing: &Thing) -> Result<bool, Error> {
        let Thing { orphan, asked, .. } = thing;
        let listed = asked.list(self.limit).await?;
        if !listed.iter().any(|it| is_same(it, orphan)) {
            return Ok(true);
        }
        let cx = asked.context(&orphan.identity, self.limit);
        let what = format!("removing {}", orphan.resource);
        cx.bounded(&what, asked.driver.reclaim(&cx, orphan)).await
    }

    /// Removes the states and the records of what is gone.
    fn forget(&self, outcomes: &[Outcome]) -> Result<(), state::Error> {
        let rows = || self.things.iter().zip(outcomes);
        let gone = |has: &dyn Fn(&Identity) -> bool| {
            rows()
                .filter(|(thing, _)| has(&thing.orphan.identity) && !thing.orphan.cache)
                .all(|(_, outcome)| matches!(outcome, Outcome::Removed))
        };
        let mut states: BTreeSet<&String> = self.facts.states.keys().collect();
        for (thing, outcome) in rows() {
            let name = &thing.orphan.identity.instance;
            let Some(Some(state)) = self.facts.states.get(name) else {
                continue;
            };
            let listed = thing.noted || thing.orphan.is_noted_in(state) || !is_ended(state);
            if matches!(outcome, Outcome::Removed) && listed && gone(&|it| it.instance == *name) {
                self.project.state_file(name).remove()?;
                states.remove(name);
            }
        }
        let clusters: BTreeSet<&String> = rows()
            .filter_map(|(thing, _)| thing.orphan.identity.cluster.as_ref())
            .collect();
        for cluster in clusters {
            let members = self.facts.members(cluster);
            let empty = !members.iter().any(|member| states.contains(member));
            let record = ClusterRecord::read(&self.project.kitchen(), cluster).unwrap_or_default();
            let is_needed = record.broken.iter().any(state::Broken::outlives_members);
            if empty && !is_needed && gone(&|it| it.cluster.as_ref() == Some(cluster)) {
                ClusterRecord::remove(&self.project.kitchen(), cluster)?;
            }
        }
        Ok(())
    }
}

/// An instance or a cluster, as far as one driver made it.
#[derive(Clone, Copy)]
enum Whole<'a> {
    Instance(&'a Arc<Asked>, &'a String),
    Cluster(&'a Arc<Asked>, &'a String),
}

impl Whole<'_> {
    /// Whether `thing` is a part of it.
    fn has(self, thing: &Thing) -> bool {
        let identity = &thing.orphan.identity;
        match self {
            _ if thing.orphan.cache => false,
            Self::Instance(asked, name) => {
                Arc::ptr_eq(asked, &thing.asked) && identity.instance == *name
            }
            Self::Cluster(asked, name) => {
                Arc::ptr_eq(asked, &thing.asked) && identity.cluster.as_ref() == Some(name)
            }
        }
    }

    fn is(self, other: Whole<'_>) -> bool {
        match (self, other) {
            (Self::Instance(asked, name), Whole::Instance(other, another))
            | (Self::Cluster(asked, name), Whole::Cluster(other, another)) => {
                Arc::ptr_eq(asked, other) && name == another
            }
            _ => false,
        }
    }
}

fn cannot(thing: &Thing) -> Error {
    let group = thing.orphan.identity.group();
    Error::unsupported(format!(
        "driver {} cannot remove it alone",
        thing.asked.name
    ))
    .hint(format!(
        "`kitchen destroy {group}` removes all that is left of {group}."
    ))
}
