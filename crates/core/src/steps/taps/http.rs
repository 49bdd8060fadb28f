//! Reads the first line of a message in plain HTTP/1, and writes the answers that take the server's place.

use banquet_network::links::tap::Message;
use hyper::StatusCode;

use crate::config::Node;
use crate::step::Fields;
use crate::timeline::work::Answer;

/// Proxies and load balancers give these, with a page of their own.
const GATEWAY_ERRORS: std::ops::RangeInclusive<u16> = 502..=504;

/// The key `answers`: one wrong answer, or a list of them.
pub(crate) fn read_answers(fields: &mut Fields<'_, '_>) -> Option<Vec<Answer>> {
    const FORM: &str = "a status from 200 to 599, `html` or `partial`";
    let node = fields.take("answers")?;
    let items = node.as_list().filter(|items| !items.is_empty());
    let parse = |item: &Node| {
        let answer = Answer::parse(item.to_json().to_string().trim_matches('"'));
        answer.or_else(|| fields.wrong("answers", item, FORM))
    };
    items
        .unwrap_or(std::slice::from_ref(node))
        .iter()
        .map(parse)
        .collect()
}

/// The method and the path, without the query.
pub(crate) fn read_request(message: &Message) -> Option<(&str, &str)> {
    let mut request = httparse::Request::new(&mut []);
    request.parse(&message.first_line).ok()?;
    request.version?;
    let path = request.path?.split('?').next()?;
    request.method.filter(|_| !message.is_reply).zip(Some(path))
}

/// `100 Continue` and the like are not.
pub(crate) fn is_final_reply(message: &Message) -> bool {
    let mut response = httparse::Response::new(&mut []);
    let is_valid = response.parse(&message.first_line).is_ok();
    message.is_reply && is_valid && response.code.is_some_and(|code| code >= 200)
}

pub(crate) fn is_http(message: &Message) -> bool {
    read_request(message).is_some() || is_final_reply(message)
}

/// Without a `body`, it gets one as a real service would send.
pub(crate) fn write_answer(answer: Answer, body: Option<&str>) -> Vec<u8> {
    let status = match answer {
        Answer::Status(status) => status,
        Answer::Html | Answer::Partial => 200,
    };
    let known = StatusCode::from_u16(status).ok();
    let reason = known
        .and_then(|status| status.canonical_reason())
        .unwrap_or("Error");
    let usual = match answer {
        Answer::Html => "<html><body><h1>We will be back soon</h1></body></html>".into(),
        Answer::Partial => r#"{"id": "#.into(),
        _ if GATEWAY_ERRORS.contains(&status) => {
            format!("<html><body><h1>{reason}</h1></body></html>")
        }
        _ if status < 400 => String::new(),
        _ => format!(r#"{{"error": "{reason}"}}"#),
    };
    let body = body.unwrap_or(&usual);
    let kind = match body.trim_start().chars().next() {
        _ if answer == Answer::Html => "text/html",
        Some('<') => "text/html",
        Some('{' | '[') => "application/json",
        _ => "text/plain",
    };
    let retry = if matches!(status, 429 | 503) {
        "Retry-After: 1\r\n"
    } else {
        ""
    };
    let length = if answer == Answer::Partial {
        2 * body.len() + 1
    } else {
        body.len()
    };
    format!(
        "HTTP/1.1 {status} {reason}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n{retry}Connection: close\r\n\r\n{body}"
    )
    .into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(is_reply: bool, line: &str) -> Message {
        Message {
            at: 0,
            connection: 1,
            client: [10, 0, 0, 1].into(),
            length: line.len(),
            shape: 0,
            is_reply,
            has_id: false,
            is_continuation: false,
            verb: String::new(),
            first_line: line.into(),
            is_repeatable: false,
        }
    }

    #[test]
    fn request_has_its_path_without_the_query() {
        let request = message(false, "POST /pay?key=secret HTTP/1.0\r\n");
        assert_eq!(read_request(&request), Some(("POST", "/pay")));
        assert_eq!(read_request(&message(false, "")), None);
        assert_eq!(read_request(&message(false, "SET a b HTTP/1.1\r\n")), None);
    }

    #[test]
    fn interim_reply_is_not_final() {
        assert!(is_final_reply(&message(true, "HTTP/1.1 201 Created\r\n")));
        assert!(!is_final_reply(&message(true, "HTTP/1.1 100 Continue\r\n")));
    }

    #[test]
    fn each_answer_is_a_whole_response() {
        let answers = [429, 500, 503, 599].map(|status| (Answer::Status(status), status));
        for (answer, status) in answers.into_iter().chain([(Answer::Html, 200)]) {
            let bytes = write_answer(answer, None);
            let mut headers = [httparse::EMPTY_HEADER; 8];
            let mut response = httparse::Response::new(&mut headers);
            let head = response.parse(&bytes).unwrap().unwrap();
            assert_eq!(response.code, Some(status));
            assert_eq!(
                response.headers[1].value,
                (bytes.len() - head).to_string().as_bytes()
            );
        }
    }
}
