//! Adds the outputs of modules to the released type [`Names`], which cannot get another field.

use super::names::{Names, Shape};
use super::wrong::Wrong;
use crate::matrix::{Cluster, Instance};

/// The word of outputs, both at the start of a path and as a fact of a member.
pub(crate) const OUTPUTS: &str = "outputs";

/// Everything that can be named at a place.
#[derive(Clone, Debug)]
pub(crate) struct Vocabulary {
    pub names: Names,
    /// Without a driver that has outputs, `{{outputs.x}}` is text for another tool.
    pub has_outputs: bool,
}

impl From<Names> for Vocabulary {
    fn from(names: Names) -> Self {
        Self {
            names,
            has_outputs: false,
        }
    }
}

impl Vocabulary {
    /// The arguments are those of [`Names::of`].
    pub fn at_place(cluster: Option<&Cluster>, member: Option<&Instance>, rolling: bool) -> Self {
        Self {
            names: Names::of(cluster, member, rolling),
            has_outputs: cluster.is_some_and(Cluster::has_outputs)
                || member.is_some_and(|it| it.driver.section.has_outputs()),
        }
    }

    /// Whether an expression that begins with `path` is ours.
    pub(super) fn owns(&self, path: &str) -> bool {
        let of_member = ["instance.", "member."].map(|word| path.strip_prefix(word));
        let mut paths = of_member.into_iter().flatten().chain([path]);
        paths.any(|it| self.is_output(it)) || self.names.owns(path)
    }

    /// Whether `path` begins with a word of ours and goes on.
    pub(super) fn begins(&self, path: &str) -> bool {
        self.is_output(path) || Names::begins(path)
    }

    fn is_output(&self, path: &str) -> bool {
        self.has_outputs && path.split_once('.').is_some_and(|it| it.0 == OUTPUTS)
    }

    /// The shape that `word` leads to from `shape`.
    pub(super) fn step(&self, shape: Shape, word: &str) -> Result<Shape, Wrong> {
        match shape {
            Shape::Root | Shape::Member if self.has_outputs && word == OUTPUTS => Ok(Shape::Output),
            _ => self.names.step(shape, word),
        }
    }
}
