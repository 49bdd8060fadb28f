//! `window` of `rolling`: the times of day at which a turn may begin.

use std::fmt;
use std::str::FromStr;

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::tz::TimeZone;
use serde::Serialize;

/// Such as `22:00-06:00, 12:00-13:00 Europe/Berlin`. The default zone is that of the workstation.
#[derive(Clone, Debug, Serialize)]
pub struct Window {
    text: String,
    /// Each includes its first time and excludes its second. It may cross midnight.
    #[serde(skip)]
    spans: Vec<(Time, Time)>,
    #[serde(skip)]
    zone: Option<TimeZone>,
}

impl Window {
    pub fn contains(&self, moment: Timestamp) -> bool {
        let time = moment
            .to_zoned(self.zone.clone().unwrap_or_else(TimeZone::system))
            .time();
        self.spans.iter().any(|&(from, until)| {
            if from < until {
                from <= time && time < until
            } else {
                from <= time || time < until
            }
        })
    }
}

impl FromStr for Window {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (spans, zone) = match text.trim().rsplit_once(' ') {
            Some((spans, "UTC")) => (spans, Some(TimeZone::UTC)),
            Some((spans, name)) if name.starts_with(char::is_alphabetic) => {
                let zone = TimeZone::get(name)
                    .map_err(|_| format!("this system knows no time zone `{name}`"))?;
                (spans, Some(zone))
            }
            _ => (text, None),
        };
        let span = |text: &str| {
            let times = text
                .split_once(['-', '–'])
                .and_then(|(from, until)| Some((parse_time(from)?, parse_time(until)?)));
            let times = times.filter(|(from, until)| from != until || text.ends_with("24:00"));
            times.ok_or_else(|| format!("`{}` is not a span between two times of day", text.trim()))
        };
        Ok(Self {
            text: text.trim().into(),
            spans: spans.split(',').map(span).collect::<Result<_, _>>()?,
            zone,
        })
    }
}

fn parse_time(text: &str) -> Option<Time> {
    let parsed = match text.trim() {
        "24:00" => Ok(Time::midnight()),
        text => Time::strptime("%H:%M", text).or_else(|_| Time::strptime("%H:%M:%S", text)),
    };
    parsed.ok()
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_include_their_beginning_and_may_cross_midnight() {
        for (text, time, expected) in [
            ("22:00-06:00 UTC", "22:00", true),
            ("22:00-06:00 UTC", "05:59", true),
            ("22:00-06:00 UTC", "06:00", false),
            ("1:00-2:00, 12:00 - 13:00 UTC", "12:30", true),
            ("1:00-2:00, 12:00 - 13:00 UTC", "11:30", false),
            ("00:00-24:00 UTC", "23:59", true),
        ] {
            let moment = format!("2026-01-01T{time}Z").parse().unwrap();
            assert_eq!(
                text.parse::<Window>().unwrap().contains(moment),
                expected,
                "{text} at {time}"
            );
        }
    }

    #[test]
    fn wrong_windows_are_refused() {
        for text in [
            "",
            "night",
            "22:00",
            "22-06",
            "10:00-10:00",
            "10:00-25:00",
            "1:00-2:00 Mars/Base",
        ] {
            assert!(text.parse::<Window>().is_err(), "{text}");
        }
    }
}
