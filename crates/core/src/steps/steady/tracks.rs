//! The samples of each resource of each member, and the growth that they show. It touches no machine.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::monitor::Usage;

use super::trend::{LEAST_WORK, Rise, Sample, find_rise};
use crate::timeline::growth::{Growth, Resource, Verdict};

/// Growth explains a failure of the work if it has lasted until so shortly before, and has this weight.
const RECENT: Duration = Duration::from_secs(30);
const WEIGHT_BEFORE_FAILURE: f64 = 0.5;
/// Growth with less weight is not reported.
const LEAST_WEIGHT: f64 = 0.1;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Subject {
    resource: Resource,
    member: String,
    peer: Option<String>,
}

#[derive(Default)]
struct Track {
    epoch: u64,
    limit: Option<u64>,
    /// Since the member has last started.
    samples: Vec<Sample>,
    rise: Option<Rise>,
    /// The last one that it has had.
    former_rise: Option<Rise>,
}

/// How far the work is.
#[derive(Clone, Copy)]
pub(super) enum Stage<'a> {
    Running,
    Ended,
    /// It has failed without a fault, perhaps because these members have run out of memory.
    Failed(&'a [String]),
}

#[derive(Default)]
pub(super) struct Tracks {
    tracks: BTreeMap<Subject, Track>,
    /// The suite at each address.
    pub owners: BTreeMap<IpAddr, String>,
    /// The members whose memory may grow.
    pub stores: BTreeSet<String>,
}

impl Tracks {
    pub fn add(&mut self, member: &str, usage: &Usage, at: Duration, work: u64) {
        let mut connections: BTreeMap<String, u64> = self
            .list_servers(member)
            .map(|peer| (peer.into(), 0))
            .collect();
        for server in &usage.connections {
            let address = server.ip();
            let owner = self.owners.get(&address).map(String::as_str);
            let owner = owner.or(address.is_loopback().then_some(member));
            *connections
                .entry(owner.map_or(address.to_string(), String::from))
                .or_default() += 1;
        }
        let mut add = |resource, peer, (value, reserved), limit| {
            let subject = Subject {
                resource,
                member: member.into(),
                peer,
            };
            let track = self.tracks.entry(subject).or_default();
            if track.epoch != usage.epoch {
                track.epoch = usage.epoch;
                track.samples.clear();
            }
            track.limit = limit;
            track.samples.push(Sample {
                at,
                work,
                value,
                reserved,
            });
            track.rise = find_rise(&track.samples);
            track.former_rise = track.rise.or(track.former_rise);
        };
        let file_limit = Some(usage.file_limit).filter(|limit| *limit > 0);
        add(
            Resource::Memory,
            None,
            (usage.memory, usage.reserved_memory),
            Some(usage.memory_limit),
        );
        add(
            Resource::Files,
            None,
            (usage.files, usage.files),
            file_limit,
        );
        add(
            Resource::Threads,
            None,
            (usage.threads, usage.threads),
            usage.thread_limit,
        );
        for (peer, count) in connections {
            add(
                Resource::Connections,
                Some(peer),
                (count, count),
                file_limit,
            );
        }
    }

    /// The members and addresses to which `member` was seen to connect.
    pub fn list_servers<'a>(&'a self, member: &'a str) -> impl Iterator<Item = &'a str> {
        let own = self
            .tracks
            .keys()
            .filter(move |subject| subject.member == member);
        own.filter_map(|subject| subject.peer.as_deref())
    }

    /// Whether some growth would count as a leak if it went on for this multiple of the time so far.
    pub fn may_become_leak(&self, factor: f64) -> bool {
        self.tracks.iter().any(|(subject, track)| {
            let weight = track
                .rise
                .map_or(0.0, |rise| rise.weigh(subject.resource, track.limit));
            !self.is_data(subject) && weight * factor >= 1.0
        })
    }

    fn is_data(&self, subject: &Subject) -> bool {
        subject.resource == Resource::Memory && self.stores.contains(&subject.member)
    }

    /// The leaks come first, and among them the one that explains the others. `unit` names the work.
    pub fn list_growth(&self, stage: Stage<'_>, unit: &str) -> Vec<Growth> {
        let describe = |(subject, track): (&Subject, &Track)| {
            let (rise, verdict) = self.judge(subject, track, stage)?;
            Some(Growth {
                member: subject.member.clone(),
                resource: subject.resource,
                peer: subject.peer.clone(),
                first: rise.first.value,
                last: rise.last.value,
                work: rise.last.work.saturating_sub(rise.first.work),
                unit: unit.into(),
                seconds: rise.last.at.saturating_sub(rise.first.at).as_secs_f64(),
                limit: track.limit,
                verdict,
            })
        };
        let mut all: Vec<Growth> = self.tracks.iter().filter_map(describe).collect();
        all.sort_by_key(|growth| {
            (
                !growth.is_leak(),
                growth.resource,
                std::cmp::Reverse(growth.last.saturating_sub(growth.first)),
            )
        });
        all
    }

    fn judge(&self, subject: &Subject, track: &Track, stage: Stage<'_>) -> Option<(Rise, Verdict)> {
        let weigh = |rise: Rise| rise.weigh(subject.resource, track.limit);
        let newest = track.samples.last()?;
        if let (Stage::Failed(killed), Some(rise), false) =
            (stage, track.former_rise, self.is_data(subject))
        {
            let is_killed =
                subject.resource == Resource::Memory && killed.contains(&subject.member);
            let is_still_held = newest.at < rise.last.at + RECENT
                && newest.value >= rise.first.value.midpoint(rise.last.value);
            if is_killed || (is_still_held && weigh(rise) >= WEIGHT_BEFORE_FAILURE) {
                return Some((rise, Verdict::Exhausted));
            }
        }
        let rise = track.rise.filter(|rise| weigh(*rise) >= LEAST_WEIGHT)?;
        let has_lasted =
            !matches!(stage, Stage::Running) && newest.work - track.samples[0].work >= LEAST_WORK;
        let verdict = if self.is_data(subject) {
            Verdict::Data
        } else if weigh(rise) >= 1.0 && (has_lasted || rise.is_near(track.limit)) {
            Verdict::Leak
        } else {
            Verdict::Small
        };
        Some((rise, verdict))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    /// Gives api a sample after each 100 writes.
    fn track(writes: u64, usage: impl Fn(u64) -> Usage) -> Tracks {
        let mut tracks = Tracks::default();
        tracks.owners.insert([10, 0, 0, 2].into(), "db".into());
        for step in 0..=writes / 100 {
            tracks.add(
                "api",
                &usage(100 * step),
                Duration::from_secs(step),
                100 * step,
            );
        }
        tracks
    }

    fn with_memory(memory: u64) -> Usage {
        Usage {
            memory,
            reserved_memory: memory,
            memory_limit: 128 * MIB,
            ..Usage::default()
        }
    }

    fn judge(tracks: &Tracks, stage: Stage<'_>) -> Vec<Verdict> {
        tracks
            .list_growth(stage, "write")
            .iter()
            .map(|growth| growth.verdict)
            .collect()
    }

    #[test]
    fn memory_is_a_leak_near_its_limit_or_at_the_end() {
        let leak = |work| with_memory(work * MIB / 32);
        let early = track(2000, leak);
        assert_eq!(judge(&early, Stage::Running), [Verdict::Small]);
        assert_eq!(judge(&early, Stage::Ended), [Verdict::Leak]);
        let late = track(3500, leak).list_growth(Stage::Running, "write");
        assert_eq!(
            late[0].to_string(),
            "api holds 3200 KiB more memory after each 100 writes. It went from 22 MiB to 106 MiB in 2700 writes. \
             At this pace it reaches its limit of 128 MiB in 7s."
        );
    }

    #[test]
    fn store_may_grow() {
        let mut tracks = track(3500, |work| with_memory(work * MIB / 32));
        tracks.stores.insert("api".into());
        assert_eq!(judge(&tracks, Stage::Ended), [Verdict::Data]);
        assert!(!tracks.may_become_leak(10.0));
    }

    #[test]
    fn full_cache_is_sound_although_it_has_grown() {
        let tracks = track(6000, |work| with_memory(work.min(2500) * MIB / 32));
        assert_eq!(judge(&tracks, Stage::Ended), []);
        assert!(!tracks.may_become_leak(10.0));
    }

    #[test]
    fn connections_that_a_server_has_refused_explain_a_failure() {
        let tracks = track(3000, |work| {
            let count = work.min(2000) / 25;
            Usage {
                connections: vec![([10, 0, 0, 2], 5432).into(); count as usize],
                files: count + 5,
                ..Usage::default()
            }
        });
        assert_eq!(judge(&tracks, Stage::Ended), []);
        let growth = tracks.list_growth(Stage::Failed(&[]), "write");
        assert_eq!(growth[0].verdict, Verdict::Exhausted);
        assert!(
            growth[0]
                .describe_rate()
                .starts_with("api holds 4 more connections to db after each 100"),
            "{}",
            growth[0]
        );
    }

    #[test]
    fn restart_begins_a_new_track() {
        let tracks = track(4000, |work| Usage {
            epoch: work / 3900,
            ..with_memory(work * MIB / 32)
        });
        assert_eq!(judge(&tracks, Stage::Ended), []);
        assert_eq!(
            judge(&tracks, Stage::Failed(&["api".into()])),
            [Verdict::Exhausted]
        );
    }
}
