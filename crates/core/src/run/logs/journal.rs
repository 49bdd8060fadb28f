//! The commands that read systemd's journal, and the lines of their output.

use std::collections::BTreeMap;

use banquet_sdk::Exec;
use jiff::Timestamp;
use serde_json::Value;

const FUNCTIONS: &str = include_str!("journal.sh");

/// Prints the last records of each of `$UNITS` and of all units, and then the time.
const READ_END: &str = r#"[ -d /run/systemd/system ] || exit 0
set -f -- --output json --output-fields MESSAGE,PRIORITY,SYSLOG_IDENTIFIER
for unit in $UNITS; do
    read_journal "$@" --lines 200 --unit "$unit"
done
read_journal "$@" --lines 2000
date +%s.%N"#;

const READ_UNIT: &str =
    r#"read_journal --utc --output short-iso-precise --lines 10000 --unit "$UNIT""#;

/// In a container, systemd can say this of each process that it starts, and then goes on.
const CGROUP_COMPLAINT: &str = " to compat systemd cgroup ";

/// The levels of syslog.
const ERROR: u8 = 3;
const INFO: u8 = 6;

pub(crate) struct JournalLine {
    /// The microseconds from its writing until its reading.
    pub age: u64,
    pub text: String,
}

/// The lines of `units` are read even if other units have logged much since.
pub(super) fn read_end(units: &[String]) -> Exec {
    Exec::new(format!("{FUNCTIONS}{READ_END}")).var("UNITS", units.join(" "))
}

/// Prints the journal of one unit as text.
pub(crate) fn read_unit(unit: &str) -> Exec {
    Exec::new(format!("{FUNCTIONS}{READ_UNIT}")).var("UNIT", unit)
}

/// The lines in the output of [`read_end`], in order of time.
pub(super) fn parse(output: &str) -> Vec<JournalLine> {
    let (records, now) = output.trim_end().rsplit_once('\n').unwrap_or_default();
    // BusyBox has no `%N`.
    let now = now.trim_end_matches(|letter: char| !letter.is_ascii_digit());
    let now = (now.parse::<f64>().unwrap_or_default() * 1e6) as u64;
    // A record of one of the units can also be among the last of all.
    let mut by_time = BTreeMap::new();
    for record in records
        .lines()
        .filter_map(|line| line.parse::<Value>().ok())
    {
        let at: u64 = read_field(&record, "__REALTIME_TIMESTAMP")
            .parse()
            .unwrap_or_default();
        by_time.insert((at, read_field(&record, "__CURSOR")), record);
    }
    let mut lines = Vec::new();
    for ((at, _), record) in by_time {
        let program = read_field(&record, "SYSLOG_IDENTIFIER");
        let level = read_field(&record, "PRIORITY").parse().unwrap_or(INFO);
        let text = read_field(&record, "MESSAGE");
        if is_routine(&program, level) || text.contains(CGROUP_COMPLAINT) {
            continue;
        }
        let time = Timestamp::from_microsecond(at.cast_signed()).unwrap_or_default();
        for line in text.lines() {
            let text = if line.starts_with([' ', '\t']) {
                line.into()
            } else {
                format!("{} {program}: {line}", time.strftime("%H:%M:%S%.3f"))
            };
            let age = now.saturating_sub(at);
            lines.push(JournalLine { age, text });
        }
    }
    lines
}

/// A field with control characters, such as colours, is a list of bytes.
fn read_field(record: &Value, name: &str) -> String {
    match &record[name] {
        Value::String(text) => text.clone(),
        other => {
            let bytes: Vec<u8> = serde_json::from_value(other.clone()).unwrap_or_default();
            String::from_utf8_lossy(&bytes).into_owned()
        }
    }
}

/// Whether a record only tells of a boot, or of the kitchen's own logins and commands. Those of `sudo`
/// and Ansible repeat their arguments, which can have secrets.
fn is_routine(program: &str, level: u8) -> bool {
    match program.trim_matches(['(', ')']) {
        "sudo" | "su" => true,
        program if program.starts_with("ansible") => true,
        "sshd" | "sshd-session" | "sd-pam" | "kernel" => level > ERROR,
        program => (program.starts_with("systemd") || program == "dbus-daemon") && level >= INFO,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn records_become_lines_in_order_of_time_without_routine() {
        let record = |second: u64, program: &str, level: &str, message: Value| {
            json!({
                "__CURSOR": format!("i={second}"),
                "__REALTIME_TIMESTAMP": format!("{second}000000"),
                "SYSLOG_IDENTIFIER": program,
                "PRIORITY": level,
                "MESSAGE": message,
            })
        };
        let failure = record(5, "systemd", "4", json!("shop.service: Failed"));
        let records = [
            failure.clone(),
            record(1, "systemd", "6", json!("Reached target")),
            record(2, "sudo", "5", json!("COMMAND=env TOKEN=x")),
            record(3, "shop", "6", json!(b"\x1b[31mboom\n  at main")),
            record(4, "sshd", "6", json!("Accepted publickey")),
            failure,
        ];
        let output = records.map(|record| format!("{record}\n")).concat();
        let lines = parse(&format!("cut off\"}}\n{output}9.%N\n"));
        let lines: Vec<_> = lines.iter().map(|line| (line.age, &*line.text)).collect();
        assert_eq!(
            lines,
            [
                (6_000_000, "00:00:03.000 shop: \x1b[31mboom"),
                (6_000_000, "  at main"),
                (4_000_000, "00:00:05.000 systemd: shop.service: Failed"),
            ]
        );
        assert!(parse("").is_empty());
    }
}
