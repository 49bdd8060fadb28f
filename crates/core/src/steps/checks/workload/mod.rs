//! `workload`: a `client` prints its operations, the `reader` keeps them, and `check` judges them.
//! With the commands `write` and `read`, the `writers` are both the client and the check. They keep a `pace`, or write
//! in `rounds`, or `soak` the cluster.

mod check;
mod client;
mod durability;
mod pace;
mod reader;
mod recovery;
mod round_keys;
mod rounds;
mod soak;
mod writers;

use std::time::Duration;

use banquet_history::{Check, Isolation, Model};
use banquet_sdk::{Shell, wording};
use banquet_system::os;
use tokio::sync::mpsc;

use crate::step::*;
use crate::steps::steady::watch::Watch;
use crate::steps::steady::{STEADY, Steady};
use crate::steps::work::contract::{AGREES, KEEPS, LIMIT, ONCE, READ, RECOVERS, WRITE};
use crate::timeline::Observed;
use crate::verdict::rules::workload::Operations;
use reader::{Reader, WAITING};
use round_keys::Rounds;
use writers::Writers;

#[derive(Serialize)]
pub(crate) struct WorkloadStep {
    /// May hold expressions. With `writers`, it is their command `write`.
    command: String,
    /// The time from the end of its input to SIGTERM, and from there to SIGKILL.
    grace: Duration,
    judge: Judge,
    /// After this time, a history is undecided.
    check_timeout: Duration,
    max_outage: Option<Duration>,
    writers: Option<Writers>,
    #[serde(skip_serializing_if = "Option::is_none")]
    steady: Option<Steady>,
}

/// The check that is applied to the history.
#[derive(Serialize)]
enum Judge {
    #[serde(serialize_with = "serialize_model")]
    BuiltIn(Model),
    /// A command of the workstation that reads it from its standard input.
    Command(String),
}

fn name_model(model: Model) -> String {
    match model {
        Model::ListAppend(level) => format!("list-append: {}", level.name()),
        _ => model.name().into(),
    }
}

fn serialize_model<S: serde::Serializer>(model: &Model, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&name_model(*model))
}

const LIST_APPEND: Key = Key::new(
    "list-append",
    crate::config::key::Type::Text,
    "The isolation level that transactions must keep, such as `serializable` or `snapshot-isolation`.",
);

impl Declare for WorkloadStep {
    const FORM: Form = Form {
        meaning: "Runs a client that prints its operations, and checks this history with `set`, \
                  `counter`, `queue`, `register`, `{list-append: LEVEL}` or `{command: …}`. With `write` and \
                  `read` it needs no client, and finds work that is lost, doubled or half done. In `during`, it ends with the steps.",
        example: "- during:\n    workload: {command: ./writer, from: web1}\n    check: set\n  steps:\n  - reboot db",
        plugins: &[Kind::Transport],
        group: "heartbeat",
        block_keys: keys! {
            /// Runs a client that prints `invoke|ok|fail|info PROCESS OPERATION KEY VALUE…`.
            workload: Object(KEYS);
            /// Checks the history of `workload`: `set`, `counter`, `queue`, `register`, `list-append`, or a command.
            check: Either(&[Text, Object(keys! {
                /// A command of the workstation that reads the history, and exits with 1 if it is wrong.
                command: Text;
                LIST_APPEND;
            })]);
        },
        never_reused: Some("each run has its own history"),
        watches: true,
        signals_start: true,
        keeps_data: true,
        ..Form::check("workload: {…} beside check: NAME")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let steady = Steady::read(fields);
        let writers = Writers::read(fields, draft.is_beside, steady.is_some())?;
        let write = writers
            .as_ref()
            .map(|writers| writers.contract.write.clone());
        let command = write.or_else(|| fields.command("command")).ok_or_else(|| {
            incomplete(
                "a workload without a `command`",
                "write `workload: {command: COMMAND}`, or `workload: {write: COMMAND, read: COMMAND}`",
            )
        })?;
        let grace = fields.span("grace").unwrap_or(Duration::from_secs(10));
        let judge = match writers {
            Some(_) => Judge::BuiltIn(Model::Keys(Check::Set)),
            None => read_check(fields)?,
        };
        draft.from = fields.text("from");
        draft.remove_common_limit();
        Ok(Self {
            command,
            grace,
            judge,
            check_timeout: fields
                .span("check_timeout")
                .unwrap_or(Duration::from_secs(60)),
            max_outage: fields.duration("max_outage"),
            writers,
            steady,
        })
    }
}

impl Describe for WorkloadStep {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(&self.command)
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let rule = if self.steady.is_some() {
            ", no leak"
        } else {
            ""
        };
        if let Some(writers) = &self.writers {
            let rounds = writers.rounds.iter().map(Rounds::describe);
            return [writers.contract.describe(planned.step) + rule]
                .into_iter()
                .chain(rounds)
                .collect();
        }
        let check = match &self.judge {
            Judge::BuiltIn(model) => &name_model(*model),
            Judge::Command(command) => command,
        };
        let from = planned.step.suite.as_deref().unwrap_or("the workstation");
        let limit = self
            .max_outage
            .map(|it| format!(", no outage above {}", wording::time(it)));
        vec![format!(
            "`{}` from {from}, checked by `{check}`{}{rule}",
            self.command,
            limit.unwrap_or_default()
        )]
    }

    fn expression_texts(&self) -> Vec<&str> {
        match &self.judge {
            Judge::Command(check) => vec![&self.command, check],
            Judge::BuiltIn(_) => self.command().unwrap_or_default().texts(),
        }
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        if let Some(steady) = &self.steady {
            steady.require(requirements);
        }
        if let Some(rounds) = self
            .writers
            .as_ref()
            .and_then(|writers| writers.rounds.as_ref())
        {
            rounds.require(requirements);
        }
        if let Some(member) = requirements.member.filter(|it| it.shell() != Shell::Posix) {
            let message = format!(
                "a workload cannot run on {}, which has Windows",
                member.name
            );
            let hint = "Leave out `from`, or name a member with Linux.";
            requirements.refuse(Error::unsupported(message).hint(hint));
        }
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        Some(match &self.writers {
            Some(writers) => writers.contract.to_command(),
            None => UserCommand::new(&self.command),
        })
    }

    fn deciding_command(&self) -> Option<&str> {
        match &self.judge {
            Judge::Command(command) => Some(command),
            Judge::BuiltIn(_) => None,
        }
    }

    fn question(&self, _: Option<&Instance>) -> String {
        // Its result comes from the history, and not from its command.
        String::new()
    }
}

#[async_trait]
impl Execute for WorkloadStep {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let (scope, evidence) = (cx.scope, cx.evidence());
        let operations = Operations::new(
            self.max_outage.map(clock::micros),
            self.deciding_command().is_some(),
        );
        let mut reader = Reader::new(cx, operations)?;
        let mut was_terminated = false;
        let mut own_result = None;
        let answered = reader.record.answered.clone();
        let unit = if self.writers.is_some() {
            "write"
        } else {
            "operation"
        };
        let watch = self
            .steady
            .as_ref()
            .map(|steady| Watch::new(cx, steady, &answered, unit));
        let running = Box::pin(async {
            match &self.writers {
                Some(writers) => {
                    let result = writers
                        .run(cx, &mut reader, self.grace, watch.as_ref())
                        .await?;
                    own_result = Some(result.clone());
                    result
                }
                None => self
                    .record_history(cx, &mut reader)
                    .await
                    .map(|own| was_terminated = own),
            }
        });
        let result = match &watch {
            Some(watch) => watch.judge(running).await,
            None => running.await,
        };
        match &mut own_result {
            Some(own) => *own = result,
            None => result?,
        }
        // The steps still wait if the client has ended without an `ok`.
        scope.fault_is_set();
        let availability = check::availability(cx, &reader);
        if let Some(enough) = scope.enough.as_ref().filter(|it| !it.over.is_cancelled()) {
            evidence.add_fact(Fact::EndedEarly {
                observer: Self::FORM.word,
            });
            enough.over.cancelled().await;
        }
        let (began, timing) = (reader.began, Timing::Continuous(reader.met_faults()));
        let result = match own_result {
            Some(result) => result,
            None => self.check_history(cx, reader).await,
        };
        let result = result
            .and(availability)
            .map(|it| evidence.record(Observed::Availability(Box::new(it))));
        let result = cx.cluster().blame_infrastructure(result).await;
        if let Err(failure) = &result {
            scope.capture(None, &failure.message);
            // An expected failure is not reported, but the user wants to see what the check has found.
            if cx.step.options.expect_failure {
                let finding = failure.message.lines().next().unwrap_or_default();
                cx.report().note(finding.into()).await;
            }
        }
        evidence.observe((self.viewpoint(cx), timing), began, &result);
        if result.is_ok() {
            durability::note_kept_writes(cx, began).await;
        }
        match result {
            Err(failure) if was_terminated => Err(failure.hint(client::grace_hint(self.grace))),
            result => result,
        }
    }
}

impl WorkloadStep {
    /// Runs the client to its end. Returns whether it needed SIGTERM.
    async fn record_history(
        &self,
        cx: StepContext<'_>,
        reader: &mut Reader<'_>,
    ) -> Result<bool, Failure> {
        let (scope, clock) = (cx.scope, cx.evidence().clock());
        if cx.member().is_none() {
            os::needs_unix(
                "a workload on the workstation",
                "Run it on a member, with `from`.",
            )?;
        }
        if self.deciding_command().is_some() {
            os::needs_unix(
                "a command as the check of a workload",
                "Use a built-in check.",
            )?;
        }
        let command = cx.expand_command(&self.command)?;
        let runner = cx.dialer().open_runner(cx.member(), scope).await?;
        let command = runner.prepare(&command)?;
        let end = reader.recovery.end_of_input.clone();
        let (sender, lines) = mpsc::channel(WAITING);
        // The output of a client that has failed is still read to its end.
        let client =
            async { Ok(client::run(&runner, &command, self.grace, clock, sender, &end).await) };
        let ran = tokio::try_join!(client, reader.read(lines, scope)).and_then(|it| it.0);
        let finished = reader.finish().await;
        let was_terminated = ran?;
        finished.map(|()| was_terminated)
    }

    async fn check_history(&self, cx: StepContext<'_>, reader: Reader<'_>) -> Result<(), Failure> {
        let timeout = self.check_timeout;
        let command = match &self.judge {
            Judge::BuiltIn(check) => return check::built_in(cx, *check, reader, timeout).await,
            Judge::Command(command) => command,
        };
        let run = |scope: Scope| async move {
            let cx = cx.within(&scope);
            let command = cx.expand_command(command)?;
            scope
                .limit("the check", check::by_command(cx, &command, reader))
                .await
        };
        let scope = cx
            .scope
            .within(Some(&TimeLimit::new(timeout, "`check_timeout`")));
        cx.within(&scope)
            .workstation()
            .forward_ports(command, run)
            .await
    }
}

const KEYS: &[Key] = keys! {
    /// The command, for a shell. It should end when its standard input ends.
    command: Text;
    /// The suite that runs it.
    from: Text, default "the workstation";
    /// Time from the end of its input to SIGTERM, and from there to a failure.
    grace: DURATION, default "10s";
    /// Longest time for which one kind of operation may fail or hang, until it works steadily again.
    max_outage: DURATION, default "any";
    /// Time limit of the check.
    check_timeout: DURATION, default "60s";
    WRITE;
    READ;
    /// Time between two runs of `write`, of which up to eight run at once. With `together`, the pause between rounds.
    every: DURATION, default "twice the time of one piece of work, and more while nothing changes";
    /// The most runs of `write`.
    count: Count, default "10, or five rounds; any number in `during`, and with `for` or `steady`";
    /// No run of `write` begins after this time.
    for: DURATION, default "no limit";
    /// Writes in rounds, with so many at the same moment, to show races.
    together: Count;
    /// With `together`: the members whose requests wait for each other, so that all writes read before the first one
    /// stores.
    servers: NAMES, default "all whose driver can hold them";
    /// With `together`: whether each write comes twice at once with the same id, and then once more.
    repeat: Flag, default "false";
    STEADY;
    LIMIT;
    KEEPS;
    ONCE;
    AGREES;
    RECOVERS;
};

fn read_check(fields: &mut Fields<'_, '_>) -> Result<Judge, Incomplete> {
    let missing = || {
        incomplete(
            "a workload without a `check`",
            "write `check:` beside it: set, counter, queue, register, `{list-append: LEVEL}` or `{command: COMMAND}`",
        )
    };
    if fields.take("check").ok_or_else(missing)?.as_map().is_none() {
        let name = fields.one_of(
            "check",
            &["set", "counter", "queue", "register", LIST_APPEND.name],
        );
        if name == Some(LIST_APPEND.name) {
            return Err(incomplete(
                "`list-append` without an isolation level",
                "write `check: {list-append: serializable}`",
            ));
        }
        let check = name.and_then(Check::named).ok_or_else(missing)?;
        return Ok(Judge::BuiltIn(Model::Keys(check)));
    }
    let mut inner = fields.inner("check").ok_or_else(missing)?;
    let (command, mut levels) = (inner.command("command"), Isolation::ALL.iter().copied());
    let name = inner.one_of(
        LIST_APPEND.name,
        &Vec::from_iter(levels.clone().map(Isolation::name)),
    );
    inner.finish("`check`");
    match (command, levels.find(|it| Some(it.name()) == name)) {
        (Some(command), None) => Ok(Judge::Command(command)),
        (None, Some(level)) => Ok(Judge::BuiltIn(Model::ListAppend(level))),
        (Some(_), Some(_)) => Err(incomplete(
            "a `check` with both `command` and `list-append`",
            "keep one of them",
        )),
        (None, None) => Err(missing()),
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn check_stands_beside_it() {
        assert_planned(
            "{workload: {command: ./w, from: a}, check: set}",
            "`./w` from a, checked by `set`",
        );
    }

    #[test]
    fn list_append_needs_one_known_level() {
        let step = |check: &str| format!("{{workload: {{command: ./w}}, check: {check}}}");
        assert_planned(
            &step("{list-append: serializable}"),
            "checked by `list-append: serializable`",
        );
        assert_refused(&step("list-append"), "without an isolation level");
        assert_refused(&step("{list-append: serial}"), "one of read-uncommitted");
        assert_refused(&step("{list-append: serializable, command: x}"), "both");
    }

    #[test]
    fn needs_a_check() {
        assert_refused("{workload: {command: ./w}}", "without a `check`");
    }
}
