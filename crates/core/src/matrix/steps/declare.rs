//! The traits by which a step declares and parses itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Reader;
use super::form::Form;
use super::parsed::{MemberCheck, Parsed};
use crate::config::{Map, Node};
use crate::matrix::model::options::StepOptions;
use crate::matrix::model::own_fault::OwnFault;
use crate::matrix::model::step::Action;
use crate::matrix::values::fields::{Fields, Incomplete, incomplete};

/// A step that a file can have. `Output` differs from `Self` if keys choose among several faults.
pub(crate) trait Declare<Output = Self> {
    const FORM: Form;

    /// Takes the declared keys. The remaining ones are settings of the form's first plugin.
    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Output, Incomplete>;
}

/// Like [`Declare`], for a block. It gets the reader, because it contains other steps.
pub(crate) trait DeclareBlock {
    const FORM: Form;

    /// `map` is the content of `node`. Returns `None` after it has reported a problem.
    fn read(reader: &mut Reader<'_>, map: &Map, node: &Node) -> Option<Parsed>;
}

/// The parts of a step besides its keys. Its parser may read and change them.
#[derive(Default)]
pub(crate) struct Draft<'a> {
    pub word: &'a str,
    /// The text after the word.
    pub operand: &'a str,
    /// For a fault of `chaos`: the groups of `operand`, for which there is no step to hold them.
    pub sides: Vec<Vec<String>>,
    pub options: StepOptions,
    /// Whether it runs beside other steps, and ends with them.
    pub is_beside: bool,
    pub own_faults: Option<&'a BTreeMap<String, Arc<OwnFault>>>,
    /// For a step that is a map: the suite that runs it.
    pub from: Option<String>,
    /// For a step that is a map: the suites, patterns and roles that it acts on.
    pub members: Option<(Vec<String>, MemberCheck)>,
}

impl Draft<'_> {
    /// Exempts a step that ends with the steps beside it from `step_timeout`.
    pub fn remove_common_limit(&mut self) {
        if self.is_beside && self.options.timeout.is_none() {
            self.options.limit = None;
        }
    }
}

pub(crate) type Read<T> = fn(&mut Fields<'_, '_>, &mut Draft<'_>) -> Result<T, Incomplete>;

/// The `read` of a step, without its type.
#[derive(Clone, Copy)]
pub(crate) enum Parser {
    Step(Read<Action>),
    Block(fn(&mut Reader<'_>, &Map, &Node) -> Option<Parsed>),
}

impl Form {
    pub(crate) fn is_block(&self) -> bool {
        matches!(self.parser(), Some(Parser::Block(_)))
    }

    pub(super) fn read_step(
        &self,
        fields: &mut Fields<'_, '_>,
        draft: &mut Draft<'_>,
    ) -> Result<Action, Incomplete> {
        match self.parser() {
            Some(Parser::Step(read)) => {
                let action = read(fields, draft)?;
                let Draft { word, operand, .. } = *draft;
                if self.usage == word && !operand.is_empty() {
                    return Err(incomplete(
                        format!("`{word}` takes no members and no other text"),
                        format!("remove `{operand}`"),
                    ));
                }
                Ok(action)
            }
            Some(Parser::Block(_)) | None => Err(incomplete(
                format!("`{}` is not a single step", self.word),
                "see `kitchen help steps`",
            )),
        }
    }
}
