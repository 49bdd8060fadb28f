//! Names and paths of the objects that the driver creates.

use std::fmt;

/// A kind of object that the driver creates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Pod,
    Claim,
    Namespace,
}

impl Kind {
    /// The word that `kubectl get` takes. The API and Roles add an `s`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Pod => "pod",
            Self::Claim => "persistentvolumeclaim",
            Self::Namespace => "namespace",
        }
    }

    /// The path of all objects of this kind. An empty `namespace` means all namespaces.
    pub fn path(self, namespace: &str) -> String {
        match namespace {
            "" => format!("/api/v1/{}s", self.word()),
            _ => format!("/api/v1/namespaces/{namespace}/{}s", self.word()),
        }
    }

    pub fn named(self, namespace: &str, name: &str) -> Object {
        Object {
            kind: self,
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

/// One object, which may not exist. It prints as `pod NAMESPACE/NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    pub kind: Kind,
    /// Empty for a namespace.
    pub namespace: String,
    pub name: String,
}

impl Object {
    /// Reads what an object prints as. None for any other text.
    pub fn parse(text: &str) -> Option<Self> {
        let (word, rest) = text.split_once(' ')?;
        let kinds = [Kind::Pod, Kind::Claim, Kind::Namespace];
        let kind = kinds.into_iter().find(|kind| kind.word() == word)?;
        let (namespace, name) = match kind {
            Kind::Namespace => ("", rest),
            _ => rest.split_once('/').filter(|it| is_name(it.0))?,
        };
        is_name(name).then(|| kind.named(namespace, name))
    }

    pub fn path(&self) -> String {
        format!("{}/{}", self.kind.path(&self.namespace), self.name)
    }

    /// The path of a list that has only this object.
    pub fn selection(&self) -> String {
        let selector = format!("metadata.name={}", self.name);
        with_query(
            &self.kind.path(&self.namespace),
            &[("fieldSelector", &selector)],
        )
    }
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slash = if self.namespace.is_empty() { "" } else { "/" };
        write!(
            f,
            "{} {}{slash}{}",
            self.kind.word(),
            self.namespace,
            self.name
        )
    }
}

/// Whether `text` can name a namespace, a container or a host: a label of RFC 1123.
pub fn is_name(text: &str) -> bool {
    let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    (1..=63).contains(&text.len()) && text.chars().all(fits) && text.trim_matches('-') == text
}

pub fn with_query(path: &str, pairs: &[(&str, &str)]) -> String {
    let mut query = form_urlencoded::Serializer::new(String::new());
    format!("{path}?{}", query.extend_pairs(pairs).finish())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_read_from_its_text() {
        for object in [
            Kind::Pod.named("ci", "db-1"),
            Kind::Namespace.named("", "ci"),
        ] {
            assert_eq!(Object::parse(&object.to_string()), Some(object));
        }
    }

    #[test]
    fn no_text_leads_to_another_path() {
        for text in [
            "pod db",
            "pod /db",
            "pod ci/",
            "pod ci/../db",
            "pod ci/db?x",
            "namespace ",
            "node a/b",
        ] {
            assert_eq!(Object::parse(text), None, "{text}");
        }
    }
}
