//! Calls the shell functions of faults that act inside a Linux machine.

use crate::step::*;

/// Calls `function` of `source` with the fault's tag and `arguments`. Returns its standard output, without
/// the lines of `miss`, which become warnings, and those of `detach` and `later_as`.
pub(super) async fn call_function(
    target: &FaultTarget<'_>,
    source: &str,
    function: &str,
    arguments: &[&str],
) -> Result<String, Failure> {
    let call = shell_words::join([&[function, target.tag], arguments].concat());
    let first_output = target
        .run_script(&add_definitions(source, &call), &[])
        .await?;
    let mut output = String::new();
    for line in first_output.split_inclusive('\n') {
        if let Some((user, call)) = read_request(line, "kitchen-call") {
            let script = add_definitions(source, call);
            output += &target.run_script_as(user, &script, &[]).await?;
        } else {
            output += line;
        }
    }
    let mut rest = String::new();
    for line in output.split_inclusive('\n') {
        if let Some((code, message)) = read_request(line, "kitchen-detach") {
            if !target.start_detached(code).await? {
                let name = &target.machine.instance().name;
                return Err(Failure::refusal(format!("{name}: {message}")));
            }
        } else if let Some((reason, help)) = read_request(line, "kitchen-miss") {
            target.report_miss(reason, help).await;
        } else {
            rest += line;
        }
    }
    Ok(rest)
}

/// The two fields of a line that begins with `word`.
fn read_request<'a>(line: &'a str, word: &str) -> Option<(&'a str, &'a str)> {
    let fields = line.strip_prefix(word)?.strip_prefix('\t')?;
    fields.trim_end().rsplit_once('\t')
}

fn add_definitions(source: &str, call: &str) -> String {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let pids = std::fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let now = jiff::Timestamp::now().as_duration().as_secs_f64();
    format!(
        "now={now:.3} boot={} pids='{}'\n{}{source}{call}",
        boot.trim(),
        pids.display(),
        include_str!("common.sh")
    )
}
