//! What a step can do. `table` lists all actions, `form` declares one, and `definition` is the
//! interface of those that have their own file here.

pub(crate) mod definition;
pub(super) mod form;
pub(super) mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use definition::{Definition, Runner};
use futures::future::BoxFuture;

use super::fault::{Chaos, Fault};
use super::heartbeat::Heartbeat;
use super::workload::Workload;

/// Makes a module and a variant of [`Action`] for each action that has its own file.
macro_rules! define_action {
    ($($kind:ident $(in $file:ident $(if $cfg:ident)?)? $(= $form:expr $(, $line:expr)?)?;)*) => {
        $($($(#[cfg($cfg)])? pub(super) mod $file;)?)*

        /// What a step does.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Action {
            /// Makes the member now.
            Create,
            /// Runs its provisioner.
            Converge,
            /// Prepares it for its verifier.
            Setup,
            /// Runs its verifier.
            Verify,
            Destroy,
            /// Runs a command on the member.
            Exec {
                /// The command line; may hold expressions.
                command: String,
                /// Variables of the command; values may hold expressions.
                environment: BTreeMap<String, String>,
                /// What must come of it.
                expect: Expect,
            },
            /// Runs a command on the workstation.
            Run {
                /// The command line; may hold expressions.
                command: String,
                /// Working directory, relative to the project.
                cwd: Option<String>,
                /// Variables; values may hold expressions.
                environment: BTreeMap<String, String>,
            },
            /// Polls until a condition holds.
            Wait {
                condition: Condition,
                /// Pause between two looks.
                interval: Duration,
            },
            /// Breaks something, or switches a member.
            Fault {
                fault: Fault,
                /// For so long, after which it is undone; none: until it is healed.
                lasts: Option<Duration>,
            },
            /// Undoes all faults but those of power: those of the members that it names, else all.
            Heal,
            /// Saves all disks of the cluster under this name.
            Snapshot(String),
            /// Brings the cluster back to the snapshot of this name.
            Restore(String),
            /// Sets faults by chance.
            Chaos(Chaos),
            /// Asks over and over while other steps run.
            Heartbeat(Heartbeat),
            /// Runs a client, and checks its history.
            Workload(Workload),
            $($($(#[cfg($cfg)])?
            #[doc = concat!("The action `", stringify!($file), "`.")]
            $kind($file::Settings),)?)*
        }

        // These call the `Definition` of an action with its own file, and do nothing for the others.
        impl Action {
            pub(crate) fn title_detail(&self) -> String {
                match self {
                    $($($(#[cfg($cfg)])? Self::$kind(it) => it.title_detail(),)?)*
                    _ => String::new(),
                }
            }

            pub(crate) fn expression_texts(&self) -> Vec<&str> {
                match self {
                    $($($(#[cfg($cfg)])? Self::$kind(it) => it.expression_texts(),)?)*
                    _ => Vec::new(),
                }
            }

            pub(crate) fn run<'a, R: Runner>(
                &'a self,
                runner: &'a R,
            ) -> Option<BoxFuture<'a, Result<(), R::Error>>> {
                match self {
                    $($($(#[cfg($cfg)])? Self::$kind(it) => Some(Box::pin(it.run(runner))),)?)*
                    _ => None,
                }
            }
        }
    };
}

table::with_actions!(define_action);

/// What must come of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Expect {
    /// The exit code with which the command must end.
    pub exit_code: i32,
    /// Standard output contains this; may hold expressions.
    pub contains: Option<String>,
    /// Standard output matches this regular expression.
    pub matches: Option<String>,
}

/// What `wait` waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The member accepts connections on this port.
    Port(u16),
    /// A GET answers with a status below 400, or with `status` and `body` where given.
    Http {
        /// URL, or a path of the member (`/health`, `:8080/health`); may hold expressions.
        url: String,
        /// The status asked for.
        status: Option<u16>,
        /// The body matches this regular expression.
        body: Option<String>,
    },
    /// This command exits with 0 on the member; may hold expressions. Empty: the health check of a
    /// service.
    Command(String),
    /// This file exists on the member; may hold expressions.
    File(String),
    /// A line of this file on the member matches.
    Log {
        /// Path on the member; may hold expressions. Empty: the output of a service.
        file: String,
        matches: String,
    },
}

impl Condition {
    /// Whether it asks for the health or the output of a service.
    pub fn is_of_service(&self) -> bool {
        matches!(self, Self::Command(text) | Self::Log { file: text, .. } if text.is_empty())
    }
}
