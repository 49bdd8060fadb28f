//! The connection to one machine: it waits for the boot, and keeps one shell for all commands.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Error, ErrorKind, Exec, ExitStatus, Output, PortStream, Result, wording,
};
use banquet_sdk_tools::shell::powershell::{self, Input, Launcher, Printed};
use serde_json::json;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::config::Config;
use crate::envelope::{
    ACCESS_DENIED, Failure, PROFILE_UNLOADED, SHELL_GONE, TOO_MANY_OPERATIONS, TOO_MANY_SHELLS,
};
use crate::relay;
use crate::service::Service;
use crate::shell::{Notes, Process, Shell};

/// Clones share the shell.
#[derive(Clone)]
pub struct WinrmConnection {
    service: Arc<Service>,
    notes: Arc<Notes>,
    shell: Arc<Mutex<Arc<Shell>>>,
    is_lost: Arc<AtomicBool>,
}

impl WinrmConnection {
    pub async fn ready(cx: &Context, config: Config) -> Result<Self> {
        let (service, notes) = (Arc::new(Service::new(config)?), Notes::of(cx));
        if cx.after_crash {
            notes.delete_earlier(&service).await;
        }
        let what = format!("waiting for WinRM at {}", service.target.authority());
        let shell = cx.bounded(&what, first_shell(cx, &service, &notes)).await?;
        Ok(Self {
            service,
            notes: notes.into(),
            shell: Arc::new(shell.into()),
            is_lost: Arc::default(),
        })
    }

    /// Starts a process, in a new shell if the machine has given up the old one.
    async fn start(&self) -> Result<Process, Failure> {
        let old = self.shell.lock().await.clone();
        match old.clone().start().await {
            Err(Failure::Fault(SHELL_GONE | PROFILE_UNLOADED | TOO_MANY_OPERATIONS, _)) => {}
            started => return started,
        }
        let mut shell = self.shell.lock().await;
        if Arc::ptr_eq(&shell, &old) {
            *shell = Shell::create(&self.service, &self.notes).await?;
        }
        shell.clone().start().await
    }

    /// A command that runs `exec` as a scheduled task. The password is no part of the code, which
    /// Windows may write to its event log.
    fn elevated(&self, exec: &Exec) -> Result<Exec> {
        let config = &self.service.config;
        let parameters = json!({
            "user": config.elevated_username.as_ref().unwrap_or(&config.username),
            "arguments": powershell::arguments(""),
            "task": include_str!("task.ps1"),
        });
        let mut task = Exec::new(powershell::script(
            include_str!("elevated.ps1"),
            &parameters,
        ));
        if let Some(password) = &config.elevated_password {
            task = task.var("KITCHEN_TASK_PASSWORD", &password.0);
        }
        Ok(task.stdin(powershell::input(exec)?))
    }
}

/// A machine that boots refuses logins until its account exists. One that answers from the first
/// attempt on does not boot, so its refusal is final after `connection_retries`.
async fn first_shell(cx: &Context, service: &Arc<Service>, notes: &Notes) -> Result<Arc<Shell>> {
    let (config, started) = (&service.config, Instant::now());
    let limit = config.max_wait_until_ready.0;
    let (mut boots, mut attempts, mut shown) = (false, 0, String::new());
    let (mut refusals, mut was_cut) = (0, false);
    loop {
        let failure = match Shell::create(service, notes).await {
            Ok(shell) => return Ok(shell),
            Err(failure) => failure,
        };
        // One cut may come from a service that is just starting, so it takes two in a row.
        let is_cut = service.cuts_certificate_login(&failure).await;
        if is_cut && was_cut {
            return Err(service.certificate_error());
        }
        was_cut = is_cut;
        if is_cut {
            continue;
        }
        boots |= !matches!(
            failure,
            Failure::Http(..=500, _) | Failure::Fault(ACCESS_DENIED | TOO_MANY_SHELLS, _)
        );
        attempts += 1;
        // Windows locks an account after ten wrong passwords, so the pause grows.
        refusals += u32::from(boots && matches!(failure, Failure::Http(401, _)));
        let error = service.explain(failure);
        if error.kind == ErrorKind::Config || (!boots && attempts >= config.connection_retries) {
            return Err(error);
        }
        if started.elapsed() >= limit {
            return Err(error.hint(format!(
                "Waited {} (`max_wait_until_ready`).",
                wording::time(limit)
            )));
        }
        if error.message != shown {
            shown = error.message;
            cx.note(format!("{shown}; trying again")).await;
        }
        let pause = config
            .connection_retry_sleep
            .0
            .saturating_mul(2_u32.saturating_pow(refusals));
        sleep(pause.min(limit.saturating_sub(started.elapsed()))).await;
    }
}

#[async_trait]
impl Launcher for WinrmConnection {
    async fn launch(&self, input: Input, output: Printed) -> Result<ExitStatus> {
        let ended = async { self.start().await?.talk(input, &output).await }.await;
        self.is_lost.store(ended.is_err(), Relaxed);
        ended.map_err(|failure| Error {
            kind: ErrorKind::Machine,
            lost: true,
            ..self.service.explain(failure)
        })
    }
}

#[async_trait]
impl Connection for WinrmConnection {
    fn is_open(&self) -> bool {
        !self.is_lost.load(Relaxed)
    }

    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        /// The exit code of `elevated.ps1` if the task did not run to its end. It is no verdict.
        const NO_TASK: ExitStatus = ExitStatus(247);
        if !self.service.config.elevated {
            return powershell::exec(self, exec, output).await;
        }
        let status = powershell::exec(self, &self.elevated(exec)?, output).await?;
        if status == NO_TASK {
            return Err(
                Error::machine("the scheduled task of the command did not run to its end")
                    .hint("Check `elevated_username` and `elevated_password` of the transport."),
            );
        }
        Ok(status)
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        powershell::upload(self, locals, remote).await
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        powershell::download(self, remotes, local).await
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        relay::dial(self.clone(), port).await
    }
}
