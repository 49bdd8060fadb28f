//! Converts between the released `Fault` of a plan, and the faults.

use std::time::Duration;

use banquet_sdk::Power;

use super::carrier::Placeholder;
use crate::matrix::{Action, Fault as Planned, Inside, Packets};
use crate::step::{EncodeFault, Fault, PeerSet};
use crate::steps::faults::network::drop::Loss;
use crate::steps::faults::network::partition::Partition;
use crate::steps::faults::network::{corrupt, delay, dns, duplicate, limit, reorder, reset};
use crate::steps::faults::power::{kill, pause, reboot, resume, start, stop};
use crate::steps::faults::{clock, custom, disk, fill, process, stress};

/// Makes both directions from lines `FAULT = [PLANNED];`, and adds the faults that have sides.
macro_rules! conversions {
    ($($module:ident::$type:ident $({ $($field:ident),* })? = [$($planned:tt)*];)*) => {
        $(impl EncodeFault for $module::$type {
            fn to_planned(&self) -> Planned {
                $($(let $field = Clone::clone(&self.$field);)*)?
                $($planned)*
            }
        })*

        fn decode_released(planned: Planned) -> Box<dyn Fault> {
            let loss = |percent, peers| Box::new(Loss { percent, peers });
            match planned {
                Planned::Power(Power::Stop) => Box::<stop::Stop>::default(),
                Planned::Power(Power::Start) => Box::<start::Start>::default(),
                Planned::Power(Power::Kill) => Box::<kill::Kill>::default(),
                Planned::Power(Power::Reboot) => Box::<reboot::Reboot>::default(),
                Planned::Power(Power::Resume) => Box::<resume::Resume>::default(),
                $($($planned)* => Box::new($module::$type $({ $($field),* })?),)*
                Planned::Partition => Box::new(Partition { is_one_way: false }),
                Planned::Packets(Packets::OneWay(100.0)) => Box::new(Partition { is_one_way: true }),
                Planned::Packets(Packets::OneWay(percent)) => loss(percent, PeerSet::FirstGroup),
                Planned::Packets(Packets::Between(percent)) => loss(percent, PeerSet::OtherGroups),
                Planned::Drop { percent } => loss(percent, PeerSet::All),
            }
        }
    };
}

conversions! {
    pause::Pause = [Planned::Power(Power::Pause)];
    delay::Delay { by, jitter } = [Planned::Delay { by, jitter }];
    duplicate::Duplicate { percent } = [Planned::Packets(Packets::Duplicate(percent))];
    reorder::Reorder { percent } = [Planned::Packets(Packets::Reorder(percent))];
    corrupt::Corrupt { percent } = [Planned::Packets(Packets::Corrupt(percent))];
    limit::Limit { rate } = [Planned::Packets(Packets::Limit(rate))];
    reset::Reset = [Planned::Packets(Packets::Reset)];
    dns::Dns = [Planned::Packets(Packets::Dns)];
    process::Signal { pattern, signal } = [Planned::Inside(Inside::Signal { pattern, signal })];
    fill::Fill { path, free } = [Planned::Inside(Inside::Fill { path, free })];
    stress::Stress { cpu, memory } = [Planned::Inside(Inside::Stress { cpu, memory })];
    clock::Clock { by, strobe } = [Planned::Inside(Inside::Clock { by, strobe })];
    disk::Disk { settings } = [Planned::Disk(settings)];
    custom::Custom { commands } = [Planned::Own(commands)];
}

impl EncodeFault for Partition {
    fn to_planned(&self) -> Planned {
        if self.is_one_way {
            Planned::Packets(Packets::OneWay(100.0))
        } else {
            Planned::Partition
        }
    }
}

impl EncodeFault for Loss {
    fn to_planned(&self) -> Planned {
        let percent = self.percent;
        match self.peers {
            PeerSet::FirstGroup => Planned::Packets(Packets::OneWay(percent)),
            PeerSet::OtherGroups => Planned::Packets(Packets::Between(percent)),
            _ => Planned::Drop { percent },
        }
    }
}

impl Planned {
    /// Whether it leaves something broken that can be undone.
    pub fn lasts(&self) -> bool {
        self.decode().lasts()
    }

    pub(crate) fn decode(&self) -> Box<dyn Fault> {
        if let Self::Own(own) = self
            && let Some(fault) = Placeholder::parse(&own.set).and_then(|it| it.fault())
        {
            return fault;
        }
        decode_released(self.clone())
    }

    pub(crate) fn into_action(self, lasts: Option<Duration>) -> Action {
        Action::Fault { fault: self, lasts }
    }
}
