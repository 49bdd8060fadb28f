//! Warnings about checks that passed without showing what they claim.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The key with which a step, a block or a multisuite accepts warnings.
pub const ACCEPT_KEY: &str = "accept_warnings";

macro_rules! warning_codes {
    ($($variant:ident $name:literal,)*) => {
        /// The kind of a weak pass. The names are stable; docs/guides/gate-warnings.md explains each.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize)]
        pub enum WarningCode {
            $($variant,)*
        }

        impl WarningCode {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

warning_codes! {
    LoopbackOnly "loopback-only",
    FaultNotObserved "fault-not-observed",
    FaultOutOfReach "fault-out-of-reach",
    PassedAfterFault "passed-after-fault",
    EndedEarly "ended-early",
    CutOff "cut-off",
    AllowedFailure "allowed-failure",
    StaleRead "stale-read",
    IgnoredExpect "ignored-expect",
    FailedByMistake "failed-by-mistake",
    ChecksNotReached "checks-not-reached",
    PartialFailure "partial-failure",
    TestsNotRun "tests-not-run",
    VerifierNotRun "verifier-not-run",
    SuiteLeftOut "suite-left-out",
    IgnoredSetting "ignored-setting",
    NoDriver "no-driver",
    StaleSnapshot "stale-snapshot",
    StaleLogLine "stale-log-line",
    NotConverged "not-converged",
    ChangedInput "changed-input",
    Flaky "flaky",
    FaultNotMet "fault-not-met",
    MemberDown "member-down",
    UnsteadyService "unsteady-service",
    TooFewSamples "too-few-samples",
    MemberNotTested "member-not-tested",
    FaultNotTried "fault-not-tried",
    IgnoredNegation "ignored-negation",
    CheckNeverFailed "check-never-failed",
    FaultIneffective "fault-ineffective",
    NotPrepared "not-prepared",
}

impl WarningCode {
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.name() == name)
    }

    /// Whether it says that the system broke or that a check did not count. The others are advice,
    /// which a sound test can get too.
    pub fn is_certain(self) -> bool {
        matches!(
            self,
            Self::MemberDown
                | Self::UnsteadyService
                | Self::StaleLogLine
                | Self::IgnoredNegation
                | Self::IgnoredExpect
                | Self::IgnoredSetting
                | Self::NoDriver
                | Self::CutOff
                | Self::ChecksNotReached
                | Self::PassedAfterFault
                | Self::MemberNotTested
                | Self::TestsNotRun
                | Self::VerifierNotRun
                | Self::FaultIneffective
        )
    }
}

/// A pass that lacks evidence. A gate fails on each of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WeakPass {
    /// A stable name such as `no-driver`. Later versions may add names.
    pub code: String,
    /// Path of the step; empty if the warning is about the whole cluster or instance.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub step: Vec<usize>,
    /// What the run did not show.
    pub message: String,
    /// How to fix the file.
    pub help: String,
    /// Whether it fails the run without a gate too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fails: bool,
}

impl WeakPass {
    pub fn new(
        code: WarningCode,
        step: &[usize],
        message: String,
        help: impl Into<String>,
    ) -> Self {
        Self {
            code: code.name().into(),
            step: step.to_vec(),
            message,
            help: help.into(),
            fails: code.is_certain(),
        }
    }

    /// For a warning that is more or less certain than others with its code.
    pub(crate) fn fails_if(self, fails: bool) -> Self {
        Self { fails, ..self }
    }
}

impl fmt::Display for WeakPass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "warning[{}]: ", self.code)?;
        if !self.step.is_empty() {
            let numbers: Vec<String> = self.step.iter().map(usize::to_string).collect();
            write!(f, "step {}: ", numbers.join("."))?;
        }
        f.write_str(&self.message)
    }
}
