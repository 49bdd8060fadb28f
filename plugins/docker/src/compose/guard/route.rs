//! Says what a request of the engine's API does, from its method and its path.

use std::fmt;

use hyper::Method;
use percent_encoding::percent_decode_str;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Container,
    Volume,
    Network,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Route {
    /// It only reads, or concerns something else, such as an image.
    Other,
    /// It lists containers, or inspects one.
    Describe,
    Create(Kind),
    /// `action` is the last part of the path, or `remove`.
    Change {
        kind: Kind,
        name: String,
        action: String,
    },
    /// Connects the container in its body to this network, or disconnects it.
    Attach {
        network: String,
    },
    Prune,
    PruneBuildCache,
}

impl Route {
    pub fn parse(method: &Method, path: &str) -> Self {
        let path = percent_decode_str(path).decode_utf8_lossy();
        let mut parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
        if parts.first().is_some_and(|first| is_version(first)) {
            parts.remove(0);
        }
        let is_websocket = parts.ends_with(&["attach", "ws"]);
        if method == Method::GET
            && matches!(
                parts[..],
                ["containers", "json"] | ["containers", _, "json"]
            )
        {
            return Self::Describe;
        } else if [Method::GET, Method::HEAD].contains(method) && !is_websocket {
            return Self::Other;
        }
        let is_post = method == Method::POST;
        let (kind, rest) = match &parts[..] {
            ["build", "prune"] => return Self::PruneBuildCache,
            [_, "prune"] if is_post => return Self::Prune,
            ["containers", rest @ ..] => (Kind::Container, rest),
            ["volumes", rest @ ..] => (Kind::Volume, rest),
            ["networks", rest @ ..] => (Kind::Network, rest),
            _ => return Self::Other,
        };
        match rest {
            [] | [_, "wait"] => Self::Other,
            ["create"] if is_post => Self::Create(kind),
            [network, "connect" | "disconnect"] => Self::Attach {
                network: (*network).into(),
            },
            [name, action @ ..] => Self::Change {
                kind,
                name: (*name).into(),
                action: match action.first() {
                    Some(action) => (*action).into(),
                    None if method == Method::DELETE => "remove".into(),
                    None => "update".into(),
                },
            },
        }
    }

    /// Whether the rules need the body of the request.
    pub fn has_body(&self) -> bool {
        matches!(self, Self::Create(_) | Self::Attach { .. })
    }
}

fn is_version(part: &str) -> bool {
    let number = part.strip_prefix('v').unwrap_or_default();
    number.starts_with(|letter: char| letter.is_ascii_digit())
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Container => "container",
            Self::Volume => "volume",
            Self::Network => "network",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_told_apart_with_and_without_a_version() {
        let change = |kind, name: &str, action: &str| Route::Change {
            kind,
            name: name.into(),
            action: action.into(),
        };
        let attach = Route::Attach {
            network: "n".into(),
        };
        for (line, expected) in [
            ("GET /v1.41/containers/db/json", Route::Describe),
            ("POST /v1.41/containers/db/wait", Route::Other),
            ("POST /v1.41/build", Route::Other),
            ("POST /volumes/create", Route::Create(Kind::Volume)),
            ("POST /v1.50/images/prune", Route::Prune),
            ("POST /v1.50/build/prune", Route::PruneBuildCache),
            ("POST /networks/n/disconnect", attach),
            (
                "DELETE /volumes/a%5Fb",
                change(Kind::Volume, "a_b", "remove"),
            ),
            (
                "DELETE /volumes/prune",
                change(Kind::Volume, "prune", "remove"),
            ),
            (
                "DELETE /v1.41/containers/create",
                change(Kind::Container, "create", "remove"),
            ),
            (
                "PUT /v1.41/containers/%2Fdb/archive",
                change(Kind::Container, "db", "archive"),
            ),
            (
                "GET /containers/db/attach/ws",
                change(Kind::Container, "db", "attach"),
            ),
        ] {
            let (method, path) = line.split_once(' ').unwrap();
            assert_eq!(
                Route::parse(&method.parse().unwrap(), path),
                expected,
                "{line}"
            );
        }
    }
}
