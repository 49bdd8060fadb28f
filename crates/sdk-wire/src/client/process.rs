//! A process of a plugin: started, listened to, ended.

use std::collections::{HashMap, VecDeque};
use std::path::PathBuf;
use std::pin::pin;
use std::process::{ExitStatus, Stdio};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{Context, Discard, Error, ErrorKind, Line, Mask, Output, Result, Stream};
use banquet_sdk_tools::shell::script;
use banquet_system::process::{Bond, Ends, Started, exit_status, kill, kill_group};
use banquet_system::tasks::{self, join_all};
use banquet_system::{Gather, Owner, Secrets};
use futures::FutureExt;
use process_wrap::tokio::ChildWrapper;
use serde_json::Value;
use tokio::io::{AsyncRead, BufReader};
use tokio::process::{ChildStderr, ChildStdout};
use tokio_util::sync::CancellationToken;

use crate::endpoint::{Endpoint, Event, locked, pipes, typed};
use crate::limit::{GRACE, TIMEOUT, limit};
use crate::line::{self, Incoming};
use crate::message::{
    CancelParams, ConnectionId, Initialize, Initialized, Nothing, Notification, OutputParams,
    PROTOCOL, PluginKind, PluginRequest, Request,
};

/// Lines of standard error that are reported when it dies.
const LAST_LINES: usize = 10;
/// How long the pipes of a process that has ended may stay open.
const REST: Duration = Duration::from_secs(1);

pub(super) struct Process {
    pub endpoint: Arc<Endpoint>,
    title: String,
    /// What is killed with it.
    ends: Ends,
    /// Its last words on standard error.
    log: Mutex<VecDeque<String>>,
    /// What must not be shown: of the environment, of the last call's settings, of its run.
    secrets: Mutex<[Arc<dyn Mask>; 3]>,
    /// What is on standard error is shown.
    debug: AtomicBool,
    /// Requests of the plugin that are under way.
    pub serving: Mutex<HashMap<u64, CancellationToken>>,
    /// Connections that are open, and whether each is broken.
    pub connections: Mutex<HashMap<String, Arc<AtomicBool>>>,
    /// Why it is to be killed.
    condemned: Mutex<Option<String>>,
    kill: CancellationToken,
    gone: CancellationToken,
    ending: AtomicBool,
}

/// The executable of a plugin, and how it is started.
pub(super) struct Program {
    pub kind: PluginKind,
    pub name: String,
    pub path: PathBuf,
    /// The working directory of its processes.
    pub root: PathBuf,
    /// Where each of its processes is noted.
    pub processes: Processes,
}

impl Program {
    /// How it is called in messages.
    pub fn title(&self) -> String {
        let (kind, name) = (self.kind.key(), &self.name);
        format!("{kind} plugin {name} ({})", self.path.display())
    }
}

impl Process {
    /// Starts the plugin and shakes hands.
    pub async fn start(plugin: &Program) -> Result<(Arc<Self>, Initialized)> {
        let process = Self::spawn(plugin)?;
        let hello = process.initialize(plugin).await;
        if hello.is_err() {
            process.kill("the handshake failed");
        }
        Ok((process, hello?))
    }

    fn spawn(plugin: &Program) -> Result<Arc<Self>> {
        let title = plugin.title();
        let kitchen_dir = plugin.root.join(".kitchen");
        let mut command = script::local_program(&kitchen_dir, &plugin.root, &[&plugin.path])?;
        command.stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let _entered = pipes()?.enter();
        let ends = match plugin.kind {
            // What a driver starts in a session of its own is a machine.
            PluginKind::Driver => Ends::Group,
            _ => Ends::Family,
        };
        // Outside of a run it belongs to the project alone.
        let owner = Owner::current();
        let owner = owner.unwrap_or_else(|| Owner::new(&kitchen_dir, None));
        let started = owner.own_now(|| banquet_system::process::start(command, ends));
        let Started { mut child, bond } = started.map_err(|error| cannot_start(plugin, &error))?;
        let (Some(input), Some(out), Some(err)) = (
            child.stdin().take(),
            child.stdout().take(),
            child.stderr().take(),
        ) else {
            return Err(Error::new(
                ErrorKind::Internal,
                format!("start {title}: no pipes"),
            ));
        };
        let none: Arc<dyn Mask> = Arc::new(Secrets::default());
        let process = Arc::new(Self {
            endpoint: Endpoint::new(input)?,
            title,
            ends,
            log: Mutex::default(),
            secrets: Mutex::new([Arc::new(of_the_environment()), none.clone(), none]),
            debug: AtomicBool::new(false),
            serving: Mutex::default(),
            connections: Mutex::default(),
            condemned: Mutex::default(),
            kill: CancellationToken::new(),
            gone: CancellationToken::new(),
            ending: AtomicBool::new(false),
        });
        plugin.processes.add(&process);
        pipes()?.spawn(process.clone().watch(child, bond, out, err).boxed());
        Ok(process)
    }

    async fn initialize(self: &Arc<Self>, plugin: &Program) -> Result<Initialized> {
        let request = Request::Initialize(Initialize {
            protocol: PROTOCOL.into(),
            kitchen: env!("CARGO_PKG_VERSION").into(),
            kind: plugin.kind,
            name: plugin.name.clone(),
        });
        let limit = limit(TIMEOUT);
        let call = self.endpoint.call(&request).await?;
        let answer = tokio::time::timeout(limit, call.answer::<Initialized>(&Discard)).await;
        let title = &self.title;
        let hello = match answer {
            Ok(Ok(hello)) => hello,
            Ok(Err(error)) if error.kind == ErrorKind::Unsupported => {
                return Err(error.while_doing(format!("start {title}")));
            }
            Ok(Err(error)) => {
                let own = error.message.contains(title);
                return Err(if own {
                    error
                } else {
                    error.while_doing(format!("start {title}"))
                });
            }
            Err(_) => {
                let said = self.last_words();
                let error = Error::timeout(format!("the handshake with {title}"), limit);
                let hint = format!("{} gives it more seconds.", TIMEOUT.0);
                let message = format!("{}{said}", error.message);
                return Err(Error { message, ..error }.hint(hint));
            }
        };
        let major = |version: &str| version.split('.').next().map(str::to_owned);
        if major(&hello.protocol) != major(PROTOCOL) {
            let message = format!(
                "{title} speaks version {:?} of the protocol, and this kitchen {PROTOCOL}",
                hello.protocol
            );
            return Err(Error::unsupported(message)
                .hint("Plugin and kitchen must have the same major version of the protocol: install another version of either."));
        }
        super::renamed::check_handshake(&hello)
            .map_err(|error| error.while_doing(format!("start {title}")))?;
        if plugin.kind == PluginKind::Transport && !hello.capabilities.concurrent {
            return Err(Error::unsupported(format!(
                "{title} does not announce `concurrent`, which a transport must"
            )));
        }
        Ok(hello)
    }

    /// Listens until it is gone.
    async fn watch(
        self: Arc<Self>,
        mut child: Box<dyn ChildWrapper>,
        _bond: Bond,
        out: ChildStdout,
        err: ChildStderr,
    ) {
        let id = child.id();
        let logging = tasks::spawn(self.clone().log(err));
        let mut reading = pin!(self.read(out));
        let mut violation = None;
        let mut read = false;
        let status = tokio::select! {
            reported = &mut reading => {
                (violation, read) = (reported, true);
                // One that has closed its output is about to exit; one that talks rubbish is not.
                let patience = if violation.is_some() { Duration::ZERO } else { limit(GRACE) };
                match tokio::time::timeout(patience, child.wait()).await {
                    Ok(status) => status,
                    Err(_) => end(&mut child, self.ends).await,
                }
            }
            status = child.wait() => status,
            () = self.kill.cancelled() => end(&mut child, self.ends).await,
        };
        if let Some(id) = id {
            // What it left behind holds its pipes.
            kill_group(id);
        }
        if !read && let Ok(reported) = tokio::time::timeout(REST, reading).await {
            violation = reported;
        }
        let abort = logging.abort_handle();
        if tokio::time::timeout(REST, logging).await.is_err() {
            abort.abort();
        }
        self.endpoint.end(self.exit_error(violation, status));
        self.gone.cancel();
    }

    /// Why it is gone.
    fn exit_error(&self, violation: Option<String>, status: std::io::Result<ExitStatus>) -> Error {
        let title = &self.title;
        let condemned = locked(&self.condemned).clone();
        let how = match (violation, condemned, status) {
            (Some(violation), _, _) => format!("{title} {violation}"),
            (None, Some(why), _) => format!("{title} was killed: {why}"),
            (None, None, Ok(status)) => format!("{title} {}", ended(status)),
            (None, None, Err(error)) => format!("{title} is lost: {error}"),
        };
        let mut error = Error::new(ErrorKind::Internal, format!("{how}{}", self.last_words()));
        error.residue = banquet_sdk::Residue::Unknown;
        error
    }

    /// What it last said on standard error, for the end of a message.
    fn last_words(&self) -> String {
        let log = locked(&self.log);
        if log.is_empty() {
            return String::new();
        }
        let lines: String = log.iter().map(|line| format!("\n    {line}")).collect();
        format!("; its last lines:{}", self.masked(lines))
    }

    fn remember(&self, line: &str) {
        let mut log = locked(&self.log);
        if log.len() == LAST_LINES {
            log.pop_front();
        }
        log.push_back(line.into());
    }

    async fn log(self: Arc<Self>, err: impl AsyncRead + Unpin) {
        // A pipe that breaks has no more lines.
        let _ = banquet_system::process::forward(Some(err), Stream::Err, &Log(&self)).await;
    }

    /// Reads messages to the end; says what was wrong with one that was none.
    async fn read(&self, out: impl AsyncRead + Unpin) -> Option<String> {
        let mut out = BufReader::new(out);
        loop {
            self.endpoint.unread.room().await;
            let line = match line::next(&mut out).await {
                Ok(Some(line)) => line,
                Ok(None) => return None,
                Err(error) => return Some(format!("printed {error}")),
            };
            if let Err(wrong) = self.read_line(&line) {
                let quoted = self.masked(line::quote(&line));
                return Some(format!(
                    "printed a line on standard output that is no message of the protocol: {quoted:?}: {wrong}"
                ));
            }
        }
    }

    fn read_line(&self, line: &[u8]) -> std::result::Result<(), String> {
        match line::read(line)? {
            Incoming::Answer(id, answer) => {
                self.endpoint.deliver(id, Event::Answer(answer), line.len());
            }
            Incoming::Request(id, method, params) => {
                match typed::<PluginRequest>(&method, &params) {
                    Ok(request) => {
                        locked(&self.serving).insert(id, CancellationToken::new());
                        let call = request.call();
                        let event = Event::Request(id, Box::new(request));
                        self.endpoint.deliver(call, event, line.len());
                    }
                    Err(error) => self.endpoint.push(&line::answer(id, Err(error))),
                }
            }
            Incoming::Notification(notification) => self.notified(notification, line.len()),
            Incoming::Unknown => {}
        }
        Ok(())
    }

    fn notified(&self, notification: Notification, bytes: usize) {
        match notification {
            Notification::Output(OutputParams { call, stream, text }) => {
                let event = Event::Output(Line { stream, text });
                self.endpoint.deliver(call, event, bytes);
            }
            Notification::Cancel(CancelParams { id }) => {
                if let Some(token) = locked(&self.serving).get(&id) {
                    token.cancel();
                }
            }
            Notification::Lost(ConnectionId { connection }) => {
                if let Some(lost) = locked(&self.connections).get(&connection) {
                    lost.store(true, Relaxed);
                }
            }
        }
    }

    /// Whether requests can be sent.
    pub fn is_alive(&self) -> bool {
        !self.kill.is_cancelled() && self.endpoint.ended().is_none()
    }

    /// Kills it and what ends with it.
    pub fn kill(&self, why: &str) {
        locked(&self.condemned).get_or_insert(why.into());
        self.kill.cancel();
    }

    /// Hears what must not be shown of what it says, and whether its log is shown.
    pub fn heed(&self, cx: &Context) {
        let mut own = Gather::default();
        own.tree(&Value::Object(cx.section.values.clone()));
        let mut secrets = locked(&self.secrets);
        secrets[1] = Arc::new(Secrets::of(own));
        secrets[2] = cx.secrets.clone();
        self.debug.store(cx.debug, Relaxed);
    }

    fn masked(&self, text: String) -> String {
        let secrets = locked(&self.secrets);
        let mask = |text: String, secrets: &Arc<dyn Mask>| secrets.mask(&text).into_owned();
        secrets.iter().fold(text, mask)
    }

    /// Ends it in order: within the time of grace, else at once.
    pub async fn end(self: Arc<Self>) {
        if self.ending.swap(true, Relaxed) {
            return self.gone.cancelled().await;
        }
        let asked = async {
            let call = self.endpoint.call(&Request::Shutdown(Nothing {})).await?;
            call.answer::<Nothing>(&Discard).await
        };
        // One that does not answer is known by the end of its input.
        let _ = tokio::time::timeout(limit(GRACE), asked).await;
        self.endpoint.close();
        if tokio::time::timeout(limit(GRACE), self.gone.cancelled())
            .await
            .is_err()
        {
            self.kill("it did not exit when its standard input ended");
            self.gone.cancelled().await;
        }
    }
}

/// The processes of all plugins of a project that were started and may still run.
#[derive(Clone, Default)]
pub struct Processes(Arc<Mutex<Vec<Weak<Process>>>>);

impl Processes {
    fn add(&self, process: &Arc<Process>) {
        let mut all = locked(&self.0);
        all.retain(|it| it.strong_count() > 0);
        all.push(Arc::downgrade(process));
    }

    /// Ends all of them in order, and blocks the thread until they are gone.
    pub fn end(&self) {
        let all: Vec<_> = locked(&self.0).drain(..).collect();
        let all: Vec<_> = all.iter().filter_map(Weak::upgrade).collect();
        let living = all.into_iter().filter(|it| !it.gone.is_cancelled());
        let ends: Vec<_> = living.map(Process::end).collect();
        if !ends.is_empty() {
            // It cannot fail: nobody is left to inform.
            let _ = blocking(async move {
                join_all(ends).await;
                Ok(())
            });
        }
    }
}

async fn end(child: &mut Box<dyn ChildWrapper>, ends: Ends) -> std::io::Result<ExitStatus> {
    if let Some(id) = child.id() {
        kill(id, ends);
    }
    // Where it went by itself there is nothing to kill.
    let _ = child.start_kill();
    child.wait().await
}

fn ended(status: ExitStatus) -> String {
    if let Some(signal) = banquet_system::os::ending_signal(status) {
        return format!("was killed by signal {signal}");
    }
    format!("ended with exit code {}", exit_status(status).0)
}

fn cannot_start(plugin: &Program, error: &std::io::Error) -> Error {
    use std::io::ErrorKind as Io;
    let path = plugin.path.display();
    let message = format!("start {}: {error}", plugin.title());
    let error_kind = Error::new(ErrorKind::Config, message);
    match error.kind() {
        Io::PermissionDenied => error_kind.hint(format!("Make it executable: chmod +x {path}")),
        Io::NotFound if plugin.path.exists() => {
            error_kind.hint("The interpreter in its first line (#!…) is not there.")
        }
        _ if error.raw_os_error() == Some(8) => error_kind.hint(
            "It is no program of this system; a script needs a first line such as #!/bin/sh.",
        ),
        _ => error_kind,
    }
}

/// Values of variables that name a secret: the plugin has them too.
fn of_the_environment() -> Secrets {
    let mut gather = Gather::default();
    gather.environment();
    Secrets::of(gather)
}

/// Keeps the last lines, and shows all where that is wanted.
struct Log<'a>(&'a Process);

#[async_trait]
impl Output for Log<'_> {
    async fn line(&self, line: Line) {
        self.0.remember(&line.text);
        if self.0.debug.load(Relaxed)
            && let Some(call) = self.0.endpoint.oldest()
        {
            let bytes = line.text.len();
            self.0.endpoint.unread.room().await;
            self.0.endpoint.deliver(call, Event::Output(line), bytes);
        }
    }
}

/// Does `work` on the runtime of the pipes; blocks the thread.
pub(super) fn blocking<T: Send + 'static>(
    work: impl Future<Output = Result<T>> + Send + 'static,
) -> Result<T> {
    let (done, result) = std::sync::mpsc::channel();
    let work = Owner::kept(work);
    pipes()?.spawn(async move { drop(done.send(work.await)) }.boxed());
    result.recv().unwrap_or_else(|_| Err(Error::cancelled()))
}
