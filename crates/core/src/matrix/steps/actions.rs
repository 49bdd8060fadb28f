//! The kinds of actions and their declarations, both made from the table of actions.

use banquet_sdk::Power;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    block_forms, command, fault, fault_forms, heartbeat, lifecycle, snapshot, wait, workload,
};
use crate::config::key::key_names;
use crate::matrix::action::definition::Definition;
pub use crate::matrix::action::form::{Effect, Form};
use crate::matrix::action::table::with_actions;
use crate::matrix::action::{self, Action};
use crate::matrix::fault::{Fault, Packets};
use crate::matrix::fields::{Fields, Incomplete};

/// What stands behind the word of a step, and what reads its keys.
#[derive(Clone, Copy, Debug)]
pub(super) enum Line {
    Suite(Read),
    /// Members, in groups.
    Members(Read),
    /// Members, in groups, and it breaks or switches them.
    Fault(fn(&mut Fields<'_, '_>) -> Result<Fault, Incomplete>),
    /// Whatever it reads itself.
    Alone(Read),
}

/// Reads what stands behind the word, and the keys.
pub(super) type Read = fn(&str, &mut Fields<'_, '_>) -> Result<Action, Incomplete>;

/// Makes [`ActionKind`], [`ACTIONS`] and the parser of each kind.
macro_rules! define_kinds {
    ($($kind:ident $(in $file:ident $(if $cfg:ident)?)? $(= $form:expr $(, $line:expr)?)?;)*) => {
        /// An action, a block of steps or a phase by its name, as events have it.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema,
        )]
        #[serde(rename_all = "snake_case")]
        #[allow(missing_docs, reason = "the entry says what each is")]
        pub enum ActionKind {
            $($($(#[cfg($cfg)])?)? $kind,)*
        }

        const KINDS: &[ActionKind] = &[$($($(#[cfg($cfg)])?)? ActionKind::$kind),*];

        /// The entries, in the order of [`ActionKind`].
        pub static ACTIONS: [Form; KINDS.len()] = [$($($(#[cfg($cfg)])?)? {
            const FORM: Form = $(action::$file::Settings::FORM)? $($form)?;
            const NAMES: [&str; FORM.declared_keys.len()] = key_names(FORM.declared_keys);
            Form { keys: &NAMES, ..FORM }
        }),*];

        impl Form {
            /// Its parser, if it is written as a line.
            pub(super) fn line(&self) -> Option<Line> {
                use Line::{Alone, Members, Suite};
                match KINDS[ACTIONS.iter().position(|it| it.word == self.word)?] {
                    $($($(#[cfg($cfg)])? ActionKind::$kind => {
                        let read: Read = |operand, fields| {
                            action::$file::Settings::read(operand, fields).map(Action::$kind)
                        };
                        Some(if self.plugins.is_empty() { Alone(read) } else { Suite(read) })
                    })?)*
                    $($($(ActionKind::$kind => Some($line),)?)?)*
                    _ => None,
                }
            }
        }

        impl Action {
            /// Which of all actions it is.
            pub fn kind(&self) -> ActionKind {
                match self {
                    Self::Create => ActionKind::Create,
                    Self::Converge => ActionKind::Converge,
                    Self::Setup => ActionKind::Setup,
                    Self::Verify => ActionKind::Verify,
                    Self::Destroy => ActionKind::Destroy,
                    Self::Exec { .. } => ActionKind::Exec,
                    Self::Run { .. } => ActionKind::Run,
                    Self::Wait { .. } => ActionKind::Wait,
                    Self::Fault { fault, .. } => fault.kind(),
                    Self::Snapshot(_) => ActionKind::Snapshot,
                    Self::Restore(_) => ActionKind::Restore,
                    Self::Workload(_) => ActionKind::Workload,
                    Self::Heal => ActionKind::Heal,
                    Self::Chaos(_) => ActionKind::Chaos,
                    Self::Heartbeat(_) => ActionKind::Heartbeat,
                    $($($(#[cfg($cfg)])? Self::$kind(_) => ActionKind::$kind,)?)*
                }
            }
        }
    };
}

with_actions!(define_kinds);

/// The words with which a line can begin.
pub(super) fn words() -> Vec<&'static str> {
    let lines = ACTIONS.iter().filter(|form| form.line().is_some());
    lines.map(|form| form.word).collect()
}

#[cfg(test)]
mod tests;
