//! Carries new steps, new faults and new keys inside of the released types.
//!
//! - The keys of a step for which its `Action` has no place are in [`CARRIER`] of `Step::overrides`.
//! - A new step is an `Action::Exec`, or without a member an `Action::Run`, with a [`Placeholder`].
//! - A new block is a `Shape::Sequence` whose last child is such a step, with the keys of the block.
//! - A new fault is a `Fault::Own` in a plan and a `Damage::Command` on disk, both with a [`Placeholder`].

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Section;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::matrix::steps::declare::Encoded;
use crate::matrix::{self, Action, OwnFault, Shape, Step, StepNode};
use crate::state::{Damage, Impact, Site};
use crate::step::entry::{DecodeBlock, EncodeStep};
use crate::step::{
    Content, Declare, DeclareBlock, DescribeFault, EncodeFault, ExecuteBlock, Fault, Form, Parsed,
    Syntax,
};
use crate::steps::faults::network::narrowed::Narrowed;
use crate::steps::table;

/// The reserved entry of `Step::overrides`. Plugins do not get it, and files cannot set it.
pub(crate) const CARRIER: &str = "kitchen/keys";

/// States have this text, so it must not change.
const PREFIX: &str = "echo 'this needs a newer version of the kitchen' >&2; exit 1 # ";
const PLACEHOLDER_LIMIT: Duration = Duration::from_secs(60);

/// A command that names a step in a comment. It fails in a version that does not know the step.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Placeholder {
    pub word: String,
    pub tag: String,
    keys: Value,
}

impl Placeholder {
    pub fn parse(command: &str) -> Option<Self> {
        serde_json::from_str(command.strip_prefix(PREFIX)?).ok()
    }

    fn command(word: &str, tag: &str, keys: Value) -> String {
        let (word, tag) = (word.into(), tag.into());
        format!("{PREFIX}{}", json!(Self { word, tag, keys }))
    }

    pub fn plan_fault(word: &str, keys: Value, impact: Impact) -> matrix::Fault {
        let command = Self::command(word, "", keys);
        matrix::Fault::Own(Arc::new(OwnFault {
            name: word.into(),
            set: command.clone(),
            undo: command,
            check: None,
            needs: None,
            local: impact == Impact::At(Site::Workstation),
            timeout: PLACEHOLDER_LIMIT,
        }))
    }

    pub fn of_action(action: &Action) -> Option<Self> {
        match action {
            Action::Exec { command, .. } | Action::Run { command, .. } => Self::parse(command),
            Action::Fault {
                fault: matrix::Fault::Own(own),
                ..
            } => Self::parse(&own.set),
            _ => None,
        }
    }

    pub fn fault(&self) -> Option<Box<dyn Fault>> {
        if let Some(narrowed) = Narrowed::from_keys(&self.keys) {
            return Some(narrowed.into());
        }
        (table::find(&self.word)?.decode_fault)(&self.keys)
    }
}

impl<T: Declare + Serialize + DeserializeOwned> EncodeStep for T {
    fn encode(self) -> Encoded {
        let (command, environment) = (
            Placeholder::command(T::FORM.word, "", Value::Null),
            Default::default(),
        );
        let action = if T::FORM.syntax == Syntax::EachMember {
            Action::Exec {
                command,
                environment,
                expect: Default::default(),
            }
        } else {
            Action::Run {
                command,
                environment,
                cwd: None,
            }
        };
        Encoded {
            action,
            keys: Some(json!(self)),
        }
    }

    fn from_keys(keys: &Value) -> Option<Self> {
        T::deserialize(keys).ok()
    }
}

impl<T: Declare + DescribeFault + Serialize + DeserializeOwned> EncodeFault for T {
    fn to_planned(&self) -> matrix::Fault {
        Placeholder::plan_fault(T::FORM.word, json!(self), self.impact())
    }

    fn to_stored(&self, tag: &str) -> Damage {
        Damage::Command {
            undo: Placeholder::command(T::FORM.word, tag, json!(self)),
            seconds: PLACEHOLDER_LIMIT.as_secs_f64(),
            site: self.impact().site().unwrap_or(Site::Member),
        }
    }

    fn from_keys(keys: &Value) -> Option<Self> {
        T::deserialize(keys).ok()
    }
}

impl<T: DeclareBlock + DeserializeOwned> DecodeBlock for T {
    fn from_keys(keys: &Value) -> Option<Self> {
        T::deserialize(keys).ok()
    }
}

impl Content {
    /// The content of a block that has no released `Shape`.
    #[cfg_attr(
        not(test),
        expect(
            dead_code,
            reason = "only the example of CONTRIBUTING.md is such a block"
        )
    )]
    pub fn of_block<T: DeclareBlock + Serialize>(block: &T, children: Vec<Parsed>) -> Self {
        let encoded = Encoded {
            action: Action::Run {
                command: Placeholder::command(T::FORM.word, "", Value::Null),
                environment: Default::default(),
                cwd: None,
            },
            keys: Some(json!(block)),
        };
        let carrier = Arc::new(encoded.into_step(T::FORM.word.into(), Section::default()));
        Self::new(children, move |content, cast| {
            let mut steps = Parsed::resolve_all(&content.children, cast);
            if !steps.is_empty() {
                steps.push(StepNode::Step(carrier.clone()));
            }
            Shape::Sequence(steps)
        })
    }
}

/// The form and the code of the block that `node` stands for, if it is the carrier of one.
pub(super) fn carried_block(node: &StepNode) -> Option<(&'static Form, Arc<dyn ExecuteBlock>)> {
    let StepNode::Step(step) = node else {
        return None;
    };
    let entry = table::find(&Placeholder::of_action(&step.action)?.word)?;
    let block = (entry.decode_block)(step.overrides.values.get(CARRIER)?)?;
    Some((&entry.form, block))
}

/// The keys that a released step has gained, from the content of its carrier.
pub(super) fn added_keys<T: DeserializeOwned + Default>(keys: Option<&Value>) -> T {
    keys.and_then(|it| T::deserialize(it).ok())
        .unwrap_or_default()
}

impl Encoded {
    /// Without such keys there is no carrier, so the stored hashes of the step stay valid.
    pub(super) fn with_added_keys<T: Serialize + Default + PartialEq>(mut self, keys: &T) -> Self {
        self.keys = (*keys != T::default()).then(|| json!(keys));
        self
    }

    /// A step without members and options, which gives `settings` to its plugins.
    pub fn into_step(self, text: String, mut settings: Section) -> Step {
        settings
            .values
            .extend(self.keys.map(|keys| (CARRIER.into(), keys)));
        Step {
            suite: None,
            overrides: Arc::new(settings),
            ..Step::new(text, self.action, "")
        }
    }
}

impl Step {
    /// The part of `overrides` that is meant for plugins.
    pub(crate) fn plugin_settings(&self) -> Arc<Section> {
        let mut settings = self.overrides.clone();
        if settings.values.contains_key(CARRIER) {
            Arc::make_mut(&mut settings).values.shift_remove(CARRIER);
        }
        settings
    }
}
