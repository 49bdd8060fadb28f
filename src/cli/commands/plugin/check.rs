//! `kitchen plugin check`: the conformance suite against a plugin.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;
use banquet_sdk::{Connection, Context, State};
use banquet_sdk_testing::{
    self as conformance, ProvisionerSubject, Subject, Verdict, VerifierSubject, settings,
};
use banquet_sdk_wire::message::{Examples, Partner};
use clap::{Args, ValueHint};
use serde_json::{Value, json};

use crate::cli::choice::one_of;
use crate::cli::error::{self, CliError};
use crate::cli::exit::Exit;
use crate::cli::loaded::working_directory;
use crate::cli::runtime::runtime;
use crate::cli::terminal::mask;

#[derive(Args, Clone, Debug)]
pub struct Check {
    /// The plugin's name in the configuration
    pub name: String,
    /// The kind of the plugin, if several kinds have this name
    #[arg(long, value_parser = one_of(&Kind::ALL, Kind::key))]
    pub kind: Option<Kind>,
    /// Settings to check with, as YAML, in place of the plugin's own examples
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub examples: Option<PathBuf>,
}

/// Checks it; a problem where a check did not hold.
pub fn check(check: &Check) -> Result<Exit, CliError> {
    let registry = crate::registry::of_project(&working_directory()?);
    let kind = kind(check, &registry)?;
    let examples = examples(check, kind, &registry)?;
    let root = tempfile::tempdir()?;
    let bench = Bench {
        registry: &registry,
        kind,
        name: &check.name,
        examples,
        root: root.path().into(),
        held: AtomicUsize::new(0),
        failed: AtomicUsize::new(0),
    };
    let runtime = runtime()?;
    runtime.block_on(bench.check())?;
    let (held, failed) = (bench.held.load(Relaxed), bench.failed.load(Relaxed));
    writeln!(mask::out(), "{held} checks held, {failed} failed")?;
    Ok(match failed {
        0 => Exit::Success,
        _ => Exit::Problem,
    })
}

/// The kind that is meant.
fn kind(check: &Check, registry: &Registry) -> Result<Kind, CliError> {
    if let Some(kind) = check.kind {
        return Ok(kind);
    }
    let name = &check.name;
    let has = |kind: &Kind| registry.names(*kind).iter().any(|known| known == name);
    let kinds: Vec<Kind> = Kind::ALL.into_iter().filter(has).collect();
    match kinds[..] {
        [kind] => Ok(kind),
        [] => {
            let hints = Kind::ALL.map(|kind| registry.unknown(kind, name).map(|it| it.hint()));
            let hints = hints.into_iter().flatten();
            Err(CliError::usage(
                format!("there is no plugin {name:?}"),
                hints,
            ))
        }
        _ => {
            let kinds: Vec<&str> = kinds.iter().map(|kind| kind.key()).collect();
            let message = format!("{name} is the name of a {}", kinds.join(" and a "));
            Err(CliError::usage(message, ["Choose one with `--kind`."]))
        }
    }
}

/// The settings to check with.
fn examples(check: &Check, kind: Kind, registry: &Registry) -> Result<Examples, CliError> {
    if let Some(path) = &check.examples {
        let doing = format!("read the examples in {}", path.display());
        return read_examples(path).map_err(|error| CliError::failed(Exit::Usage, doing, error));
    }
    let Some(plugin) = registry.outside(kind, &check.name)? else {
        return Ok(Examples::default());
    };
    // What it says now, not what it said once.
    let hello = plugin.greet();
    let hello = hello.map_err(|error| error::plugin(&check.name, &error))?;
    Ok(hello.examples.clone())
}

fn read_examples(path: &Path) -> Result<Examples, Box<dyn std::error::Error>> {
    let text = banquet_system::text::decode(&std::fs::read(path)?)?;
    Ok(banquet_yaml::from_str(&text, banquet_yaml::Dialect::Psych)?)
}

struct Bench<'a> {
    registry: &'a Registry,
    kind: Kind,
    name: &'a str,
    examples: Examples,
    root: PathBuf,
    held: AtomicUsize,
    failed: AtomicUsize,
}

impl Bench<'_> {
    async fn check(&self) -> Result<(), CliError> {
        let report = |check: &conformance::Check| self.print(check);
        match self.kind {
            Kind::Driver => conformance::check_driver(&self.subject()?, &report).await,
            Kind::Transport => conformance::check_connection(&self.subject()?, &report).await,
            Kind::Provisioner | Kind::Verifier => self.on_machine(&report).await?,
        }
        Ok(())
    }

    fn print(&self, check: &conformance::Check) {
        let name = check.name;
        let exempt = self.examples.exempt.get(name);
        let line = match (&check.verdict, exempt) {
            (Verdict::Held, _) => {
                self.held.fetch_add(1, Relaxed);
                format!("ok      {name}")
            }
            (Verdict::Exempt(reason), _) => format!("exempt  {name}: {reason}"),
            (Verdict::Failed(_), Some(reason)) => format!("exempt  {name}: {reason}"),
            (Verdict::Failed(why), None) => {
                self.failed.fetch_add(1, Relaxed);
                format!("FAILED  {name}: {why}")
            }
        };
        // A reader that went away has read enough.
        let _ = writeln!(mask::out(), "{line}");
    }

    fn good(&self) -> Value {
        Value::Object(self.examples.good.clone())
    }

    /// The driver, and its settings.
    fn driver(&self) -> (String, Value) {
        match (&self.examples.driver, self.kind) {
            (_, Kind::Driver) => (self.name.to_owned(), self.good()),
            (partner, _) => partner_or_exec(partner.as_ref()),
        }
    }

    /// The transport, and its settings.
    fn transport(&self) -> Result<(String, Value), CliError> {
        if self.kind == Kind::Transport {
            return Ok((self.name.to_owned(), self.good()));
        }
        if let Some(partner) = &self.examples.transport {
            return Ok(partner_or_exec(Some(partner)));
        }
        let own = self.registry.driver(&self.driver().0)?.capabilities();
        Ok((own.transport.unwrap_or("exec".into()).into(), json!({})))
    }

    fn subject(&self) -> Result<Subject, CliError> {
        let (driver, driver_settings) = self.driver();
        let (transport, transport_settings) = self.transport()?;
        let subject = Subject::of(
            self.registry.driver(&driver)?,
            self.registry.transport(&transport)?,
        );
        let mut subject = subject
            .driver_settings(driver_settings)
            .transport_settings(transport_settings);
        for (name, reason) in &self.examples.exempt {
            subject = subject.exempt(name.clone(), reason.clone());
        }
        Ok(match &self.examples.listen {
            Some(listen) => subject.listen(listen.port, &listen.command),
            None => subject.exempt(
                "dial to a listening port",
                "its examples name no command that listens",
            ),
        })
    }

    /// Checks a provisioner or verifier on a machine that is made for it.
    async fn on_machine(&self, report: conformance::Report<'_>) -> Result<(), CliError> {
        let (driver, driver_settings) = self.driver();
        let (transport, transport_settings) = self.transport()?;
        let cx = conformance::context("check", &self.root, driver_settings);
        let transport_cx = Context {
            section: settings(transport_settings).into(),
            ..cx.clone()
        };
        let driver = self.registry.driver(&driver)?;
        let transport = self.registry.transport(&transport)?;
        let mut state = State::in_memory();
        let failed = |error| error::plugin("the machine to check on", &error);
        let checked = async {
            driver.create(&cx, &mut state).await.map_err(failed)?;
            let connected = transport.connect(&transport_cx, &state).await;
            self.check_with(&*connected.map_err(failed)?, report).await
        };
        let checked = checked.await;
        let gone = driver.destroy(&cx, &mut state).await.map_err(failed);
        checked.and(gone)
    }

    async fn check_with(
        &self,
        connection: &dyn Connection,
        report: conformance::Report<'_>,
    ) -> Result<(), CliError> {
        let failing = self.examples.failing.clone();
        let failing = failing.map_or(Value::Null, Value::Object);
        let wrong = match &self.examples.wrong {
            Some(wrong) => (Value::Object(wrong.settings.clone()), wrong.key.as_str()),
            None => (Value::Null, ""),
        };
        let good = self.good();
        let root = &self.root;
        if self.kind == Kind::Provisioner {
            let subject = ProvisionerSubject {
                provisioner: &*self.registry.provisioner(self.name)?,
                connection,
                root,
                good,
                failing,
                wrong,
            };
            conformance::check_provisioner(&subject, report).await;
        } else {
            let subject = VerifierSubject {
                verifier: &*self.registry.verifier(self.name)?,
                connection,
                root,
                good,
                failing,
                wrong,
            };
            conformance::check_verifier(&subject, report).await;
        }
        Ok(())
    }
}

fn partner_or_exec(partner: Option<&Partner>) -> (String, Value) {
    match partner {
        Some(partner) => (
            partner.name.clone(),
            Value::Object(partner.settings.clone()),
        ),
        None => ("exec".into(), json!({})),
    }
}
