//! `kitchen help`: explains a command, a plugin, a step, a key, a warning or the exit codes.

use std::io::Write;
use std::path::PathBuf;

use banquet_core::matrix::Kind;
use clap::Args;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::reference::{self, file_keys};
use crate::cli::terminal::streams;

#[derive(Args, Clone, Debug, Default)]
pub struct Help {
    /// A command, a plugin, a step, a key, a warning code, `keys`, `steps`, `faults`, `gate` or `exit-codes`
    pub topic: Option<String>,
    /// The topic, if the first word is its kind, as in `help verifier shell`
    #[arg(hide = true)]
    pub name: Option<String>,
    /// Write the pages of all plugins and of steps below DIR instead
    #[arg(long, value_name = "DIR", hide = true, conflicts_with = "topic")]
    pub markdown: Option<PathBuf>,
}

/// Prints help on a topic; without one on the program itself.
pub fn help(help: &Help, mut command: clap::Command) -> Result<Exit, CliError> {
    if let Some(directory) = &help.markdown {
        let doing = format!("write pages to {}", directory.display());
        reference::write(&crate::registry::builtin(), directory)
            .map_err(|error| CliError::failed(Exit::Usage, doing, error))?;
        return Ok(Exit::Success);
    }
    command.build();
    if let Some((kind, name)) = help.topic.as_deref().zip(help.name.as_deref()) {
        if ["step", "fault", "key"].contains(&kind)
            || Kind::ALL.iter().any(|known| known.key() == kind)
        {
            return other_topic(name, &command);
        }
        return Err(CliError::usage(
            "`help` takes one topic",
            [format!("Run `kitchen help {kind}`.")],
        ));
    }
    let text = match help.topic.as_deref() {
        None => command.render_long_help(),
        Some("exit-codes") => return plain(&reference::Excerpts::embedded().exit_codes),
        Some("steps") => return plain(&reference::steps()),
        Some("faults") => {
            return plain(&format!(
                "{}\n{}",
                reference::faults(),
                file_keys::page("faults").unwrap_or_default()
            ));
        }
        Some("keys" | "kitchen.yml") => return plain(&file_keys::overview()),
        Some(topic) => match command.find_subcommand_mut(topic) {
            Some(command) => command.render_long_help(),
            None => return other_topic(topic, &command),
        },
    };
    if streams::colours(None) {
        write!(streams::stdout(), "{}", text.ansi())?;
    } else {
        write!(streams::stdout(), "{text}")?;
    }
    // `verify` is a step too, and `report` a key.
    let topic = help.topic.as_deref().unwrap_or_default();
    for page in [reference::step(topic), file_keys::page(topic)]
        .into_iter()
        .flatten()
    {
        write!(streams::stdout(), "\n{page}")?;
    }
    Ok(Exit::Success)
}

fn plain(text: &str) -> Result<Exit, CliError> {
    streams::stdout().write_all(text.as_bytes())?;
    Ok(Exit::Success)
}

/// The pages of the plugins, the step, the warning and the keys with this name.
fn other_topic(topic: &str, command: &clap::Command) -> Result<Exit, CliError> {
    let registry = crate::registry::of_project(&std::env::current_dir()?);
    let mut broken: Vec<CliError> = Kind::ALL
        .into_iter()
        .filter_map(|kind| registry.outside(kind, topic).err())
        .map(CliError::from)
        .collect();
    let builtin = crate::registry::builtin();
    let mut pages = vec![
        reference::page(&registry, topic),
        reference::step(topic),
        reference::warning(topic),
    ];
    // Many plugins have a key with the name of a step or of another plugin.
    let is_only_key = pages.iter().all(Option::is_none) && broken.is_empty();
    pages.push(file_keys::page(topic));
    if is_only_key {
        pages.push(file_keys::page_of_others(&builtin, topic));
    }
    if is_only_key && pages.iter().any(Option::is_some) {
        let step = banquet_core::config::nearest(topic, reference::forms().map(|form| form.word));
        pages.push(
            step.map(|step| format!("If you meant the step `{step}`: `kitchen help {step}`.\n")),
        );
    }
    let page = pages
        .into_iter()
        .flatten()
        .reduce(|all, next| format!("{all}\n{next}"));
    // A broken plugin fails the command only if no plugin of another kind has the name.
    let fatal = broken.pop_if(|_| page.is_none());
    for error in broken {
        error.print(None);
    }
    if let Some(error) = fatal {
        return Err(error);
    }
    if let Some(text) = page {
        return plain(&text);
    }
    if let Some(left_out) = Kind::ALL
        .into_iter()
        .find_map(|it| registry.unknown(it, topic)?.broken)
    {
        return Err(CliError::usage(left_out.message, left_out.hints));
    }
    let mut others = reference::names(&registry);
    others.extend(reference::forms().map(|it| it.word.to_owned()));
    others.extend(reference::Excerpts::embedded().warnings.into_keys());
    others.extend(file_keys::names(&builtin));
    let names = command.get_subcommands().map(clap::Command::get_name);
    let names = names.chain(others.iter().map(String::as_str));
    let near = banquet_core::config::nearest(
        topic,
        names.chain(["keys", "steps", "faults", "exit-codes"]),
    );
    let hint = match near {
        Some(near) => format!("Did you mean `{near}`?"),
        None => "See `kitchen help`, `kitchen help keys`, `kitchen help steps` and `kitchen plugin list`.".to_owned(),
    };
    Err(CliError::usage(
        format!("there is no command, plugin, step or warning `{topic}`"),
        Some(hint),
    ))
}
