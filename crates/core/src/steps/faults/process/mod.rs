//! The fault that `kill` and `pause` set if they have `process`.

mod selection;

use std::time::Duration;

use banquet_sdk::InsideFault;
use banquet_sdk::main_process::Process;

use self::selection::{MAIN, Selection, select};
use super::script::call_function;
use crate::step::*;

/// How long a process may take to end after a signal, as in `signal.sh`.
const END_LIMIT: Duration = Duration::from_secs(50);
/// QUIT ends some programs, and makes others print their threads.
const QUIT_LIMIT: Duration = Duration::from_secs(2);
/// The exit code after SIGKILL.
const KILLED: i32 = 137;

#[derive(Serialize, Deserialize)]
pub(crate) struct Signal {
    /// `None` means the `process` of the suite, or else the main process.
    pub pattern: Option<String>,
    pub signal: String,
}

impl StoredKind for Signal {
    fn kind(&self) -> &'static str {
        Self::KIND
    }
}

impl DescribeFault for Signal {
    fn impact(&self) -> Impact {
        Impact::At(Site::Processes)
    }

    fn freezes(&self) -> bool {
        self.signal == "STOP"
    }

    fn require(&self, abilities: &Abilities<'_>) -> Result<(), Error> {
        abilities.require_linux_machine()?;
        if !abilities.is_candidate {
            self.pattern_for(abilities.member, abilities.has_main_process())
                .map_err(|it| it.hint("Write `process: NAME` on the suite or on the step."))?;
        }
        abilities.require_inside(&InsideFault::Signal)
    }

    fn keys(&self) -> Vec<(&'static str, String)> {
        let process = self
            .pattern
            .as_ref()
            .map_or_else(|| "true".into(), |it| format!("{it:?}"));
        let mut keys = vec![("process", process)];
        if !matches!(self.signal.as_str(), "KILL" | "STOP") {
            keys.push(("signal", self.signal.clone()));
        }
        keys
    }
}

#[async_trait]
impl Fault for Signal {
    fn word(&self) -> &str {
        if self.freezes() { "pause" } else { "kill" }
    }

    fn label(&self, text: &str) -> String {
        format!("{text} ({})", self.pattern.as_deref().unwrap_or("process"))
    }

    fn bind(&self, machine: &Machine<'_>) -> Result<Option<Box<dyn Fault>>, Failure> {
        Ok(Some(Box::new(Self {
            pattern: Some(
                self.pattern_for(machine.instance(), machine.has_main_process())?
                    .into(),
            ),
            signal: self.signal.clone(),
        })))
    }

    fn needs_shell(&self) -> bool {
        self.freezes()
    }

    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if matches!(self.signal.as_str(), "KILL" | "TERM" | "INT") {
            target.machine.mark_logs().await;
        }
        if matches!(self.signal.as_str(), "KILL" | "ABRT" | "SEGV") {
            target.record_kill(true);
        }
        Ok(())
    }

    async fn confirm(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if self.freezes() {
            self.call(target, "confirm_pause").await?;
        }
        Ok(())
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        match self.crash_service(target).await {
            Some(crash) => self.set_in_container(target, &crash).await,
            None => self.set_from_inside(target).await,
        }
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        if let Some(crash) = self.crash_service(target).await
            && (crash.recover().await?
                || self.pattern.as_deref() == Some(MAIN)
                || crash.lacks_shell().await)
        {
            return Ok(());
        }
        let has_ended = self.call(target, "undo_signal").await?.trim() == "start";
        if !has_ended {
            return Ok(());
        }
        let started = restart_service(target).await;
        let is_interrupted = started
            .as_ref()
            .is_err_and(|failure| failure.cause == Cause::Interrupted);
        // A `start` that has failed must not fail every later command.
        if !is_interrupted {
            // If the member has ended meanwhile, the file is gone with it.
            let _ = self.call(target, "forget_signal").await;
        }
        started
    }
}

async fn restart_service(target: &FaultTarget<'_>) -> Result<(), Failure> {
    if !target.may_restart {
        return Ok(());
    }
    if target.machine.instance().service.start.is_empty() {
        let message = format!(
            "the process of `{}` does not run, and its suite has no `start`",
            target.text
        );
        target.machine.report().warn_of_subject(&message).await;
    }
    target.start_service().await
}

pub(super) const PROCESS: Key = key! {
    /// A regular expression for the processes, or `true` for the `process` of the suite. If the suite
    /// has none, `kill` takes a container's main process, and its restart policy reacts.
    process: SCALAR, default "the whole machine"
};

impl Signal {
    pub(crate) const KIND: &str = "signal";

    /// `None` if the step has no `process`.
    pub(super) fn read(fields: &mut Fields<'_, '_>, signal: &str) -> Option<Self> {
        let pattern = fields
            .process_pattern("process")
            .filter(|it| it != "false")?;
        Some(Self {
            pattern: (pattern != "true").then_some(pattern),
            signal: signal.into(),
        })
    }

    fn pattern_for<'a>(
        &'a self,
        member: &'a Instance,
        has_main_process: bool,
    ) -> Result<&'a str, Error> {
        let pattern = self
            .pattern
            .as_deref()
            .or(member.service.process.as_deref())
            .or((has_main_process && !self.freezes()).then_some(MAIN));
        pattern.ok_or_else(|| {
            Error::unsupported(format!("the suite {} has no `process`", member.suite))
        })
    }

    async fn crash_service<'a>(&self, target: &'a FaultTarget<'_>) -> Option<CrashService<'a>> {
        target.main_process().await.filter(|_| !self.freezes())
    }

    /// A service that ends after such a signal has failed.
    fn asks_for_reload(&self) -> bool {
        matches!(self.signal.as_str(), "HUP" | "USR1" | "USR2")
    }

    async fn set_from_inside(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let answer = self.call(target, "signal").await?;
        let Some(name) = answer.trim().strip_prefix("first ") else {
            return Ok(());
        };
        if !target.pause_first_process(name).await? {
            let suite = &target.machine.instance().suite;
            let message = format!(
                "`process` matches `{name}`, the main process (PID 1) of {suite}, which its driver cannot pause"
            );
            return Err(
                Failure::refusal(message).hint("Leave out `process` to pause the whole member.")
            );
        }
        self.call(target, "pause_others").await.map(drop)
    }

    async fn set_in_container(
        &self,
        target: &FaultTarget<'_>,
        crash: &CrashService<'_>,
    ) -> Result<(), Failure> {
        let (pattern, suite) = (
            self.pattern.as_deref().unwrap_or(MAIN),
            &target.machine.instance().suite,
        );
        let processes = match crash.processes().await {
            Err(failure) if pattern != MAIN => {
                let note = format!(
                    "the main process of {suite} is not known: {}",
                    failure.message
                );
                target.machine.report().note(note).await;
                Vec::new()
            }
            listed => listed?,
        };
        let selection = select(&processes, pattern);
        if let Selection::Main(main) = selection
            && (self.asks_for_reload() || self.signal == "QUIT")
        {
            let arguments = [main.name.as_str(), &self.signal];
            // An image without a shell cannot tell.
            let _ = call_function(
                target,
                include_str!("signal.sh"),
                "check_main_handlers",
                &arguments,
            )
            .await;
        }
        match selection {
            Selection::Main(main) => return self.signal_main(crash, main).await,
            Selection::WithMain(main) if crash.lacks_shell().await => {
                return self.signal_main(crash, main).await;
            }
            _ if pattern == MAIN => {
                return Err(Failure::new(
                    Cause::Verify,
                    format!("the main process of {suite} does not run"),
                ));
            }
            _ => crash.require_shell().await?,
        }
        if selection == Selection::Workers {
            let note = format!(
                "the main process of {suite} is spared, because `{pattern}` also matches others"
            );
            target.machine.report().note(note).await;
        }
        if self.asks_for_reload() || matches!(selection, Selection::Workers | Selection::Others) {
            return self.call(target, "signal").await.map(drop);
        }
        let signalling = async { self.call(target, "signal_and_linger").await.map(drop) };
        crash.provoke(signalling, Duration::ZERO).await.map(drop)
    }

    async fn signal_main(&self, crash: &CrashService<'_>, main: &Process) -> Result<(), Failure> {
        let (signal, name) = (&self.signal, &main.name);
        let signalling = crash.signal(main, signal);
        if self.asks_for_reload() {
            return signalling.await;
        }
        if signal == "QUIT" {
            return crash.provoke(signalling, QUIT_LIMIT).await.map(drop);
        }
        if crash.provoke(signalling, END_LIMIT).await? {
            return Ok(());
        }
        let message = format!(
            "the main process `{name}` still runs {} seconds after SIG{signal}",
            END_LIMIT.as_secs()
        );
        Err(Failure::new(Cause::Verify, message).hint("As process 1, it gets only KILL and the signals that it handles. `init: true` changes that."))
    }

    async fn call(&self, target: &FaultTarget<'_>, function: &str) -> Result<String, Failure> {
        let arguments = [
            self.pattern_for(target.machine.instance(), false)?,
            &self.signal,
        ];
        let result = call_function(target, include_str!("signal.sh"), function, &arguments).await;
        result.map_err(|mut failure| {
            // The script ends with a container that has not survived the signal.
            if failure.exit_code == Some(KILLED) {
                failure.cause = Cause::Verify;
            }
            failure
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn true_needs_a_process_of_the_suite() {
        assert_refused(
            "{step: kill a, process: true}",
            "the suite a has no `process`",
        );
    }
}
