//! Faults that switch a whole machine.

pub(crate) mod kill;
pub(crate) mod options;
pub(crate) mod pause;
pub(crate) mod reboot;
pub(crate) mod recreate;
pub(crate) mod resume;
pub(crate) mod start;
pub(crate) mod stop;

use crate::step::entry::steps;

steps! {
    fault stop::Stop;
    fault start::Start;
    fault kill::Kill;
    fault reboot::Reboot;
    fault recreate::Recreate;
    fault pause::Pause;
    fault resume::Resume;
}
