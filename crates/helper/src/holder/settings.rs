//! Reads the name of a holder's chain, which `links::holders` of banquet-network writes.

/// Times are in microseconds, and shares of the packets in millionths.
#[derive(Clone, Copy)]
pub struct Settings {
    pub queue: u16,
    pub delay: u64,
    pub jitter: u64,
    pub duplicate: u64,
    pub reorder: u64,
    pub corrupt: u64,
}

impl Settings {
    pub fn parse(chain: &str) -> Option<Self> {
        let mut fields = chain.split('_');
        let mut read = |name: &str| fields.next()?.strip_prefix(name)?.parse::<u64>().ok();
        Some(Self {
            queue: read("queue")?.try_into().ok()?,
            delay: read("delay")?,
            jitter: read("jitter")?,
            duplicate: read("duplicate")?,
            reorder: read("reorder")?,
            corrupt: read("corrupt")?,
        })
    }

    pub fn needs_copies(&self) -> bool {
        self.duplicate > 0 || self.corrupt > 0
    }
}
