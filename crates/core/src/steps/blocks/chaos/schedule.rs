//! The schedule of `chaos`: a pure function of its settings and the members, printed by `kitchen
//! plan` and followed by the run.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use crate::step::{Fault, Serialize};

/// Faults by chance; the seed decides all of it.
#[derive(Clone, Serialize)]
pub(crate) struct Chaos {
    pub faults: Vec<Arc<dyn Fault>>,
    /// From one fault to the next.
    pub every: Duration,
    /// How long faults are set; then those that are left are healed.
    pub lasts: Duration,
    /// How long each fault lasts; none: by chance, from half of `every` to one and a half.
    pub fault_lasts: Option<Duration>,
    /// The same seed gives the same schedule.
    pub seed: u64,
    /// So many members always have no fault.
    pub min_in_service: usize,
    /// For `--shrink`: only the faults at these moments of the schedule are set.
    pub only: Option<Vec<Duration>>,
}

/// A fault that is to come.
#[derive(Clone)]
pub(super) struct Strike {
    /// When, from the start of the step.
    pub at: Duration,
    pub fault: Arc<dyn Fault>,
    /// To whom: a suite.
    pub victim: String,
    /// For how long.
    pub lasts: Duration,
}

impl Strike {
    /// As a step would be written.
    pub fn text(&self, members: &[String]) -> String {
        if let Some(step) = format_with_sides(&*self.fault) {
            return step;
        }
        let others: Vec<&str> = members
            .iter()
            .map(String::as_str)
            .filter(|it| *it != self.victim)
            .collect();
        let step = format!("{} {}", self.fault.word(), self.victim);
        if needs_other_side(&*self.fault) {
            format!("{step} | {}", others.join(" "))
        } else {
            step
        }
    }
}

/// Whether the fault separates its victim from all other members.
pub(super) fn needs_other_side(fault: &dyn Fault) -> bool {
    fault.link_effect().is_some_and(|it| it.is_cut)
}

/// The groups of suites that the fault names. Empty if the schedule chooses them.
pub(super) fn list_sides(fault: &dyn Fault) -> Vec<Vec<String>> {
    fault.link_effect().unwrap_or_default().sides
}

/// Such as `delay app > db`, if the fault names its sides.
pub(super) fn format_with_sides(fault: &dyn Fault) -> Option<String> {
    let sides = Vec::from_iter(list_sides(fault).iter().map(|it| it.join(" ")));
    let separator = if fault.is_one_way() { " > " } else { " | " };
    (!sides.is_empty()).then(|| format!("{} {}", fault.word(), sides.join(separator)))
}

/// What happens when, and to whom: one fault every `every`, until `lasts`. At every moment
/// `min_in_service` of `members` have no fault; where that leaves nobody, nothing happens.
pub(super) fn strikes<'a>(
    chaos: &'a Chaos,
    members: &'a [String],
) -> impl Iterator<Item = Strike> + 'a {
    let mut chance = Chance(chaos.seed);
    let mut faulty_until: HashMap<&str, Duration> = HashMap::new();
    let selected: Option<HashSet<&Duration>> = chaos.only.as_ref().map(HashSet::from_iter);
    let named = Vec::from_iter(chaos.faults.iter().map(|it| list_sides(&**it).concat()));
    std::iter::successors(Some(chaos.every), |at| at.checked_add(chaos.every))
        .take_while(|at| *at < chaos.lasts)
        .filter_map(move |at| {
            // Each moment draws as often, so that a fault more changes nothing else.
            let (which, whom, how_long) = (chance.next(), chance.next(), chance.next());
            faulty_until.retain(|_, end| *end > at);
            let in_service = members.len() - faulty_until.len();
            if in_service <= chaos.min_in_service {
                return None;
            }
            let index = pick(chaos.faults.len(), which)?;
            let (fault, named) = (&chaos.faults[index], &named[index]);
            // A fault of one link takes one of its ends out of service.
            let mut candidates = members.iter().filter(|suite| {
                !faulty_until.contains_key(suite.as_str())
                    && (named.is_empty() || named.contains(suite))
            });
            let count = if named.is_empty() {
                in_service
            } else {
                candidates.clone().count()
            };
            let victim = candidates.nth(pick(count, whom)?)?;
            let lasts = length(chaos, &**fault, how_long).min(chaos.lasts - at);
            faulty_until.insert(victim, at + lasts);
            Some(Strike {
                at,
                fault: fault.clone(),
                victim: victim.clone(),
                lasts,
            })
        })
        .filter(move |strike| {
            selected
                .as_ref()
                .is_none_or(|only| only.contains(&strike.at))
        })
}

/// How long a fault lasts: as set, else from half of `every` to one and a half. A reboot ends by
/// itself.
fn length(chaos: &Chaos, fault: &dyn Fault, chance: u64) -> Duration {
    match chaos.fault_lasts {
        _ if !fault.lasts() => Duration::ZERO,
        Some(lasts) => lasts,
        None => {
            let share = (chance % 1001) as u32;
            chaos.every / 2 + chaos.every.saturating_mul(share) / 1000
        }
    }
}

/// An index below `count`, unless that is zero.
fn pick(count: usize, chance: u64) -> Option<usize> {
    usize::try_from(chance.checked_rem(u64::try_from(count).ok()?)?).ok()
}

/// Numbers by chance (splitmix64): the same in every version of every library.
struct Chance(u64);

impl Chance {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::steps::faults::network::partition::Partition;
    use crate::steps::faults::power::{kill::Kill, reboot::Reboot};

    fn schedule(chaos: &Chaos, members: &[String]) -> Vec<Strike> {
        strikes(chaos, members).collect()
    }

    fn describe(chaos: &Chaos, members: &[String]) -> Vec<String> {
        strikes(chaos, members)
            .map(|strike| {
                format!(
                    "{:?} {} for {:?}",
                    strike.at,
                    strike.text(members),
                    strike.lasts
                )
            })
            .collect()
    }

    fn chaos(seed: u64, min_in_service: usize, every: u64, fault_lasts: Option<u64>) -> Chaos {
        Chaos {
            faults: vec![
                Arc::new(Kill::default()),
                Arc::new(Partition { is_one_way: false }),
                Arc::new(Reboot::default()),
            ],
            every: Duration::from_millis(every),
            lasts: Duration::from_secs(60),
            fault_lasts: fault_lasts.map(Duration::from_millis),
            seed,
            min_in_service,
            only: None,
        }
    }

    fn members(count: usize) -> Vec<String> {
        (1..=count).map(|number| format!("web{number}")).collect()
    }

    #[test]
    fn a_seed_has_the_schedule_that_it_always_had() {
        let lines = describe(&chaos(42, 1, 10_000, None), &members(2));
        insta::assert_snapshot!(lines.join("\n"));
    }

    #[test]
    fn nothing_happens_where_nobody_may_be_struck() {
        assert!(schedule(&chaos(1, 2, 1000, None), &members(2)).is_empty());
        assert!(schedule(&chaos(1, 0, 1000, None), &[]).is_empty());
    }

    proptest! {
        #[test]
        fn the_same_seed_gives_the_same_schedule(seed: u64, count in 1usize..6, every in 1u64..20_000) {
            let chaos = chaos(seed, 1, every.max(100), None);
            prop_assert_eq!(describe(&chaos, &members(count)), describe(&chaos, &members(count)));
        }

        #[test]
        fn so_many_are_always_in_service(
            seed: u64,
            count in 1usize..7,
            least in 0usize..4,
            every in 100u64..5000,
            lasts in proptest::option::of(1u64..100_000),
        ) {
            let chaos = chaos(seed, least, every, lasts);
            let schedule = schedule(&chaos, &members(count));
            for strike in &schedule {
                prop_assert!(strike.at + strike.lasts <= chaos.lasts);
                let down: HashSet<&str> = schedule
                    .iter()
                    .filter(|other| other.at <= strike.at && other.at + other.lasts > strike.at)
                    .map(|other| other.victim.as_str())
                    .chain([strike.victim.as_str()])
                    .collect();
                prop_assert!(count - down.len() >= least.min(count), "{:?}", describe(&chaos, &members(count)));
            }
        }
    }
}
