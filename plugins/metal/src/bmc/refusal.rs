//! Turns an error response of Redfish into an error, and decides whether waiting can help.

use banquet_sdk::Error;
use banquet_sdk_tools::provider::http::{Bytes, Response, excerpt};
use serde_json::Value;

use super::protocol::wrong_login;

const MAX_SHOWN_MESSAGES: usize = 3;

/// Parts of a message or its id that mean "not now", in lower case and without spaces. Vendors send
/// them with any status, often with 400.
const NOT_READY: [&str; 16] = [
    // DMTF's base registry
    "resourceinuse",
    "resourceinstandby",
    "serviceshuttingdown",
    "temporarilyunavailable",
    // HPE iLO
    "duringsystempost",
    "invalidoperationforsystemstate",
    // Dell iDRAC
    "rac0508",
    "swc0700",
    "sys518",
    // Any vendor
    "busy",
    "inprogress",
    "notready",
    "notyetready",
    "retryafter",
    "retrylater",
    "tryagainlater",
];

struct Message<'a> {
    id: &'a str,
    text: &'a str,
}

impl Message<'_> {
    fn means_not_ready(&self) -> bool {
        let words = self.describe().to_lowercase().replace(' ', "");
        NOT_READY.iter().any(|it| words.contains(it))
    }

    fn describe(&self) -> String {
        match (self.text, self.id) {
            (only, "") | ("", only) => excerpt(only.as_bytes()),
            (text, id) => format!("{} ({})", excerpt(text.as_bytes()), excerpt(id.as_bytes())),
        }
    }
}

/// The error is [`Error::lost`] if the same request may succeed later.
pub fn to_error(response: &Response<Bytes>, username: &str) -> Error {
    let body = serde_json::from_slice(response.body()).unwrap_or_default();
    let (status, messages) = (response.status(), read_messages(&body));
    if matches!(status.as_u16(), 401 | 403) {
        // The text is left out, because it may quote the credentials.
        let id = excerpt(messages.first().map_or("", |it| it.id).as_bytes());
        return wrong_login(username, format!("{status} {id}").trim_end());
    }
    let details = if messages.is_empty() {
        excerpt(response.body())
    } else {
        let shown = messages.iter().take(MAX_SHOWN_MESSAGES);
        Vec::from_iter(shown.map(Message::describe)).join("; ")
    };
    let mut error =
        Error::machine(format!("it answers {status}: {details}").trim_end_matches([':', ' ']));
    error.lost = matches!(status.as_u16(), 409 | 429 | 500 | 502..=504)
        || response.headers().contains_key("retry-after")
        || messages.iter().any(Message::means_not_ready);
    error
}

/// The extended messages, and the general one if it adds something.
fn read_messages<'a>(body: &'a Value) -> Vec<Message<'a>> {
    let read = |id: &'a Value, text: &'a Value| {
        (id.is_string() || text.is_string()).then(|| Message {
            id: id.as_str().unwrap_or_default(),
            text: text.as_str().unwrap_or_default(),
        })
    };
    let error = body.get("error").unwrap_or(body);
    let extended = &error["@Message.ExtendedInfo"];
    let mut messages: Vec<_> = extended
        .as_array()
        .map_or(std::slice::from_ref(extended), Vec::as_slice)
        .iter()
        .filter_map(|it| {
            read(
                it.get("MessageID").unwrap_or(&it["MessageId"]),
                &it["Message"],
            )
        })
        .collect();
    let general = read(&error["code"], &error["message"]);
    // Beside extended messages with a text, the general one only refers to them.
    let has_text = messages.iter().any(|it| !it.text.is_empty());
    messages.extend(
        general
            .filter(|it| !has_text && (messages.is_empty() || !it.text.contains("ExtendedInfo"))),
    );
    messages
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn error_for(status: u16, extended: &Value) -> Error {
        let body =
            json!({"error": {"message": "See ExtendedInfo.", "@Message.ExtendedInfo": extended}});
        let response = Response::builder()
            .status(status)
            .body(body.to_string().into());
        to_error(&response.unwrap(), "lab")
    }

    #[test]
    fn not_ready_is_recognised_in_any_position_and_its_id_is_shown() {
        for id in [
            "iLO.2.37.UnableToModifyDuringSystemPOST",
            "iLO.2.15.InvalidOperationForSystemState",
            "HpeCommon.1.4.ResourceNotReadyRetry",
            "IDRAC.2.8.SYS518",
            "IDRAC.1.6.SWC0700",
            "Base.1.12.ServiceTemporarilyUnavailable",
        ] {
            for extended in [
                json!([{"MessageId": "Base.1.0.GeneralError"}, {"MessageId": id}]),
                json!([{"MessageID": id}]),
                json!({"MessageId": id, "Message": "No."}),
            ] {
                let error = error_for(400, &extended);
                assert!(error.lost && error.message.contains(id), "{error}");
            }
        }
        assert!(error_for(400, &json!([{"Message": "The BMC is not ready."}])).lost);
    }

    #[test]
    fn other_refusals_are_final() {
        let error = error_for(400, &json!([{"MessageId": "Base.1.0.PropertyUnknown"}]));
        assert_eq!(
            error.message,
            "it answers 400 Bad Request: Base.1.0.PropertyUnknown"
        );
        assert!(!error.lost);
    }

    #[test]
    fn a_refused_login_is_final_and_shows_only_the_id() {
        let error = error_for(
            401,
            &json!([{"MessageId": "Oem.1.Locked", "Message": "hush: try again later"}]),
        );
        assert!(
            error.message.ends_with("(401 Unauthorized Oem.1.Locked)"),
            "{error}"
        );
        assert!(!error.lost);
    }
}
