//! Causes of lost, doubled and half-done work.

pub(super) mod early_acknowledgement;
pub(super) mod ignored_error;
pub(super) mod lost_hand_over;
pub(super) mod overtaken_request;
pub(super) mod race;
pub(super) mod repeated_request;
pub(super) mod split_write;
pub(super) mod two_leaders;
pub(super) mod unbounded_backlog;
