//! An experiment, and the rules that it can break.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A sentence counts the services of a larger group.
const MAX_NAMED: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule {
    Recovers,
    Returns,
    Answers,
    FailsOver,
    Stops,
}

impl Rule {
    pub(super) const ALL: [Self; 5] = [
        Self::Recovers,
        Self::Returns,
        Self::Answers,
        Self::FailsOver,
        Self::Stops,
    ];

    pub fn word(self) -> &'static str {
        match self {
            Self::Recovers => "recovers",
            Self::Returns => "returns",
            Self::Answers => "answers",
            Self::FailsOver => "fails-over",
            Self::Stops => "stops",
        }
    }

    /// Whether one bug commonly breaks either rule, depending on timing.
    pub(super) fn is_related_to(self, other: Self) -> bool {
        let family = |rule| match rule {
            Self::Returns => Self::Recovers,
            Self::FailsOver => Self::Answers,
            rule => rule,
        };
        family(self) == family(other)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    Kill,
    SilentKill,
    Stop,
    Pause,
    Isolate,
    Recreate,
    NewAddress,
    /// A client starts while its server is down.
    EarlyStart,
    Cut,
    Slow,
}

impl Fault {
    pub const OF_MEMBERS: [Self; 7] = [
        Self::Kill,
        Self::SilentKill,
        Self::Stop,
        Self::Pause,
        Self::Isolate,
        Self::Recreate,
        Self::NewAddress,
    ];
    pub const OF_EDGES: [Self; 3] = [Self::EarlyStart, Self::Cut, Self::Slow];

    pub fn word(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::SilentKill => "silent-kill",
            Self::Stop => "stop",
            Self::Pause => "pause",
            Self::Isolate => "isolate",
            Self::Recreate => "recreate",
            Self::NewAddress => "new-address",
            Self::EarlyStart => "early-start",
            Self::Cut => "cut",
            Self::Slow => "slow",
        }
    }

    /// Whether it switches members off until a `start`.
    pub(super) fn switches_off(self) -> bool {
        matches!(
            self,
            Self::Kill | Self::SilentKill | Self::Stop | Self::NewAddress
        )
    }

    /// Whether it adds something to a restart, and so has bugs of its own.
    pub(super) fn extends_restart(self) -> bool {
        matches!(self, Self::Recreate | Self::NewAddress | Self::EarlyStart)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Variation {
    Brief,
    Long,
    /// Twice as long.
    Longer,
    /// A delay that exceeds the timeouts of most clients.
    Severe,
    /// No check runs during the fault.
    Idle,
    /// The fault hits while the check runs without a pause.
    Busy,
    /// The fault hits while requests wait for the other target, to which the link is cut.
    Blocked,
    /// The other target is killed at the same time.
    Pair,
    /// The other target was killed before, and is back.
    InTurn,
}

/// One replica, all members of a service, or a group of services.
#[derive(Clone, Debug, Default)]
pub(super) struct Target {
    pub name: String,
    pub service: String,
    pub members: Vec<String>,
    pub is_entrance: bool,
    /// Whether other replicas should hide its loss.
    pub is_redundant: bool,
    /// The services of a group. Empty for other targets.
    pub parts: Vec<Self>,
}

impl Target {
    /// A group with one part is that part.
    pub fn group(name: &str, mut parts: Vec<Self>) -> Option<Self> {
        if parts.len() < 2 {
            return parts.pop();
        }
        Some(Self {
            name: name.into(),
            service: parts[0].service.clone(),
            members: parts.iter().flat_map(|it| it.members.clone()).collect(),
            is_entrance: parts.iter().any(|it| it.is_entrance),
            is_redundant: false,
            parts,
        })
    }

    /// The parts of a group, or else the target itself.
    pub fn singles(&self) -> &[Self] {
        if self.parts.is_empty() {
            std::slice::from_ref(self)
        } else {
            &self.parts
        }
    }

    fn describe(&self) -> String {
        let names = Vec::from_iter(self.singles().iter().map(|it| it.name.as_str()));
        match &names[..] {
            [first @ .., last] if (1..MAX_NAMED).contains(&first.len()) => {
                format!("{} and {last}", first.join(", "))
            }
            [only] => (*only).into(),
            all => format!("{} services", all.len()),
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Experiment {
    pub fault: Fault,
    pub variation: Variation,
    /// For an edge: its client.
    pub target: Target,
    /// The server of an edge, or the second target of a variation.
    pub other: Option<Target>,
    /// Lower ranks run first.
    pub rank: u8,
    /// The measured time that the target needs to start.
    pub startup: Duration,
    /// The experiments that a reproducer runs first.
    pub earlier: Vec<Self>,
}

impl Experiment {
    pub fn new(
        fault: Fault,
        variation: Variation,
        target: &Target,
        other: Option<&Target>,
    ) -> Self {
        Self {
            fault,
            variation,
            target: target.clone(),
            other: other.cloned(),
            rank: 0,
            startup: Duration::ZERO,
            earlier: Vec::new(),
        }
    }

    /// It identifies the experiment, also between runs.
    pub fn name(&self) -> String {
        let name = self.own_name();
        match &self.earlier[..] {
            [] => name,
            _ if self.is_repeated() => format!("{name}, repeated"),
            [only] => format!("{name} after {}", only.name()),
            all => format!("{name} after {} faults", all.len()),
        }
    }

    fn own_name(&self) -> String {
        let other = self.other_name();
        let detail = match self.variation {
            Variation::Brief => "",
            Variation::Long => ", long",
            Variation::Longer => ", longer",
            Variation::Severe => ", severe",
            Variation::Idle => ", idle",
            Variation::Busy => ", busy",
            Variation::Blocked => &format!(", waiting for {other}"),
            Variation::Pair => &format!(" with kill {other}"),
            Variation::InTurn => &format!(" after kill {other}"),
        };
        format!("{} {}{detail}", self.fault.word(), self.row())
    }

    /// Its row in the table.
    pub fn row(&self) -> String {
        if self.is_of_edge() {
            format!("{} > {}", self.target.name, self.other_name())
        } else {
            self.target.name.clone()
        }
    }

    pub fn is_long(&self) -> bool {
        matches!(self.variation, Variation::Long | Variation::Longer)
    }

    /// Whether the fault must hit a request at the right moment.
    pub fn interrupts_requests(&self) -> bool {
        matches!(self.variation, Variation::Busy | Variation::Blocked)
    }

    pub fn is_of_group(&self) -> bool {
        self.targets().any(|it| !it.parts.is_empty())
    }

    /// Whether the earlier experiments are the same as this one.
    pub fn is_repeated(&self) -> bool {
        let name = self.own_name();
        !self.earlier.is_empty() && self.earlier.iter().all(|it| it.name() == name)
    }

    pub fn is_of_edge(&self) -> bool {
        Fault::OF_EDGES.contains(&self.fault)
    }

    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        std::iter::once(&self.target).chain(&self.other)
    }

    pub fn members(&self) -> impl Iterator<Item = &String> {
        self.targets().flat_map(|it| &it.members)
    }

    /// The earlier experiments, and then this one.
    pub fn rounds(&self) -> impl Iterator<Item = &Self> {
        self.earlier.iter().chain([self])
    }

    pub fn services(&self) -> impl Iterator<Item = &String> {
        self.targets()
            .flat_map(Target::singles)
            .map(|it| &it.service)
    }

    /// A noun phrase, such as "a pause of db".
    pub fn describe(&self) -> String {
        let event = self.describe_own_fault();
        match &self.earlier[..] {
            [] => event,
            all if self.is_repeated() => format!("{event}, up to {} times in a row", all.len() + 1),
            [only] => format!("{event} that follows {}", only.describe()),
            all => format!("{event} that follows {} other faults", all.len()),
        }
    }

    pub fn describe_own_fault(&self) -> String {
        let own = self.target.describe();
        let other = self
            .other
            .as_ref()
            .map(Target::describe)
            .unwrap_or_default();
        let long = if self.is_long() { "long " } else { "" };
        let event = match self.fault {
            Fault::Kill if !long.is_empty() => format!("a long outage of {own}"),
            Fault::Kill => format!("a kill of {own}"),
            Fault::SilentKill => format!("a {long}power cut of {own} that closes no connection"),
            Fault::Stop => format!("a shutdown of {own}"),
            Fault::Pause => format!("a {long}pause of {own}"),
            Fault::Isolate => format!("a {long}network outage of {own}"),
            Fault::Recreate => {
                format!("the replacement of {own} by a new machine with the same volumes")
            }
            Fault::NewAddress => format!("a restart of {own} at a new address"),
            Fault::EarlyStart => format!("a start of {own} {long}before {other}"),
            Fault::Cut => format!("a {long}network outage between {own} and {other}"),
            Fault::Slow if self.variation == Variation::Severe => {
                format!("a severe delay between {own} and {other}")
            }
            Fault::Slow => format!("a {long}delay between {own} and {other}"),
        };
        match self.variation {
            Variation::Brief | Variation::Long | Variation::Longer | Variation::Severe => event,
            Variation::Idle => format!("{event}, without requests"),
            Variation::Busy => format!("{event}, under traffic"),
            Variation::Blocked => format!("{event} while it waits for {other}"),
            Variation::Pair => format!("{event} together with a kill of {other}"),
            Variation::InTurn => format!("{event} that follows a restart of {other}"),
        }
    }

    fn other_name(&self) -> &str {
        self.other.as_ref().map_or("", |it| &it.name)
    }
}
