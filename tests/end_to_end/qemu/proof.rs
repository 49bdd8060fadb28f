//! Faults of a virtual machine that do not act say so.

use serde_json::json;

use super::pair;
use crate::support::needs;

#[needs("qemu")]
#[test]
fn unused_disk_and_corrected_clock_are_weak_passes() {
    let steps = "
{during: {step: disk a, errors: all}, steps: [{step: exec a, command: '! dd if=/dev/vda of=/dev/null bs=4k count=1 iflag=direct'}]}
{during: {step: disk a, iops: 50}, steps: [{step: exec a, command: 'dd if=/dev/vda of=/dev/null bs=4k count=1 iflag=direct'}]}
{during: {step: disk b, errors: writes}, steps: [{step: exec b, command: 'dd if=/dev/vda of=/dev/null bs=4k count=1 iflag=direct'}]}
{during: {step: clock a, by: -1h}, steps: [{step: exec a, command: date}]}
{during: {step: clock b, by: -1h}, steps: [{step: exec b, command: 'date -s @$(($(date +%s) + 3600))'}]}";
    pair(&json!({"image": null, "boot_cache": false}), steps)
        .kitchen("test --gate --destroy=always")
        .exits(10)
        .prints("`disk b` on b-vm: it hit no request")
        .prints("`clock b` on b-vm: the clock did not keep its jump")
        .prints_no("` on a-vm: ");
}
