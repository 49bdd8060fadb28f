//! Calls the shell functions of faults that act inside a Linux machine.

use crate::step::*;

/// Calls `function` of `source` with the fault's tag and `arguments`. Returns its standard output,
/// without the lines of `miss`, which become warnings, and those of `detach`.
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
    let (output, mut rest) = (target.run_script(&script, &[]).await?, String::new());
    for line in output.split_inclusive('\n') {
        let request = line.strip_prefix("kitchen-detach\t");
        if let Some((code, message)) = request.and_then(|fields| fields.rsplit_once('\t')) {
            if !target.start_detached(code).await? {
                let name = &target.machine.instance().name;
                return Err(Failure::new(
                    Cause::Verify,
                    format!("{name}: {}", message.trim_end()),
                ));
            }
            continue;
        }
        match line
            .strip_prefix("kitchen-miss\t")
            .and_then(|it| it.rsplit_once('\t'))
        {
            Some((reason, help)) => target.report_miss(reason, help.trim_end()).await,
            None => rest.push_str(line),
        }
    }
    Ok(rest)
}
