//! Declarations of the keys of kitchen.yml. The parser, the JSON Schema and the reference all use them.

/// A key of a map. [`keys!`] makes these.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Key {
    pub name: &'static str,
    pub value: Type,
    pub description: &'static str,
    /// A value, or words if it depends on something else.
    pub default: Option<&'static str>,
    pub is_required: bool,
}

impl Key {
    pub const fn new(name: &'static str, value: Type, description: &'static str) -> Self {
        Self {
            name,
            value,
            description: description.trim_ascii(),
            default: None,
            is_required: false,
        }
    }

    pub const fn default(mut self, default: &'static str) -> Self {
        self.default = Some(default);
        self
    }

    pub(crate) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }
}

/// The values that an editor accepts for a key.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Type {
    Any,
    Null,
    Text,
    Flag,
    Number,
    Integer,
    /// A whole number from 0.
    Count,
    /// A whole number from 0 to 65,535.
    U16,
    /// Exactly this text.
    Word(&'static str),
    List(&'static Self),
    /// A map with any keys.
    Map(&'static Self),
    /// A map whose keys match a regular expression.
    PatternMap(&'static str, &'static Self),
    /// A map with only these keys.
    Object(&'static [Key]),
    /// A map with these keys, and any others.
    OpenObject(&'static [Key]),
    Either(&'static [Self]),
    /// A type with the words that the reference shows for it.
    Titled(&'static str, &'static Self),
    /// A type with its own name in `$defs`.
    Named(&'static str, &'static Self),
    /// A name in `$defs` that is defined elsewhere.
    Ref(&'static str),
}

use Type::{Either, List, Null, Number, Text, Titled};

pub(crate) const DURATION: Type = Titled("duration", &Either(&[Number, Text]));
pub(crate) const TEXT_OR_NUMBER: Type = Titled("text or number", &Either(&[Number, Text]));
pub(crate) const NAMES: Type = Either(&[Text, List(&Text), Null]);
pub(crate) const PLATFORM_FILTER: Type = Titled(
    "text, map or list",
    &Either(&[
        Text,
        Type::Map(&NAMES),
        List(&Either(&[Text, Type::Map(&NAMES)])),
        Null,
    ]),
);
pub(crate) const SCALAR: Type = Either(&[Text, Number, Type::Flag, Null]);
pub(crate) const ANY_MAP: Type = Type::Map(&Type::Any);
/// A step or a block.
pub(crate) const STEP: Type = Either(&[Text, Type::Ref("Step")]);
/// The keys of a step that can contain more steps.
pub(crate) const BLOCK_KEYS: [&str; 7] = [
    "steps",
    "concurrent",
    "during",
    "rolling",
    "before",
    "after",
    "back",
];

impl Type {
    /// The keys of the map that a value of this type is or contains.
    pub(crate) fn inner_keys(self) -> &'static [Key] {
        match self {
            Self::Object(keys) | Self::OpenObject(keys) => keys,
            Self::List(inner) | Self::Map(inner) | Self::Named(_, inner) => inner.inner_keys(),
            Self::Either(types) => {
                let mut keys = types.iter().map(|it| it.inner_keys());
                keys.find(|it| !it.is_empty()).unwrap_or_default()
            }
            _ => &[],
        }
    }
}

/// The names of the first `N` keys.
pub(crate) const fn key_names<const N: usize>(keys: &[Key]) -> [&'static str; N] {
    let mut names = [""; N];
    let mut index = 0;
    while index < N {
        names[index] = keys[index].name;
        index += 1;
    }
    names
}

/// Declares a key: its description as a documentation comment, then `NAME: TYPE`, and optionally
/// `, default "TEXT"` or `, required`. A name alone is a constant with a shared key.
macro_rules! key {
    ($shared:ident) => { $shared };
    ($(#[doc = $line:literal])+ $name:ident: $type:expr $(, $with:ident $($text:literal)?)?) => {{
        #[allow(unused_imports, reason = "each key uses only some of the types")]
        use $crate::config::key::{
            ANY_MAP, DURATION, Key, NAMES, SCALAR, STEP, TEXT_OR_NUMBER, Type::*,
        };
        Key::new(stringify!($name), const { $type }, concat!($($line),+))$(.$with($($text)?))?
    }};
}

/// Declares a list of keys, each as in [`key!`] and followed by `;`.
macro_rules! keys {
    ($($(#[doc = $line:literal])* $name:ident
        $(: $type:expr $(, $with:ident $($text:literal)?)?)?;)*) => {
        const {
            &[$($crate::config::key::key!(
                $(#[doc = $line])* $name $(: $type $(, $with $($text)?)?)?
            )),*]
        }
    };
}

pub(crate) use {key, keys};
