//! `kitchen sink`: draws one (lib/kitchen/command/sink.rb).

use std::io::Write;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::streams;

const SINK: &str = r"
                  .-----.
                 / .---. \
                 | |   '-'
                 | |    '
              o  | |  o '
  .-----------#--' '--#--'-----------.
  '=================================='
      \             '            /
       \         .-~~~-.        /
        '---------.---.--------'
                  |   |
                  '-. '--.
                    '----'
";

/// Prints the sink.
pub fn sink() -> Result<Exit, CliError> {
    streams::stdout().write_all(SINK.as_bytes())?;
    Ok(Exit::Success)
}
