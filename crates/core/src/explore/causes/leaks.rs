//! A service does not give back what it takes for a piece of work.

use super::cause::{Cause, Explanation};
use super::facts::Facts;
use crate::timeline::growth::Resource;

pub(super) static CONNECTIONS: Cause = Cause {
    word: "connection-leak",
    remedy: "Close each connection on every path, also when a pool replaces it, or share one client among the requests.",
    find: |facts| {
        find(
            facts,
            Resource::Connections,
            "opens connections that it never closes",
        )
    },
};

pub(super) static FILES: Cause = Cause {
    word: "file-leak",
    remedy: "Close each file and each accepted socket on every path.",
    find: |facts| {
        find(
            facts,
            Resource::Files,
            "opens files or sockets that it never closes",
        )
    },
};

pub(super) static THREADS: Cause = Cause {
    word: "thread-leak",
    remedy: "Use a pool of a fixed size, end each thread, and wait for each child process.",
    find: |facts| {
        find(
            facts,
            Resource::Threads,
            "starts threads or processes that never end",
        )
    },
};

pub(super) static MEMORY: Cause = Cause {
    word: "memory-leak",
    remedy: "Give each cache, list and map a greatest size, and remove the listeners and timers of a request when it ends.",
    find: |facts| {
        find(
            facts,
            Resource::Memory,
            "keeps memory for each piece of work, although it stores no data",
        )
    },
};

fn find(facts: &Facts, resource: Resource, habit: &str) -> Option<Explanation> {
    let (leak, others) = facts.growth.split_first()?;
    if !leak.is_leak() || leak.resource != resource {
        return None;
    }
    let others = others
        .iter()
        .filter(|own| own.resource == resource && own.is_leak());
    let explanation = Explanation {
        peer: leak
            .peer
            .clone()
            .filter(|peer| facts.service(peer).is_some()),
        ..Explanation::new(&leak.member, format!("{} {habit}.", leak.member))
    };
    Some(
        explanation
            .with([leak.describe_course()])
            .with(others.map(|own| format!("{} too.", own.describe_rate()))),
    )
}
