//! The processes of a container, as its engine's kernel sees them. The kitchen reads and signals them
//! itself if it may, and otherwise through a helper.

use banquet_helper::frame::Kind;
use banquet_network::monitor::parse_usage;
use banquet_sdk::main_process::Role;
use banquet_sdk::monitor::Usage;
use banquet_sdk::values::parse_signal;
use banquet_sdk::{Error, Result};
use banquet_sdk_tools::shell::container::REAPER;
use tokio::sync::OnceCell;

use crate::helper::{self, Session, Task};
use crate::networks::addresses;
use crate::networks::reach::Destination;

const INITS: [&str; 6] = [
    "docker-init",
    "podman-init",
    "catatonit",
    "tini",
    "tini-static",
    "dumb-init",
];
const SHELLS: [&str; 6] = ["sh", "ash", "bash", "dash", "ksh", "zsh"];
/// Programs with which users keep a container running.
const IDLERS: [&str; 4] = ["sleep", "tail", "cat", "sshd"];
/// The engine's kernel sees only the sandbox of these runtimes.
const SANDBOX_RUNTIMES: [&str; 3] = ["runsc", "gvisor", "kata"];

#[derive(Debug)]
pub struct Entry {
    pub id: u32,
    parent: u32,
    session: u32,
    pub name: String,
    pub command_line: String,
}

impl Entry {
    fn parse(line: &str) -> Option<Self> {
        let mut fields = line.split('\t');
        Some(Self {
            id: fields.next()?.parse().ok()?,
            parent: fields.next()?.parse().ok()?,
            session: fields.next()?.parse().ok()?,
            name: fields.next()?.into(),
            command_line: fields.next()?.into(),
        })
    }

    /// A script has its own name, and its shell as the first argument.
    fn is_one_of(&self, programs: &[&str]) -> bool {
        let path = self.command_line.split(' ').next().unwrap_or_default();
        programs.contains(&self.name.as_str())
            || programs.contains(&path.rsplit('/').next().unwrap_or_default())
    }

    fn is_wrapper(&self) -> bool {
        self.is_one_of(&INITS) || self.is_one_of(&SHELLS)
    }
}

pub struct Tree {
    /// The id of the process that the engine has started.
    first: u32,
    pub entries: Vec<Entry>,
}

impl Tree {
    fn parse(first: u32, text: &str) -> Self {
        let entries = text.lines().filter_map(Entry::parse).collect();
        Self { first, entries }
    }

    fn find(&self, id: u32) -> Option<&Entry> {
        self.entries.iter().find(|it| it.id == id)
    }

    /// The parent comes first. The list is not atomic, so it could have a cycle.
    fn ancestors(&self, entry: &Entry) -> Vec<&Entry> {
        let all = std::iter::successors(self.find(entry.parent), |it| self.find(it.parent));
        all.take(self.entries.len()).collect()
    }

    pub fn role(&self, entry: &Entry) -> Role {
        if entry.id == self.first {
            return if entry.is_wrapper() {
                Role::Wrapper
            } else {
                Role::First
            };
        }
        let has_one_child = |parent: &Entry| {
            self.entries
                .iter()
                .filter(|it| it.parent == parent.id)
                .count()
                == 1
        };
        // A launcher such as npm has one child. A server's only worker has the server's name.
        let wraps = |it: &Entry| it.is_wrapper() || (has_one_child(it) && it.name != entry.name);
        let ancestors = self.ancestors(entry);
        match ancestors[..] {
            [init] if init.id == self.first && init.is_one_of(&INITS) && has_one_child(init) => {
                Role::Main
            }
            [.., top] if top.id == self.first && ancestors.iter().all(|it| wraps(it)) => {
                Role::Wrapped
            }
            _ => Role::Other,
        }
    }

    /// Whether a shell runs a script that `command` names.
    pub fn runs_script(&self, command: &[String]) -> bool {
        let words = command.iter().filter(|word| !word.starts_with('-'));
        let mut scripts =
            words.filter(|word| !SHELLS.contains(&word.rsplit('/').next().unwrap_or(word)));
        scripts.any(|script| {
            let mut shells = self.entries.iter().filter(|entry| entry.is_one_of(&SHELLS));
            shells.any(|shell| shell.command_line.contains(script))
        })
    }

    /// The processes that the first one would not shut down: those of commands, and those that it has
    /// only adopted.
    pub fn background(&self) -> Vec<&Entry> {
        let Some(first) = self.find(self.first) else {
            return Vec::new();
        };
        let only_adopts = first.is_wrapper() || first.is_one_of(&IDLERS);
        let is_background = |entry: &&Entry| {
            let top = self
                .ancestors(entry)
                .into_iter()
                .rfind(|it| it.id != first.id)
                .unwrap_or(entry);
            top.session != first.session && (only_adopts || top.parent != first.id)
        };
        // A reaper ends by itself after its children.
        let services = self.entries.iter().filter(|entry| entry.name != REAPER);
        services.filter(is_background).collect()
    }
}

/// Its helper, if it needs one, ends when it is dropped.
pub struct Processes<'a> {
    member: &'a Destination<'a>,
    helper: OnceCell<Session>,
}

impl<'a> Processes<'a> {
    pub fn new(member: &'a Destination<'a>) -> Self {
        Self {
            member,
            helper: OnceCell::new(),
        }
    }

    /// `helper` is that of an earlier value for the same container.
    pub fn with_helper(member: &'a Destination<'a>, helper: Option<Session>) -> Self {
        let helper = OnceCell::new_with(helper);
        Self { member, helper }
    }

    pub fn into_helper(self) -> Option<Session> {
        self.helper.into_inner()
    }

    pub async fn measure(&self) -> Result<Option<Usage>> {
        let container = &self.member.container;
        let Some(mut usage) = parse_usage(&self.ask("usage".into()).await?) else {
            return Ok(None);
        };
        let to_limit = |number: i64| u64::try_from(number).ok().filter(|limit| *limit > 0);
        if let Some(config) = &container.host_config {
            let memory_limit = config.memory.and_then(to_limit);
            usage.memory_limit = memory_limit.unwrap_or(usage.memory_limit);
            usage.thread_limit = config.pids_limit.and_then(to_limit);
        }
        // They would be those of another container, or of the host.
        if !addresses::has_own_network(container) {
            usage.connections.clear();
        }
        Ok(Some(usage))
    }

    pub async fn list(&self) -> Result<Tree> {
        let first = self
            .member
            .container
            .state
            .as_ref()
            .and_then(|it| it.pid?.try_into().ok());
        Ok(Tree::parse(
            first.unwrap_or_default(),
            &self.ask("list".into()).await?,
        ))
    }

    pub async fn signal(&self, ids: &[u32], signal: &str) -> Result<()> {
        let number =
            (1..32).find(|it: &u8| parse_signal(&it.to_string()).is_ok_and(|name| name == signal));
        let number =
            number.ok_or_else(|| Error::unsupported(format!("the signal {signal} is unknown")))?;
        let ids = Vec::from_iter(ids.iter().map(u32::to_string)).join(" ");
        self.ask(format!("signal {number} {ids}")).await.map(drop)
    }

    async fn ask(&self, request: String) -> Result<String> {
        let Destination {
            reach,
            engine,
            identity,
            container,
        } = self.member;
        if let Some(runtime) = container
            .host_config
            .as_ref()
            .and_then(|it| it.runtime.as_ref())
            && SANDBOX_RUNTIMES.iter().any(|it| runtime.contains(it))
        {
            return Err(Error::unsupported(format!(
                "the runtime {runtime} hides the processes of the container"
            )));
        }
        let id = container.id.as_deref().unwrap_or_default();
        #[cfg(target_os = "linux")]
        if crate::networks::namespace::local_process(container).is_some() {
            let (id, request) = (id.to_owned(), request.clone());
            let answering = crate::engine::client::blocking(move || {
                banquet_helper::processes::answer(&id, &request)
            });
            if let Ok(answer) = answering.await? {
                return Ok(answer);
            }
        }
        let start = || {
            reach.helpers.start_for(
                engine,
                identity,
                helper::new_name(),
                Task::Processes { container: id },
            )
        };
        let helper = self.helper.get_or_try_init(start).await?;
        let answer = helper
            .call_in_background(Kind::Exchange, request.into())
            .await?;
        Ok(String::from_utf8_lossy(&answer).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each row has the id, parent, session, name and command line.
    fn tree(rows: &str) -> Tree {
        Tree::parse(1, &rows.replace(", ", "\n").replace(' ', "\t"))
    }

    #[test]
    fn roles_follow_the_ancestors() {
        use Role::{First, Main, Other, Wrapped, Wrapper};
        for (rows, expected) in [
            (
                "1 0 1 nginx nginx, 2 1 1 nginx nginx, 3 0 3 sh sh",
                [First, Other, Other],
            ),
            (
                "1 0 1 tini tini, 2 1 1 nginx nginx, 3 2 1 nginx nginx",
                [Wrapper, Main, Other],
            ),
            (
                "1 0 1 entry /bin/sh, 2 1 1 cron cron, 3 1 1 app app",
                [Wrapper, Wrapped, Wrapped],
            ),
            (
                "1 0 1 npm npm, 2 1 1 sh sh, 3 2 1 node node",
                [First, Wrapped, Wrapped],
            ),
        ] {
            let tree = tree(rows);
            assert_eq!(
                Vec::from_iter(tree.entries.iter().map(|it| tree.role(it))),
                expected,
                "{rows}"
            );
        }
    }

    #[test]
    fn workers_of_the_main_process_are_not_in_the_background() {
        for (rows, expected) in [
            (
                "1 0 1 sh sh, 2 1 1 db db, 3 2 3 db db, 4 1 4 cron cron",
                [4],
            ),
            ("1 0 1 db db, 2 1 2 db db, 3 0 3 app app", [3]),
        ] {
            assert_eq!(
                Vec::from_iter(tree(rows).background().iter().map(|it| it.id)),
                expected,
                "{rows}"
            );
        }
    }
}
