//! `answer`: wrong answers to HTTP requests, while the steps beside it run. Its taps end with it, so no ledger has it.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use banquet_network::links::tap::Decision;
use regex::Regex;
use tokio::time::{MissedTickBehavior, interval};

use crate::matrix::{Cluster, Replicas};
use crate::step::*;
use crate::steps::taps::http::{is_final_reply, read_request, write_answer};
use crate::steps::taps::network::{Network, Sighting, require_members, require_taps};
use crate::timeline::Observed;
use crate::timeline::work::{Answer, MessageFault, OPAQUE_PROTOCOLS};
use crate::verdict::text::count_of;

/// A server that has restarted gets a new tap within this time.
const RENEWAL: Duration = Duration::from_millis(500);
/// The client takes so much without an acknowledgement.
const MAX_BODY: usize = 16 << 10;
const WITH_HELP: &str =
    "write a status such as `with: 429`, or `html`, `partial`, `hang` or `twice`";

#[derive(Serialize)]
pub(crate) struct AnswerStep {
    servers: Vec<String>,
    /// Empty for all.
    clients: Vec<String>,
    method: Option<String>,
    path: Option<String>,
    fault: MessageFault,
    body: Option<String>,
    count: Option<usize>,
}

impl Declare for AnswerStep {
    const FORM: Form = Form {
        meaning: "Gives wrong answers to requests in plain HTTP/1, also on connections that are already open. It stands \
                  in `during`, and ends with the steps.",
        example: "- during:\n    answer: {servers: web1, method: GET, path: /*, with: 503}\n  steps:\n  - {step: run, command: ./smoke, expect_failure: true}",
        block_keys: keys! {
            /// Gives wrong answers to HTTP requests.
            answer: Named("Answer", &Object(keys! {
                /// The members that seem to give the answers.
                servers: NAMES, required;
                /// Only the requests of these members get them.
                clients: NAMES, default "all, and the workstation";
                /// The method of these requests.
                method: Text, default "any";
                /// Their path, without the query. `*` stands for any text.
                path: Text, default "any";
                /// A status, `html` for a page with status 200, `partial` for a body that breaks off, `hang` for no
                /// answer ever, or `twice` to deliver the request a second time.
                with: TEXT_OR_NUMBER, required;
                /// The body of the answer, of at most 16 KiB.
                body: Text, default "an error in JSON, or a page for 502 to 504";
                /// Whether the server does the work before the client gets this answer.
                after_work: Flag, default "false";
                /// Only so many requests get it.
                count: Count, default "all";
            }));
        },
        effect: Effect::Breaks,
        group: "disruption",
        sets_faults: true,
        signals_start: true,
        keeps_data: true,
        outlasts_machines: true,
        ..Form::new("answer: {…}")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let step = Self {
            servers: fields.words("servers").unwrap_or_default(),
            clients: fields.words("clients").unwrap_or_default(),
            method: fields.text("method"),
            path: fields.text("path"),
            body: fields.text("body"),
            count: fields.number("count"),
            fault: read_fault(fields)?,
        };
        let has_answer = matches!(step.fault, MessageFault::Refuse(_) | MessageFault::Fail(_));
        let (message, help) = match (&step.path, &step.body) {
            _ if !draft.is_beside => (
                "`answer` by itself would never end",
                "put it into `during:` of a block with `steps:`",
            ),
            _ if step.servers.is_empty() => (
                "`answer` without `servers`",
                "name the member that gets the requests",
            ),
            _ if step.count == Some(0) => (
                "`count` must be 1 or more, and is 0",
                "leave it out to answer all requests",
            ),
            (Some(path), _) if !path.starts_with(['/', '*']) || path.contains('?') => (
                "`path` must begin with `/`, and have no query",
                "write it like `/charges/*`",
            ),
            (_, Some(_)) if !has_answer => ("`hang` and `twice` have no `body`", "leave it out"),
            (_, Some(body)) if body.len() > MAX_BODY => {
                ("`body` is longer than 16 KiB", "shorten it")
            }
            _ => {
                draft.remove_common_limit();
                return Ok(step);
            }
        };
        Err(incomplete(message, help))
    }
}

fn read_fault(fields: &mut Fields<'_, '_>) -> Result<MessageFault, Incomplete> {
    let is_after_work = fields.flag("after_work");
    let value = fields
        .take("with")
        .ok_or_else(|| incomplete("`answer` without `with`", WITH_HELP))?;
    let text = value.to_json().to_string();
    let word = text.trim_matches('"');
    match (word, Answer::parse(word)) {
        (_, Some(answer)) if is_after_work => Ok(MessageFault::Fail(answer)),
        (_, Some(answer)) => Ok(MessageFault::Refuse(answer)),
        ("hang" | "twice", _) if is_after_work => Err(incomplete(
            format!("`{word}` has no `after_work`"),
            "leave it out",
        )),
        ("hang", _) => Ok(MessageFault::Hang),
        ("twice", _) => Ok(MessageFault::Twice),
        _ => Err(incomplete(format!("`{word}` is not an answer"), WITH_HELP)),
    }
}

impl Describe for AnswerStep {
    fn title_detail(&self, _: &Step, _: TitleUse) -> String {
        format!(
            "{} from {}",
            self.fault.describe("", ""),
            self.servers.join(" ")
        )
    }

    fn plan_lines(&self, _: &PlannedStep<'_>) -> Vec<String> {
        let count = self
            .count
            .map(|count| format!(", for the first {}", count_of(count, "request")));
        let event = self.fault.describe("", "");
        vec![format!(
            "{}: {event}{}",
            self.describe_requests(),
            count.unwrap_or_default()
        )]
    }

    fn lasts_throughout(&self) -> bool {
        true
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        let replicas = find_replicas(requirements.cluster());
        let names = [&self.clients[..], &self.servers].concat();
        if require_members(requirements, Self::FORM.word, &names, &replicas) {
            require_taps(requirements, Self::FORM.word, &self.servers, &replicas);
        }
    }
}

fn find_replicas(cluster: Option<&Cluster>) -> Replicas {
    cluster
        .map(|cluster| cluster.replicas.clone())
        .unwrap_or_default()
}

#[async_trait]
impl Execute for AnswerStep {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let pattern = regex::escape(self.path.as_deref().unwrap_or("*")).replace(r"\*", ".*");
        let path = Regex::new(&format!("^{pattern}$"));
        let mut answering = Answering {
            step: self,
            path: path.map_err(|error| Failure::new(Cause::Config, error.to_string()))?,
            network: Network::new(
                cx,
                &self.clients,
                &self.servers,
                find_replicas(cx.planned_cluster()),
            ),
            awaited: HashSet::new(),
            answered: 0,
            opaque: BTreeSet::new(),
        };
        let result = answering.run(cx).await;
        answering.network.taps.close().await;
        result?;
        // The verdict has no warnings if a later step fails, and this may be why it does.
        let text = format!("has met {}", count_of(answering.answered, "request"));
        cx.report().note(text).await;
        if answering.answered == 0 {
            cx.evidence().record(answering.explain_miss());
        }
        Ok(())
    }
}

impl AnswerStep {
    /// Such as "POST /charges/* from worker to provider".
    fn describe_requests(&self) -> String {
        let method = self.method.as_deref().unwrap_or("requests");
        let path = self
            .path
            .as_ref()
            .map(|path| format!(" {path}"))
            .unwrap_or_default();
        let clients =
            (!self.clients.is_empty()).then(|| format!(" from {}", self.clients.join(" ")));
        format!(
            "{method}{path}{} to {}",
            clients.unwrap_or_default(),
            self.servers.join(" ")
        )
    }
}

struct Answering<'a> {
    step: &'a AnswerStep,
    path: Regex,
    network: Network<'a>,
    /// The connections whose next reply gets the fault, each with its server.
    awaited: HashSet<(String, u64)>,
    answered: usize,
    /// The protocols of the requests that could not be read.
    opaque: BTreeSet<String>,
}

impl Answering<'_> {
    async fn run(&mut self, cx: StepContext<'_>) -> Result<(), Failure> {
        self.network.ask_servers().await?;
        cx.faults().announce();
        let end = cx.scope.enough.clone().unwrap_or_default().over;
        let mut renewals = interval(RENEWAL);
        renewals.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = end.cancelled() => return Ok(()),
                sighting = self.network.next_message() => {
                    let decision = self.decide(&sighting);
                    self.network.decide(&sighting, decision).await;
                }
                _ = renewals.tick() => if !self.network.has_all_taps() {
                    // A server that is down gets its tap later.
                    let _ = self.network.ask_servers().await;
                } else if !self.step.clients.is_empty() {
                    // A client may have restarted at another address.
                    self.network.refresh_addresses().await;
                },
            }
        }
    }

    fn decide(&mut self, sighting: &Sighting) -> Decision {
        let AnswerStep {
            fault, body, count, ..
        } = self.step;
        let message = &sighting.message;
        let connection = (sighting.server.clone(), message.connection);
        let is_struck = if count.is_some_and(|count| self.answered >= count) {
            false
        } else if is_final_reply(message) {
            self.awaited.remove(&connection)
                && (message.is_repeatable || *fault != MessageFault::Twice)
        } else if !self.matches(sighting) {
            false
        } else if matches!(fault, MessageFault::Fail(_) | MessageFault::Twice) {
            self.awaited.insert(connection);
            false
        } else {
            true
        };
        self.answered += usize::from(is_struck);
        match fault {
            _ if !is_struck => Decision::Pass,
            MessageFault::Refuse(answer) | MessageFault::Fail(answer) => {
                Decision::Answer(write_answer(*answer, body.as_deref()))
            }
            MessageFault::Hang => Decision::Swallow,
            _ => Decision::Repeat,
        }
    }

    fn matches(
        &mut self,
        Sighting {
            client,
            server,
            message,
            ..
        }: &Sighting,
    ) -> bool {
        if !self.network.allows(self.step.fault, client, server) {
            return false;
        }
        if OPAQUE_PROTOCOLS.contains(&&*message.verb) {
            self.opaque.insert(message.verb.clone());
        }
        read_request(message).is_some_and(|(method, path)| {
            let mut wanted = self.step.method.iter();
            wanted.all(|wanted| wanted.eq_ignore_ascii_case(method)) && self.path.is_match(path)
        })
    }

    fn explain_miss(&self) -> Observed {
        let help = match self.opaque.first() {
            Some(protocol) => format!("The link uses {protocol}, and only plain HTTP/1 can get wrong answers. Switch it off for this test."),
            None => "Compare `method`, `path` and `clients` with the requests, and let the steps wait until one has been sent.".into(),
        };
        let message = format!(
            "`answer` has met no request: it has waited for {}",
            self.step.describe_requests()
        );
        Observed::FaultIneffective { message, help }
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn wrong_keys_are_refused() {
        for (keys, message) in [
            ("with: 429", "without `servers`"),
            ("servers: a", "without `with`"),
            ("servers: a, with: 99", "`99` is not an answer"),
            (
                "servers: a, with: hang, after_work: true",
                "has no `after_work`",
            ),
            ("servers: a, with: twice, body: x", "have no `body`"),
            (
                "servers: a, with: 500, path: 'http://a/b'",
                "must begin with `/`",
            ),
        ] {
            assert_refused(
                &format!("{{during: {{answer: {{{keys}}}}}, steps: [sleep 1s]}}"),
                message,
            );
        }
        assert_refused("{answer: {servers: a, with: 429}}", "would never end");
    }
}
