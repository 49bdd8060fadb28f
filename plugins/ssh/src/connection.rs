//! One instance's connection: made when needed, kept for every command, made again when lost.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{
    Connection, Context, Error, Exec, ExitStatus, Output, PortStream, Result, Shell, Stdin,
};
use banquet_sdk_tools::shell::powershell::{self, Launcher, Printed};
use banquet_sdk_tools::shell::systemd;
use banquet_system::cleanup;
use banquet_system::process::LineWriter;
use russh::Channel;
use russh::client::Msg;
use tokio::sync::{Mutex, OnceCell, OwnedSemaphorePermit, oneshot};
use tokio::time::Instant;

use crate::exec::{Input, Sink, Text, run};
use crate::failure::{Failure, Retry};
use crate::script::{Label, Script, in_own_shell};
use crate::session::Session;
use crate::target::Target;
use crate::{terminal, windows};

/// The server must learn within this time that nobody uses a channel.
const CLOSE_WITHIN: Duration = Duration::from_secs(10);

/// Shows that commands run, and asks systemd in the same round trip.
const PROBE: &str =
    "echo ready; [ -d /run/systemd/system ] && systemctl is-system-running 2>/dev/null; exit 0";

const UNRESOLVED: &str = "Check the host name. If the machine registers it while it boots, raise \
    `connection_retries` of the transport.";

/// How far systemd is; a machine without it is done.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Boot {
    Going,
    Done,
}

/// The one connection to an instance.
#[derive(Default)]
pub(crate) struct Slot {
    open: Mutex<Option<(Target, Arc<Session>)>>,
    /// Held by an upload.
    pub uploads: Mutex<()>,
    /// Set once the commands of a killed run were ended.
    recovered: OnceCell<ExitStatus>,
    /// The name of a machine that was reached before may vanish from the DNS during a reboot.
    was_connected: AtomicBool,
    /// The warnings that were shown.
    warnings: Mutex<HashSet<String>>,
}

pub(crate) struct SshConnection {
    target: Target,
    label: Label,
    shell: Shell,
    /// The command line that starts PowerShell on this machine.
    powershell: OnceCell<String>,
    sudo_needs_terminal: OnceCell<bool>,
    pub slot: Arc<Slot>,
    pub work_dir: PathBuf,
    /// Hears of links that a download leaves out.
    pub output: Arc<dyn Output>,
}

impl SshConnection {
    /// A connection that answers; waits for a machine that boots.
    pub async fn ready(cx: &Context, target: Target, slot: Arc<Slot>) -> Result<Self> {
        let connection = Self {
            target,
            shell: cx.shell(),
            powershell: OnceCell::new(),
            sudo_needs_terminal: OnceCell::new(),
            label: Label::of(&cx.identity),
            slot,
            work_dir: cx.work_dir(),
            output: cx.output.clone(),
        };
        let what = format!("waiting for ssh to {}", connection.target.last().name());
        let boot = cx.bounded(&what, connection.wait(cx)).await?;
        let limit = connection.target.booted_within;
        if boot == Boot::Going && !limit.is_zero() {
            cx.note("waiting for systemd to start its units").await;
            systemd::wait(cx, &connection, limit, "max_wait_until_booted").await?;
        }
        // Windows ends the processes of a session with its connection.
        if cx.after_crash && cx.shell() == Shell::Posix {
            let killed = connection
                .slot
                .recovered
                .get_or_try_init(|| connection.kill_earlier());
            cx.bounded("ending the commands of a killed run", killed)
                .await?;
        }
        Ok(connection)
    }

    async fn kill_earlier(&self) -> Result<ExitStatus> {
        self.run(
            &self.label.kill_all(),
            Input::Bytes(&[]),
            &mut Text::default(),
        )
        .await
    }

    async fn wait(&self, cx: &Context) -> Result<Boot> {
        let mut open = self.slot.open.lock().await;
        if let Some((target, session)) = open.as_ref()
            && *target == self.target
            && session.answers().await
        {
            return Ok(Boot::Done);
        }
        *open = None;
        let started = Instant::now();
        let mut failed_lookups = 0;
        let mut refused: Option<Instant> = None;
        let mut text = String::new();
        loop {
            let failure = match self.attempt().await {
                Ok((session, boot)) => {
                    self.slot.was_connected.store(true, Relaxed);
                    self.show_warnings(&session).await;
                    *open = Some((self.target.clone(), session));
                    return Ok(boot);
                }
                Err(failure) => failure,
            };
            let (since, limit, key) = match failure.retry {
                Retry::Never => return Err(failure.error),
                Retry::Unresolved if !self.slot.was_connected.load(Relaxed) => {
                    failed_lookups += 1;
                    if failed_lookups >= self.target.retries {
                        return Err(failure.error.hint(UNRESOLVED));
                    }
                    tokio::time::sleep(self.target.retry_sleep).await;
                    continue;
                }
                Retry::Booting | Retry::Unresolved => {
                    (started, self.target.ready_within, "max_wait_until_ready")
                }
                Retry::Refused => (
                    *refused.get_or_insert_with(Instant::now),
                    self.target.authenticated_within,
                    "max_wait_until_authenticated",
                ),
            };
            if since.elapsed() + self.target.retry_sleep > limit {
                let waited = format!("Waited {} (`{key}`).", seconds(since.elapsed()));
                return Err(failure.error.hint(waited));
            }
            if failure.error.message != text {
                text = failure.error.message;
                cx.note(format!("{text}; trying again for {}", seconds(limit)))
                    .await;
            }
            tokio::time::sleep(self.target.retry_sleep).await;
        }
    }

    /// Shows each warning once per instance.
    async fn show_warnings(&self, session: &Session) {
        let mut warnings = session.algorithm_warnings();
        if self.target.lacks_agent {
            warnings.push("`forward_agent` has no effect: SSH_AUTH_SOCK is not set".into());
        }
        for warning in warnings {
            if self.slot.warnings.lock().await.insert(warning.clone()) {
                self.output.note(format!("warning: {warning}")).await;
            }
        }
    }

    /// Connects, logs in, and sees that commands run.
    async fn attempt(&self) -> std::result::Result<(Arc<Session>, Boot), Failure> {
        let session = Arc::new(Session::open(&self.target).await?);
        if self.shell == Shell::PowerShell {
            return Ok((session, Boot::Done));
        }
        let trying = async {
            let Some(channel) = session.first_channel().await? else {
                return Err(session.lost("open a session"));
            };
            let script = Script::new(&Exec::new(PROBE), &session.login());
            let mut said = Text::default();
            let status = run(
                &session,
                channel,
                None,
                script,
                Input::Bytes(&[]),
                &mut said,
            )
            .await?;
            match said
                .out
                .strip_prefix(b"ready\n")
                .filter(|_| status.success())
            {
                Some(b"initializing\n" | b"starting\n") => return Ok(Ok(Boot::Going)),
                Some(_) => return Ok(Ok(Boot::Done)),
                None => {}
            }
            let said = [said.out, said.err].concat();
            let said = String::from_utf8_lossy(&said).trim().to_owned();
            Ok(Err(no_shell(&session.name, status, &said)))
        };
        match tokio::time::timeout(self.target.timeout, trying).await {
            Ok(Ok(Ok(boot))) => Ok((session, boot)),
            Ok(Err(error)) if error.lost => Err(Failure::again(error)),
            Ok(Err(error) | Ok(Err(error))) => Err(Failure::never(error)),
            Err(_) => Err(Failure::again(Error::timeout(
                format!("running a command on {}", session.name),
                self.target.timeout,
            ))),
        }
    }

    /// The open connection, made again where it is gone.
    async fn session(&self) -> Result<Arc<Session>> {
        let mut open = self.slot.open.lock().await;
        if let Some((target, session)) = open.as_ref()
            && *target == self.target
            && !session.is_closed()
        {
            return Ok(session.clone());
        }
        *open = None;
        let mut left = self.target.retries;
        loop {
            match Session::open(&self.target).await {
                Ok(session) => {
                    self.show_warnings(&session).await;
                    let session = Arc::new(session);
                    *open = Some((self.target.clone(), session.clone()));
                    return Ok(session);
                }
                Err(failure) if failure.retry == Retry::Never || left <= 1 => {
                    return Err(failure.error);
                }
                Err(_) => {
                    left -= 1;
                    tokio::time::sleep(self.target.retry_sleep).await;
                }
            }
        }
    }

    /// Does not hand out `session` any more.
    async fn forget(&self, session: &Arc<Session>) {
        let mut open = self.slot.open.lock().await;
        if open
            .as_ref()
            .is_some_and(|(_, kept)| Arc::ptr_eq(kept, session))
        {
            *open = None;
        }
    }

    /// A channel for a command, on a new connection where the kept one turns out dead.
    async fn channel(&self) -> Result<(Arc<Session>, OwnedSemaphorePermit, Channel<Msg>)> {
        for _ in 0..2 {
            let session = self.session().await?;
            let permit = session.commands.clone().acquire_owned().await;
            let Ok(permit) = permit else { continue };
            match opened(&session, permit).await? {
                Some((permit, channel)) => return Ok((session, permit, channel)),
                None => self.forget(&session).await,
            }
        }
        Err(self.session().await?.lost("open a session"))
    }

    /// Without `request_pty`, the first command that uses `sudo` decides for all later ones.
    async fn needs_terminal(&self, exec: &Exec) -> Result<bool> {
        if let Some(configured) = self.target.request_pty {
            return Ok(configured);
        }
        if !terminal::may_use_sudo(exec, &self.target.last().user) {
            return Ok(self.sudo_needs_terminal.get() == Some(&true));
        }
        let asking = || async {
            let (session, _permit, channel) = self.channel().await?;
            let probe = terminal::sudo_requires_one(&session, channel);
            let answer = tokio::time::timeout(self.target.timeout, probe).await;
            answer.unwrap_or(Ok(false))
        };
        self.sudo_needs_terminal
            .get_or_try_init(asking)
            .await
            .copied()
    }

    pub(crate) async fn run(
        &self,
        exec: &Exec,
        input: Input<'_>,
        sink: &mut impl Sink,
    ) -> Result<ExitStatus> {
        let (session, permit, channel) = self.channel().await?;
        let script = Script::new(exec, &session.login());
        run(&session, channel, Some(permit), script, input, sink).await
    }
}

/// The error for a user who gets in and may run nothing (`nologin`, `false`, `rbash`).
fn no_shell(name: &str, status: ExitStatus, said: &str) -> Error {
    let said = match said {
        "" => String::new(),
        said => format!(": {said}"),
    };
    let message = format!(
        "run a command on {name}: the login succeeds, but the user's shell runs nothing (exit code {}){said}",
        status.0
    );
    Error::machine(message)
        .hint("Give the user another shell on the machine (`usermod -s /bin/sh USER`).")
        .hint("Or log in as another user: `username` of the transport.")
}

/// A channel with its permit. Where the future is dropped while the server opens it, it is closed.
async fn opened(
    session: &Arc<Session>,
    permit: OwnedSemaphorePermit,
) -> Result<Option<(OwnedSemaphorePermit, Channel<Msg>)>> {
    let (sender, receiver) = oneshot::channel();
    let opening = session.clone();
    cleanup::leave(async move {
        let opened = opening.command_channel().await;
        let opened = opened.map(|channel| channel.map(|channel| (permit, channel)));
        if let Err(Ok(Some((_permit, channel)))) = sender.send(opened) {
            let _ = tokio::time::timeout(CLOSE_WITHIN, channel.close()).await;
        }
    });
    receiver.await.unwrap_or(Ok(None))
}

fn seconds(duration: Duration) -> String {
    format!("{} s", (duration.as_secs_f64() * 10.0).round() / 10.0)
}

#[async_trait]
impl Connection for SshConnection {
    fn is_open(&self) -> bool {
        match self.slot.open.try_lock() {
            Ok(open) => open
                .as_ref()
                .is_some_and(|(_, session)| !session.is_closed()),
            // Somebody is connecting.
            Err(_) => true,
        }
    }

    async fn exec(&self, exec: &Exec, output: &dyn Output) -> Result<ExitStatus> {
        // `SendEnv` and `SetEnv` can pass a proxy on.
        let sent = self.target.environment.iter().cloned().collect();
        let exec = &*banquet_system::no_proxy::for_machine(exec, &sent);
        if self.shell == Shell::PowerShell {
            return powershell::exec(self, exec, output).await;
        }
        let input = match &exec.stdin {
            Stdin::Empty => Input::Bytes(&[]),
            Stdin::Bytes(bytes) => Input::Bytes(bytes),
        };
        let mut lines = LineWriter::new(output);
        let on_terminal = self.needs_terminal(exec).await?;
        let (session, permit, channel) = self.channel().await?;
        // Archives are no text: only commands of others run on a terminal.
        let mut script = Script::with_terminal(&in_own_shell(exec), &session.login(), on_terminal);
        self.label.attach(&mut script);
        let status = run(&session, channel, Some(permit), script, input, &mut lines).await;
        // What came before the connection was cut is worth reading, too.
        lines.finish().await;
        status
    }

    async fn upload(&self, locals: &[&Path], remote: &str) -> Result<()> {
        match self.shell {
            Shell::Posix => self.send(locals, remote).await,
            Shell::PowerShell => powershell::upload(self, locals, remote).await,
        }
    }

    async fn download(&self, remotes: &[&str], local: &Path) -> Result<()> {
        if self.shell == Shell::PowerShell {
            return powershell::download(self, remotes, local).await;
        }
        for remote in remotes {
            self.fetch(remote, local).await?;
        }
        Ok(())
    }

    async fn dial(&self, port: u16) -> Result<Box<dyn PortStream>> {
        let session = self.session().await?;
        // What listens on one address only is most likely local.
        match session.dial("127.0.0.1", port).await {
            Ok(stream) => Ok(stream),
            Err(error) => session
                .dial(&self.target.last().host, port)
                .await
                .map_err(|_| error),
        }
    }
}

#[async_trait]
impl Launcher for SshConnection {
    async fn launch(&self, input: powershell::Input, output: Printed) -> Result<ExitStatus> {
        let line = self
            .powershell
            .get_or_try_init(|| async { windows::command_line(&*self.session().await?).await })
            .await?;
        let (session, _permit, channel) = self.channel().await?;
        windows::launch(session, channel, line, input, output).await
    }
}
