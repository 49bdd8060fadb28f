//! Tracks when the address of a service is in doubt. An engine frees the address of a container that
//! is off, and gives it to the next one that starts.

use std::collections::HashMap;

use tokio::sync::watch;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Claim {
    #[default]
    Held,
    /// The service is off.
    Released,
    /// The service is off, and another one has started since.
    Contested,
}

#[derive(Clone, Copy, Debug, Default)]
struct Entry {
    claim: Claim,
    /// Grows whenever those who use the address must look it up again.
    version: u64,
}

/// By suite.
#[derive(Default)]
pub(crate) struct AddressClaims(watch::Sender<HashMap<String, Entry>>);

impl AddressClaims {
    pub fn release(&self, suite: &str) {
        self.0.send_modify(|all| {
            let entry = all.entry(suite.into()).or_default();
            if entry.claim == Claim::Held {
                entry.claim = Claim::Released;
            }
        });
    }

    /// Call it before `suite` starts, because it may get any free address.
    pub fn contest(&self, suite: &str) {
        self.0.send_modify(|all| {
            let others = all.iter_mut().filter(|(name, _)| *name != suite);
            for (_, entry) in others.filter(|(_, it)| it.claim == Claim::Released) {
                entry.claim = Claim::Contested;
                entry.version += 1;
            }
        });
    }

    /// `suite` runs again.
    pub fn hold(&self, suite: &str, has_moved: bool) {
        self.0.send_modify(|all| {
            let entry = all.entry(suite.into()).or_default();
            entry.version += u64::from(has_moved || entry.claim == Claim::Contested);
            entry.claim = Claim::Held;
        });
    }

    /// Whether another service may answer at the last address of `suite`.
    pub fn is_contested(&self, suite: &str) -> bool {
        self.0
            .borrow()
            .get(suite)
            .is_some_and(|it| it.claim == Claim::Contested)
    }

    /// Returns when the address of `suite` must be looked up again. The suite may be set later.
    pub async fn changed<'a>(&self, suite: impl Fn() -> Option<&'a String>) {
        let before = self.0.borrow().clone();
        let version = |all: &HashMap<String, Entry>| {
            suite()
                .and_then(|it| all.get(it))
                .map_or(0, |it| it.version)
        };
        let mut receiver = self.0.subscribe();
        let _ = receiver
            .wait_for(|now| version(now) != version(&before))
            .await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_in_doubt_only_between_another_start_and_its_own() {
        let claims = AddressClaims::default();
        claims.release("api");
        claims.contest("api");
        assert!(!claims.is_contested("api"));
        claims.contest("admin");
        assert!(claims.is_contested("api"));
        claims.hold("api", false);
        claims.contest("admin");
        assert!(!claims.is_contested("api"));
    }
}
