//! Faults that switch a whole machine.

use crate::step::entry::steps;

steps! {
    fault kill::Kill;
    fault pause::Pause;
    fault reboot::Reboot;
    fault resume::Resume;
    fault start::Start;
    fault stop::Stop;
}
