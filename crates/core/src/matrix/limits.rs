//! `kitchen: {step_timeout: …, destroy_timeout: …}`: the limit of every step that has none of its
//! own, and that of a destruction.

use std::time::Duration;

use banquet_sdk::values::{ParseError, parse_duration};
use banquet_system::text::unquoted;

use crate::config::{Config, Problem, Problems};
use crate::matrix::model::time_limit::TimeLimit;
use crate::matrix::values::fields::sentence;
use crate::matrix::values::notation::{self, Quantity};

const OF_STEPS: &str = "step_timeout";
const OF_DESTROY: &str = "destroy_timeout";

/// How long a driver may take to destroy a machine, where the configuration does not say.
pub const DESTROY: Duration = Duration::from_secs(15 * 60);

/// What a plugin that heeds its deadline has to say why it missed it, which names more than the
/// plugin.
pub const LAST_WORD: Duration = Duration::from_millis(500);

/// The limit of all steps; what is wrong with it is reported.
pub fn of_steps(config: &Config, problems: &mut Problems) -> Option<TimeLimit> {
    limit(config, OF_STEPS, "no limit", problems)
}

/// How long a driver may take to destroy a machine; what is wrong with it is reported.
pub fn of_destroy(config: &Config, problems: &mut Problems) -> Option<TimeLimit> {
    limit(config, OF_DESTROY, "15m", problems)
}

fn limit(config: &Config, name: &str, default: &str, problems: &mut Problems) -> Option<TimeLimit> {
    let section = config.tree.get("kitchen")?.node.as_map()?;
    let entry = section.get(name)?;
    if entry.node.is_null() {
        return None;
    }
    let length = parse_duration(&unquoted(&entry.node.to_json())).ok();
    let Some(length) = length.filter(|length| !length.is_zero()) else {
        let is = entry.node.described();
        let message = format!("`{name}` must be a duration above 0, and is {is}");
        let problem = Problem::error(message).at(&config.sources, entry.node.span, "here");
        let error = entry.node.as_str().and_then(|it| parse_duration(it).err());
        let reason = error.as_ref().and_then(ParseError::reason);
        let reason = reason
            .map(|it| format!("{} ", sentence(it)))
            .unwrap_or_default();
        problems.push(problem.help(format!(
            "{reason}Write `kitchen: {{{name}: 1h}}`, or leave it out: {default}."
        )));
        return None;
    };
    let warning = notation::warning(name, &entry.node, Quantity::Duration, &config.sources);
    problems.list.extend(warning);
    let place = config.sources.place(entry.node.span);
    let place = place.map(|place| format!(", {}", place.shown()));
    let from = format!("`kitchen: {{{name}}}`{}", place.unwrap_or_default());
    Some(TimeLimit {
        common: true,
        ..TimeLimit::new(length, from)
    })
}
