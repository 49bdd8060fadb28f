//! Types of the contract as messages, and back.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::names::{Claim, NotAName};
use banquet_sdk::{
    CaseStatus, Changes, Context, Converged, Delay, Error, Finding, Identity, Links, Orphan,
    Output, Peers, Plugins, Section, SkipReason, TestCase, Transport,
};
use banquet_system::{Gather, Secrets};
use serde_json::{Map, Value};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::message as wire;

/// Builds a struct from the fields of the same names in another one.
macro_rules! copy_fields {
    ($from:expr => $($type:ident)::+ { $($field:ident),+ }) => {
        $($type)::+ { $($field: $from.$field.clone()),+ }
    };
}

impl From<&Context> for wire::Context {
    fn from(cx: &Context) -> Self {
        let plugins = [
            ("driver", &cx.plugins.driver),
            ("transport", &cx.plugins.transport),
            ("provisioner", &cx.plugins.provisioner),
            ("verifier", &cx.plugins.verifier),
        ];
        Self {
            identity: (&cx.identity).into(),
            settings: cx.section.values.clone(),
            plugins: plugins
                .map(|(kind, name)| (kind.to_owned(), name.clone()))
                .into(),
            platform: cx.platform.clone(),
            peers: cx.peers.0.clone(),
            environment: banquet_system::no_proxy::for_workstation(&cx.environment),
            local_prefix: cx.local_prefix.clone(),
            targets: (*cx.targets).clone(),
            root: cx.root.clone(),
            kitchen_dir: cx.kitchen_dir.clone(),
            work_dir: cx.work_dir(),
            cluster_dir: cx.cluster_dir(),
            test_dir: cx.test_dir.clone(),
            tests_name: cx.tests_name.clone(),
            tests_names: cx.tests_names.clone(),
            provisioner_settings: cx.provisioner.values.clone(),
            transport_settings: match &cx.transport {
                Some((_, section)) => section.values.clone(),
                None => Map::new(),
            },
            after_crash: cx.after_crash,
            debug: cx.debug,
            deadline_ms: cx.deadline.map(|deadline| {
                let left = deadline.saturating_duration_since(Instant::now());
                left.as_millis().try_into().unwrap_or(u64::MAX)
            }),
        }
    }
}

impl wire::Context {
    /// As the plugin gets it; `output` and `transport` lead back to the kitchen.
    pub(crate) fn into_context(
        self,
        output: Arc<dyn Output>,
        transport: Option<Arc<dyn Transport>>,
        cancel: CancellationToken,
    ) -> Context {
        let mut secrets = Gather::default();
        for settings in [
            &self.settings,
            &self.provisioner_settings,
            &self.transport_settings,
        ] {
            secrets.tree(&Value::Object(settings.clone()));
        }
        let section = |values| {
            Arc::new(Section {
                values,
                ..Section::default()
            })
        };
        let mut plugins = self.plugins;
        let mut plugin = |kind: &str| plugins.remove(kind).unwrap_or_default();
        Context {
            // The kitchen's own word, not that of labels.
            identity: copy_fields!(self.identity => Identity {
                project, cluster, instance, suite, platform, run
            }),
            plugins: Plugins {
                driver: plugin("driver"),
                transport: plugin("transport"),
                provisioner: plugin("provisioner"),
                verifier: plugin("verifier"),
            },
            platform: self.platform,
            section: section(self.settings),
            after_crash: self.after_crash,
            provisioner: section(self.provisioner_settings),
            peers: Arc::new(Peers(self.peers)),
            root: self.root,
            kitchen_dir: self.kitchen_dir,
            test_dir: self.test_dir,
            tests_name: self.tests_name,
            tests_names: self.tests_names,
            environment: self.environment.into(),
            local_prefix: self.local_prefix,
            transport: transport.map(|transport| (transport, section(self.transport_settings))),
            targets: Arc::new(self.targets),
            debug: self.debug,
            secrets: Arc::new(Secrets::of(secrets)),
            output,
            deadline: self
                .deadline_ms
                .and_then(|ms| Instant::now().checked_add(Duration::from_millis(ms))),
            cancel,
        }
    }
}

impl From<&Identity> for wire::Identity {
    fn from(it: &Identity) -> Self {
        copy_fields!(it => Self { project, cluster, instance, suite, platform, run })
    }
}

impl From<wire::Identity> for Claim {
    fn from(it: wire::Identity) -> Self {
        copy_fields!(it => Self { project, cluster, instance, suite, platform, run })
    }
}

impl From<&Links> for wire::Links {
    fn from(links: &Links) -> Self {
        Self {
            cut: links.cut.clone(),
            peers: links.peers.clone(),
            delay: links.delay.map(|delay| wire::Delay {
                by: delay.by.as_secs_f64(),
                jitter: delay.jitter.as_secs_f64(),
            }),
            drop: links.drop,
            filters: links.filters.clone(),
        }
    }
}

impl From<wire::Links> for Links {
    fn from(links: wire::Links) -> Self {
        Self {
            cut: links.cut,
            peers: links.peers,
            delay: links.delay.map(|delay| Delay {
                by: seconds(delay.by),
                jitter: seconds(delay.jitter),
            }),
            drop: links.drop,
            filters: links.filters,
        }
    }
}

/// Seconds as a duration; none below zero.
fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

impl From<Error> for wire::Lack {
    fn from(error: Error) -> Self {
        Self {
            message: error.message,
            advice: error.hints,
        }
    }
}

impl From<wire::Lack> for Error {
    fn from(lack: wire::Lack) -> Self {
        let mut error = Self::unsupported(lack.message);
        error.hints = lack.advice;
        error
    }
}

/// Problems as a message has them.
pub(crate) fn findings(findings: Vec<Finding>) -> wire::FindingsResult {
    wire::FindingsResult { findings }
}

impl From<&Orphan> for wire::Orphan {
    fn from(it: &Orphan) -> Self {
        Self {
            identity: (&it.identity).into(),
            resource: it.resource.clone(),
            age: it.age,
            names: it.names.clone(),
            cache: it.cache,
        }
    }
}

/// Labels come from whoever made a resource: what holds no names of this program is none of its.
impl TryFrom<wire::Orphan> for Orphan {
    type Error = NotAName;

    fn try_from(it: wire::Orphan) -> Result<Self, NotAName> {
        Ok(Self {
            identity: Claim::from(it.identity).identity()?,
            resource: it.resource,
            age: it.age,
            names: it.names,
            cache: it.cache,
        })
    }
}

impl From<Converged> for wire::ConvergeResult {
    fn from(converged: Converged) -> Self {
        Self {
            changes: match converged.changes {
                Changes::Unknown => None,
                Changes::Unchanged => Some(Vec::new()),
                Changes::Changed(changes) => Some(changes),
            },
            state: None,
        }
    }
}

impl From<wire::ConvergeResult> for Converged {
    fn from(result: wire::ConvergeResult) -> Self {
        Self {
            changes: match result.changes {
                None => Changes::Unknown,
                Some(changes) if changes.is_empty() => Changes::Unchanged,
                Some(changes) => Changes::Changed(changes),
            },
        }
    }
}

impl From<TestCase> for wire::Case {
    fn from(case: TestCase) -> Self {
        let mut message = case.message;
        if let Some(code) = case.exit_code
            && message.as_deref().and_then(read_exit_code) != Some(code)
        {
            let rest = message.map(|text| format!("\n{text}")).unwrap_or_default();
            message = Some(format!("exit code {code}{rest}"));
        }
        Self {
            name: case.name,
            status: case.status,
            duration: case.duration.map(|it| it.as_secs_f64()),
            message,
            broken: case.broken,
        }
    }
}

/// The protocol has no fields for the exit code and the reason for skipping, so the message carries them.
impl From<wire::Case> for TestCase {
    fn from(case: wire::Case) -> Self {
        let message = case.message.as_deref();
        Self {
            exit_code: message.and_then(read_exit_code),
            skip_reason: match case.status {
                CaseStatus::Skipped => message.and_then(read_skip_reason),
                CaseStatus::Passed | CaseStatus::Failed => None,
            },
            name: case.name,
            status: case.status,
            duration: case.duration.map(seconds),
            message: case.message,
            broken: case.broken,
        }
    }
}

fn read_exit_code(message: &str) -> Option<i32> {
    let first_line = message.lines().next()?;
    first_line.strip_prefix("exit code ")?.parse().ok()
}

fn read_skip_reason(message: &str) -> Option<SkipReason> {
    if message == "it ran, but checks nothing" {
        return Some(SkipReason::ChecksNothing);
    }
    let (reason, remedy) = message.strip_prefix("left out: ")?.split_once('\n')?;
    Some(SkipReason::LeftOut {
        reason: reason.into(),
        remedy: remedy.into(),
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::path::Path;

    use banquet_sdk::{ContainerTarget, Target};

    use super::*;

    fn send(case: TestCase) -> TestCase {
        wire::Case::from(case).into()
    }

    #[test]
    fn exit_code_of_a_case_travels_in_the_first_line() {
        for message in ["exit code 7\nrefused", "refused"] {
            let mut case = TestCase::failed("curl", message);
            case.exit_code = Some(7);
            let arrived = send(case);
            assert_eq!(arrived.exit_code, Some(7));
            assert_eq!(arrived.message.as_deref(), Some("exit code 7\nrefused"));
        }
        let quoting = TestCase::failed("curl", "expected exit code 7");
        assert_eq!(send(quoting).exit_code, None);
    }

    #[test]
    fn reason_for_skipping_travels_in_the_message() {
        let left_out = SkipReason::LeftOut {
            reason: "no such host".into(),
            remedy: "Add it.".into(),
        };
        for reason in [SkipReason::ChecksNothing, left_out] {
            let mut case = TestCase::whole("play");
            case.skip(reason);
            assert_eq!(send(case.clone()), case);
        }
    }

    #[test]
    fn a_context_arrives_as_it_was() {
        let identity = Identity {
            project: "p".into(),
            cluster: Some("c".into()),
            instance: "i".into(),
            suite: "s".into(),
            platform: "f".into(),
            run: "r".into(),
        };
        let mut values = serde_json::Map::new();
        values.insert("password".into(), "hunter2".into());
        let section = Section {
            values,
            ..Section::default()
        };
        let mut cx = Context::for_tests(identity, "/somewhere".into(), section);
        cx.plugins.verifier = "v".into();
        cx.tests_names = vec!["label".into(), "s".into()];
        cx.environment.insert("A", "b");
        cx.deadline = Some(Instant::now() + Duration::from_secs(60));
        let target = Target::Container(ContainerTarget {
            id: "abc".into(),
            ..ContainerTarget::default()
        });
        cx.targets = Arc::new(BTreeMap::from([("s".into(), target.clone())]));
        let text = serde_json::to_string(&wire::Context::from(&cx)).unwrap();
        let message: wire::Context = serde_json::from_str(&text).unwrap();
        assert_eq!(
            message.cluster_dir.as_deref(),
            Some(Path::new("/somewhere/.kitchen/clusters/c"))
        );
        let output = Arc::new(banquet_sdk::Discard);
        let back = message.into_context(output, None, CancellationToken::new());
        assert_eq!(back.identity, cx.identity);
        assert_eq!(back.plugins, cx.plugins);
        assert_eq!(back.tests_names, cx.tests_names);
        assert_eq!(back.section.values, cx.section.values);
        assert_eq!(back.environment, cx.environment);
        assert_eq!(back.target(), target);
        assert_eq!(back.work_dir(), cx.work_dir());
        assert!(back.within(Duration::from_secs(90)) <= Duration::from_secs(60));
        assert_eq!(back.secrets.mask("it is hunter2"), "it is ******");
    }

    #[test]
    fn what_a_plugin_lists_under_forged_labels_is_nothing_of_ours() {
        let listed = |cluster: &str| -> wire::Orphan {
            let identity = serde_json::json!({"project": "p", "cluster": cluster, "instance": "i",
                "suite": "s", "platform": "p", "run": "r"});
            let orphan = serde_json::json!({"identity": identity, "resource": "machine m"});
            serde_json::from_value(orphan).unwrap()
        };
        assert!(Orphan::try_from(listed("web-host")).is_ok());
        assert!(Orphan::try_from(listed("../../..")).is_err());
    }

    #[test]
    fn cases_that_are_forgotten_are_not_tests_that_passed() {
        let read = |text: &str| serde_json::from_str::<wire::VerifyResult>(text);
        assert!(read(r#"{"case": []}"#).is_err());
        assert!(read(r#"{"cases": null}"#).unwrap().cases.is_none());
        assert!(read(r#"{"cases": []}"#).unwrap().cases.unwrap().is_empty());
    }

    #[test]
    fn changes_that_are_not_known_are_not_none() {
        for (changes, message) in [
            (Changes::Unknown, serde_json::json!({"changes": null})),
            (Changes::Unchanged, serde_json::json!({"changes": []})),
            (
                Changes::Changed(vec!["a".into()]),
                serde_json::json!({"changes": ["a"]}),
            ),
        ] {
            let converged = Converged { changes };
            let converted =
                serde_json::to_value(wire::ConvergeResult::from(converged.clone())).unwrap();
            assert_eq!(converted, message);
            let back: wire::ConvergeResult = serde_json::from_value(converted).unwrap();
            assert_eq!(Converged::from(back), converged);
        }
        let silent: wire::ConvergeResult = serde_json::from_str("{}").unwrap();
        assert_eq!(Converged::from(silent).changes, Changes::Unknown);
    }
}
