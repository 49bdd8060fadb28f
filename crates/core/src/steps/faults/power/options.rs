//! The keys that change how a machine goes down and comes back.

use std::time::Duration;

use banquet_sdk::power_control::Switch;

use crate::step::*;
use crate::steps::faults::step::format_exactly;

pub(super) const GRACEFUL: Key = key! {
    /// Fails the step if the shutdown needs force, such as SIGKILL.
    graceful: Flag, default "false"
};

pub(super) const STOP_TIMEOUT: Key = key! {
    /// The time after which a container gets SIGKILL, rounded up to seconds.
    stop_timeout: DURATION, default "that of the container"
};

pub(super) const NEW_ADDRESS: Key = key! {
    /// The member comes back at another address, and its names follow it.
    new_address: Flag, default "false"
};

pub(super) const WAIT: Key = key! {
    /// With `false`, it does not wait for `ready` or a health check.
    wait: Flag, default "true"
};

/// Each step reads only some of them. This is a stored format.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PowerOptions {
    pub silent: bool,
    pub graceful: bool,
    pub new_address: bool,
    pub skips_wait: bool,
    pub skips_converge: bool,
    pub keeps_anonymous_volumes: bool,
    pub stop_timeout: Option<Duration>,
}

impl PowerOptions {
    /// Reads those that `form` declares.
    pub(super) fn read(fields: &mut Fields<'_, '_>, form: &Form) -> Self {
        let has = |key: &str| form.has_key(key);
        Self {
            keeps_anonymous_volumes: has("anonymous_volumes")
                && fields.one_of("anonymous_volumes", &["keep", "drop"]) == Some("keep"),
            silent: has("silent") && fields.flag("silent"),
            graceful: has("graceful") && fields.flag("graceful"),
            stop_timeout: has("stop_timeout")
                .then(|| fields.duration("stop_timeout"))
                .flatten(),
            new_address: has("new_address") && fields.flag("new_address"),
            skips_wait: has("wait") && is_turned_off(fields, "wait"),
            skips_converge: has("converge") && is_turned_off(fields, "converge"),
        }
    }

    pub(super) fn keys(self) -> Vec<(&'static str, String)> {
        let keys = [
            self.silent.then_some(("silent", true)),
            self.graceful.then_some(("graceful", true)),
            self.new_address.then_some(("new_address", true)),
            self.skips_wait.then_some(("wait", false)),
            self.skips_converge.then_some(("converge", false)),
        ];
        let given = keys.into_iter().flatten();
        let limit = self
            .stop_timeout
            .map(|limit| ("stop_timeout", format_exactly(limit)));
        given
            .map(|(key, value)| (key, value.to_string()))
            .chain(limit)
            .collect()
    }

    pub(super) fn shutdown(self) -> ShutdownOptions {
        ShutdownOptions {
            must_be_graceful: self.graceful,
            limit: self.stop_timeout,
        }
    }

    pub(super) fn require(self, abilities: &Abilities<'_>) -> Result<(), Error> {
        if self.silent {
            abilities.require_switch("kill silently", Switch::SilentKill)?;
        }
        if self.new_address {
            abilities.require_switch("give a member a new address", Switch::StartAtNewAddress)?;
        }
        if let Some(limit) = self.stop_timeout {
            abilities.require_stop_timeout(limit)?;
        }
        if self.graceful {
            abilities.require_switch(
                "tell whether a shutdown is graceful",
                Switch::ShutDown(None),
            )?;
        }
        Ok(())
    }
}

/// For a flag whose default is `true`.
pub(crate) fn is_turned_off(fields: &mut Fields<'_, '_>, key: &'static str) -> bool {
    fields.take(key).is_some() && !fields.flag(key)
}
