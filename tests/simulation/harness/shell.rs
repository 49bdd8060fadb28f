//! The commands of a simulated machine. `;` and `||` join them.
//!
//! | command | effect |
//! | --- | --- |
//! | `true`, `false`, `exit CODE`, `sleep SECONDS`, `test A = B`, `test A != B` | as in `sh` |
//! | `echo WORDS [>> FILE]`, `touch FILE`, `rm FILE`, `cat FILE`, `test [!] -e FILE` | as in `sh` |
//! | `cat` | waits for the end of a workload's input |
//! | `count-on SUITE` | a whole workload for `counter`, whose writes need the service of a member |
//! | `lose-every N` | lets the machine's service lose each Nth request; 0 ends that |
//! | `curl SUITE` | asks the service of a member, for at most a second |
//! | `poll SUITE TIMES` | asks it every two seconds until it answers |
//! | `service start`, `service stop`, `service loopback` | changes the machine's service |
//! | `service needs SUITE`, `service tries SUITE` | lets the service ask another one for each request |
//! | `service proxies TRIES SUITES` | the same for several in turn, whose names it looks up each time |
//! | `service gives-up SECONDS SUITES` | stops the service once these members have all been off for so long |
//! | `test-on SUITE FILE` | whether another member has the file |
//! | `add-on SUITE WORD`, `list-on SUITE` | lets the service of a member append to its `/data/notes`, or print them |
//! | `move FROM TO` | appends the lines of a file to another one, and removes it |
//! | `later SECONDS COMMAND` | runs the command in the background |
//! | `crash CODE`, `vanish` | ends the machine's main process; removes the machine as a cleanup job would |
//! | `fail-on NUMBERS` | prints `call N` for its Nth call on the machine, and fails if N is listed |
//! | `fail-in-project NUMBERS` | fails if its Nth call in the project is listed, whatever happens to the machines |
//! | `fail-once` | fails at its first call in the project, whatever happens to the machines |
//!
//! Any other command is not found, and exits with 127. A machine with the file `/clocks` shares the clock of
//! its host, and has the processes that it lists as `PID ROLE SOURCE NAME`. A kill within a second of
//! a request without an answer leaves the file `/interrupted`.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::monitor::Ending;
use banquet_sdk::{Discard, ExchangeFailure, Exec, Line, Output, Status, Stdin, Stream};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::machines::{Machine, Machines, SERVICE_PORT, Service};

/// Without it, a loop of commands would never reach its time limit.
const COMMAND_TIME: Duration = Duration::from_millis(10);

/// The standard output of a command, or its exit code and standard error.
type CommandResult = Result<String, (i32, String)>;

pub struct Shell {
    machines: Machines,
    instance: String,
}

impl Shell {
    pub fn new(machines: &Machines, instance: &str) -> Self {
        Self {
            machines: machines.clone(),
            instance: instance.into(),
        }
    }

    pub fn with_machine<T>(&self, access: impl FnOnce(&mut Machine) -> T) -> T {
        self.machines.with(&self.instance, access)
    }

    pub fn read_file(&self, path: &str) -> Option<String> {
        self.with_machine(|it| it.files.get(path).cloned())
    }

    /// Returns the exit code.
    pub async fn run(&self, exec: &Exec, output: &dyn Output) -> i32 {
        if let Some(answer) = self.answer_kitchen_script(exec) {
            return print_result(Ok(answer), output).await;
        }
        if let Some(client) = &workload_client(&exec.command) {
            self.with_machine(|it| it.end_of_input = CancellationToken::new());
            // The kitchen kills the first of these process ids to close the client's input.
            print_result(Ok("kitchen-workload 1 2".into()), output).await;
            if let Some(suite) = client.strip_prefix("count-on ") {
                return self.run_counter(suite, output).await;
            }
            return self.run_script(client, output).await;
        }
        // A wait first checks that its log is a regular file, as all files here are.
        if let Some((_, read)) = exec.command.split_once(" || exit 65; ") {
            return self.run_script(read, output).await;
        }
        self.run_script(&exec.command, output).await
    }

    /// Answers the scripts that the core itself sends. They take no time.
    fn answer_kitchen_script(&self, exec: &Exec) -> Option<String> {
        if let Some(log) = exec.environment.get("LOG") {
            let text = self.read_file(log)?;
            return Some(match exec.environment.get("SIZE") {
                Some(size) => text.get(size.parse().ok()?..)?.into(),
                None => format!("{}\nchecksum\ntime", text.len()),
            });
        }
        if let Some(separator) = exec.environment.get("SEPARATOR") {
            let files = exec.environment.get("FILES")?.lines();
            let show = |file| Some(format!("\n{separator}\n{file}\n{}", self.read_file(file)?));
            return Some(files.filter_map(show).collect());
        }
        if exec.environment.get("UNITS").is_some() {
            return Some(String::new());
        }
        if exec.command.contains("/proc/net/tcp") {
            let is_loopback = self.with_machine(|it| it.service == Service::LoopbackOnly);
            let address = if is_loopback { "0100007F" } else { "00000000" };
            return Some(format!("0: {address}:{SERVICE_PORT:04X} 00000000:0000 0A"));
        }
        if exec.command == "readlink /proc/self/ns/pid" {
            return Some("pid:[4026531836]".into());
        }
        if exec.command == "kill 1" {
            self.with_machine(|it| it.end_of_input.cancel());
            return Some(String::new());
        }
        // A fault inside the machine is a script whose last line is `FUNCTION RANDOM-ID ARGUMENTS`.
        let Stdin::Bytes(script) = &exec.stdin else {
            return None;
        };
        let call = str::from_utf8(script).ok()?.lines().next_back()?;
        let (function, rest) = call.split_once(" kitchen-fault-")?;
        let (_, arguments) = rest.split_once(' ')?;
        if function == "survey_clocks" {
            return Some(
                self.read_file("/clocks")
                    .map(|it| format!("shared\n{it}"))
                    .unwrap_or_default(),
            );
        }
        let call = format!("{function} {arguments} on {}", self.instance);
        self.machines.record_call(&call);
        let needs_start = function == "undo_signal" && !arguments.ends_with("STOP");
        Some(if needs_start { "start" } else { "" }.into())
    }

    async fn run_counter(&self, suite: &str, output: &dyn Output) -> i32 {
        let mut sum = 0;
        loop {
            let is_last = self.with_machine(|it| it.end_of_input.is_cancelled());
            print_result(Ok("invoke 1 add k 1".into()), output).await;
            let is_added = self.request_service(suite).await.is_ok();
            sum += u32::from(is_added);
            let result = if is_added { "ok" } else { "fail" };
            let lines = format!("{result} 1 add k 1\ninvoke 1 read k\nok 1 read k {sum}");
            print_result(Ok(lines), output).await;
            if is_last {
                return 0;
            }
            sleep(Duration::from_millis(100)).await;
        }
    }

    async fn run_script(&self, script: &str, output: &dyn Output) -> i32 {
        let (strict_script, mut code) = (script.strip_prefix("set -e;"), 0);
        for alternatives in strict_script.unwrap_or(script).split(';') {
            for command in alternatives.split("||") {
                sleep(COMMAND_TIME).await;
                let words = shell_words::split(command).unwrap_or_default();
                let words = Vec::from_iter(words.iter().map(String::as_str));
                if let ["exit", code] = words[..] {
                    return code.parse().unwrap();
                }
                code = print_result(self.run_command(&words).await, output).await;
                if code == 0 {
                    break;
                }
            }
            if code != 0 && strict_script.is_some() {
                break;
            }
        }
        code
    }

    async fn run_command(&self, words: &[&str]) -> CommandResult {
        let require = |holds: bool| holds.then_some(()).ok_or((1, String::new()));
        match *words {
            ["true"] => {}
            ["false"] => require(false)?,
            ["sleep", seconds] => sleep(Duration::from_secs_f64(seconds.parse().unwrap())).await,
            ["test", left, "=", right] => require(left == right)?,
            ["test", left, "!=", right] => require(left != right)?,
            ["test", "!", "-e", path] => require(self.read_file(path).is_none())?,
            ["test", "-e", path] => require(self.read_file(path).is_some())?,
            ["echo", ref text @ .., ">>", path] => self.append(path, &(text.join(" ") + "\n")),
            ["echo", ref text @ ..] => return Ok(text.join(" ")),
            ["touch", path] => self.append(path, ""),
            ["rm", path] => require(self.with_machine(|it| it.files.remove(path)).is_some())?,
            ["cat", path] => return self.read_file(path).ok_or((1, "no such file".into())),
            ["cat"] => {
                self.with_machine(|it| it.end_of_input.clone())
                    .cancelled()
                    .await;
            }
            ["lose-every", nth] => self.with_machine(|it| it.lose_every = nth.parse().unwrap()),
            ["curl", suite] => return self.request_service(suite).await,
            ["poll", suite, times] => {
                for _ in 1..times.parse().unwrap() {
                    if self.request_service(suite).await.is_ok() {
                        return Ok(String::new());
                    }
                    sleep(Duration::from_secs(2)).await;
                }
                return self.request_service(suite).await;
            }
            ["service", "start"] => self.with_machine(|it| it.service = Service::Running),
            ["service", "stop"] => self.with_machine(|it| it.service = Service::Stopped),
            ["service", "loopback"] => self.with_machine(|it| it.service = Service::LoopbackOnly),
            ["service", mode @ ("needs" | "tries"), suite] => {
                let backend = self
                    .machines
                    .resolve_suite(suite)
                    .map(|it| (it, mode == "needs"));
                self.with_machine(|it| it.backend = backend);
            }
            ["service", "proxies", tries, ref suites @ ..] => {
                let suites = suites.iter().map(ToString::to_string).collect();
                self.with_machine(|it| it.pool = (suites, tries.parse().unwrap()));
            }
            ["service", "gives-up", seconds, ref suites @ ..] => {
                self.give_up_later(seconds, suites);
            }
            ["test-on", suite, path] => {
                let other = Self::new(&self.machines, &format!("{suite}-host"));
                require(other.read_file(path).is_some())?;
            }
            ["add-on", suite, word] => {
                self.request_service(suite).await?;
                let other = Self::new(&self.machines, &format!("{suite}-host"));
                other.append("/data/notes", &format!("{word}\n"));
            }
            ["list-on", suite] => {
                self.request_service(suite).await?;
                let other = Self::new(&self.machines, &format!("{suite}-host"));
                return Ok(other.read_file("/data/notes").unwrap_or_default());
            }
            ["move", from, to] => {
                let text = self.with_machine(|machine| machine.files.remove(from));
                self.append(to, &text.unwrap_or_default());
            }
            ["fail-once"] => {
                require(self.with_machine(|it| std::mem::replace(&mut it.has_failed, true)))?;
            }
            ["fail-in-project", ref numbers @ ..] => {
                self.machines.record_call("fail-in-project");
                let count = self.machines.count_calls("fail-in-project");
                require(!numbers.contains(&count.to_string().as_str()))?;
            }
            ["later", seconds, ref command @ ..] => self.run_later(seconds, command),
            ["crash", code] => self.with_machine(|it| {
                (it.status, it.ending) =
                    (Status::Stopped, Some(Ending::Exit(code.parse().unwrap())));
            }),
            ["vanish"] => self.with_machine(|it| it.status = Status::Absent),
            ["fail-on", ref numbers @ ..] => return self.count_call(numbers),
            _ => return Err((127, format!("sh: {}: not found", words.join(" ")))),
        }
        Ok(String::new())
    }

    fn run_later(&self, seconds: &str, command: &[&str]) {
        let shell = Self::new(&self.machines, &self.instance);
        let pause = COMMAND_TIME + Duration::from_secs_f64(seconds.parse().unwrap());
        let script = command.join(" ");
        let life = self.with_machine(|machine| Arc::downgrade(&machine.life));
        // It ends with the runtime of the command.
        tokio::spawn(async move {
            sleep(pause).await;
            let is_off = shell.with_machine(|machine| machine.status == Status::Stopped);
            if life.strong_count() > 0 && !is_off {
                shell.run_script(&script, &Discard).await;
            }
        });
    }

    fn give_up_later(&self, seconds: &str, suites: &[&str]) {
        const TICK: Duration = Duration::from_millis(500);
        let shell = Self::new(&self.machines, &self.instance);
        let patience = Duration::from_secs(seconds.parse().unwrap());
        let needed = Vec::from_iter(suites.iter().map(|it| format!("{it}-host")));
        tokio::spawn(async move {
            let is_off =
                |name: &String| shell.machines.with(name, |it| it.status == Status::Stopped);
            let mut outage = Duration::ZERO;
            while outage < patience {
                sleep(TICK).await;
                outage = if needed.iter().all(is_off) {
                    outage + TICK
                } else {
                    Duration::ZERO
                };
            }
            shell.with_machine(|it| it.service = Service::Stopped);
        });
    }

    fn append(&self, path: &str, text: &str) {
        self.with_machine(|it| it.files.entry(path.into()).or_default().push_str(text));
    }

    fn count_call(&self, failing: &[&str]) -> CommandResult {
        let number = self.with_machine(|it| {
            it.counter += 1;
            it.counter.to_string()
        });
        let text = format!("call {number}");
        if failing.contains(&number.as_str()) {
            return Err((1, text));
        }
        Ok(text)
    }

    async fn request_service(&self, suite: &str) -> CommandResult {
        let Some(address) = self.machines.resolve_suite(suite) else {
            return Err((6, format!("curl: Could not resolve host: {suite}")));
        };
        let (from, to) = (self.with_machine(|it| it.address), (address, SERVICE_PORT));
        let timeout = Duration::from_secs(1);
        match self.machines.send_request(Some(from), to, timeout).await {
            Ok(()) => Ok(String::new()),
            Err(ExchangeFailure::Connect(reason)) => Err((7, format!("curl: {reason}"))),
            Err(ExchangeFailure::Timeout) => Err((28, "curl: Connection timed out".into())),
        }
    }
}

/// Returns the exit code.
async fn print_result(result: CommandResult, output: &dyn Output) -> i32 {
    let (code, stream, text) = match result {
        Ok(text) => (0, Stream::Out, text),
        Err((code, text)) => (code, Stream::Err, text),
    };
    for text in text.lines().map(String::from) {
        output.line(Line { stream, text }).await;
    }
    code
}

/// The user's command, if `command` is the wrapper of a workload.
fn workload_client(command: &str) -> Option<String> {
    let unlisted_code = |line: &str| {
        let words = shell_words::split(line).ok()?;
        Some(words.first()?.strip_prefix("BANQUET_SCRIPT=")?.to_owned())
    };
    let wrapper = unlisted_code(command.strip_suffix(" kitchen-workload")?)?;
    let arguments = shell_words::split(wrapper.strip_prefix("set -- ")?).ok()?;
    unlisted_code(arguments.first()?)
}
