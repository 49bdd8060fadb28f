//! Finds the passwords that well-known programs take with a short option, such as `redis-cli -a`.

use super::addresses::password_of;

/// How an option carries the password.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// `-a PASSWORD` or `-aPASSWORD`.
    Value,
    /// Only `-pPASSWORD`. A word after a blank is something else.
    Attached,
    /// `-u USER:PASSWORD`, with this separator.
    Login(char),
}

/// The names of programs, their options, and the form. A `*` at the end of a name stands for any rest.
const PROGRAMS: [(&[&str], &[&str], Form); 12] = [
    (
        &["curl"],
        &["-u", "--user", "-U", "--proxy-user"],
        Form::Login(':'),
    ),
    (&["etcdctl"], &["--user"], Form::Login(':')),
    (&["http", "https", "xh"], &["-a"], Form::Login(':')),
    (
        &["smbclient", "rpcclient"],
        &["-U", "--user"],
        Form::Login('%'),
    ),
    (
        &["openssl"],
        &["-pass", "-passin", "-passout"],
        Form::Login(':'),
    ),
    (&["mysql*", "mariadb*", "7z"], &["-p"], Form::Attached),
    (
        &["redis-cli", "redis-benchmark", "valkey-cli", "keydb-cli"],
        &["-a"],
        Form::Value,
    ),
    (
        &[
            "sshpass",
            "mongo",
            "mongosh",
            "mongodump",
            "mongorestore",
            "mongoimport",
            "mongoexport",
            "cqlsh",
            "cypher-shell",
            "rabbitmqadmin",
        ],
        &["-p"],
        Form::Value,
    ),
    // As in `docker login` and `helm registry login`.
    (&["login"], &["-p"], Form::Value),
    (
        &["sqlcmd", "bcp", "mosquitto_*", "ipmitool", "zip", "unzip"],
        &["-P"],
        Form::Value,
    ),
    (
        &[
            "ldapsearch",
            "ldapadd",
            "ldapmodify",
            "ldapdelete",
            "ldapwhoami",
        ],
        &["-w"],
        Form::Value,
    ),
    (&["influx"], &["-t"], Form::Value),
];
/// How deep commands are searched inside of arguments, as in `sh -c '…'`.
const DEEPEST: usize = 3;

pub(super) fn find_passwords(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    search(text, DEEPEST, &mut found);
    found
}

fn search(text: &str, depth: usize, found: &mut Vec<String>) {
    if depth == 0 || !text.contains(" -") {
        return;
    }
    for command in split_commands(text) {
        for (index, word) in command.iter().enumerate() {
            search(word, depth - 1, found);
            let program = word.rsplit('/').next().unwrap_or(word);
            for (programs, options, form) in PROGRAMS {
                if programs.iter().any(|pattern| is_program(program, pattern)) {
                    found.extend(find_in_arguments(&command[index + 1..], options, form));
                }
            }
        }
    }
}

fn is_program(name: &str, pattern: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(start) => name.starts_with(start),
        None => name == pattern,
    }
}

/// Only the first use of an option counts: the second in `sshpass -p PASSWORD ssh -p 22` is a port.
fn find_in_arguments(arguments: &[String], options: &[&str], form: Form) -> Vec<String> {
    let values = options
        .iter()
        .filter_map(|option| find_value(arguments, option, form));
    let passwords = values.filter_map(|value| match form {
        Form::Login(':') if value.starts_with("env:") || value.starts_with("file:") => None,
        Form::Login(separator) => password_of(value, separator),
        _ if is_port_mapping(value) || is_user(arguments, value) => None,
        _ => Some(value.to_owned()),
    });
    passwords.collect()
}

fn find_value<'a>(arguments: &'a [String], option: &str, form: Form) -> Option<&'a str> {
    for (index, argument) in arguments.iter().enumerate() {
        let is_whole =
            argument == option || (matches!(form, Form::Login(_)) && ends_group(argument, option));
        if is_whole && form != Form::Attached {
            let next = arguments.get(index + 1)?;
            return (!next.starts_with('-')).then_some(next);
        }
        match argument.strip_prefix(option) {
            Some(rest) if option.len() == 2 => return Some(rest),
            Some(rest) if rest.starts_with('=') => return Some(&rest[1..]),
            _ => {}
        }
    }
    None
}

/// Whether `argument` is a group of short options that ends with `option`, as `-fsu` does with `-u`.
fn ends_group(argument: &str, option: &str) -> bool {
    let letters = argument.strip_prefix('-').unwrap_or_default();
    option.len() == 2
        && letters.ends_with(&option[1..])
        && letters.chars().all(|letter| letter.is_ascii_alphabetic())
}

/// As in `docker run --name mongo -p 27017:27017`.
fn is_port_mapping(value: &str) -> bool {
    value.contains(':')
        && value
            .chars()
            .all(|letter| letter.is_ascii_digit() || ".:".contains(letter))
}

/// A password that is also the user's name keeps nobody out, as in `mysql -uroot -proot`.
fn is_user(arguments: &[String], password: &str) -> bool {
    ["-u", "--user", "--username"]
        .iter()
        .any(|option| find_value(arguments, option, Form::Value) == Some(password))
}

/// The words of each command, without their quotes. Unlike a shell, it accepts a quote that is never closed.
fn split_commands(text: &str) -> Vec<Vec<String>> {
    let mut commands = Vec::new();
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quote = None;
    let mut letters = text.chars().chain(['\n']);
    while let Some(letter) = letters.next() {
        match letter {
            _ if quote == Some(letter) => quote = None,
            '\\' if quote != Some('\'') => word.extend(letters.next().filter(|next| *next != '\n')),
            _ if quote.is_some() => word.push(letter),
            '"' | '\'' => quote = Some(letter),
            ' ' | '\t' | '\r' | '\n' | ';' | '&' | '|' | '(' | ')' | '`' | '<' | '>' => {
                if !word.is_empty() {
                    words.push(std::mem::take(&mut word));
                }
                if !" \t<>".contains(letter) {
                    commands.push(std::mem::take(&mut words));
                }
            }
            _ => word.push(letter),
        }
    }
    words.push(word);
    commands.push(words);
    commands
}
