//! The isolation levels, under their names in Elle.

use serde::{Deserialize, Serialize};

/// The isolation level that a database promises for concurrent transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Isolation {
    ReadUncommitted,
    ReadCommitted,
    /// As Adya defines it, which forbids write skew. PostgreSQL's level of this name is snapshot isolation.
    RepeatableRead,
    SnapshotIsolation,
    /// Each process also sees its own earlier transactions.
    StrongSessionSnapshotIsolation,
    /// Each transaction also sees all that were acknowledged before it began.
    StrongSnapshotIsolation,
    Serializable,
    /// The serial order also agrees with the order of each process.
    StrongSessionSerializable,
    /// The serial order also agrees with real time.
    StrictSerializable,
}

impl Isolation {
    pub const ALL: &[Self] = &[
        Self::ReadUncommitted,
        Self::ReadCommitted,
        Self::RepeatableRead,
        Self::SnapshotIsolation,
        Self::StrongSessionSnapshotIsolation,
        Self::StrongSnapshotIsolation,
        Self::Serializable,
        Self::StrongSessionSerializable,
        Self::StrictSerializable,
    ];

    /// Such as `read-committed`.
    pub fn name(self) -> &'static str {
        match self {
            Self::ReadUncommitted => "read-uncommitted",
            Self::ReadCommitted => "read-committed",
            Self::RepeatableRead => "repeatable-read",
            Self::SnapshotIsolation => "snapshot-isolation",
            Self::StrongSessionSnapshotIsolation => "strong-session-snapshot-isolation",
            Self::StrongSnapshotIsolation => "strong-snapshot-isolation",
            Self::Serializable => "serializable",
            Self::StrongSessionSerializable => "strong-session-serializable",
            Self::StrictSerializable => "strict-serializable",
        }
    }
}

#[cfg(test)]
mod tests {
    /// The checker passes every history at a level that it does not know.
    #[test]
    fn checker_knows_every_level() {
        for level in super::Isolation::ALL {
            assert_eq!(adya::model::canonical(level.name()), Some(level.name()));
        }
    }
}
