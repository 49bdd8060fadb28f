//! OpenSSH's client configuration (ssh_config(5)), as far as this transport uses it: the first
//! value of a keyword wins, `IdentityFile` collects. `Match` knows `all`, `host`, `originalhost`
//! and `user`; a block with any other condition is passed over, for it cannot be checked here.

use std::path::{Path, PathBuf};

use banquet_system::files::expand_home;
use banquet_system::text;

/// What the configuration says of one host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct HostSettings {
    pub host_name: Option<String>,
    pub port: Option<u16>,
    pub user: Option<String>,
    pub identity_files: Vec<String>,
    pub identity_agent: Option<String>,
    pub identities_only: Option<bool>,
    pub certificate_files: Vec<String>,
    /// `yes`, `no`, or the socket of an agent.
    pub forward_agent: Option<String>,
    pub hostbased_authentication: Option<bool>,
    pub bind_address: Option<String>,
    /// Patterns for the names of variables.
    pub send_env: Vec<String>,
    /// Words of the form `NAME=value`.
    pub set_env: Option<Vec<String>>,
    pub proxy_jump: Option<String>,
    pub proxy_command: Option<String>,
}

impl HostSettings {
    /// The variables that `SendEnv` selects from `workstation`, then those of `SetEnv`.
    pub fn environment(
        &self,
        workstation: impl Iterator<Item = (String, String)>,
    ) -> Vec<(String, String)> {
        let sent = workstation.filter(|(name, _)| matches(&self.send_env, name));
        let assignments = self.set_env.iter().flatten();
        let set = assignments.filter_map(|word| word.split_once('='));
        sent.chain(set.map(|(name, value)| (name.into(), value.into())))
            .collect()
    }
}

/// Includes go no deeper, as in OpenSSH.
const MAX_DEPTH: usize = 16;

/// Reads the settings of `host` from `file`, then from `system_files`; a missing file has none.
pub(crate) fn settings(
    file: &Path,
    system_files: &[&Path],
    home: Option<&Path>,
    host: &str,
    user: &str,
) -> std::io::Result<HostSettings> {
    let mut reader = Reader {
        host,
        user,
        home,
        found: HostSettings::default(),
    };
    reader.file(file, 0, true)?;
    // Distributions send the locale by default, which breaks tools on a machine that lacks it.
    let send_env = std::mem::take(&mut reader.found.send_env);
    for file in system_files {
        // Like net-ssh, skip a file of the system that the user may not read.
        let _ = reader.file(file, 0, true);
    }
    let mut found = HostSettings {
        send_env,
        ..reader.found
    };
    found.host_name = found.host_name.map(|name| name.replace("%h", host));
    Ok(found)
}

struct Reader<'a> {
    host: &'a str,
    user: &'a str,
    home: Option<&'a Path>,
    found: HostSettings,
}

impl Reader<'_> {
    fn file(&mut self, file: &Path, depth: usize, applies: bool) -> std::io::Result<()> {
        let text = match std::fs::read(file).map(text::from_bytes) {
            Ok(text) => text,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
            Err(error) => return Err(error),
        };
        self.text(
            &text,
            file.parent().unwrap_or(Path::new("")),
            depth,
            applies,
        )
    }

    fn text(
        &mut self,
        text: &str,
        directory: &Path,
        depth: usize,
        outer: bool,
    ) -> std::io::Result<()> {
        let mut applies = outer;
        for line in text.lines() {
            let Some((keyword, words)) = split(line) else {
                continue;
            };
            match keyword.as_str() {
                "host" => applies = outer && matches(&words, self.host),
                "match" => applies = outer && self.conditions(&words),
                "include" if applies && depth < MAX_DEPTH => {
                    for pattern in &words {
                        for file in self.included(pattern, directory) {
                            self.file(&file, depth + 1, true)?;
                        }
                    }
                }
                _ if applies => self.keyword(&keyword, &words),
                _ => {}
            }
        }
        Ok(())
    }

    fn keyword(&mut self, keyword: &str, words: &[String]) {
        let Some(first) = words.first().cloned() else {
            return;
        };
        let found = &mut self.found;
        match keyword {
            "hostname" => first_wins(&mut found.host_name, first),
            "user" => first_wins(&mut found.user, first),
            "proxyjump" => first_wins(&mut found.proxy_jump, first),
            "proxycommand" => first_wins(&mut found.proxy_command, words.join(" ")),
            "identityagent" => first_wins(&mut found.identity_agent, first),
            "identityfile" => found.identity_files.push(first),
            "certificatefile" => found.certificate_files.push(first),
            "identitiesonly" => first_wins(&mut found.identities_only, is_yes(&first)),
            "hostbasedauthentication" => {
                first_wins(&mut found.hostbased_authentication, is_yes(&first));
            }
            "forwardagent" => first_wins(&mut found.forward_agent, first),
            "bindaddress" => first_wins(&mut found.bind_address, first),
            "setenv" => first_wins(&mut found.set_env, words.to_vec()),
            "sendenv" => {
                for word in words {
                    match word.strip_prefix('-') {
                        Some(removed) => found.send_env.retain(|known| !wild(removed, known)),
                        None => found.send_env.push(word.clone()),
                    }
                }
            }
            "port" => {
                if let (None, Ok(port)) = (found.port, first.parse()) {
                    found.port = Some(port);
                }
            }
            _ => {}
        }
    }

    fn conditions(&self, words: &[String]) -> bool {
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let holds = match word.to_ascii_lowercase().as_str() {
                "all" => true,
                kind @ ("host" | "originalhost" | "user") => {
                    let Some(patterns) = words.next() else {
                        return false;
                    };
                    let patterns: Vec<String> = patterns.split(',').map(Into::into).collect();
                    let subject = match kind {
                        "user" => self.found.user.as_deref().unwrap_or(self.user),
                        "host" => self.found.host_name.as_deref().unwrap_or(self.host),
                        _ => self.host,
                    };
                    matches(&patterns, subject)
                }
                _ => false,
            };
            if !holds {
                return false;
            }
        }
        true
    }

    /// The files of an `Include`, in order; `*` and `?` stand in the last part of the path only.
    fn included(&self, pattern: &str, directory: &Path) -> Vec<PathBuf> {
        let path = directory.join(expand_home(pattern, self.home));
        let (Some(parent), Some(name)) = (path.parent(), path.file_name()) else {
            return Vec::new();
        };
        let Some(name) = name.to_str().filter(|name| name.contains(['*', '?'])) else {
            return vec![path];
        };
        let Ok(entries) = std::fs::read_dir(parent) else {
            return Vec::new();
        };
        let mut files: Vec<PathBuf> = entries
            .flatten()
            .filter(|entry| entry.file_name().to_str().is_some_and(|n| wild(name, n)))
            .map(|entry| entry.path())
            .collect();
        files.sort();
        files
    }
}

pub(crate) fn is_yes(word: &str) -> bool {
    word.eq_ignore_ascii_case("yes") || word.eq_ignore_ascii_case("true")
}

fn first_wins<T>(slot: &mut Option<T>, value: T) {
    slot.get_or_insert(value);
}

/// Keyword in small letters and its words; none for an empty line or a comment.
fn split(line: &str) -> Option<(String, Vec<String>)> {
    let line = line.trim();
    if line.is_empty() || line.starts_with('#') {
        return None;
    }
    let end = line.find(|c: char| c.is_whitespace() || c == '=')?;
    let (keyword, rest) = line.split_at(end);
    let rest = rest.trim_start();
    let rest = rest.strip_prefix('=').unwrap_or(rest).trim();
    let keyword = keyword.to_ascii_lowercase();
    if keyword == "proxycommand" {
        // The rest of the line is for a shell, quotes and all.
        return Some((keyword, vec![rest.to_owned()]));
    }
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quoted = false;
    for c in rest.chars() {
        match c {
            '"' => quoted = !quoted,
            c if c.is_whitespace() && !quoted => {
                if !word.is_empty() {
                    words.push(std::mem::take(&mut word));
                }
            }
            '#' if !quoted && word.is_empty() => break,
            c => word.push(c),
        }
    }
    if !word.is_empty() {
        words.push(word);
    }
    Some((keyword, words))
}

/// Whether one of `patterns` fits and none with `!` does.
fn matches(patterns: &[String], name: &str) -> bool {
    let mut fits = false;
    for pattern in patterns {
        match pattern.strip_prefix('!') {
            Some(refused) if wild(refused, name) => return false,
            Some(_) => {}
            None => fits |= wild(pattern, name),
        }
    }
    fits
}

/// `*` and `?` as in ssh_config(5).
fn wild(pattern: &str, text: &str) -> bool {
    let mut text = text.chars();
    let mut pattern = pattern.chars();
    match pattern.next() {
        None => text.next().is_none(),
        Some('*') => loop {
            if wild(pattern.as_str(), text.as_str()) {
                return true;
            }
            if text.next().is_none() {
                return false;
            }
        },
        Some(wanted) => match text.next() {
            Some(c) if wanted == '?' || wanted.eq_ignore_ascii_case(&c) => {
                wild(pattern.as_str(), text.as_str())
            }
            _ => false,
        },
    }
}

#[cfg(test)]
mod tests;
