//! Merges and checks the settings of plugins for an instance and for a step.

pub(super) mod diagnose;
pub(super) mod driver_settings;
pub(super) mod extensions;
pub(super) mod levels;
pub(super) mod overrides;
