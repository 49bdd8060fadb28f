//! Asks systemd which of its services have failed or restarted. The journal has each end with its time, so
//! nothing polls. Without a journal, the state of a unit shows its last end.

use std::collections::{BTreeMap, HashMap, HashSet};

use banquet_sdk::Exec;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use serde_json::Value;

use crate::timeline::units::{UnitEnd, UnitEnding};

// The ids of messages, from systemd's sd-messages.h.
const STOPPING: &str = "de5b426a63be47a7b6ac3eaac82e2f6f";
const STARTED: &str = "39f53479d3a045ac8e11786248231fbf";
const PROCESS_EXIT: &str = "98e322203f7a4ed290d09fe03c09fe15";
const SUCCESS: &str = "7ad2d189f7e94e70a38c781354912448";
const FAILURE: &str = "d9b373ed55a64feb8242e02dbe79a49c";
const RESTART: &str = "5eb03494b6584870a536b337290809b3";

/// `systemctl` prints whole seconds.
const SECOND: u64 = 1_000_000;

type Properties<'a> = HashMap<&'a str, &'a str>;

/// Its moments are microseconds on the clock of the machine.
pub(super) struct UnitReport {
    pub now: u64,
    pub booted_at: Option<u64>,
    /// Each with the latest moment at which it can have happened.
    pub ends: Vec<(u64, UnitEnd)>,
    /// The units that have failed, or wait for their restart.
    pub down: Vec<String>,
}

pub(super) fn command() -> Exec {
    let ids = [STOPPING, STARTED, PROCESS_EXIT, SUCCESS, FAILURE, RESTART];
    let matches = ids.map(|id| format!("MESSAGE_ID={id}")).join(" ");
    Exec::new(include_str!("units.sh")).var("MESSAGES", matches)
}

/// `None` if the machine has no systemd.
pub(super) fn parse(output: &str) -> Option<UnitReport> {
    let (output, now) = output.rsplit_once("Now=")?;
    // BusyBox has no `%N`.
    let now: f64 = now
        .trim_end_matches(|letter: char| !letter.is_ascii_digit())
        .parse()
        .ok()?;
    let mut report = UnitReport {
        now: (now * 1e6) as u64,
        booted_at: None,
        ends: read_journal(output),
        down: Vec::new(),
    };
    let mut units = BTreeMap::new();
    for block in output.split("\n\n") {
        let properties: Properties<'_> = block
            .lines()
            .filter_map(|line| line.split_once('='))
            .collect();
        report.booted_at = report
            .booted_at
            .or(read_time(&properties, "FinishTimestamp"));
        if let Some(unit) = properties.get("Id").copied() {
            units.insert(unit, properties);
        }
    }
    // Many services start on demand, and end when they are idle.
    let is_meant_to_last = |unit: &str| {
        units.get(unit).is_some_and(|properties| {
            let has_policy = properties
                .get("Restart")
                .is_some_and(|policy| *policy != "no");
            let state = properties.get("UnitFileState");
            has_policy || state.is_some_and(|state| state.starts_with("enabled"))
        })
    };
    report.ends.retain(|(_, end)| {
        end.ending != UnitEnding::Clean || end.was_restarted || is_meant_to_last(&end.unit)
    });
    for (unit, properties) in &units {
        let is_down = matches!(
            properties.get("SubState"),
            Some(&("failed" | "auto-restart"))
        );
        if is_down {
            report.down.push((*unit).into());
        }
        if !report.ends.iter().any(|(_, end)| end.unit == *unit) {
            report.ends.extend(read_last_end(unit, properties, is_down));
        }
    }
    for (_, end) in &mut report.ends {
        // systemd forgets a transient unit that has ended for good.
        end.is_job |= units
            .get(end.unit.as_str())
            .map_or(!end.was_restarted, |properties| is_job(end, properties));
    }
    Some(report)
}

/// The prompts of terminals have the type `idle`. A socket can start one unit for each connection, and
/// `systemd-run` names a single command `run-…`.
fn is_job(end: &UnitEnd, properties: &Properties<'_>) -> bool {
    let mut triggers = properties
        .get("TriggeredBy")
        .unwrap_or(&"")
        .split_whitespace();
    matches!(properties.get("Type"), Some(&("oneshot" | "idle")))
        || triggers.any(|trigger| !trigger.ends_with(".socket") || end.unit.contains('@'))
        || (end.unit.starts_with("run-") && !end.was_restarted)
}

fn read_time(properties: &Properties<'_>, key: &str) -> Option<u64> {
    let time = DateTime::strptime("%a %Y-%m-%d %H:%M:%S UTC", properties.get(key)?).ok()?;
    Offset::UTC
        .to_timestamp(time)
        .ok()?
        .as_microsecond()
        .try_into()
        .ok()
}

fn read_last_end(unit: &str, properties: &Properties<'_>, is_down: bool) -> Option<(u64, UnitEnd)> {
    let number = |key| {
        properties
            .get(key)
            .and_then(|text| text.parse().ok())
            .unwrap_or(0)
    };
    let ending = match (is_down, number("ExecMainCode"), number("ExecMainStatus")) {
        (false, ..) if number("NRestarts") == 0 => return None,
        (false, ..) => UnitEnding::Unknown,
        (true, _, 0) if properties.get("ActiveState") == Some(&"failed") => UnitEnding::Failure,
        (true, _, 0) | (true, 2, 15) => UnitEnding::Clean,
        (true, 1, code) => UnitEnding::Exit(code),
        (true, _, signal) => UnitEnding::Signal(signal),
    };
    let since = read_time(properties, "ActiveExitTimestamp")
        .or(read_time(properties, "InactiveEnterTimestamp"))?;
    let end = UnitEnd {
        unit: unit.into(),
        since,
        ending,
        was_restarted: !is_down,
        ..UnitEnd::default()
    };
    Some((since + SECOND, end))
}

fn read_journal(output: &str) -> Vec<(u64, UnitEnd)> {
    let mut ends: Vec<(u64, UnitEnd)> = Vec::new();
    // The journal spreads one end over several records, which are collected here.
    let mut pending: HashMap<String, UnitEnd> = HashMap::new();
    let mut timed = HashSet::new();
    let mut started_at = HashMap::new();
    for record in output.lines().filter_map(|line| line.parse::<Value>().ok()) {
        let field = |name: &str| record[name].as_str().unwrap_or_default();
        let unit = field("UNIT");
        // A timer that has elapsed for good is no longer a property of its service.
        timed.extend(
            unit.strip_suffix(".timer")
                .map(|name| format!("{name}.service")),
        );
        if !unit.ends_with(".service") {
            continue;
        }
        let at: u64 = field("__REALTIME_TIMESTAMP").parse().unwrap_or_default();
        let next = pending.entry(unit.into()).or_default();
        match field("MESSAGE_ID") {
            STARTED => {
                next.was_stopping = false;
                started_at.insert(unit.to_owned(), at);
            }
            STOPPING => next.was_stopping = true,
            PROCESS_EXIT => {
                let status = field("EXIT_STATUS").parse().unwrap_or_default();
                next.ending = match field("EXIT_CODE") {
                    "exited" => UnitEnding::Exit(status),
                    _ => UnitEnding::Signal(status),
                };
            }
            RESTART => {
                if let Some((_, end)) = ends.iter_mut().rfind(|(_, end)| end.unit == unit) {
                    end.was_restarted = true;
                }
            }
            // Giving up is a part of the end before it.
            FAILURE
                if field("UNIT_RESULT") == "exit-code" && next.ending == UnitEnding::Unknown => {}
            id @ (SUCCESS | FAILURE) => {
                let ending = match field("UNIT_RESULT") {
                    _ if id == SUCCESS => UnitEnding::Clean,
                    "oom-kill" => UnitEnding::OutOfMemory,
                    "exit-code" | "signal" | "core-dump" => next.ending,
                    _ => UnitEnding::Failure,
                };
                ends.push((
                    at,
                    UnitEnd {
                        unit: unit.into(),
                        since: at,
                        ending,
                        uptime: at.saturating_sub(started_at.remove(unit).unwrap_or(at)),
                        is_job: timed.contains(unit),
                        ..std::mem::take(next)
                    },
                ));
            }
            _ => {}
        }
    }
    ends
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_shows_the_last_end_without_a_journal() {
        let ended = "ActiveExitTimestamp=Thu 1970-01-01 00:00:09 UTC";
        let output = format!(
            "\nFinishTimestamp=Thu 1970-01-01 00:00:02 UTC\n\n\
             Id=a.service\nSubState=running\nNRestarts=2\n{ended}\n\n\
             Id=b.service\nSubState=failed\nExecMainCode=1\nExecMainStatus=3\n{ended}\n\n\
             Id=c.service\nSubState=running\nNRestarts=0\n{ended}\nNow=12.%N\n"
        );
        let report = parse(&output).unwrap();
        let ends: Vec<_> = report
            .ends
            .iter()
            .map(|(at, end)| format!("{at} {} {end}", end.unit))
            .collect();
        assert_eq!(
            ends,
            [
                "10000000 a.service ended and restarted",
                "10000000 b.service failed with exit code 3"
            ]
        );
        assert_eq!(report.down, ["b.service"]);
        assert_eq!(
            (report.booted_at, report.now),
            (Some(2 * SECOND), 12 * SECOND)
        );
        assert!(parse("").is_none());
    }
}
