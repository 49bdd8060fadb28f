//! Single keys of a terminal, or the first letters of lines from a pipe.

use std::io::{IsTerminal, Read, stdin};

use tokio::sync::oneshot;

pub struct Keys {
    /// A read begins only when a key is wanted, so that none is taken from a shell.
    reading: Option<oneshot::Receiver<u8>>,
    has_ended: bool,
    #[cfg(unix)]
    usual: Option<rustix::termios::Termios>,
}

impl Keys {
    pub fn new() -> Self {
        let keys = Self {
            reading: None,
            has_ended: false,
            #[cfg(unix)]
            usual: rustix::termios::tcgetattr(stdin()).ok(),
        };
        keys.take_terminal(true);
        keys
    }

    /// While it is taken, keys arrive without enter, and are not shown.
    pub fn take_terminal(&self, is_taken: bool) {
        #[cfg(unix)]
        if let Some(mut modes) = self.usual.clone() {
            use rustix::termios::{LocalModes, OptionalActions, tcsetattr};
            if is_taken {
                modes.local_modes -= LocalModes::ICANON | LocalModes::ECHO;
            }
            // The terminal may be gone.
            let _ = tcsetattr(stdin(), OptionalActions::Now, &modes);
        }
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

impl Drop for Keys {
    fn drop(&mut self) {
        self.take_terminal(false);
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
