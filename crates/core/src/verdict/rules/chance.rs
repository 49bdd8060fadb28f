//! A fault with `percent` may have left all packets as they were. The kitchen counts only those that it could hit.

use indexmap::IndexMap;

use super::evidence::Evidence;
use super::traffic::count_fault_packets;
use crate::verdict::text::count_of;

/// From this probability on, the run says that a fault may have hit no packet.
const NOTABLE_RISK: f64 = 0.05;

struct Exposure {
    percent: f64,
    reorders: bool,
    /// `None` if they were not counted.
    packets: Option<u64>,
}

pub(super) fn describe_doubtful_faults(evidence: &Evidence) -> Vec<String> {
    let mut faults = evidence.faults.iter();
    if !faults.any(|fault| fault.properties.percent.is_some()) {
        return Vec::new();
    }
    // Rounds and `chaos` set the same fault several times.
    let mut exposures = IndexMap::new();
    for (step, total) in count_fault_packets(evidence) {
        let Some(percent) = total.properties.percent else {
            continue;
        };
        let exposure = exposures.entry((step, total.text)).or_insert(Exposure {
            percent,
            reorders: total.properties.changes_order,
            packets: Some(0),
        });
        let both = exposure.packets.zip(total.packets);
        exposure.packets = both.map(|(sum, packets)| sum.saturating_add(packets));
    }
    exposures
        .iter()
        .filter_map(|((_, text), exposure)| exposure.describe(text))
        .collect()
}

impl Exposure {
    fn describe(&self, fault: &str) -> Option<String> {
        // Other rules report a fault without any packets, or without a measurement.
        let packets = self.packets.filter(|packets| *packets > 0)?;
        let risk = (1.0 - self.percent / 100.0).powf(packets as f64);
        if risk >= NOTABLE_RISK {
            return Some(format!(
                "`{fault}` met only {}, and has changed none with a chance of at least {:.0}%; send more, or raise `percent`",
                count_of(packets as usize, "packet"),
                (risk * 100.0).floor()
            ));
        }
        self.reorders.then(|| {
            format!("not measured: whether packets were close enough together for `{fault}` to change their order")
        })
    }
}
