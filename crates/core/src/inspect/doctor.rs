//! Checks that the plugins have what they need, and finds faults that a run left in force.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Finding, Output, Result};
use banquet_sdk_tools::settings::weaker;
use serde::Serialize;

use super::machine::Machine;
use super::settings::KINDS_BY_NAME;
use crate::Session;
use crate::matrix::{Instance, Kind, Selection};
use crate::registry::Unknown;
use crate::state::{Broken, ClusterRecord};

/// One problem.
#[derive(Clone, Debug, Serialize)]
pub struct Diagnosis {
    /// The name of a cluster, or a phrase such as `driver docker of web-debian`.
    pub subject: String,
    pub message: String,
    pub advice: String,
}

/// Examines instances one after the other. It asks a plugin only once for the same settings.
pub struct Doctor<'a> {
    session: &'a Session,
    limit: Duration,
    driver_output: Arc<dyn Output>,
    asked: HashSet<String>,
}

impl Session {
    /// Each call of a plugin may take `limit`. Drivers write their notes to `driver_output`.
    pub fn doctor(&self, limit: Duration, driver_output: Arc<dyn Output>) -> Doctor<'_> {
        Doctor {
            session: self,
            limit,
            driver_output,
            asked: HashSet::new(),
        }
    }

    /// One diagnosis for each cluster that has faults in force, if it or a member is selected.
    pub fn faults_in_force(&self, selection: &Selection) -> Vec<Diagnosis> {
        let clusters = selection.clusters.iter().map(|it| &it.name);
        let of_members = selection.instances.iter().flat_map(|it| &it.cluster);
        let selected: HashSet<&String> = clusters.chain(of_members).collect();
        let describe =
            |it: &Broken| format!("`{}` on {} since {}", it.step, it.members(), it.when());
        let diagnose = |name: &String| {
            let faults = Vec::from_iter(self.recorded_faults(name).iter().map(describe));
            (!faults.is_empty()).then(|| Diagnosis {
                subject: name.clone(),
                message: format!("in force: {}", faults.join("; ")),
                advice: if self.has_leftover_faults(name) {
format!(
                        "The end of its run undoes it, else the next command on it or `kitchen heal {name}`."
                    )} else { format!("`kitchen step` has set it; `kitchen heal {name}` undoes it.")
                },
            })
        };
        let names = self.matrix().clusters.iter().map(|it| &it.name);
        let names = names.filter(|it| selected.contains(it));
        names.filter_map(diagnose).collect()
    }

    /// Empty if the record cannot be read, which other checks report.
    fn recorded_faults(&self, cluster: &str) -> Vec<Broken> {
        let record = ClusterRecord::read(&self.project().kitchen(), cluster);
        record.map(|record| record.broken).unwrap_or_default()
    }
}

impl Doctor<'_> {
    /// The problems of one instance. It fails if a plugin fails or does not answer in time.
    pub async fn examine(&mut self, instance: &Arc<Instance>) -> Result<Vec<Diagnosis>> {
        let mut found = Vec::new();
        let mut add = |part: &str, findings: Vec<Finding>| {
            found.extend(findings.into_iter().map(|it| Diagnosis {
                subject: format!("{part} of {}", instance.name),
                message: it.message,
                advice: it.advice,
            }));
        };
        let mut machine = match self.session.machine(instance) {
            Ok(machine) => machine,
            Err(error) => {
                let (message, advice) = (error.to_string(), error.hints().join("\n"));
                add("state", vec![Finding { message, advice }]);
                return Ok(found);
            }
        };
        machine.limit = Some(self.limit);
        if machine.exists() && !self.is_off_or_frozen(instance) {
            let part = format!("verifier {}", instance.verifier.name);
            add(&part, self.examine_machine(&machine).await?);
        }
        for kind in KINDS_BY_NAME {
            let plugin = instance.plugin(kind);
            let part = format!("{} {}", kind.key(), plugin.name);
            let settings = serde_json::to_string(&plugin.section.values).unwrap_or_default();
            if self.asked.insert(format!("{part} {settings}")) {
                add(&part, self.weak_settings(instance, kind));
                add(&part, self.ask_plugin(&machine, kind).await?);
            }
        }
        Ok(found)
    }

    fn is_off_or_frozen(&self, instance: &Instance) -> bool {
        let mut faults = instance
            .cluster
            .iter()
            .flat_map(|it| self.session.recorded_faults(it));
        faults.any(|it| it.fault.impact.is_power() && it.concerns(&instance.name))
    }

    /// Settings that are less secure than the defaults, and private keys that others can read.
    fn weak_settings(&self, instance: &Instance, kind: Kind) -> Vec<Finding> {
        let plugin = instance.plugin(kind);
        let Some(info) = self.session.registry().info(kind, &plugin.name) else {
            return Vec::new();
        };
        let (section, root) = (&plugin.section, &self.session.project().root);
        let mut found = weaker::findings(section, info.weaker);
        found.extend(weaker::open_keys(section, root, info.private_keys));
        found
    }

    /// Asks the verifier whether an existing machine has the tools that it needs.
    async fn examine_machine(&self, machine: &Machine<'_>) -> Result<Vec<Finding>> {
        let name = &machine.instance.verifier.name;
        let Ok(verifier) = self.session.registry().verifier(name) else {
            return Ok(Vec::new());
        };
        let connection = machine.connect().await?;
        let context = machine.context(Kind::Verifier);
        let call = verifier.examine(&context, &*connection);
        let findings = machine.within_limit(Kind::Verifier, call).await;
        findings.map_err(|error| machine.name_in(error))
    }

    async fn ask_plugin(&self, machine: &Machine<'_>, kind: Kind) -> Result<Vec<Finding>> {
        let mut context = machine.context(kind);
        if kind == Kind::Driver {
            context.output = self.driver_output.clone();
        }
        let (registry, name) = (self.session.registry(), &machine.instance.plugin(kind).name);
        let ask = async {
            Ok::<_, Unknown>(match kind {
                Kind::Driver => registry.driver(name)?.doctor(&context).await,
                Kind::Transport => registry.transport(name)?.doctor(&context).await,
                Kind::Provisioner => registry.provisioner(name)?.doctor(&context).await,
                Kind::Verifier => registry.verifier(name)?.doctor(&context).await,
            })
        };
        let call = async {
            ask.await.unwrap_or_else(|unknown| {
                let (message, advice) = (unknown.to_string(), unknown.hint());
                Ok(vec![Finding { message, advice }])
            })
        };
        let findings = machine.within_limit(kind, call).await;
        findings.map_err(|error| machine.name_in(error))
    }
}
