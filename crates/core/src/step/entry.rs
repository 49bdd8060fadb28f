//! One line of the table of steps.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::matrix::steps::declare::{Declare, DeclareBlock, Parser, Read};
use crate::matrix::steps::form::Form;
use crate::matrix::steps::parsed::{Content, Parsed};
use crate::matrix::{Action, Block, StepNode, StepOptions};
use crate::run::api::traits::{Execute, ExecuteBlock, Fault};

pub(crate) struct Entry {
    pub form: &'static Form,
    pub parser: Parser,
    pub fault: Option<FaultReaders>,
}

#[derive(Clone, Copy)]
pub(crate) struct FaultReaders {
    /// Reads the fault without the key `for` of its step.
    pub from_file: Read<Box<dyn Fault>>,
    pub from_record: fn(&Value) -> Option<Box<dyn Fault>>,
}

impl Entry {
    pub const fn step<T: Declare + Execute>() -> Self {
        Self {
            form: &T::FORM,
            parser: Parser::Step(|fields, draft| T::read(fields, draft).map(Action::new)),
            fault: None,
        }
    }

    pub const fn block<T: DeclareBlock + ExecuteBlock>() -> Self {
        Self {
            form: &T::FORM,
            parser: Parser::Block(T::read),
            fault: None,
        }
    }
}

pub(crate) fn read_stored<T: Fault + DeserializeOwned>(keys: &Value) -> Option<Box<dyn Fault>> {
    Some(Box::new(T::deserialize(keys).ok()?))
}

impl Action {
    pub(crate) fn new<T: Declare + Execute>(step: T) -> Self {
        Self {
            form: &T::FORM,
            behavior: Arc::new(step),
        }
    }
}

impl Block {
    /// A block without options.
    pub(crate) fn new<T: DeclareBlock + ExecuteBlock>(block: T, children: Vec<StepNode>) -> Self {
        Self {
            form: &T::FORM,
            behavior: Arc::new(block),
            children,
            options: StepOptions::default(),
            part: None,
            origin: None,
        }
    }
}

impl Content {
    /// For a block whose value is the same in every cluster.
    pub(crate) fn of_block<T>(block: T, children: Vec<Parsed>) -> Self
    where
        T: DeclareBlock + ExecuteBlock + Clone,
    {
        Self::new(children, move |content, cast| {
            Block::new(block.clone(), Parsed::resolve_all(&content.children, cast))
        })
    }
}

/// Lists the steps of a folder in `ENTRIES`, in the order of the manual. Each line is `step`, `fault` or
/// `block`, followed by `MODULE::TYPE;`. A fault is stored under the word of its form.
macro_rules! steps {
    ($($(#[$attribute:meta])* $kind:ident $module:ident::$type:ident;)*) => {
        pub(crate) const ENTRIES: &[$crate::step::entry::Entry] =
            &[$($(#[$attribute])* steps!(@$kind $module::$type)),*];
        $($(#[$attribute])* steps!(@name $kind $module::$type);)*
    };
    (@name fault $type:ty) => {
        impl $crate::step::StoredKind for $type {
            fn kind(&self) -> &'static str {
                <Self as $crate::step::Declare<_>>::FORM.word
            }
        }
    };
    (@name $kind:ident $type:ty) => {};
    (@fault $type:ty) => { $crate::step::entry::Entry::fault::<$type, _>() };
    (@$kind:ident $type:ty) => { $crate::step::entry::Entry::$kind::<$type>() };
}

pub(crate) use steps;
