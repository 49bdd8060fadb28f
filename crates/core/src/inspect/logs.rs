//! Reads what a machine has logged until now, for `kitchen logs`.

use banquet_sdk::{Error, Result, Shell};
use tokio::time::timeout;

use super::machine::Machine;
use crate::matrix::Kind;
use crate::run::logs::machine::{
    LOG_LIMIT, Log, list_log_files, read_files, read_journal, read_output,
};

impl Machine<'_> {
    /// Its journal or else its output, and its log files. The error is that of the
    /// connection, if nothing could be read without one.
    pub async fn read_logs(&self) -> Result<Vec<Log>> {
        let (registry, secrets) = (self.session.registry(), self.session.secrets());
        let instance = self.instance;
        if !self.exists()
            || self.lacks_machine()
            || registry.is_simulated(Kind::Transport, &instance.transport)
        {
            return Ok(Vec::new());
        }
        self.within_log_limit(self.learn_service_secrets()).await?;
        let driver = registry.builtin_driver(&instance.driver.name);
        let files: Vec<String> = list_log_files(instance).collect();
        // The logs of the workstation are not those of the test.
        let is_machine = registry
            .driver(&instance.driver.name)
            .is_ok_and(|driver| driver.services().is_none() && !instance.is_workstation(&*driver));
        let mut main_log = None;
        let mut file_logs = Ok(Vec::new());
        if instance.shell() == Shell::Posix && (is_machine || !files.is_empty()) {
            match self.within_log_limit(self.connect()).await {
                Ok(connection) => {
                    if is_machine {
                        main_log = read_journal(&*connection, instance, Vec::new(), secrets).await;
                    }
                    file_logs = Ok(read_files(&*connection, &files, is_machine, secrets).await);
                }
                Err(error) => file_logs = Err(error),
            }
        }
        if let Some(driver) = driver.filter(|_| main_log.is_none()) {
            let context = self.context(Kind::Driver);
            main_log = read_output(&**driver, &context, &self.state, secrets).await;
        }
        match main_log {
            Some(log) => Ok([log]
                .into_iter()
                .chain(file_logs.unwrap_or_default())
                .collect()),
            None => file_logs,
        }
    }

    async fn within_log_limit<T>(&self, call: impl Future<Output = Result<T>>) -> Result<T> {
        let late = |_| Err(self.name_in(Error::timeout("an answer", LOG_LIMIT)));
        timeout(LOG_LIMIT, call).await.unwrap_or_else(late)
    }
}
