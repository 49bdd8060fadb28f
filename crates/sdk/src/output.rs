//! How a plugin's output reaches the kitchen: line by line, in order, with back-pressure.

use crate::async_trait;

/// Which stream of a command a line came from.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Stream {
    /// The standard output of the command.
    Out,
    /// The standard error of the command.
    Err,
    /// A message of the plugin itself about what it is doing ("building the image").
    Note,
    /// A detail of what the plugin does, shown only with `-l debug`.
    Debug,
}

/// One line of output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The stream that the line came from.
    pub stream: Stream,
    /// The line without its end; bytes that are not UTF-8 are replaced. At most
    /// 64 KiB: a longer line comes in pieces.
    pub text: String,
}

/// Takes the lines of one action. An implementation may wait: memory stays flat however much a
/// command prints.
#[async_trait]
pub trait Output: Send + Sync {
    /// Takes one line.
    async fn line(&self, line: Line);

    /// Whether lines of [`Stream::Debug`] are shown.
    fn shows_debug(&self) -> bool {
        false
    }
}

/// Throws everything away.
#[derive(Clone, Copy, Debug, Default)]
pub struct Discard;

#[async_trait]
impl Output for Discard {
    async fn line(&self, _line: Line) {}
}

impl dyn Output + '_ {
    /// Takes a detail for `-l debug`. `text` is called only if it is shown, and may have several lines.
    pub async fn debug(&self, text: impl FnOnce() -> String + Send) {
        if !self.shows_debug() {
            return;
        }
        for line in text().lines() {
            let (stream, text) = (Stream::Debug, line.to_owned());
            self.line(Line { stream, text }).await;
        }
    }

    /// Takes a message of the plugin itself.
    pub async fn note(&self, text: impl Into<String> + Send) {
        self.line(Line {
            stream: Stream::Note,
            text: text.into(),
        })
        .await;
    }
}
