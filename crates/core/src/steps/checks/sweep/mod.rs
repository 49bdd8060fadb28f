//! `sweep`: one fault at each message of a piece of work.
//!
//! The taps report the messages of all members. `naming` gives each one names that stay the same from one piece
//! of work to the next, the `recording` collects them from clean runs, and `points` keeps the stable ones. The `trials`
//! then `strike` each of these with each fault, and `hanging` leaves requests unanswered. After damage, the `story`
//! strikes once more, and records all messages.

mod hanging;
mod naming;
mod points;
mod recording;
mod story;
mod strike;
mod trials;

use std::time::Duration;

use indexmap::IndexSet;

use crate::config::file_keys::ANSWERS;
use crate::matrix::{Cluster, Replicas};
use crate::plan::and_more;
use crate::step::*;
use crate::steps::taps::http::read_answers;
use crate::steps::taps::network::{Network, require_members, require_taps};
use crate::steps::work::client::Client;
use crate::steps::work::contract::{
    AGREES, Contract, KEEPS, LIMIT, ONCE, READ, RECOVERS, Rules, WRITE,
};
use crate::steps::work::error::WorkError;
use crate::timeline::Observed;
use crate::timeline::work::{Answer, MessageFault, Sweep};
use recording::recall_or_record;
use trials::{Program, Trials};

#[derive(Serialize)]
pub(crate) struct SweepStep {
    contract: Contract,
    program: Program,
    /// Suites, patterns and roles. Empty for all.
    clients: Vec<String>,
    servers: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replicas: Option<Replicas>,
}

impl Declare for SweepStep {
    const FORM: Form = Form {
        meaning: "Learns the messages of one piece of work, and then sets each fault at each of them. It fails if \
                  work is lost, doubled or half done, and if it reaches no message.",
        example: "- sweep: {write: ./order, read: ./list-orders, clients: web1, servers: db, faults: [cut]}",
        plugins: &[Kind::Transport],
        block_keys: keys! {
            /// Sets a fault at each message of a piece of work.
            sweep: Named("Sweep", &Object(keys! {
                WRITE;
                READ;
                /// The suite that runs these commands. It is never killed.
                from: Text, default "the workstation";
                /// Some of `cut`, `hold`, `kill-client` and `kill-server`, and for plain HTTP `refuse`, `fail`, `hang` and
                /// `twice`.
                faults: NAMES, default "the first four";
                ANSWERS;
                /// Only the connections that these members open get faults.
                clients: NAMES, default "all, and the command `write`";
                /// Only the connections to these members get faults.
                servers: NAMES, default "all";
                /// The members that stand in for each other, by a name for each group.
                replicas: Map(&NAMES), default "that of `explore`, or else names such as `web1` and `web2`";
                /// The number of the message that gets the first fault. The earlier ones follow the last.
                first: Count, default "1";
                /// If the work does not use these connections, or these members are gone, all others get the faults. A
                /// test of a bug then outlives a fix that takes another way.
                or_all: Flag, default "false";
                /// The longest time for which `hold` and `hang` wait for the client to give up.
                hold: DURATION, default "10s";
                /// No fault begins after this time, or after three in a row that were not reached. The remaining ones are
                /// listed as not covered.
                budget: DURATION, default "no limit";
                LIMIT;
                KEEPS;
                ONCE;
                AGREES;
                RECOVERS;
            }));
        },
        group: "disruption",
        never_reused: Some("each run learns the messages anew"),
        sets_faults: true,
        outlasts_machines: true,
        ..Form::check("sweep: {…}")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        if draft.is_beside {
            return Err(incomplete(
                "`sweep` would be cut short in `during`",
                "write it below `steps`",
            ));
        }
        draft.from = fields.text("from");
        Ok(Self {
            contract: Contract::read(fields)?.ok_or_else(Contract::explain_absence)?,
            clients: fields.words("clients").unwrap_or_default(),
            servers: fields.words("servers").unwrap_or_default(),
            replicas: fields.take("replicas").and_then(|node| {
                Replicas::read(node).or_else(|| fields.wrong("replicas", node, Replicas::FORM))
            }),
            program: Program {
                first: fields.number("first"),
                faults: read_faults(fields)?,
                rules: Rules::read(fields),
                may_widen: fields.flag("or_all"),
                hold: fields.span("hold").unwrap_or(Duration::from_secs(10)),
                budget: fields.span("budget"),
            },
        })
    }
}

fn read_faults(fields: &mut Fields<'_, '_>) -> Result<Vec<MessageFault>, Incomplete> {
    use MessageFault::{Cut, Fail, Hang, Hold, KillClient, KillServer, Refuse, Twice};

    const HELP: &str =
        "choose from cut, hold, kill-client, kill-server, refuse, fail, hang and twice";
    let chosen = read_answers(fields);
    let errors = [429, 500, 503].map(Answer::Status);
    let usual = [Cut, Hold, KillClient, KillServer];
    let mut all = Vec::from(usual);
    // A short sweep should see both of them, so they take turns.
    for answer in chosen.as_deref().unwrap_or(&errors) {
        all.extend([Refuse(*answer), Fail(*answer)]);
    }
    // For many clients, status 200 is all the proof that the work is done. So by default these take no work's place.
    if chosen.is_none() {
        all.extend([Fail(Answer::Html), Fail(Answer::Partial)]);
    }
    all.extend([Hang, Twice]);
    let Some(words) = fields.words("faults") else {
        return Ok(usual.into());
    };
    let find = |fault: &MessageFault| words.iter().position(|word| word == fault.word());
    if let Some(word) = words
        .iter()
        .find(|word| all.iter().all(|fault| fault.word() != *word))
    {
        return Err(incomplete(
            format!("`{word}` is not a fault of `sweep`"),
            HELP,
        ));
    } else if words.is_empty() {
        return Err(incomplete("`faults` is empty", HELP));
    }
    all.retain(|fault| find(fault).is_some());
    let has_answer = |fault: &&MessageFault| matches!(fault, Refuse(_) | Fail(_));
    let first_answer = all.iter().filter(has_answer).filter_map(find).min();
    all.sort_by_key(|fault| {
        if has_answer(&fault) {
            first_answer
        } else {
            find(fault)
        }
    });
    Ok(all)
}

impl Describe for SweepStep {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(&self.contract.write)
    }

    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        let words: IndexSet<&str> = self
            .program
            .faults
            .iter()
            .map(|fault| fault.word())
            .collect();
        let faults: Vec<&str> = words.into_iter().collect();
        let side = |names: &[String]| {
            if names.is_empty() {
                "all".into()
            } else {
                names.join(" ")
            }
        };
        vec![
            self.contract.describe(planned.step),
            format!(
                "{} at each message of {} > {}",
                faults.join(", "),
                side(&self.clients),
                side(&self.servers)
            ),
        ]
    }

    fn command(&self) -> Option<UserCommand<'_>> {
        Some(self.contract.to_command())
    }

    fn deciding_command(&self) -> Option<&str> {
        None
    }

    fn question(&self, _: Option<&Instance>) -> String {
        String::new()
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        let replicas = self.choose_replicas(requirements.cluster());
        let sides = [&self.clients[..], &self.servers];
        if self.program.may_widen
            || require_members(requirements, Self::FORM.word, &sides.concat(), &replicas)
        {
            require_taps(requirements, Self::FORM.word, &self.servers, &replicas);
        }
    }
}

#[async_trait]
impl Execute for SweepStep {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let client = Client::open(cx, &self.contract).await?;
        let replicas = self.choose_replicas(cx.planned_cluster());
        let mut network = Network::new(cx, &self.clients, &self.servers, replicas);
        let mut report = Sweep::default();
        let result = self.sweep(cx, &client, &mut network, &mut report).await;
        network.taps.close().await;
        if result.is_ok() {
            report_pass(cx, &client, &report).await;
        }
        let result = client.conclude(result, Some(report));
        result.inspect_err(|failure| cx.scope.capture(None, &failure.message))
    }
}

impl SweepStep {
    fn choose_replicas(&self, cluster: Option<&Cluster>) -> Replicas {
        let usual = cluster.map(|cluster| &cluster.replicas);
        self.replicas
            .as_ref()
            .or(usual)
            .cloned()
            .unwrap_or_default()
    }

    async fn sweep<'a>(
        &self,
        cx: StepContext<'a>,
        client: &Client<'a>,
        network: &mut Network<'a>,
        report: &mut Sweep,
    ) -> Result<(), WorkError> {
        let cache = cx.evidence().search_cache();
        let recording = recall_or_record(cache, client, network, self.program.rules).await?;
        let trials = Trials {
            cx,
            client,
            network,
            report,
            recording: &recording,
            program: &self.program,
            slowest_repair: Duration::ZERO,
        };
        trials.run().await
    }
}

async fn report_pass(cx: StepContext<'_>, client: &Client<'_>, report: &Sweep) {
    cx.report().note(client.describe_pass()).await;
    for gap in &report.gaps {
        cx.report().note(format!("not covered: {gap}")).await;
    }
    if let Some(gap) = report.describe_outlasted() {
        let text = format!("not covered: {gap}. If it has a timeout, raise `hold` above that.");
        cx.report().note(text.clone()).await;
        cx.evidence().record(Observed::Caveat { text });
    }
    if let Some(first) = report.gaps.first() {
        cx.evidence().record(Observed::FaultDoubtful {
            message: format!("the sweep has not covered everything: {first}{}", and_more(report.gaps.len() - 1)),
            help: "Let each `write` take the same way through the cluster, or leave that link out with `clients` and `servers`.".into(),
        });
    }
}
