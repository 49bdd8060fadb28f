//! Calls the shell functions of faults that act inside a Linux machine.

use crate::step::*;

/// Calls `function` of `source` with the fault's tag and `arguments`. Returns its standard output.
pub(super) async fn call_function(
    target: &FaultTarget<'_>,
    source: &str,
    function: &str,
    arguments: &[&str],
) -> Result<String, Failure> {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let pids = std::fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let now = jiff::Timestamp::now().as_duration().as_secs_f64();
    let call = shell_words::join([&[function, target.tag], arguments].concat());
    let script = format!(
        "now={now:.3} boot={} pids='{}'\n{}{source}{call}",
        boot.trim(),
        pids.display(),
        include_str!("common.sh")
    );
    target.run_script(&script, &[]).await
}
