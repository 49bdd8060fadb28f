//! Causes of lost, doubled and half-done work.

pub(super) mod early_acknowledgement;
pub(super) mod lost_hand_over;
pub(super) mod repeated_request;
pub(super) mod split_write;
pub(super) mod two_leaders;
pub(super) mod unbounded_backlog;
