//! The means by which a signal ends the main process of a member, and so the member itself.
//!
//! While the member is down, the ledger has the fault as one of power. So other steps treat the
//! member as after a `kill`, and any later command can start it again.

use std::time::Duration;

use banquet_sdk::main_process::{Launch, Phase, Process, Role};

use super::handles::{FaultTarget, Machine};
use crate::event::{Cause, Failure};
use crate::run::fault::entry::LedgerEntry;
use crate::run::fault::restarts::Restartable;
use crate::run::mutex::locked;
use crate::run::services::faults::require_shell;
use crate::run::services::health::is_service;
use crate::state;

/// How long the engine may take to notice that the main process has ended.
const NOTICE: Duration = Duration::from_secs(10);

pub(crate) struct CrashService<'a> {
    target: &'a FaultTarget<'a>,
    main: Restartable<'a>,
}

impl FaultTarget<'_> {
    /// `None` if the member has no main process, or is off or paused.
    pub(crate) async fn main_process(&self) -> Option<CrashService<'_>> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        let main = Restartable::find(job, member, scope).await?;
        self.machine
            .silenced_by()
            .is_none()
            .then_some(CrashService { target: self, main })
    }

    /// Sends SIGSTOP to process 1, which ignores it from inside. Returns false if the driver cannot, or if
    /// the member's first process has another name, as when it shares the processes of another container.
    pub(crate) async fn pause_first_process(&self, name: &str) -> Result<bool, Failure> {
        let Machine {
            job, member, scope, ..
        } = self.machine;
        let Some(main) = Restartable::find_container(job, member, scope).await else {
            return Ok(false);
        };
        let service = CrashService { target: self, main };
        let processes = service.processes().await?;
        let is_first = |process: &&Process| {
            matches!(process.role, Role::First | Role::Wrapper) && process.name.trim() == name
        };
        match processes.iter().find(is_first) {
            Some(first) => service.signal(first, "STOP").await.map(|()| true),
            None => Ok(false),
        }
    }
}

impl CrashService<'_> {
    pub async fn processes(&self) -> Result<Vec<Process>, Failure> {
        let Restartable {
            driver, cx, member, ..
        } = &self.main;
        Ok(driver.processes(cx, &member.state()).await?)
    }

    pub async fn signal(&self, process: &Process, signal: &str) -> Result<(), Failure> {
        let Restartable {
            driver, cx, member, ..
        } = &self.main;
        Ok(driver
            .signal(cx, &member.state(), process.id, signal)
            .await?)
    }

    /// Fails with [`Cause::Config`] if the image has none.
    pub async fn require_shell(&self) -> Result<(), Failure> {
        require_shell(self.main.job, self.main.member, self.main.scope).await
    }

    /// Runs `signalling`, and waits up to `patience` for the member to end. Returns whether it has
    /// ended. A command that sends the signal may fail, because it ends with the member.
    pub async fn provoke(
        &self,
        signalling: impl Future<Output = Result<(), Failure>>,
        patience: Duration,
    ) -> Result<bool, Failure> {
        let (main, services) = (&self.main, &self.main.job.services);
        let before = main.launch().await?;
        let _excuse = services.excuse(main.suite());
        main.allow_restarts(true).await?;
        let signalled = signalling.await;
        let limit = if signalled.is_ok() { patience } else { NOTICE };
        if main.wait_for(limit, |it| *it != before).await? == before {
            main.allow_restarts(services.may_restart(main.suite()))
                .await?;
            return signalled.map(|()| false);
        }
        self.await_reaction(&before).await.map(|()| true)
    }

    async fn await_reaction(&self, crashed: &Launch) -> Result<(), Failure> {
        let main = &self.main;
        let Restartable {
            job, member, scope, ..
        } = main;
        let Some(entry) = self.ledger_entry() else {
            return Ok(());
        };
        job.ledger
            .replace_fault(entry.id, state::StoredFault::off())?;
        locked(&job.services.crashes).insert(entry.id);
        member.connection.forget_unless_opening();
        if is_service(job, member) {
            job.services.addresses.release(main.suite());
        }
        let code = main
            .driver
            .last_exit_code(&main.cx, &member.state())
            .await?;
        let code = code
            .map(|it| format!(" with exit code {it}"))
            .unwrap_or_default();
        let now = main.wait_for_policy(crashed).await?;
        let is_back = now.phase != Phase::Ended && now.id != crashed.id;
        let outcome = if is_back {
            "its restart policy has started it again"
        } else {
            "it stays down"
        };
        job.note(
            scope,
            format!(
                "the main process of {} ended{code}, and {outcome}",
                main.suite()
            ),
        )
        .await;
        if !is_back {
            return main.turn_policy_off().await;
        }
        let _busy = job.exclude_actions(member).await;
        job.ledger.replace_fault(entry.id, entry.stored.fault)?;
        main.expect_restarts(&crashed.id);
        main.catch_up().await.map(drop)
    }

    /// Ends the time in which restarts are expected, and starts the member if it is down. Returns whether the
    /// processes that got the signal are known to be gone.
    pub async fn recover(&self) -> Result<bool, Failure> {
        let (main, services) = (&self.main, &self.main.job.services);
        let _excuse = services.excuse(main.suite());
        let first = main.launch().await?;
        let has_crashed = self
            .ledger_entry()
            .is_some_and(|it| services.is_crash(it.id));
        if self.target.may_restart && first.phase != Phase::Running {
            main.expect_restarts(&first.id);
            // If its policy has given up after the crash, it would stay down in production too.
            if main.wait_for_policy(&first).await?.phase == Phase::Ended && !has_crashed {
                let message = format!(
                    "{} has ended since `{}`: it is started again",
                    main.suite(),
                    self.target.text
                );
                main.job.warn(&message).await;
                self.target.switch(banquet_sdk::Power::Start).await?;
            }
        }
        if self.target.may_restart {
            let was_behind = main.catch_up().await? && first.phase == Phase::Running;
            if was_behind && main.has_network_faults() {
                let message = format!(
                    "{} has restarted again during `{}`, which removed its rules of network faults: checks since then may have run without these",
                    main.suite(),
                    self.target.text
                );
                main.job.warn(&message).await;
            }
        }
        main.turn_policy_off().await?;
        Ok(has_crashed || first.phase != Phase::Running)
    }

    pub async fn lacks_shell(&self) -> bool {
        self.require_shell()
            .await
            .is_err_and(|it| it.cause == Cause::Config)
    }

    fn ledger_entry(&self) -> Option<LedgerEntry> {
        let mut all = self.main.job.ledger.broken().into_iter();
        all.find(|entry| entry.tag() == self.target.tag)
    }
}
