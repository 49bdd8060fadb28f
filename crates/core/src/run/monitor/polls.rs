//! Tells the refusals of the kitchen's own polls from those that clients have met.
//!
//! A member counts both as the workstation's. But some transports poll from inside of the member,
//! so a poll cancels a refusal only if both belong to about the same reading.

/// The refused polls of one port, and its refusals, that have not been paired yet.
#[derive(Default)]
pub(super) struct Polls {
    since_last_reading: u64,
    /// They may have been refused while the last reading was on its way.
    before_last_reading: u64,
    /// Those of the last reading. Their polls may not have returned yet.
    refusals: u64,
}

impl Polls {
    /// Returns whether the last reading has already counted this poll.
    pub fn add_poll(&mut self) -> bool {
        let is_counted = self.refusals > 0;
        if is_counted {
            self.refusals -= 1;
        } else {
            self.since_last_reading += 1;
        }
        is_counted
    }

    /// Returns how many of the new `refusals` of a reading are those of polls.
    pub fn add_reading(&mut self, refusals: u64) -> u64 {
        let polls = self.before_last_reading + self.since_last_reading;
        let paired = polls.min(refusals);
        *self = Self {
            since_last_reading: 0,
            before_last_reading: self.since_last_reading.min(polls - paired),
            refusals: refusals - paired,
        };
        paired
    }
}
