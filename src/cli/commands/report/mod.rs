//! `kitchen report`: shows a recorded run again.

mod judge;

use std::io::Write;
use std::path::PathBuf;

use banquet_core::record::{EVENTS, Entry};
use clap::Args;
use clap_complete::engine::ArgValueCompleter;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::show::program;
use crate::cli::terminal::{mask, streams};
use crate::cli::{completion, provenance, records, trace};
use crate::report::stored::merge::{Merge, is_other_file};
use crate::report::{Format, Level, Replay, put, safe};

#[derive(Args, Clone, Debug)]
pub struct Report {
    /// The run: its id or the beginning of it, as in `kitchen runs` [default: the newest]
    #[arg(value_name = "RUN", add = ArgValueCompleter::new(completion::runs))]
    pub run: Option<String>,
    /// Make one report of several shards; each PATH is a record, or a directory with runs.
    /// The exit code is that of the joined verdict, and a missing shard fails it
    #[arg(long, value_name = "PATH", num_args = 1.., conflicts_with = "run")]
    pub merge: Vec<PathBuf>,
    /// Merge shards even if their kitchen files differ
    #[arg(long, requires = "merge")]
    pub allow_different_files: bool,
    /// Judge the stored observations again, without machines, and exit with the code of that verdict.
    /// RUN may also be the folder of a run [default: the newest test]
    #[arg(long, conflicts_with = "merge")]
    pub judge: bool,
    /// Judge as a release gate [default: as the run was judged]
    #[arg(long, requires = "judge", overrides_with = "no_gate")]
    pub gate: bool,
    /// Accept weak passes, even if the run was a gate
    #[arg(long, requires = "judge")]
    pub no_gate: bool,
    /// With `debug`, show why the verdict decides as it does
    #[arg(
        short,
        long,
        value_enum,
        ignore_case = true,
        value_name = "LEVEL",
        requires = "judge"
    )]
    pub log_level: Option<Level>,
    /// Format of the report
    #[arg(short, long, value_enum, default_value = "terminal")]
    pub format: Format,
    /// Write to FILE instead of standard output
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// The value of `-C`, which suggested commands repeat.
    #[arg(from_global)]
    pub directory: Option<PathBuf>,
}

/// Shows a recorded run again.
pub fn report(report: &Report) -> Result<Exit, CliError> {
    if !report.merge.is_empty() {
        return merge(report);
    }
    if report.judge {
        trace::set_level(report.log_level.unwrap_or(Level::Info));
        let entry = judge::find_test(report.run.as_deref())?.map_or_else(|| find(report), Ok)?;
        let gate = (report.gate || report.no_gate).then_some(report.gate);
        let (_directory, replay) = judge::judge(&entry, read(&entry)?, gate)?;
        let cause = replay.verdict.cause;
        write(report, replay)?;
        return Ok(cause.map_or(Exit::Success, Exit::from));
    }
    let entry = find(report)?;
    let replay = read(&entry)?;
    remark(&entry, &replay);
    write(report, replay)?;
    Ok(Exit::Success)
}

fn find(report: &Report) -> Result<Entry, CliError> {
    let found = records::open()?.find(report.run.as_deref());
    found.map_err(|error| {
        CliError::usage(error.to_string(), ["`kitchen runs` lists what there is."])
    })
}

fn read(entry: &Entry) -> Result<Replay, CliError> {
    records::replay(entry).map_err(|message| {
        let hint = "If a newer version of the kitchen wrote this record, use that version.";
        CliError::new(Exit::Infrastructure, message, [hint])
    })
}

fn merge(report: &Report) -> Result<Exit, CliError> {
    if let Some(path) = report.merge.iter().find(|path| is_other_file(path)) {
        let hints = [
            "`--merge` needs the directory `.kitchen/runs` of each shard, and cannot join finished reports.",
            "Let each job upload that directory, and name the copies. `--format junit` then gives one JUnit report.",
        ];
        let message = format!("{} is not the record of a run", path.display());
        return Err(CliError::usage(message, hints));
    }
    let build = provenance::current_build();
    let merge =
        Merge::read(&report.merge, &build, !report.allow_different_files).map_err(|message| {
            let hints = [
                "Run each shard in the same build, with the same files and options.",
                "If the kitchen files differ, also compare the agents' kitchen.local.yml.",
                "If they differ on purpose, add `--allow-different-files`.",
            ];
            CliError::usage(message, hints)
        })?;
    let failed = |error| CliError::failed(Exit::Infrastructure, "join the records", error);
    let directory = tempfile::tempdir().map_err(failed)?;
    let path = directory.path().join(EVENTS);
    merge.write(&path).map_err(failed)?;
    let replay = merge.replay(&path).map_err(failed)?;
    let cause = replay.verdict.cause;
    for (name, reason) in &merge.missing {
        mask::note(&safe(
            &format!(">>>>>> No result for {name}: {reason}"),
            false,
        ));
    }
    for warning in &merge.warnings {
        mask::note(&safe(&format!("$$$$$$ {warning}"), false));
    }
    write(report, replay)?;
    Ok(cause.map_or(Exit::Success, Exit::from))
}

fn write(report: &Report, mut replay: Replay) -> Result<(), CliError> {
    replay.program = program(report.directory.as_deref());
    replay.link_from(report.format, report.output.as_deref());
    let text = replay.text(report.format).map_err(|error| {
        let doing = format!("write the report of run {}", replay.verdict.run);
        CliError::failed(Exit::Infrastructure, doing, error)
    })?;
    match &report.output {
        Some(path) => put(path, text.as_bytes()).map_err(|error| {
            let doing = format!("write the report to {}", path.display());
            CliError::failed(Exit::Infrastructure, doing, error)
        })?,
        None => mask::out_as(report.format == Format::Json).write_all(text.as_bytes())?,
    }
    Ok(())
}

/// What a reader of the report must know of the record.
fn remark(entry: &Entry, replay: &Replay) {
    let ending = &replay.ending;
    let count = ending.unreadable_lines();
    if count > 0 {
        streams::say(format_args!(
            "$$$$$$ This report is incomplete. Lines of the record that are damaged or of an unknown kind: {count}."
        ));
    }
    match (ending.finished, entry.is_open()) {
        (true, _) => {}
        (false, true) => streams::say("$$$$$$ This run goes on: it is shown up to now."),
        (false, false) => streams::say(
            "$$$$$$ This record is unfinished: the run was killed, or its disk was full. It is shown as far as it goes.",
        ),
    }
}
