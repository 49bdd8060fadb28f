//! The messages of a remote shell (MS-WSMV), and what can go wrong with them.

use std::time::Duration;

use banquet_sdk::{Error, ExitStatus, Stream};
use banquet_sdk_tools::provider::http::excerpt;
use base64::prelude::{BASE64_STANDARD, Engine};
use roxmltree::Document;

const TRANSFER: &str = "http://schemas.xmlsoap.org/ws/2004/09/transfer";
const ADDRESSING: &str = "http://schemas.xmlsoap.org/ws/2004/08/addressing";
const SHELL: &str = "http://schemas.microsoft.com/wbem/wsman/1/windows/shell";

/// Codes of faults.
pub const ACCESS_DENIED: u32 = 5;
pub const TIMED_OUT: u32 = 2_150_858_793;
pub const SHELL_GONE: u32 = 2_150_858_843;
pub const PROFILE_UNLOADED: u32 = 2_147_943_418;
pub const TOO_MANY_SHELLS: u32 = 2_150_859_173;
pub const TOO_MANY_OPERATIONS: u32 = 2_150_859_174;

/// What the client asks for. `command` is the id that the answer to `Command` gave.
#[derive(Clone, Copy)]
pub enum Request<'a> {
    Create,
    Delete,
    Command {
        arguments: &'a str,
    },
    Send {
        command: &'a str,
        bytes: &'a [u8],
        is_last: bool,
    },
    Receive {
        command: &'a str,
    },
    Terminate {
        command: &'a str,
    },
}

/// Why a request failed.
#[derive(Debug)]
pub enum Failure {
    /// The request was not sent, or (`lost`) its answer did not come.
    Network(Error),
    /// An answer that is no envelope: its status, and the beginning of its body.
    Http(u16, String),
    /// A fault of the service: its code and its message.
    Fault(u32, String),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Network(error)
    }
}

/// What the service answers.
#[derive(Debug, Default)]
pub struct Answer {
    /// The id of a new shell or command.
    pub id: String,
    pub output: Vec<(Stream, Vec<u8>)>,
    /// None while the command runs.
    pub status: Option<ExitStatus>,
}

impl Request<'_> {
    /// `shell` is the id of the shell; `Create` ignores it.
    pub fn envelope(self, endpoint: &str, shell: &str, limit: Duration) -> String {
        let (base, action, body) = self.body();
        let option = |name, value| {
            format!(r#"<w:OptionSet><w:Option Name="{name}">{value}</w:Option></w:OptionSet>"#)
        };
        let selector = format!(
            r#"<w:SelectorSet><w:Selector Name="ShellId">{shell}</w:Selector></w:SelectorSet>"#
        );
        let headers = match self {
            Self::Create => option("WINRS_CODEPAGE", "65001"),
            Self::Command { .. } => selector + &option("WINRS_CONSOLEMODE_STDIN", "FALSE"),
            _ => selector,
        };
        let (id, seconds) = (
            uuid::Builder::from_random_bytes(rand::random()).into_uuid(),
            limit.as_secs().max(1),
        );
        format!(
            r#"<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope" xmlns:a="{ADDRESSING}"
 xmlns:w="http://schemas.dmtf.org/wbem/wsman/1/wsman.xsd" xmlns:rsp="{SHELL}"><s:Header>
<a:To>{endpoint}</a:To>
<a:ReplyTo><a:Address s:mustUnderstand="true">{ADDRESSING}/role/anonymous</a:Address></a:ReplyTo>
<a:MessageID>uuid:{id}</a:MessageID>
<a:Action s:mustUnderstand="true">{base}/{action}</a:Action>
<w:ResourceURI s:mustUnderstand="true">{SHELL}/cmd</w:ResourceURI>
<w:MaxEnvelopeSize s:mustUnderstand="true">153600</w:MaxEnvelopeSize>
<w:Locale xml:lang="en-US" s:mustUnderstand="false"/>
<w:OperationTimeout>PT{seconds}S</w:OperationTimeout>
{headers}</s:Header><s:Body>{body}</s:Body></s:Envelope>"#
        )
    }

    fn body(self) -> (&'static str, &'static str, String) {
        match self {
            Self::Create => {
                let streams = "<rsp:InputStreams>stdin</rsp:InputStreams>\
                               <rsp:OutputStreams>stdout stderr</rsp:OutputStreams>";
                (
                    TRANSFER,
                    "Create",
                    format!("<rsp:Shell>{streams}</rsp:Shell>"),
                )
            }
            Self::Delete => (TRANSFER, "Delete", String::new()),
            Self::Command { arguments } => {
                let body = format!(
                    "<rsp:CommandLine><rsp:Command>powershell</rsp:Command>\
                     <rsp:Arguments>{arguments}</rsp:Arguments></rsp:CommandLine>"
                );
                (SHELL, "Command", body)
            }
            Self::Send {
                command,
                bytes,
                is_last,
            } => {
                let attributes = format!(r#"Name="stdin" CommandId="{command}" End="{is_last}""#);
                let text = BASE64_STANDARD.encode(bytes);
                let stream = format!("<rsp:Stream {attributes}>{text}</rsp:Stream>");
                (SHELL, "Send", format!("<rsp:Send>{stream}</rsp:Send>"))
            }
            Self::Receive { command } => {
                let body = format!(
                    "<rsp:Receive><rsp:DesiredStream CommandId=\"{command}\">\
                     stdout stderr</rsp:DesiredStream></rsp:Receive>"
                );
                (SHELL, "Receive", body)
            }
            Self::Terminate { command } => {
                let code = format!("<rsp:Code>{SHELL}/signal/terminate</rsp:Code>");
                let body = format!(r#"<rsp:Signal CommandId="{command}">{code}</rsp:Signal>"#);
                (SHELL, "Signal", body)
            }
        }
    }
}

impl Answer {
    pub fn read(status: u16, body: &[u8]) -> Result<Self, Failure> {
        let unexpected = || Failure::Http(status, excerpt(body));
        let text = String::from_utf8_lossy(body);
        let document = Document::parse(&text).map_err(|_| unexpected())?;
        let all = |name: &'static str| {
            document
                .descendants()
                .filter(move |it| it.has_tag_name(name))
        };
        let text = |name| {
            all(name)
                .filter_map(|it| it.text())
                .map(str::trim)
                .find(|it| !it.is_empty())
        };
        if all("Fault").next().is_some() {
            let code = all("WSManFault").find_map(|it| it.attribute("Code")?.parse().ok());
            let message = text("Text").or_else(|| text("Message")).unwrap_or_default();
            return Err(Failure::Fault(
                code.unwrap_or(0),
                excerpt(message.as_bytes()),
            ));
        }
        // Ids go into later envelopes and into names of files.
        let id = ["CommandId", "ShellId", "Selector"]
            .into_iter()
            .find_map(text)
            .unwrap_or_default();
        let is_id = id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        if status != 200 || !is_id || !document.root_element().has_tag_name("Envelope") {
            return Err(unexpected());
        }
        let mut answer = Self {
            id: id.into(),
            ..Self::default()
        };
        for piece in all("Stream") {
            let stream = if piece.attribute("Name") == Some("stderr") {
                Stream::Err
            } else {
                Stream::Out
            };
            answer.output.push((
                stream,
                BASE64_STANDARD
                    .decode(piece.text().unwrap_or_default().trim())
                    .map_err(|_| unexpected())?,
            ));
        }
        if all("CommandState")
            .filter_map(|it| it.attribute("State"))
            .any(|it| it.ends_with("/Done"))
        {
            // The same 32 bits come with or without a sign.
            let code = text("ExitCode").and_then(|it| {
                it.parse()
                    .or_else(|_| it.parse().map(u32::cast_signed))
                    .ok()
            });
            answer.status = Some(ExitStatus(code.ok_or_else(unexpected)?));
        }
        Ok(answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(inner: &str) -> Option<i32> {
        let text =
            format!(r#"<Envelope><CommandState State="x/Done">{inner}</CommandState></Envelope>"#);
        Some(Answer::read(200, text.as_bytes()).ok()?.status?.0)
    }

    #[test]
    fn large_exit_codes_are_shown_as_powershell_shows_them() {
        assert_eq!(
            status("<ExitCode>3221225477</ExitCode>"),
            Some(-1_073_741_819)
        );
        assert_eq!(
            status("<ExitCode>-1073741819</ExitCode>"),
            Some(-1_073_741_819)
        );
    }

    #[test]
    fn a_missing_or_impossible_exit_code_is_no_success() {
        assert_eq!(status(""), None);
        assert_eq!(status("<ExitCode>4294967296</ExitCode>"), None);
    }

    #[test]
    fn an_id_is_no_path() {
        assert!(Answer::read(200, b"<Envelope><ShellId>../a</ShellId></Envelope>").is_err());
    }
}
