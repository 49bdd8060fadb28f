//! The contract of a driver that controls virtual machines from the outside.

use serde::{Deserialize, Serialize};

use crate::{Context, Result, State, async_trait};

/// The prefix of notes that are lines of a serial console. Reports keep them off the terminal.
pub const CONSOLE_PREFIX: &str = "console | ";

/// The requests that a faulty disk answers with an I/O error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DiskErrors {
    /// Writes fail, and reads succeed.
    Writes,
    /// Reads and writes fail.
    All,
}

/// A disk that is slow or fails. The default is a healthy disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskFault {
    /// The limit of requests a second.
    pub iops: Option<u64>,
    /// The limit of bytes a second.
    pub rate: Option<u64>,
    /// The requests that fail.
    pub errors: Option<DiskErrors>,
}

impl DiskFault {
    /// The effect of both faults together: the lower limits and the wider errors.
    #[must_use]
    pub fn combine(self, other: Self) -> Self {
        Self {
            iops: self.iops.into_iter().chain(other.iops).min(),
            rate: self.rate.into_iter().chain(other.rate).min(),
            errors: self.errors.max(other.errors),
        }
    }
}

/// See [`Driver::hypervisor`](crate::Driver::hypervisor). Such a driver also promises:
///
/// - [`Network::set`](crate::Network::set) works while the machine is off or paused, and the faults
///   last across restarts.
/// - A snapshot of a paused machine includes its memory. Its restore leaves the machine paused, so
///   that the kitchen can resume all members together.
#[async_trait]
pub trait Hypervisor: Send + Sync {
    /// Replaces the fault of the machine's disk. It ends when the machine is switched off.
    async fn set_disk_fault(&self, cx: &Context, state: &State, fault: DiskFault) -> Result<()>;

    /// The requests to the disk since the machine was switched on, of the kinds that `fault` acts on.
    /// `None` if the driver does not count them.
    async fn count_disk_requests(
        &self,
        _cx: &Context,
        _state: &State,
        _fault: DiskFault,
    ) -> Result<Option<u64>> {
        Ok(None)
    }

    /// Sends the lines of the serial console that no earlier call has sent to [`Context::output`], as
    /// notes that begin with [`CONSOLE_PREFIX`].
    async fn forward_console(&self, cx: &Context, state: &State) -> Result<()>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn combined_faults_have_the_lower_limits_and_the_wider_errors() {
        let fault = |iops, rate, errors| DiskFault { iops, rate, errors };
        let first = fault(Some(10), None, Some(DiskErrors::All));
        let second = fault(Some(5), Some(1000), Some(DiskErrors::Writes));
        let expected = fault(Some(5), Some(1000), Some(DiskErrors::All));
        assert_eq!(first.combine(second), expected);
        assert_eq!(DiskFault::default().combine(first), first);
    }
}
