//! Runs named checks and reports each; a test fails at the end with all that did not hold.

use std::borrow::Cow;
use std::fmt::Display;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use banquet_sdk::PluginInfo;
use serde_json::Value;

/// What a check says: nothing, or what was expected and what was seen.
pub(super) type Outcome<T = ()> = Result<T, String>;

/// No single check may take longer.
const LIMIT: Duration = Duration::from_secs(300);

/// A check, and its name in protocol 1.0.
const RENAMED: (&str, &str) = ("gossip makes no machine", "gossip makes nothing");

/// A check that was done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// What was checked.
    pub name: &'static str,
    /// What came of it.
    pub verdict: Verdict,
}

/// What came of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The plugin does what the contract says.
    Held,
    /// It does not apply, for this reason.
    Exempt(String),
    /// It did not hold: what was expected, and what was seen.
    Failed(String),
}

/// Hears of every check once it is done.
pub type Report<'a> = &'a (dyn Fn(&Check) + Sync);

/// Checks that do not apply, each with the reason.
pub(super) type Exempt = Vec<(Cow<'static, str>, Cow<'static, str>)>;

/// Runs each `name => future` in order with [`Checks::check`].
macro_rules! run_checks {
    ($checks:expr, $($name:literal => $work:expr,)+) => {
        $($checks.check($name, $work).await;)+
    };
}
pub(super) use run_checks;

/// A run of checks.
pub(super) struct Checks<'a> {
    exempt: &'a Exempt,
    report: Report<'a>,
}

impl<'a> Checks<'a> {
    /// Checks that `report` hears of; those named in `exempt` do not apply.
    pub fn new(exempt: &'a Exempt, report: Report<'a>) -> Self {
        Self { exempt, report }
    }

    /// Runs one check unless it is exempt.
    pub async fn check(&mut self, name: &'static str, work: impl Future<Output = Outcome>) {
        let find = |name: &str| self.exempt.iter().find(|(exempt, _)| exempt == name);
        let (new, old) = RENAMED;
        let verdict = match find(name) {
            Some((_, reason)) => Verdict::Exempt(reason.clone().into_owned()),
            None if name == new && find(old).is_some() => {
                Verdict::Failed(format!("rename the exemption `{old}` to `{new}`"))
            }
            None => match tokio::time::timeout(LIMIT, work).await {
                Ok(Ok(())) => Verdict::Held,
                Ok(Err(seen)) => Verdict::Failed(seen),
                Err(_) => Verdict::Failed(format!("expected an end within {LIMIT:?}")),
            },
        };
        (self.report)(&Check { name, verdict });
    }
}

/// What tests hear: prints every check, and panics at the end where one failed.
pub(super) struct Printer {
    title: String,
    seen: Mutex<(usize, Vec<String>)>,
}

impl Printer {
    /// A set of checks with the name `title`.
    pub fn new(title: String) -> Self {
        Self {
            title,
            seen: Mutex::default(),
        }
    }

    /// Hears of a check.
    pub fn print(&self, check: &Check) {
        let (title, name) = (&self.title, check.name);
        let mut seen = locked(&self.seen);
        seen.0 += 1;
        match &check.verdict {
            Verdict::Held => println!("{title}: {name}: ok"),
            Verdict::Exempt(reason) => println!("{title}: {name}: does not apply: {reason}"),
            Verdict::Failed(why) => {
                println!("{title}: {name}: FAILED: {why}");
                seen.1.push(format!("{name}: {why}"));
            }
        }
    }

    /// Panics if a check failed.
    pub fn finish(self) {
        let (count, failures) = &*locked(&self.seen);
        assert!(
            failures.is_empty(),
            "{}: {} of {count} checks failed\n{}",
            self.title,
            failures.len(),
            failures.join("\n")
        );
    }
}

/// An error of the plugin, with what the suite was doing.
pub(super) trait During<T> {
    /// Puts `what` before the error.
    fn during(self, what: &str) -> Outcome<T>;
}

impl<T, E: Display> During<T> for Result<T, E> {
    fn during(self, what: &str) -> Outcome<T> {
        self.map_err(|error| format!("{what}: {error}"))
    }
}

/// Fails with `expected` unless it holds.
pub(super) fn expect(holds: bool, expected: impl Display) -> Outcome {
    if holds {
        Ok(())
    } else {
        Err(format!("expected {expected}"))
    }
}

/// Fails unless both are the same.
#[expect(
    clippy::needless_pass_by_value,
    reason = "it is called like `assert_eq!`"
)]
pub(super) fn expect_eq<T: PartialEq + std::fmt::Debug>(what: &str, seen: T, want: T) -> Outcome {
    expect(
        seen == want,
        format_args!("{what} to be {want:?}, saw {seen:?}"),
    )
}

/// The plugin has a name, and its schema describes every key.
pub(super) fn info_is_complete(info: &PluginInfo) -> Outcome {
    expect(!info.name.is_empty(), "a name")?;
    expect(!info.summary.is_empty(), "a summary")?;
    expect(!info.keys().is_empty(), "keys in the schema")?;
    let schema = info.schema();
    let properties = schema.get("properties").and_then(Value::as_object);
    for (key, schema) in properties.into_iter().flatten() {
        expect(
            schema.get("description").is_some_and(Value::is_string),
            format_args!("a description of key {key}"),
        )?;
    }
    Ok(())
}

pub(super) fn locked<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
