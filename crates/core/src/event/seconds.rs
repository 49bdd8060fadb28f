//! Times as records have them: durations are seconds with a fraction, moments are RFC 3339. Within
//! the program they are [`Duration`]s, or microseconds as `u64`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Deserializer, Serializer};

/// Microseconds since 1970.
pub fn now() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    u64::try_from(now.unwrap_or_default().as_micros()).unwrap_or(u64::MAX)
}

/// A duration as seconds, to the microsecond.
pub fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_f64(duration.as_micros() as f64 / 1e6)
}

/// Fails below zero, and where there are more seconds than a duration holds.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    let seconds = f64::deserialize(deserializer)?;
    Duration::try_from_secs_f64(seconds).map_err(serde::de::Error::custom)
}

/// Microseconds as seconds.
pub mod micros {
    use std::time::Duration;

    use serde::{Deserializer, Serializer};

    pub fn serialize<S: Serializer>(micros: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_f64(*micros as f64 / 1e6)
    }

    /// Fails below zero, and where it is more than 64 bits of microseconds.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let duration = crate::event::seconds::deserialize(deserializer)?;
        // What was written as a fraction is read to within less than a nanosecond.
        let micros = (duration + Duration::from_nanos(500)).as_micros();
        u64::try_from(micros).map_err(serde::de::Error::custom)
    }
}

/// Microseconds since 1970 as a moment.
pub mod moment {
    use jiff::Timestamp;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(micros: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        let micros = i64::try_from(*micros).unwrap_or(i64::MAX);
        let moment = Timestamp::from_microsecond(micros).unwrap_or(Timestamp::MAX);
        serializer.collect_str(&moment)
    }

    /// Fails before 1970.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let moment = Timestamp::deserialize(deserializer)?;
        u64::try_from(moment.as_microsecond()).map_err(serde::de::Error::custom)
    }
}
