//! A value of a YAML file.

use std::collections::BTreeMap;
use std::rc::Rc;

/// Cheap to clone, so aliases need no memory.
#[derive(Clone, Default)]
pub enum Node {
    #[default]
    Null,
    /// With its spelling, such as `yes`.
    Bool(bool, Rc<str>),
    Text(Rc<str>),
    List(Rc<[Self]>),
    Map(Rc<BTreeMap<Rc<str>, Self>>),
}

impl Node {
    /// The value of `key`, or null.
    pub fn get(&self, key: &str) -> Self {
        match self {
            Self::Map(map) => map.get(key).cloned().unwrap_or_default(),
            _ => Self::Null,
        }
    }

    pub fn entries(&self) -> impl Iterator<Item = (&Rc<str>, &Self)> {
        let map = match self {
            Self::Map(map) => Some(map.iter()),
            _ => None,
        };
        map.into_iter().flatten()
    }

    pub fn text(&self) -> Option<&Rc<str>> {
        match self {
            Self::Bool(_, text) | Self::Text(text) => Some(text),
            _ => None,
        }
    }
}
