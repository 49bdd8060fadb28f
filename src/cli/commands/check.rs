//! `kitchen check`: checks the stored history of a workload again.

use std::borrow::Cow;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banquet_history::{ExportFormat, History, Isolation, Model, Operation, Reader, Verdict};
use banquet_sdk::Stdin;
use banquet_system::process::{self, Collect};
use banquet_system::{escapes, text};
use clap::{Args, ValueHint};

use crate::cli::args::duration;
use crate::cli::choice::one_of;
use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;
use crate::report::safe;

/// The longest history, with a time before each line.
const LONGEST_FILE: u64 = 512 << 20;

#[derive(Args, Clone, Debug)]
pub struct CheckArgs {
    /// A history as a run stores it, a client prints it, or Jepsen writes it in EDN or JSON; `-` is standard input
    #[arg(value_name = "FILE", value_hint = ValueHint::FilePath)]
    file: PathBuf,
    /// The check [default: register, queue or list-append, if the operations tell]
    #[arg(long, value_name = "NAME", value_parser = one_of(Model::ALL, Model::name))]
    checker: Option<Model>,
    /// The level that list-append requires [default: strict-serializable]
    #[arg(long, value_name = "LEVEL", value_parser = one_of(Isolation::ALL, Isolation::name), conflicts_with = "command")]
    isolation: Option<Isolation>,
    /// Print the history in Jepsen's format instead of checking it, for Elle or Knossos
    #[arg(long, value_name = "FORMAT", value_parser = one_of(ExportFormat::ALL, ExportFormat::name), conflicts_with_all = ["command", "isolation"])]
    export: Option<ExportFormat>,
    /// Your own check, which reads the lines from standard input, and exits with 1 if they are wrong
    #[arg(long, conflicts_with = "checker", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    command: Option<String>,
    /// After this time, the history is undecided
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "10m")]
    timeout: Duration,
}

pub fn check(args: &CheckArgs) -> Result<Exit, CliError> {
    let unreadable =
        |error| CliError::failed(Exit::Usage, format!("read {}", args.file.display()), error);
    let content = read(&args.file).map_err(unreadable)?;
    let problem = match args.export {
        Some(_) => "the history cannot be exported",
        None => "the check is undecided",
    };
    let undecided = |why: &str| {
        CliError::new(
            Exit::Verify,
            format!("{problem}: {}", safe(why, false)),
            None::<String>,
        )
    };
    let history = parse(&content).map_err(|why| undecided(&why))?;
    if history.is_empty() {
        return Err(undecided(
            "the file has no line `invoke`; it must be uncompressed text",
        ));
    }
    if let Some(command) = &args.command {
        return by_command(command, &content, args);
    }
    let (check, mut out) = (choose_model(args, &history)?, mask::out());
    if let Some(format) = args.export {
        let exported = check
            .export(&history, format)
            .map_err(|why| undecided(&why))?;
        out.write_all(exported.as_bytes())?;
        return Ok(Exit::Success);
    }
    let (started, name) = (Instant::now(), check.name());
    match check.run(&history, &|| started.elapsed() > args.timeout) {
        Verdict::Holds(count) => writeln!(
            out,
            "check {name} holds for {count} operations{}",
            history.describe_open_operations()
        )?,
        Verdict::Undecided(why) => return Err(undecided(&why)),
        Verdict::Broken(why, witnesses) => {
            for line in format!("check {name}: {why}").lines() {
                writeln!(out, "{}", safe(line, false))?;
            }
            witnesses
                .iter()
                .try_for_each(|it| writeln!(out, "  {}", describe(it)))?;
            return Ok(Exit::Verify);
        }
    }
    if let Some(stale) = check.describe_stale_reads(&history) {
        mask::note(&format!("$$$$$$ {}", safe(&stale, false)));
    }
    Ok(Exit::Success)
}

fn choose_model(args: &CheckArgs, history: &History) -> Result<Model, CliError> {
    match (
        args.checker.or_else(|| Model::implied_by(history)),
        args.isolation,
    ) {
        (Some(model), None) => Ok(model),
        (Some(Model::ListAppend(_)), Some(level)) => Ok(Model::ListAppend(level)),
        (_, Some(_)) => Err(CliError::usage(
            "`--isolation` is only for transactions, which list-append checks",
            ["Leave it out."],
        )),
        (None, None) => Err(CliError::usage(
            "the operations do not tell the check",
            ["Add `--checker set` or `--checker counter`."],
        )),
    }
}

fn read(path: &Path) -> io::Result<String> {
    if path != Path::new("-") {
        return text::read(path, LONGEST_FILE);
    }
    let mut bytes = Vec::new();
    if io::stdin().take(LONGEST_FILE + 1).read_to_end(&mut bytes)? as u64 > LONGEST_FILE {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(text::from_bytes(&bytes))
}

/// Splits off the seconds that a run writes before each line, and returns them as microseconds.
fn split_time(line: &str) -> (Option<u64>, &str) {
    let timed = line.split_once(' ').filter(|(time, _)| time.contains('.'));
    let timed = timed.and_then(|(time, rest)| Some((time.parse::<f64>().ok()?, rest)));
    timed.map_or((None, line), |(seconds, rest)| {
        (Some((seconds * 1e6).round() as u64), rest)
    })
}

fn parse(content: &str) -> Result<History, String> {
    let lines = content.lines().map(split_time);
    Reader::read_all(lines.map(|(at, line)| {
        let without_colours = line.contains('\x1b').then(|| escapes::shown(line));
        (at, without_colours.map_or(Cow::Borrowed(line), Cow::Owned))
    }))
}

fn describe(operation: &Operation) -> String {
    let text = safe(&operation.to_string(), false).into_owned();
    match operation.times {
        (0, 0) => text,
        (from, to) => format!(
            "{:.3}s to {:.3}s  {text}",
            from as f64 / 1e6,
            to as f64 / 1e6
        ),
    }
}

/// As the check `{command: …}` of a workload.
fn by_command(line: &str, content: &str, args: &CheckArgs) -> Result<Exit, CliError> {
    let lines: String = content
        .lines()
        .flat_map(|it| [split_time(it).1, "\n"])
        .collect();
    let (mut command, output) = (process::shell(&[], line), Collect::default());
    if args.file != Path::new("-") {
        command.env("KITCHEN_HISTORY", std::path::absolute(&args.file)?);
    }
    let input = Stdin::Bytes(lines.into_bytes().into());
    let running =
        async { tokio::time::timeout(args.timeout, process::run(command, &input, &output)).await };
    let status = runtime()?.block_on(running);
    let (out, err) = output.into_parts();
    mask::out().write_all(out.as_bytes())?;
    err.lines().for_each(mask::note);
    let reason = match status {
        Ok(status) => match status?.0 {
            0 => return Ok(Exit::Success),
            code => format!("exit code {code}"),
        },
        Err(_) => "it has not ended within `--timeout`".into(),
    };
    Err(CliError::failed(
        Exit::Verify,
        format!("check `{line}`"),
        reason,
    ))
}
