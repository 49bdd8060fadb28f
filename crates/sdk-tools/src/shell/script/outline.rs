//! The simple commands of shell code, for hints about it.

use super::lexer;

/// A program with its arguments.
#[derive(Debug)]
pub struct SimpleCommand {
    /// Without quotes. Keywords and assignments may precede the program. A NUL stands for an expansion.
    pub words: Vec<String>,
    /// Whether its output goes into a pipe.
    pub is_piped: bool,
}

/// All simple commands of POSIX shell `code`, also those in substitutions.
pub fn simple_commands(code: &str) -> Vec<SimpleCommand> {
    let commands = lexer::parse(code.as_bytes()).commands.into_iter();
    commands
        .map(|command| SimpleCommand {
            words: command.words.into_iter().map(|it| it.value).collect(),
            is_piped: command.is_piped,
        })
        .collect()
}
