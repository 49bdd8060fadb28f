//! A service may restart itself if it lacks something that it needs. This finds the times of such a lack.

use super::ruling::END_OF_TIME;
use super::tracks::{Incident, Tracks};
use crate::timeline::Period;
use crate::timeline::members::{Change, Harm, Means};

/// A service needs up to this many microseconds to notice that a fault has ended.
const REACTION_TIME: u64 = 2_000_000;
/// It may notice a broken connection only when it next uses it, up to this many microseconds later.
pub(super) const LATE_REACTION_TIME: u64 = 5_000_000;

impl Tracks {
    /// Whether the member lacked something in `period`, or just before.
    pub(super) fn is_reaction(&self, member: &str, period: Period) -> bool {
        let recently = extend_back(period, REACTION_TIME);
        // A restart policy waits before each start, so such a member can be down for longer than its own lack.
        let is_explained = |other: &Incident| {
            let recently = extend_back(other.period(), REACTION_TIME);
            other.state.is_restart() && !self.list_lacks(&other.state.member, recently).is_empty()
        };
        !self.list_lacks(member, recently).is_empty()
            || self.needed_outages(member, recently).any(is_explained)
    }

    /// Whether an end in `period` can be the first reaction to a lack that is over. `last_end` is the end before.
    pub(super) fn is_late_reaction(
        &self,
        member: &str,
        period: Period,
        last_end: Option<u64>,
    ) -> bool {
        let lacks = self.list_lacks(member, extend_back(period, LATE_REACTION_TIME));
        lacks.iter().any(|lack| match last_end {
            _ if lack.is_own_start => false,
            Some(end) if end >= lack.period.began => {
                let answer = self.member(member).first_answer_after(end);
                end <= lack.period.ended.saturating_add(REACTION_TIME)
                    && answer.is_none_or(|answered| answered > period.began)
            }
            _ => true,
        })
    }

    /// The faults and steps within `period` that have taken away the member, or something that it needs.
    fn list_lacks(&self, member: &str, period: Period) -> Vec<Lack> {
        let mut lacks = Vec::new();
        for name in self.used_by(member) {
            let track = self.member(name);
            for intervention in track.interventions.during(Period::new(0, period.ended)) {
                let means = intervention.means;
                let is_update = means == Means::Driver && track.is_service && name != member;
                if !means.is_outage() && !is_update {
                    continue;
                }
                let is_start = matches!(means, Means::Fault(Harm::SwitchesOff | Harm::Kills));
                let mut ended = intervention.ended;
                if is_start && track.is_service {
                    ended = track.first_answer_after(ended).unwrap_or(ended);
                }
                lacks.push(Lack {
                    period: Period::new(intervention.began, ended),
                    is_own_start: is_start && name == member,
                });
            }
        }
        let outages = self.needed_outages(member, period);
        lacks.extend(
            outages
                .filter(|other| other.state.is_planned)
                .map(|other| Lack {
                    period: other.outage(),
                    is_own_start: false,
                }),
        );
        lacks.retain(|lack| lack.period.overlaps(period));
        lacks
    }

    /// The incidents of other members that `member` needs, which have kept those from answering within `period`.
    fn needed_outages<'a>(
        &'a self,
        member: &'a str,
        period: Period,
    ) -> impl Iterator<Item = &'a Incident> {
        let needed = self.used_by(member);
        self.incidents.iter().filter(move |other| {
            let name = other.state.member.as_str();
            // A job stays off, and a member in another role has other ports.
            let is_new_normal = other.end.is_none()
                && (other.state.may_exit || self.member(name).service_ports().next().is_some());
            other.outage().overlaps(period)
                && name != member
                && needed.contains(name)
                && !matches!(other.state.change, Change::NotReady { .. })
                && !other.state.is_finished()
                && !is_new_normal
        })
    }
}

struct Lack {
    period: Period,
    /// Whether it ends with a start of the member itself, which leaves no broken connection behind.
    is_own_start: bool,
}

impl Incident {
    /// The time in which it has happened.
    pub(super) fn period(&self) -> Period {
        Period::new(self.state.since, self.at)
    }

    fn outage(&self) -> Period {
        Period::new(self.state.since, self.end.map_or(END_OF_TIME, |end| end.at))
    }
}

pub(super) fn extend_back(period: Period, time: u64) -> Period {
    Period::new(period.began.saturating_sub(time), period.ended)
}
