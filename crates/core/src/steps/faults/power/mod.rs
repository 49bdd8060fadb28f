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
    fault kill::Kill;
    fault pause::Pause;
    fault reboot::Reboot;
    fault recreate::Recreate;
    fault resume::Resume;
    fault start::Start;
    fault stop::Stop;
}
