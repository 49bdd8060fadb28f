//! Expressions in the user's values, at a moment of the run: the facts of those who live then.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, OnceLock};

use banquet_sdk::wording::commands;
use banquet_sdk::{Origin, Peer, Peers, Section};
use banquet_system::outside::template::{self, Budget};
use handlebars::{Context, Handlebars, RenderErrorReason};
use indexmap::IndexMap;
use serde_json::{Map, Value, json};

use super::outputs::{Outputs, show_output};
use super::scope::Scope;
use crate::config::for_each_text;
use crate::event::{Cause, Failure};
use crate::expression::{
    Endpoint, Names, OUTPUTS, SHOW_OUTPUT, Template, Wrong, exact, host_and_port, read_setting,
    read_step,
};
use crate::matrix::{Cluster, Instance};
use crate::run::members::ports::table::{Forwarded, placeholder};

/// What expressions may name at a moment of the run. Facts of all members are gathered when a text asks
/// for any.
pub(crate) struct Expressions {
    names: Names,
    cluster: Option<Arc<Cluster>>,
    peers: Arc<Peers>,
    own: Option<Own>,
    ports: PortValues,
    outputs: Outputs,
    made: OnceLock<Made>,
}

/// The value of `ports.N`.
enum PortValues {
    /// The member's address and port.
    Direct,
    /// The same, unless the port is forwarded.
    Forwarded(Arc<Forwarded>),
    Placeholders,
}

impl PortValues {
    fn get(&self, peer: &Peer, port: u16) -> Option<String> {
        let direct = peer.address.as_ref().map(|it| host_and_port(it, port));
        match self {
            Self::Direct => direct,
            Self::Forwarded(forwarded) => {
                let local = forwarded.addresses.get(&(peer.suite.clone(), port));
                local.map(ToString::to_string).or(direct)
            }
            Self::Placeholders => direct.map(|it| placeholder(&peer.suite, &it)),
        }
    }
}

/// The member that the value belongs to.
pub(crate) struct Own {
    suite: String,
    platform: String,
    peer: Peer,
}

/// What texts are rendered with.
struct Made {
    engine: Handlebars<'static>,
    facts: Context,
    living: Vec<String>,
}

impl Own {
    pub fn of(instance: &Instance, peer: Peer) -> Self {
        Self {
            suite: instance.suite.clone(),
            platform: instance.platform.clone(),
            peer,
        }
    }
}

impl Expressions {
    /// With the living members, and what is known of the member that the value belongs to.
    pub fn new(
        names: Names,
        cluster: Option<Arc<Cluster>>,
        peers: Arc<Peers>,
        own: Option<Own>,
    ) -> Self {
        Self {
            names,
            cluster,
            peers,
            own,
            ports: PortValues::Direct,
            outputs: Outputs::default(),
            made: OnceLock::new(),
        }
    }

    /// With the forwarded ports of `scope`, if its command runs on the workstation.
    pub fn with_ports(mut self, scope: &Scope) -> Self {
        let forwarded = scope.forwarded.clone();
        if let Some(forwarded) = forwarded.filter(|it| !it.is_for_variables_only) {
            self.ports = PortValues::Forwarded(forwarded);
        }
        self
    }

    /// For a command of the workstation that is stored and may run in a later process.
    pub fn with_port_placeholders(mut self) -> Self {
        self.ports = PortValues::Placeholders;
        self
    }

    pub fn with_outputs(mut self, outputs: Outputs) -> Self {
        self.outputs = outputs;
        self
    }

    /// With other members than the known ones.
    pub fn with_peers(mut self, peers: Peers) -> Self {
        self.peers = Arc::new(peers);
        self.made = OnceLock::new();
        self
    }

    fn made(&self) -> &Made {
        self.made.get_or_init(|| self.make(&[]))
    }

    /// The facts, with these ports of each member.
    fn make(&self, ports: &[u16]) -> Made {
        let with_ports = |peer: &Peer| {
            let mut facts = facts_of(peer);
            if !ports.is_empty() {
                let value =
                    |port: &u16| Some((port.to_string(), self.ports.get(peer, *port)?.into()));
                facts["ports"] = Value::Object(ports.iter().filter_map(value).collect());
            }
            if let Some(outputs) = self.outputs.of_member(&peer.suite) {
                facts[OUTPUTS] = outputs;
            }
            facts
        };
        let mut engine = Handlebars::new();
        engine.set_strict_mode(true);
        engine.register_escape_fn(handlebars::no_escape);
        engine.register_helper(SHOW_OUTPUT, Box::new(show_output));
        let mut facts = Map::new();
        let own_suite = self.own.as_ref().map(|own| own.suite.as_str());
        let shared = self.outputs.shared(own_suite);
        facts.insert(OUTPUTS.into(), Value::Object(shared));
        if let Some(cluster) = &self.cluster {
            facts.insert(
                "peers".into(),
                members(&self.names, &self.peers, &with_ports),
            );
            let all = json!({
                "name": cluster.name, "platform": cluster.platform, "multisuite": cluster.multisuite
            });
            facts.insert("cluster".into(), all);
            facts.insert("platform".into(), json!({"name": cluster.platform}));
        }
        if let Some(own) = &self.own {
            facts.insert("instance".into(), with_ports(&own.peer));
            facts.insert("member".into(), with_ports(&own.peer));
            facts.insert("suite".into(), json!({"name": own.suite}));
            facts.insert("platform".into(), json!({"name": own.platform}));
        }
        Made {
            engine,
            facts: Context::from(Value::Object(facts)),
            living: self.peers.0.iter().map(|peer| peer.suite.clone()).collect(),
        }
    }

    /// The text of a step with its expressions replaced. `at` is where it is written.
    pub fn text(&self, text: &str, at: Option<&Origin>) -> Result<String, Failure> {
        let template = read_step(text, &self.names);
        self.render(text, template, at, &mut Budget::default())
    }

    /// As [`Self::text`], outside of steps. There, `{{platform}}` belongs to other tools.
    pub fn setting(&self, text: &str, at: Option<&Origin>) -> Result<String, Failure> {
        let template = read_setting(text, &self.names);
        self.render(text, template, at, &mut Budget::default())
    }

    fn render(
        &self,
        text: &str,
        template: Result<Option<Template>, Wrong>,
        at: Option<&Origin>,
        budget: &mut Budget,
    ) -> Result<String, Failure> {
        let Some(template) = template.map_err(|wrong| failure(wrong, at))? else {
            return Ok(text.into());
        };
        let ports = template
            .endpoints()
            .iter()
            .filter_map(|it| match it.endpoint {
                Endpoint::Port(port) => Some(port),
                Endpoint::Address => None,
            });
        let ports: Vec<u16> = ports.collect();
        let with_ports = (!ports.is_empty()).then(|| self.make(&ports));
        let made = with_ports.as_ref().unwrap_or_else(|| self.made());
        match template::render(&made.engine, template.source(), &made.facts, budget) {
            Ok(rendered) => Ok(template.finished(&rendered)),
            Err(template::Error::Engine(error)) => {
                Err(failure(self.missing(&template, text, error.reason()), at))
            }
            Err(limit) => {
                let place = at.map(|at| format!("{at}: ")).unwrap_or_default();
                let message = format!("{place}replace the expressions: {limit}");
                Err(Failure::new(Cause::Config, message).hint(
                    "Nest fewer loops, or let the command read the members from the file `$KITCHEN_PEERS_FILE`.",
                ))
            }
        }
    }

    /// A command with its expressions replaced. Fails where nothing is left of it, as of a loop over
    /// members that are gone: it would pass and have done nothing.
    pub fn command(&self, text: &str, at: Option<&Origin>) -> Result<String, Failure> {
        let command = self.text(text, at)?;
        if commands(&command).next().is_none() {
            let message = "the command is empty without the members that it names";
            let living = living(&self.made().living);
            return Err(Failure::new(Cause::Config, message).hint(living));
        }
        Ok(command)
    }

    /// `section` with the expressions of all its strings replaced. `of_step` has the settings that
    /// a step has put over the suite's.
    pub fn section(
        &self,
        section: &Arc<Section>,
        of_step: &Section,
    ) -> Result<Arc<Section>, Failure> {
        let mut rendered = Section::clone(section);
        let mut texts = Vec::new();
        for_each_text(section, &mut |text, pointer| {
            texts.extend(text.contains("{{").then(|| (text, pointer.to_owned())));
        });
        let mut values = Value::Object(rendered.values);
        let mut budget = Budget::default();
        for (text, pointer) in texts {
            let at = section.origin(&pointer);
            let template = if of_step.origins.values().any(|it| Some(it) == at) {
                read_step(text, &self.names)
            } else {
                read_setting(text, &self.names)
            };
            let text = self.render(text, template, at, &mut budget)?;
            if let Some(value) = values.pointer_mut(&pointer) {
                *value = text.into();
            }
        }
        rendered.values = values
            .as_object_mut()
            .map(std::mem::take)
            .unwrap_or_default();
        Ok(Arc::new(rendered))
    }

    /// Why a fact that can be named has no value now.
    fn missing(&self, template: &Template, text: &str, reason: &RenderErrorReason) -> Wrong {
        let path = match reason {
            RenderErrorReason::MissingVariable(Some(path)) => path.as_str(),
            _ => "",
        };
        let expression = template.expression(path).unwrap_or(text).to_owned();
        let words: Vec<&str> = path
            .trim_start_matches("@root.")
            .split(['.', '/'])
            // A port has no value if the address has none.
            .map(|word| if word == "ports" { "address" } else { word })
            .collect();
        let living = living(&self.made().living);
        let (reason, help) = match words.as_slice() {
            [OUTPUTS, path @ ..] | ["instance" | "member", OUTPUTS, path @ ..] => {
                self.outputs.explain_missing(path)
            }
            ["peers", suite, OUTPUTS, path @ ..] if self.outputs.0.contains_key(*suite) => {
                self.outputs.explain_missing(path)
            }
            ["peers", suite, fact, ..] if *suite != "role" => {
                let suite = suite.trim_matches(['[', ']']);
                if self.made().living.iter().any(|living| living == suite) {
                    (format!("`{suite}` has no {fact}"), not_reported(fact))
                } else {
                    (format!("`{suite}` is not alive"), living)
                }
            }
            ["instance" | "member", fact, ..] => {
                (format!("the instance has no {fact}"), not_reported(fact))
            }
            _ => ("it has no value now".into(), living),
        };
        Wrong {
            expression,
            reason,
            help,
            outside: false,
        }
    }
}

/// Which members can be named, for who names another.
pub(crate) fn living(names: &[impl AsRef<str>]) -> String {
    let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
    if names.is_empty() {
        "No member is alive.".into()
    } else {
        format!("The living members are {}.", names.join(", "))
    }
}

fn not_reported(fact: &str) -> String {
    format!("The machine's driver does not report its {fact}, or the machine is not made yet.")
}

fn failure(wrong: Wrong, at: Option<&Origin>) -> Failure {
    let place = at.map(|at| exact(at, &wrong.expression));
    let place = place.map(|at| format!("{at}: ")).unwrap_or_default();
    Failure::new(Cause::Config, format!("{place}{wrong}")).hint(wrong.help)
}

/// The facts of a member that have a value.
fn facts_of(peer: &Peer) -> Value {
    let mut facts = json!(peer);
    if let Value::Object(facts) = &mut facts {
        facts.retain(|_, fact| !fact.is_null());
    }
    facts
}

/// The living members by suite, null for those that do not live, and those of each role, in order:
/// `{{#each peers.role.web}}{{this.address}} {{/each}}`.
fn members(names: &Names, peers: &Peers, facts_of: &dyn Fn(&Peer) -> Value) -> Value {
    let living = peers.0.iter().map(|peer| (peer.suite.as_str(), peer));
    let living: HashMap<&str, &Peer> = living.collect();
    let of = |suite: &String| {
        living
            .get(suite.as_str())
            .map_or(Value::Null, |it| facts_of(it))
    };
    let all = names.members.iter();
    let mut members: Map<String, Value> = all.map(|suite| (suite.clone(), of(suite))).collect();
    let roles = names.roles.iter().map(|role| (role.clone(), Vec::new()));
    let mut roles: IndexMap<String, Vec<Value>> = roles.collect();
    for peer in &peers.0 {
        let own: HashSet<&String> = peer.roles.iter().collect();
        for role in own {
            if let Some(having) = roles.get_mut(role) {
                having.push(facts_of(peer));
            }
        }
    }
    let roles = roles.into_iter();
    let roles = roles.map(|(role, having)| (role, Value::Array(having)));
    // A suite that is called `role` is meant by that name, as before there were roles.
    members
        .entry("role")
        .or_insert_with(|| Value::Object(roles.collect()));
    Value::Object(members)
}

/// Whether any value of `section` may hold one.
pub(crate) fn has_expressions(section: &Section) -> bool {
    section.values.values().any(has_expression)
}

fn has_expression(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains("{{"),
        Value::Array(list) => list.iter().any(has_expression),
        Value::Object(map) => map.values().any(has_expression),
        _ => false,
    }
}

#[cfg(test)]
mod tests;
