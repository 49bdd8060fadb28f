//! `kitchen console`: a prompt over clusters and instances. Every command of `kitchen` works at it,
//! and a few that go through a cluster step by step. [`reader`] takes lines from a terminal or a pipe.

mod reader;

use std::io::{self, Write};

use banquet_core::plan::{Subject, title};
use banquet_core::state::ClusterRecord;
use banquet_system::os::terminal::has_hung_up;
use clap::Args;

use crate::cli::args::{Common, Names};
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::loaded::Loaded;
use crate::cli::terminal::{mask, table};
use reader::Reader;

#[derive(Args, Clone, Debug)]
pub struct Console {
    /// The cluster or instance to work on; `use NAME` selects another
    #[arg(value_name = "NAME|REGEXP")]
    pub name: Option<String>,
    #[command(flatten)]
    pub common: Common,
}

const HELP: &str = "\
At this prompt:
  use NAME         work on this cluster or instance
  steps            its steps, and which one is next
  next             run the next step; create what is missing before it
  skip             leave the next step of a cluster out
  continue         run all steps that are left
  step STEP        run a step that is not in the file, such as `step kill db`
  facts            what is known of its machines
  exec [NAME] COMMAND
                   run a command on a machine (a suite's name is enough), or on all
  quit             leave; the machines stay

Every other command of kitchen works as well: `list`, `verify web`, `destroy all`, `help COMMAND`.
";

/// Commands of the prompt itself.
const COMMANDS: [&str; 8] = [
    "use", "steps", "next", "skip", "continue", "facts", "exec", "quit",
];

/// Where the lines of a terminal are remembered.
const HISTORY: &str = ".kitchen/console_history";

/// Actions of an instance, in order.
const ACTIONS: [&str; 4] = ["create", "converge", "setup", "verify"];

/// Reads and runs commands until `quit` or the end of the input. From a pipe, the exit code is that
/// of the last command that failed.
pub fn console(console: &Console, commands: clap::Command, run: Run) -> Result<Exit, CliError> {
    let mut prompt = Prompt {
        common: console.common.clone(),
        subject: None,
        skipped: 0,
        commands,
        run,
    };
    let mut last = prompt.begin(console.name.as_deref())?;
    let unreadable = |error: io::Error| CliError::failed(Exit::Usage, "read a command", error);
    let mut reader = Reader::new(HISTORY.into()).map_err(unreadable)?;
    while !has_hung_up() {
        let name = prompt.subject.clone();
        let line = reader.line(name.as_deref().unwrap_or("kitchen"), || prompt.words());
        let Some(line) = line.map_err(unreadable)? else {
            break;
        };
        let words = match shell_words::split(&line) {
            Ok(words) => words,
            Err(error) => {
                CliError::invalid(format!("{}: {error}", line.trim())).print(None);
                last = Exit::Usage;
                continue;
            }
        };
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        if matches!(words.as_slice(), ["quit" | "exit" | "q"]) {
            break;
        }
        let exit = prompt.command(&words).unwrap_or_else(|error| {
            error.print(prompt.common.color);
            error.exit
        });
        if exit != Exit::Success {
            last = exit;
        }
    }
    Ok(if reader.is_terminal() {
        Exit::Success
    } else {
        last
    })
}

/// Runs a command line of `kitchen` in this process.
type Run = fn(Vec<std::ffi::OsString>) -> Exit;

/// What is remembered between commands.
struct Prompt {
    common: Common,
    /// Name of the cluster or instance.
    subject: Option<String>,
    /// Steps up to this number are left out.
    skipped: usize,
    /// The commands of `kitchen`, for completion.
    commands: clap::Command,
    run: Run,
}

impl Prompt {
    fn call(&self, words: &[&str]) -> Exit {
        (self.run)(["kitchen"].iter().chain(words).map(Into::into).collect())
    }

    /// Chooses what was asked for, else the only one there is.
    fn begin(&mut self, name: Option<&str>) -> Result<Exit, CliError> {
        if let Some(name) = name {
            return self.choose(name);
        }
        let all = Loaded::read(&self.common)?.look(&Names::default())?;
        if let [name] = Vec::from_iter(all.names())[..] {
            self.subject = Some(name.into());
        }
        Ok(Exit::Success)
    }

    /// All that can be typed: commands, and names as they are now.
    fn words(&self) -> Vec<String> {
        let mut words: Vec<String> = COMMANDS.map(Into::into).into();
        let all = &self.commands;
        let commands = all.get_subcommands().filter(|it| !it.is_hide_set());
        words.extend(commands.map(|command| command.get_name().to_owned()));
        // A configuration that cannot be read is reported by the command that needs it.
        if let Ok(loaded) = Loaded::quietly(&self.common) {
            let matrix = loaded.session.matrix();
            words.extend(matrix.clusters.iter().map(|cluster| cluster.name.clone()));
            words.extend(matrix.instances.iter().map(|it| it.name.clone()));
        }
        words.sort();
        words.dedup();
        words
    }

    fn command(&mut self, words: &[&str]) -> Result<Exit, CliError> {
        match words {
            [] => Ok(Exit::Success),
            ["help" | "?"] => {
                mask::out().write_all(HELP.as_bytes())?;
                Ok(Exit::Success)
            }
            ["use", name] => self.choose(name),
            ["steps"] => self.steps(),
            ["step", rest @ ..] if !rest.is_empty() => self.step(rest),
            ["next" | "n"] => self.advance(true),
            ["skip"] => self.skip(),
            ["continue" | "c"] => self.advance(false),
            ["facts"] => self.facts(),
            ["exec", rest @ ..] if !rest.iter().any(|word| word.starts_with('-')) => {
                self.exec(rest)
            }
            // It takes this process's place, so it is given one of its own.
            ["login"] => login(self.subject.as_deref().as_slice()),
            ["login", rest @ ..] => login(rest),
            ["console", ..] => Err(CliError::invalid("this is the console")),
            [first, ..] if first.starts_with('-') => Err(CliError::usage(
                format!("there is no command `{first}`"),
                ["`help` shows what there is."],
            )),
            words => {
                if let ["destroy" | "test", ..] = words {
                    self.skipped = 0;
                }
                Ok(self.call(words))
            }
        }
    }

    fn choose(&mut self, name: &str) -> Result<Exit, CliError> {
        let loaded = Loaded::read(&self.common)?;
        let found = loaded.look(&Names::of([name]))?;
        match Vec::from_iter(found.names()).as_slice() {
            &[only] => {
                self.subject = Some(only.into());
                self.skipped = 0;
                Ok(Exit::Success)
            }
            many => Err(CliError::usage(
                format!("`{name}` is not one: {}", many.join(", ")),
                ["Name one of them."],
            )),
        }
    }

    /// Reads the configuration anew for every command, because the files may have changed.
    fn subject(&self) -> Result<(Subject, Loaded), CliError> {
        let Some(name) = &self.subject else {
            return Err(CliError::usage(
                "nothing is chosen",
                ["Choose with `use NAME`; `list` shows the names."],
            ));
        };
        let loaded = Loaded::read(&self.common)?;
        let found = loaded.look(&Names::of([name]))?;
        let subject = match (found.clusters.first(), found.instances.first()) {
            (Some(cluster), _) => Subject::Cluster(cluster.clone()),
            (None, Some(instance)) => Subject::Instance(instance.clone()),
            (None, None) => return Err(CliError::invalid(format!("{name} is gone"))),
        };
        Ok((subject, loaded))
    }

    /// Titles of all steps, and how many of them are done or left out.
    fn progress(&self) -> Result<(Vec<String>, usize), CliError> {
        let (subject, loaded) = self.subject()?;
        Ok(match subject {
            Subject::Cluster(cluster) => {
                let record =
                    ClusterRecord::read(&loaded.session.project().kitchen(), &cluster.name)?;
                let passed = record.steps.iter().filter(|step| step.passed);
                let passed = passed.map(|step| step.number).max().unwrap_or(0);
                let titles: Vec<String> = cluster.steps.iter().map(title).collect();
                let done = passed.max(self.skipped).min(titles.len());
                (titles, done)
            }
            Subject::Instance(instance) => {
                let state = loaded.session.project().state_file(&instance.name).read()?;
                let last = state.get("last_action").and_then(|last| last.as_str());
                let done = ACTIONS.iter().position(|action| Some(*action) == last);
                (
                    ACTIONS.map(Into::into).into(),
                    done.map_or(0, |index| index + 1),
                )
            }
        })
    }

    fn steps(&self) -> Result<Exit, CliError> {
        let (titles, done) = self.progress()?;
        for (index, title) in titles.iter().enumerate() {
            let mark = if index == done { ">" } else { " " };
            writeln!(mask::out(), "{mark} {:>3}  {title}", index + 1)?;
        }
        Ok(Exit::Success)
    }

    /// Runs the next step, or all that are left.
    fn advance(&self, only_one: bool) -> Result<Exit, CliError> {
        let (titles, done) = self.progress()?;
        let Some(title) = titles.get(done) else {
            return ended();
        };
        let (subject, _) = self.subject()?;
        let (name, number) = (subject.name(), (done + 1).to_string());
        if let Subject::Instance(_) = subject {
            return Ok(self.call(&[if only_one { title } else { "verify" }, name]));
        }
        let mut words = vec!["test", name, "--from", &number];
        if only_one {
            words.extend(["--until", &number]);
        }
        words.extend(["--no-recreate", "--destroy=never", "--progress=plain"]);
        Ok(self.call(&words))
    }

    /// `step kill db` on the chosen cluster, unless the first word names a cluster.
    fn step(&self, words: &[&str]) -> Result<Exit, CliError> {
        let loaded = Loaded::quietly(&self.common)?;
        let mut clusters = loaded.session.matrix().clusters.iter();
        let names_cluster =
            words.len() > 1 && clusters.any(|it| it.name == words[0] || it.multisuite == words[0]);
        let chosen = self.subject.as_deref().filter(|_| !names_cluster);
        Ok(self.call(&[&["step"], chosen.as_slice(), words].concat()))
    }

    fn skip(&mut self) -> Result<Exit, CliError> {
        let (titles, done) = self.progress()?;
        if let (Subject::Instance(instance), _) = self.subject()? {
            return Err(CliError::invalid(format!(
                "{} is an instance: its actions need each other",
                instance.name
            )));
        }
        let Some(title) = titles.get(done) else {
            return ended();
        };
        writeln!(mask::out(), "       Skipped step {}: {title}", done + 1)?;
        self.skipped = done + 1;
        Ok(Exit::Success)
    }

    fn facts(&self) -> Result<Exit, CliError> {
        let (subject, loaded) = self.subject()?;
        let head = [
            "Suite",
            "Instance",
            "Driver",
            "Last Action",
            "Address",
            "Host Name",
        ];
        let mut rows = vec![table::plain(head)];
        for member in subject.members() {
            let state = loaded.session.project().state_file(&member.name).read()?;
            let text = |keys: [&str; 2]| {
                let found = keys.iter().find_map(|key| state.get(*key)?.as_str());
                found.unwrap_or("-")
            };
            rows.push(table::plain([
                member.suite.as_str(),
                &member.name,
                &member.driver.name,
                text(["last_action"; 2]),
                text(["address", "hostname"]),
                text(["host_name"; 2]),
            ]));
        }
        table::print(&rows, false, &mut mask::out())?;
        Ok(Exit::Success)
    }

    /// `exec web1 uptime`, or on all where the first word names no machine.
    fn exec(&self, words: &[&str]) -> Result<Exit, CliError> {
        let loaded = Loaded::read(&self.common)?;
        let known = |word: &str| {
            let all = &loaded.session.matrix().instances;
            let own = self.subject.as_ref().and_then(|name| {
                let clusters = &loaded.session.matrix().clusters;
                let cluster = clusters.iter().find(|cluster| cluster.name == *name)?;
                cluster.member(word)
            });
            let instance = own.or_else(|| all.iter().find(|it| it.name == word));
            instance.map(|instance| instance.name.clone())
        };
        let target = words.first().and_then(|word| known(word));
        let (target, command) = match (target, &self.subject) {
            (Some(target), _) => (target, words[1..].join(" ")),
            (None, Some(subject)) => (subject.clone(), words.join(" ")),
            (None, None) => {
                return Err(CliError::usage("nothing is chosen", ["Name an instance."]));
            }
        };
        if command.is_empty() {
            return Err(CliError::invalid("there is no command to run"));
        }
        Ok(self.call(&["exec", &target, "-c", &command]))
    }
}

/// `login` in a process of its own, to come back to the prompt.
fn login(names: &[&str]) -> Result<Exit, CliError> {
    let failed = |error: io::Error| CliError::failed(Exit::Infrastructure, "log in", error);
    let own = std::env::current_exe().map_err(failed)?;
    let ended = std::process::Command::new(own)
        .arg("login")
        .args(names)
        .status();
    Ok(if ended.map_err(failed)?.success() {
        Exit::Success
    } else {
        Exit::Verify
    })
}

fn ended() -> Result<Exit, CliError> {
    writeln!(
        mask::out(),
        "       All steps are done. `steps` shows them."
    )?;
    Ok(Exit::Success)
}
