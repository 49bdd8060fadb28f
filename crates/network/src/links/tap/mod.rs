//! Talks to taps, which report the messages of a member's TCP servers and can break a connection at one of them.
//!
//! A driver starts the program in `tap` of banquet-helper. The step `sweep` and the interruption of Compose jobs then
//! drive it through [`Taps`]. A tap ends with its stream, and takes its rules along, so none is stored in a state.

mod rules;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use banquet_helper::tap_protocol::{self as wire, Command};
pub use banquet_helper::tap_protocol::{Decision, Message, Mode};
use banquet_sdk::{Error, PortStream, Result};
use banquet_system::tasks::join_all;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::time::timeout;

use super::holders::table::MODULES_HINT;

const ANSWER_LIMIT: Duration = Duration::from_secs(30);
const JOURNAL_LENGTH: usize = 10_000;

#[derive(Debug)]
pub enum Report {
    Message(Message),
    /// A held reply has passed.
    Released {
        has_client_given_up: bool,
    },
    /// The tap has ended, usually with its member.
    Ended,
}

pub struct Tap(Lines<BufReader<Box<dyn PortStream>>>);

impl Tap {
    /// Gives a new tap its rules. It then rests.
    pub async fn open(stream: Box<dyn PortStream>) -> Result<Self> {
        let mut tap = Self(BufReader::new(stream).lines());
        tap.call(&rules::encode_setup()).await?;
        Ok(tap)
    }

    async fn send(&mut self, line: &str) -> std::io::Result<()> {
        let stream = self.0.get_mut();
        stream.write_all(format!("{line}\n").as_bytes()).await?;
        stream.flush().await
    }

    /// Returns the unread messages from before the command.
    async fn call(&mut self, command: &str) -> Result<Vec<Message>> {
        let calling = async {
            let mut skipped = Vec::new();
            self.send(command).await?;
            while let Some(line) = self.0.next_line().await? {
                match wire::Report::parse(&line) {
                    Some(wire::Report::Ready) => return Ok(skipped),
                    Some(wire::Report::Message(message)) => skipped.push(message),
                    Some(wire::Report::Failed(reason)) => {
                        let message =
                            format!("the kernel does not let the kitchen see packets: {reason}");
                        return Err(Error::unsupported(message).hint(MODULES_HINT));
                    }
                    _ => {}
                }
            }
            Err(Error::machine("the tap has ended"))
        };
        let answer = timeout(ANSWER_LIMIT, calling).await;
        answer.map_err(|_| Error::timeout("the answer of a tap", ANSWER_LIMIT))?
    }
}

/// The taps of several members, by their names. One that ends or fails is removed.
#[derive(Default)]
pub struct Taps {
    open: BTreeMap<String, Tap>,
    /// If it is set, it gets the first messages of all taps, each with its member, even if nobody reads them.
    pub journal: Option<Vec<(String, Message)>>,
}

impl Taps {
    pub fn insert(&mut self, member: String, tap: Tap) {
        self.open.insert(member, tap);
    }

    pub fn remove(&mut self, member: &str) {
        self.open.remove(member);
    }

    pub fn contains(&self, member: &str) -> bool {
        self.open.contains_key(member)
    }

    /// Lets all waiting messages pass, and returns when each tap has its mode and looks for `id`, which may be empty.
    pub async fn begin(&mut self, id: &str, mode_of: impl Fn(&str) -> Mode) {
        let mut calls = Vec::new();
        for (member, tap) in &mut self.open {
            let command = Command::Begin(mode_of(member), id.into()).encode();
            calls.push(async move { (member.clone(), tap.call(&command).await) });
        }
        for (member, answer) in join_all(calls).await {
            let Ok(skipped) = answer else {
                self.remove(&member);
                continue;
            };
            for message in &skipped {
                self.add_to_journal(&member, message);
            }
        }
    }

    fn add_to_journal(&mut self, member: &str, message: &Message) {
        if let Some(journal) = &mut self.journal
            && journal.len() < JOURNAL_LENGTH
        {
            journal.push((member.into(), message.clone()));
        }
    }

    /// The next report, with the member of its tap. It is safe to cancel, and the caller sets the deadline.
    pub async fn next_report(&mut self) -> (String, Report) {
        let polling = std::future::poll_fn(|context| {
            for (member, tap) in &mut self.open {
                if let Poll::Ready(line) = Pin::new(&mut tap.0).poll_next_line(context) {
                    return Poll::Ready((member.clone(), line.ok().flatten()));
                }
            }
            Poll::Pending
        });
        let (member, line) = polling.await;
        let report = match line.and_then(|line| wire::Report::parse(&line)) {
            Some(wire::Report::Message(message)) => {
                self.add_to_journal(&member, &message);
                Report::Message(message)
            }
            Some(wire::Report::Released {
                has_client_given_up,
            }) => Report::Released {
                has_client_given_up,
            },
            _ => {
                self.remove(&member);
                Report::Ended
            }
        };
        (member, report)
    }

    /// Returns false if the tap of `member` has ended.
    pub async fn decide(&mut self, member: &str, message: &Message, decision: Decision) -> bool {
        let Some(tap) = self.open.get_mut(member) else {
            return false;
        };
        let command = Command::Decide(message.connection, decision).encode();
        matches!(timeout(ANSWER_LIMIT, tap.send(&command)).await, Ok(Ok(())))
    }

    /// Runs `work`, and lets all further messages pass meanwhile.
    pub async fn pass_during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let mut work = std::pin::pin!(work);
        loop {
            tokio::select! {
                result = &mut work => return result,
                (member, report) = self.next_report() => {
                    if let Report::Message(message) = report {
                        self.decide(&member, &message, Decision::Pass).await;
                    }
                }
            }
        }
    }

    /// Returns when all taps have deleted their rules.
    pub async fn close(&mut self) {
        let mut calls = Vec::new();
        for tap in self.open.values_mut() {
            calls.push(tap.call("end"));
        }
        join_all(calls).await;
        self.open.clear();
    }
}
