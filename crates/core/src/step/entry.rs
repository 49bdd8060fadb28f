//! One line of the table of steps.

use std::sync::Arc;

use serde_json::Value;

use crate::matrix::steps::declare::{Declare, DeclareBlock, Encoded, Parser};
use crate::matrix::steps::form::Form;
use crate::run::api::traits::{Execute, ExecuteBlock, Fault};

/// Converts a step to released types. `compat` implements it for all that derive serde's traits.
pub(crate) trait EncodeStep: Sized {
    fn encode(self) -> Encoded;

    fn from_keys(_keys: &Value) -> Option<Self> {
        None
    }
}

/// Reads the keys of a block back. `compat` implements it for all that derive serde's traits.
pub(crate) trait DecodeBlock: Sized {
    fn from_keys(_keys: &Value) -> Option<Self> {
        None
    }
}

pub(crate) struct Entry {
    pub form: Form,
    pub parser: Parser,
    pub decode_step: fn(&Value) -> Option<Arc<dyn Execute>>,
    pub decode_block: fn(&Value) -> Option<Arc<dyn ExecuteBlock>>,
    pub decode_fault: fn(&Value) -> Option<Box<dyn Fault>>,
}

impl Entry {
    pub const fn step<T: Declare + Execute + EncodeStep + 'static>() -> Self {
        Self {
            decode_step: |keys| Some(Arc::new(T::from_keys(keys)?)),
            ..Self::new(
                T::FORM,
                Parser::Step(|fields, draft| Ok(T::read(fields, draft)?.encode())),
            )
        }
    }

    pub const fn fault<T: Declare<V> + Fault, V: Into<Box<dyn Fault>>>() -> Self {
        let parser = Parser::Fault(|fields, draft| Ok(T::read(fields, draft)?.into().to_planned()));
        Self {
            decode_fault: |keys| Some(Box::new(T::from_keys(keys)?)),
            ..Self::new(T::FORM, parser)
        }
    }

    pub const fn block<T: DeclareBlock + ExecuteBlock + DecodeBlock + 'static>() -> Self {
        Self {
            decode_block: |keys| Some(Arc::new(T::from_keys(keys)?)),
            ..Self::new(T::FORM, Parser::Block(T::read))
        }
    }

    const fn new(form: Form, parser: Parser) -> Self {
        Self {
            form,
            parser,
            decode_step: |_| None,
            decode_block: |_| None,
            decode_fault: |_| None,
        }
    }
}

/// Lists the steps of a folder in `ENTRIES`. Each line is `step`, `fault` or `block`, followed by
/// `MODULE::TYPE;`.
macro_rules! steps {
    ($($(#[$attribute:meta])* $kind:ident $module:ident::$type:ident;)*) => {
        pub(crate) const ENTRIES: &[$crate::step::entry::Entry] = &[$($(#[$attribute])* {
            use $crate::step::entry::Entry;
            use $crate::step::{Form, key_names};
            const ENTRY: Entry = steps!(@$kind $module::$type);
            const NAMES: [&str; ENTRY.form.declared_keys.len()] = key_names(ENTRY.form.declared_keys);
            Entry { form: Form { keys: &NAMES, ..ENTRY.form }, ..ENTRY }
        }),*];
    };
    (@fault $type:ty) => { Entry::fault::<$type, _>() };
    (@$kind:ident $type:ty) => { Entry::$kind::<$type>() };
}

pub(crate) use steps;
