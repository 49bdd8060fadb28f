//! Single keys of a terminal, or the first letters of lines from a pipe.

use std::io::{IsTerminal, Read, stdin};
use std::time::Duration;

use banquet_system::os::terminal::InputMode;
use tokio::sync::oneshot;

/// Keys that arrive within this time were typed before a question, and do not answer it.
const TYPED_AHEAD: Duration = Duration::from_millis(100);

pub struct Keys {
    /// A read begins only when a key is wanted, so that none is taken from a shell.
    reading: Option<oneshot::Receiver<u8>>,
    has_ended: bool,
    mode: Option<InputMode>,
}

impl Keys {
    pub fn new() -> Self {
        Self {
            reading: None,
            has_ended: false,
            mode: InputMode::single_keys(),
        }
    }

    /// While it is taken, keys arrive without enter, and are not shown.
    pub fn take_terminal(&mut self, is_taken: bool) {
        self.mode = None;
        if is_taken {
            self.mode = InputMode::single_keys();
        }
    }

    pub async fn skip_typed_ahead(&mut self) {
        while tokio::time::timeout(TYPED_AHEAD, self.next()).await.is_ok() {}
    }

    /// Never returns after the end of the input. No key is lost if the future is dropped.
    pub async fn next(&mut self) -> u8 {
        if !self.has_ended {
            let key = self
                .reading
                .get_or_insert_with(|| {
                    let (sender, key) = oneshot::channel();
                    std::thread::spawn(|| read().map(|key| sender.send(key)));
                    key
                })
                .await;
            (self.reading, self.has_ended) = (None, key.is_err());
            if let Ok(key) = key {
                return key;
            }
        }
        std::future::pending().await
    }
}

fn read() -> Option<u8> {
    if stdin().is_terminal() {
        return stdin().lock().bytes().next()?.ok();
    }
    Some(
        stdin()
            .lines()
            .next()?
            .ok()?
            .bytes()
            .next()
            .unwrap_or(b'\n'),
    )
}
