//! Reads what `ansible-playbook` prints: tasks that changed something, failures, the recap.

use banquet_sdk::{Changes, Error, ErrorKind};
use banquet_sdk_tools::tool::{indent_lines, shorten_line, tool_exit_error};

/// Lines kept of an error that is no task's: a syntax error has its excerpt below it.
const LINES_OF_ERROR: usize = 14;

/// What was seen of a run.
#[derive(Debug, Default)]
pub struct Recap {
    task: String,
    changed: Vec<String>,
    failures: Vec<String>,
    in_error: bool,
    in_recap: bool,
    plays: usize,
    plays_for_nobody: usize,
    count: Option<u64>,
    /// Whether the last recap has a host that has failed or was never reached.
    has_failed_host: bool,
    /// Whether a task began after the last failure. The recap can count one that was rescued or cleared.
    has_continued: bool,
    /// The patterns of plays that name no host and no group.
    unknown_patterns: Vec<String>,
    /// Whether the last line named one. Ansible wraps a long warning.
    in_pattern: bool,
}

impl Recap {
    /// Takes a line without colours.
    pub fn see(&mut self, line: &str) {
        let line = line.trim_end();
        if std::mem::take(&mut self.in_pattern)
            && !line.contains(' ')
            && let Some(pattern) = self.unknown_patterns.last_mut()
        {
            pattern.push_str(line);
            return;
        }
        if let Some(task) = ["TASK [", "RUNNING HANDLER ["]
            .iter()
            .find_map(|start| line.strip_prefix(start))
        {
            self.in_error = false;
            let end = task.rfind(']').unwrap_or(task.len());
            self.task = task[..end].to_owned();
            self.has_continued = !self.failures.is_empty();
        } else if line.starts_with("PLAY RECAP") {
            (self.in_error, self.in_recap) = (false, true);
            self.has_failed_host = false;
        } else if line.starts_with("PLAY [") {
            self.plays += 1;
        } else if line == "skipping: no hosts matched" {
            self.plays_for_nobody += 1;
        } else if let Some((_, pattern)) = line.split_once("host pattern, ignoring:") {
            self.unknown_patterns.push(pattern.trim().to_owned());
            self.in_pattern = pattern.is_empty() || pattern.ends_with('-');
        } else if line.starts_with("ERROR!") || line.starts_with("[ERROR]:") {
            self.in_error = true;
            self.failures.push(shorten_line(line));
        } else if line.starts_with("changed: [") {
            self.changed.push(self.task.clone());
        } else if line.starts_with("fatal: [") || line.starts_with("failed: [") {
            self.has_continued = false;
            self.failures
                .push(format!("TASK [{}]: {}", self.task, shorten_line(line)));
        } else if line == "...ignoring" {
            self.failures.pop();
        } else if self.in_recap {
            self.has_failed_host |= is_failed_host(line);
            if let Some(count) = read_count(line, "changed=") {
                *self.count.get_or_insert(0) += count;
            }
        } else if self.in_error && !line.is_empty() && self.failures.len() < LINES_OF_ERROR {
            self.failures.push(shorten_line(line));
        }
    }

    /// Whether the output alone proves that the run has failed.
    pub fn shows_failure(&self) -> bool {
        let has_ended_in_error = self.in_error
            && !self.in_recap
            && self.failures.iter().any(|line| line.starts_with("ERROR!"));
        has_ended_in_error || (self.has_failed_host && !self.has_continued)
    }

    /// Whether a play named `group`, which the inventory lacks.
    pub fn missed(&self, group: &str) -> bool {
        self.unknown_patterns.iter().any(|it| it == group)
    }

    /// The changes of the run; unknown without a recap, or if no play was for any host.
    pub fn changes(self) -> Changes {
        match self.count {
            // Tags have left no task.
            None if self.in_recap && !self.nobody() => Changes::Unchanged,
            None => Changes::Unknown,
            Some(0) => Changes::Unchanged,
            Some(count) if self.changed.is_empty() => {
                Changes::Changed(vec![format!("{count} tasks")])
            }
            Some(_) => {
                let mut changed = self.changed;
                changed.dedup();
                Changes::Changed(changed)
            }
        }
    }

    /// Whether no play was for any host. A play of which tags leave no task is not in the recap
    /// either.
    pub fn nobody(&self) -> bool {
        let matched = self.plays > self.plays_for_nobody;
        self.in_recap && self.count.is_none() && !matched
    }

    /// The error of a run that ended with `code`, with Ansible's own lines.
    pub fn error(&self, what: &str, code: i32) -> Error {
        let lines = indent_lines(&self.failures);
        let mut error = tool_exit_error(what, code, &lines);
        if lines.contains("UNREACHABLE!") {
            error.kind = ErrorKind::Machine;
        }
        if lines.contains("sshpass") {
            if lines.contains("install the sshpass") {
                error.kind = ErrorKind::Unsupported;
            }
            return error.hint("Install sshpass on the workstation, or use a key.");
        }
        match code {
            0 => error.hint("The output shows a failure. Does a wrapper hide the exit code?"),
            127 => error.hint("Exit code 127: a command was not found."),
            _ => error,
        }
    }
}

fn is_failed_host(line: &str) -> bool {
    let has_any = |key| read_count(line, key).is_some_and(|count| count > 0);
    has_any("failed=") || (has_any("unreachable=") && !has_any("ok="))
}

/// The number after `key` in a line of the recap: `db : ok=2 changed=1 unreachable=0 failed=0`.
fn read_count(line: &str, key: &str) -> Option<u64> {
    if !line.contains(" ok=") {
        return None;
    }
    let mut words = line.split_whitespace();
    words.find_map(|word| word.strip_prefix(key)?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seen(text: &str) -> Recap {
        let mut recap = Recap::default();
        text.lines().for_each(|line| recap.see(line));
        recap
    }

    const CHANGED: &str = "
PLAY [all] *********

TASK [Gathering Facts] ****
ok: [db]

TASK [web : page] *********
changed: [db] => (item=one)
changed: [db] => (item=two)

RUNNING HANDLER [restart [it]] ***
changed: [db]

PLAY RECAP *********
db                         : ok=3    changed=2    unreachable=0    failed=0    skipped=0
web                        : ok=1    changed=0    unreachable=0    failed=0    skipped=0
";

    #[test]
    fn changed_tasks_are_named() {
        let names = vec!["web : page".to_string(), "restart [it]".to_string()];
        assert_eq!(seen(CHANGED).changes(), Changes::Changed(names));
    }

    #[test]
    fn a_failure_is_seen_without_the_exit_code() {
        for (after_failure, expected) in [
            ("PLAY RECAP **\ndb : ok=1 failed=1 rescued=0", true),
            ("PLAY RECAP **\ndb : ok=0 unreachable=1 failed=0", true),
            ("ERROR! no such handler", true),
            ("PLAY RECAP **\ndb : ok=2 failed=0 rescued=1", false),
            (
                "TASK [next] **\nPLAY RECAP **\ndb : ok=2 failed=1 rescued=0",
                false,
            ),
        ] {
            let recap = seen(&format!(
                "PLAY [all] **\nfatal: [db]: FAILED!\n{after_failure}"
            ));
            assert_eq!(recap.shows_failure(), expected, "{after_failure}");
        }
    }

    #[test]
    fn the_recap_counts() {
        let unchanged = CHANGED.replace("changed=2", "changed=0");
        assert_eq!(seen(&unchanged).changes(), Changes::Unchanged);
        let terse = "PLAY RECAP **\ndb : ok=3 changed=2 unreachable=0 failed=0";
        assert_eq!(
            seen(terse).changes(),
            Changes::Changed(vec!["2 tasks".into()])
        );
        assert_eq!(seen("changed: [db]").changes(), Changes::Unknown);
    }

    #[test]
    fn a_play_for_nobody_is_noticed() {
        let recap = seen("PLAY [x] **\nskipping: no hosts matched\n\nPLAY RECAP **\n");
        assert!(recap.nobody());
        assert_eq!(recap.changes(), Changes::Unknown);
        assert!(!seen(CHANGED).nobody());
        assert!(!seen("PLAY [x] **\n\nPLAY RECAP **\n").nobody());
    }

    #[test]
    fn failures_have_ansibles_lines() {
        let text = "TASK [a] **\nfatal: [db]: FAILED! => {\"msg\": \"first\"}\n...ignoring\n\
                    TASK [b] **\nfatal: [db]: FAILED! => {\"msg\": \"no such file\"}\nPLAY RECAP **";
        let error = seen(text).error("site.yml", 2);
        let want = "site.yml: exit code 2\n    \
                    TASK [b]: fatal: [db]: FAILED! => {\"msg\": \"no such file\"}";
        assert_eq!(error.message, want);
        assert_eq!(error.exit_code, Some(2));
    }

    #[test]
    fn a_syntax_error_keeps_its_excerpt() {
        let text = "ERROR! conflicting action statements: shell, file\n\n\
                    The error appears to be in 'site.yml': line 5, column 7, but may\n\n  - name: x\n    ^ here\n";
        let error = seen(text).error("site.yml", 4);
        assert!(error.message.contains("line 5, column 7"), "{error}");
        assert!(error.message.ends_with("^ here"), "{error}");
    }

    #[test]
    fn a_host_out_of_reach_is_the_machines_error() {
        let text = "TASK [Gathering Facts] **\nfatal: [db]: UNREACHABLE! => {\"msg\": \"to use the 'ssh' \
                    connection type with passwords, you must install the sshpass program\"}";
        let error = seen(text).error("site.yml", 4);
        assert_eq!(error.kind, banquet_sdk::ErrorKind::Unsupported);
        assert!(error.hints[0].contains("sshpass"));
        let refused = seen("fatal: [db]: UNREACHABLE! => {}").error("site.yml", 4);
        assert_eq!(refused.kind, banquet_sdk::ErrorKind::Machine);
    }

    #[test]
    fn an_unknown_group_is_found_in_a_wrapped_warning() {
        const WARNING: &str = "[WARNING]: Could not match supplied host pattern, ignoring:";
        for rest in [" web-server", "\nweb-server", " web-\nserver"] {
            let mut recap = Recap::default();
            let text = format!("{WARNING}{rest}\n\nPLAY [web-server] ***");
            text.lines().for_each(|line| recap.see(line));
            assert!(recap.missed("web-server") && !recap.missed("web"), "{rest}");
        }
    }
}
