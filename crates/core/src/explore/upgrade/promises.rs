//! The rules of an upgrade, and the words of its experiments.

#[derive(Debug)]
pub(in crate::explore) struct Promise {
    pub word: &'static str,
    /// Its key in `rules`.
    pub key: &'static str,
    /// The words for a broken promise.
    pub damage: &'static str,
    /// Whether by default only a cluster with replicas makes it.
    pub needs_replicas: bool,
}

/// The new release works after the upgrade.
pub(super) static UPGRADES: Promise = Promise {
    word: "upgrades",
    key: "upgrades",
    damage: "does not survive the upgrade",
    needs_replicas: false,
};

/// Old and new members work together.
pub(super) static COEXISTS: Promise = Promise {
    word: "coexists",
    key: "coexists",
    damage: "fails while old and new members mix",
    needs_replicas: true,
};

/// The polite restart of a new member loses no request.
pub(super) static DRAINS: Promise = Promise {
    word: "drains",
    key: "drains",
    damage: "loses requests when a replica restarts",
    needs_replicas: true,
};

/// The old release works again after the new one.
pub(super) static ROLLS_BACK: Promise = Promise {
    word: "rolls-back",
    key: "rolls_back",
    damage: "does not survive a rollback",
    needs_replicas: false,
};

pub(in crate::explore) static ALL: [&Promise; 4] = [&UPGRADES, &COEXISTS, &DRAINS, &ROLLS_BACK];

pub(super) const UPGRADE: &str = "upgrade";
pub(super) const WAITING_JOBS: &str = "waiting-jobs";
pub(super) const MIXED: &str = "mixed";
pub(super) const ROLLBACK: &str = "rollback";
pub(super) const FORWARD: &str = "forward";
pub(super) const REDEPLOY: &str = "redeploy";
pub(super) const SLOW_MIGRATION: &str = "slow-migration";
pub(super) const INTERRUPTED_MIGRATION: &str = "interrupted-migration";

/// The values of `fault` in the results.
pub(in crate::explore) const FAULTS: [&str; 8] = [
    UPGRADE,
    WAITING_JOBS,
    MIXED,
    ROLLBACK,
    FORWARD,
    REDEPLOY,
    SLOW_MIGRATION,
    INTERRUPTED_MIGRATION,
];
