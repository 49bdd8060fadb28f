//! Errors of plugins as messages, and back.

use banquet_sdk::{Error, ErrorKind, Residue};
use serde_json::{Map, Value};

use super::message::{ErrorData, ErrorObject, Residue as Left};

/// JSON-RPC: no such method.
const UNKNOWN: i64 = -32601;
/// JSON-RPC: the params are not as the method wants them.
const INVALID: i64 = -32602;
/// JSON-RPC: a defect of the program.
const INTERNAL: i64 = -32603;
/// As in the Language Server Protocol.
const CANCELLED: i64 = -32800;
/// Any error of a plugin.
const FAILED: i64 = -32000;

/// The protocol has no field for [`Error::has_changes`], so advice that begins like this stands for it.
const CHANGES_ADVICE: &str = "Before it failed, it changed: ";

impl ErrorObject {
    /// The request was cancelled.
    pub(crate) fn cancelled() -> Self {
        Error::cancelled().into()
    }

    /// There is no such thing.
    pub(crate) fn unknown(what: &str) -> Self {
        Self {
            code: UNKNOWN,
            message: format!("no {what}"),
            data: None,
        }
    }

    /// The params are wrong.
    pub(crate) fn invalid(what: &str) -> Self {
        Self {
            code: INVALID,
            message: what.into(),
            data: None,
        }
    }

    /// With the state from now on.
    pub(crate) fn with_state(mut self, state: Map<String, Value>) -> Self {
        self.data.get_or_insert_default().state = Some(state);
        self
    }
}

impl From<Error> for ErrorObject {
    fn from(error: Error) -> Self {
        let code = match error.kind {
            ErrorKind::Cancelled => CANCELLED,
            ErrorKind::Internal => INTERNAL,
            _ => FAILED,
        };
        Self {
            code,
            message: error.message,
            data: Some(Box::new(ErrorData {
                kind: Some(error.kind),
                advice: error.hints,
                key: error.key,
                residue: Left(match error.residue {
                    Residue::Nothing => Some(Vec::new()),
                    Residue::Resources(resources) => Some(resources),
                    Residue::Unknown => None,
                }),
                exit_code: error.exit_code,
                lost: error.lost,
                missing: error.missing,
                state: None,
            })),
        }
    }
}

impl From<ErrorObject> for Error {
    fn from(error: ErrorObject) -> Self {
        let data = error.data.map(|data| *data).unwrap_or_default();
        let kind = match data.kind {
            Some(kind) => kind,
            None => match error.code {
                CANCELLED => ErrorKind::Cancelled,
                UNKNOWN => ErrorKind::Unsupported,
                INVALID | INTERNAL => ErrorKind::Internal,
                _ => ErrorKind::Machine,
            },
        };
        Self {
            kind,
            message: error.message,
            has_changes: data
                .advice
                .iter()
                .any(|advice| advice.starts_with(CHANGES_ADVICE)),
            hints: data.advice,
            key: data.key,
            residue: match data.residue.0 {
                None => Residue::Unknown,
                Some(resources) if resources.is_empty() => Residue::Nothing,
                Some(resources) => Residue::Resources(resources),
            },
            exit_code: data.exit_code,
            lost: data.lost,
            missing: data.missing,
            is_consequence: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_arrives_as_it_was() {
        let mut error = Error::config("/image", "no such image").with_changes(&["a".into()]);
        error.exit_code = Some(3);
        error.lost = true;
        error.missing = true;
        error.residue = Residue::Resources(vec!["volume 1".into()]);
        let object = ErrorObject::from(error.clone());
        let text = serde_json::to_string(&object).unwrap();
        let back = Error::from(serde_json::from_str::<ErrorObject>(&text).unwrap());
        assert_eq!(format!("{back:?}"), format!("{error:?}"));
    }

    #[test]
    fn an_error_without_data_is_known_by_its_code() {
        let of = |code: i64| {
            let text = format!("{{\"code\": {code}, \"message\": \"no\"}}");
            let object: ErrorObject = serde_json::from_str(&text).unwrap();
            let error = Error::from(object);
            assert_eq!(error.residue, Residue::Nothing);
            error.kind
        };
        assert_eq!(of(-32601), ErrorKind::Unsupported);
        assert_eq!(of(-32800), ErrorKind::Cancelled);
        assert_eq!(of(-32602), ErrorKind::Internal);
        assert_eq!(of(1), ErrorKind::Machine);
    }

    #[test]
    fn what_cannot_be_reported_is_null() {
        let error = Error::machine("gone").residue(Residue::Unknown);
        let value = serde_json::to_value(ErrorObject::from(error)).unwrap();
        assert_eq!(value["data"]["residue"], Value::Null);
        let back = Error::from(serde_json::from_value::<ErrorObject>(value).unwrap());
        assert_eq!(back.residue, Residue::Unknown);
    }
}
