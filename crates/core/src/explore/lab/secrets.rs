//! Keeps the secrets in the user's commands and releases out of reproducers, which users commit.
//!
//! A template takes the place of each. It reads the variable that the value came from. For any other value it
//! reads a new variable, or else a private file that stays in `.kitchen`.

use std::ops::Range;

use banquet_system::{Gather, Secrets};
use serde_json::json;

use crate::Session;

/// A longer password is not a part of a word by chance.
const LONGEST_WORD: usize = 8;

pub(crate) struct HiddenValue {
    /// The secret as it is written in the text, which may be an encoded form.
    value: String,
    variable: String,
    /// The path of the private file, if the variable is not the user's.
    file: Option<String>,
}

impl HiddenValue {
    /// The path and content of its private file.
    pub fn file(&self) -> Option<(&str, &str)> {
        Some((self.file.as_deref()?, &self.value))
    }

    /// A comment for the reproducer.
    pub fn explain(&self) -> String {
        let variable = &self.variable;
        match &self.file {
            Some(path) => {
                format!("It needs a secret in the variable {variable}, or else in {path}.")
            }
            None => format!("It needs the variable {variable}."),
        }
    }

    fn template(&self) -> String {
        let name = &self.variable;
        let variable = json!(name);
        let refusal = json!(format!("this test needs a secret: set the variable {name}"));
        let stored = self.file.as_ref().map(|path| {
            let path = json!(path);
            format!("(File.read({path}) if File.exist?({path})) || ")
        });
        let stored = stored.unwrap_or_default();
        let source = format!("(ENV[{variable}] || {stored}raise({refusal}))");
        // The value stands between double quotes. YAML has Ruby's escapes, except the one for `#`.
        format!("<%= {source}.inspect[1..-2].gsub('\\#', '#') %>")
    }
}

/// The secrets of one reproducer.
pub(crate) struct HiddenValues {
    secrets: Secrets,
    pub values: Vec<HiddenValue>,
}

impl HiddenValues {
    /// Finds those in `texts`. `stem` begins the paths of private files.
    pub fn find(session: &Session, texts: &[&str], stem: &str) -> Self {
        let mut found = Gather::default();
        for text in texts {
            found.command(text);
        }
        let secrets = session.secrets().clone();
        secrets.learn(found);
        let variables = &session.configuration().environment.variables;
        let mut values: Vec<HiddenValue> = Vec::new();
        for text in texts {
            for value in locate(&secrets, text).map(|span| &text[span]) {
                if values.iter().any(|known| known.value == value) {
                    continue;
                }
                // Another variable can have the value by chance, as `USER` or `LANG`.
                let declared = &session.configuration().declared;
                let own = variables.iter().find(|(name, known)| {
                    *known == value && (Secrets::is_secret(name, value) || declared.contains(name))
                });
                let number = values.iter().filter(|known| known.file.is_some()).count() + 1;
                values.push(HiddenValue {
                    value: value.into(),
                    variable: own
                        .map_or(format!("KITCHEN_SECRET_{number}"), |(name, _)| name.clone()),
                    file: own.is_none().then(|| format!("{stem}.secret-{number}")),
                });
            }
        }
        Self { secrets, values }
    }

    /// `text` with a template in place of each secret, or `None` if it has none. `escape` writes the rest as
    /// it stands between quotes.
    pub fn replace(&self, text: &str, escape: impl Fn(&str) -> String) -> Option<String> {
        let mut result = String::new();
        let mut from = 0;
        for span in locate(&self.secrets, text) {
            let value = &text[span.clone()];
            if let Some(hidden) = self.values.iter().find(|known| known.value == value) {
                result += &escape(&text[from..span.start]);
                result += &hidden.template();
                from = span.end;
            }
        }
        (from > 0).then(|| result + &escape(&text[from..]))
    }
}

/// A password that is an ordinary word does not count inside of a longer word, as `secret` in `secrets`.
fn locate(secrets: &Secrets, text: &str) -> impl Iterator<Item = Range<usize>> {
    secrets.find_spans(text).into_iter().filter(move |span| {
        let is_word =
            span.len() <= LONGEST_WORD && text[span.clone()].chars().all(char::is_lowercase);
        let before = &text[..span.start];
        let is_in_word = (before.ends_with(char::is_alphabetic) && !is_option(before))
            || text[span.end..].starts_with(char::is_alphabetic);
        !(is_word && is_in_word)
    })
}

/// Whether `text` ends with a short option, as in `mysql -pPASSWORD`.
fn is_option(text: &str) -> bool {
    text.rsplit(' ')
        .next()
        .is_some_and(|word| word.len() == 2 && word.starts_with('-'))
}
