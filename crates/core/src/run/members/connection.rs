//! The connection to one machine, shared by everything that is done on it.

use std::sync::Arc;

use banquet_sdk::Connection;
use tokio::sync::Mutex;

/// The connection to one machine. It is kept from one action to the next.
#[derive(Default)]
pub(crate) struct SharedConnection(Mutex<Option<Arc<dyn Connection>>>);

impl SharedConnection {
    /// The open connection, else the one that `open` makes. Who asks meanwhile waits for it.
    pub async fn get<E>(
        &self,
        open: impl Future<Output = Result<Arc<dyn Connection>, E>>,
    ) -> Result<Arc<dyn Connection>, E> {
        let mut kept = self.0.lock().await;
        if let Some(connection) = kept.as_ref().filter(|it| it.is_open()) {
            return Ok(connection.clone());
        }
        let opened = open.await?;
        *kept = Some(opened.clone());
        Ok(opened)
    }

    /// Whether the machine has been reached.
    pub fn is_established(&self) -> bool {
        self.established().is_some()
    }

    /// The connection, if there is one already.
    pub fn established(&self) -> Option<Arc<dyn Connection>> {
        self.0.try_lock().ok()?.clone()
    }

    /// The next action opens a new one.
    pub async fn forget(&self) {
        *self.0.lock().await = None;
    }

    /// As [`forget`](Self::forget), but never waits: one that is being opened finds out by itself
    /// whether the machine answers.
    pub fn forget_unless_opening(&self) {
        if let Ok(mut kept) = self.0.try_lock() {
            *kept = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

    use banquet_sdk::{Error, Exec, ExitStatus, Output, PortStream, Result, async_trait};

    use super::*;

    /// A connection to nowhere, open until it is configured otherwise.
    struct Nowhere(Arc<AtomicBool>);

    #[async_trait]
    impl Connection for Nowhere {
        fn is_open(&self) -> bool {
            self.0.load(Relaxed)
        }
        async fn exec(&self, _: &Exec, _: &dyn Output) -> Result<ExitStatus> {
            Err(Error::cancelled())
        }
        async fn upload(&self, _: &[&Path], _: &str) -> Result<()> {
            Err(Error::cancelled())
        }
        async fn download(&self, _: &[&str], _: &Path) -> Result<()> {
            Err(Error::cancelled())
        }
        async fn dial(&self, _: u16) -> Result<Box<dyn PortStream>> {
            Err(Error::cancelled())
        }
    }

    /// Opens connections that are all open as long as `is_open` says so, and counts them.
    #[derive(Default)]
    struct Machine {
        is_open: Arc<AtomicBool>,
        opened: AtomicUsize,
    }

    impl Machine {
        async fn open(&self) -> Result<Arc<dyn Connection>> {
            // Others have their turn while it opens.
            tokio::task::yield_now().await;
            self.is_open.store(true, Relaxed);
            self.opened.fetch_add(1, Relaxed);
            Ok(Arc::new(Nowhere(self.is_open.clone())))
        }
    }

    #[tokio::test]
    async fn it_is_opened_once_until_it_is_closed_or_forgotten() {
        let (machine, shared) = (Machine::default(), SharedConnection::default());
        let (one, two) = tokio::join!(shared.get(machine.open()), shared.get(machine.open()));
        assert!(Arc::ptr_eq(&one.unwrap(), &two.unwrap()));
        assert_eq!(machine.opened.load(Relaxed), 1);
        machine.is_open.store(false, Relaxed);
        shared.get(machine.open()).await.unwrap();
        assert_eq!(machine.opened.load(Relaxed), 2, "the first one was closed");
        shared.forget().await;
        shared.get(machine.open()).await.unwrap();
        shared.forget_unless_opening();
        shared.get(machine.open()).await.unwrap();
        assert_eq!(machine.opened.load(Relaxed), 4);
    }

    #[tokio::test]
    async fn one_that_is_being_opened_is_not_forgotten() {
        let (machine, shared) = (Machine::default(), SharedConnection::default());
        let open = async {
            shared.forget_unless_opening();
            machine.open().await
        };
        shared.get(open).await.unwrap();
        shared.get(machine.open()).await.unwrap();
        assert_eq!(machine.opened.load(Relaxed), 1);
    }

    #[tokio::test]
    async fn a_failure_is_not_kept() {
        let (machine, shared) = (Machine::default(), SharedConnection::default());
        let failed = shared.get(async { Err(Error::cancelled()) }).await;
        assert!(failed.is_err());
        shared.get(machine.open()).await.unwrap();
        assert_eq!(machine.opened.load(Relaxed), 1);
    }
}
