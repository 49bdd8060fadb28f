//! What every provisioner must hold to.

use banquet_sdk::{Changes, Connection, Error, ErrorKind, Provisioner, State};
use serde_json::Value;

use super::checks::{
    Checks, Exempt, Outcome, Printer, Report, expect, expect_eq, info_is_complete, run_checks,
};
use super::subject::context;

/// A provisioner under test, and settings for the suite to use.
pub struct ProvisionerSubject<'a> {
    /// The provisioner under test.
    pub provisioner: &'a dyn Provisioner,
    /// A way to a machine that it can converge.
    pub connection: &'a dyn Connection,
    /// Directory of the configuration.
    pub root: &'a std::path::Path,
    /// Settings (a map) with which a converge succeeds and a second one changes nothing.
    pub good: Value,
    /// Settings with which the user's code fails; null: that is not checked.
    pub failing: Value,
    /// Settings of a wrong type, and the JSON pointer to them; null: that is not checked.
    pub wrong: (Value, &'a str),
}

/// Checks the provisioner of `subject`. Panics with every check that did not hold.
pub async fn provisioner(subject: &ProvisionerSubject<'_>) {
    let printer = Printer::new(format!("provisioner {}", subject.provisioner.info().name));
    check_provisioner(subject, &|check| printer.print(check)).await;
    printer.finish();
}

/// Checks the provisioner of `subject`; `report` hears of every check.
pub async fn check_provisioner(subject: &ProvisionerSubject<'_>, report: Report<'_>) {
    let info = subject.provisioner.info();
    let none = Exempt::new();
    let mut checks = Checks::new(&none, report);
    run_checks! { checks,
        "info describes every key" => async { info_is_complete(&info) },
        "a converge succeeds, and again" => twice(subject),
    }
    if !subject.failing.is_null() {
        checks
            .check("code that fails is the user's error", failing(subject))
            .await;
    }
    if !subject.wrong.0.is_null() {
        checks
            .check("a wrong setting is named", wrong(subject))
            .await;
    }
}

async fn twice(subject: &ProvisionerSubject<'_>) -> Outcome {
    let cx = context("default", subject.root, subject.good.clone());
    let mut state = State::in_memory();
    let reports = subject.provisioner.reports_changes(&cx).is_ok();
    for converge in ["first", "second"] {
        let converged = subject
            .provisioner
            .converge(&cx, subject.connection, &mut state)
            .await
            .map_err(|error| format!("{converge} converge: {error}"))?;
        let unknown = converged.changes == Changes::Unknown;
        expect(
            unknown != reports,
            format_args!(
                "changes to be reported where reports_changes is Ok and only there; \
                 it is {reports}, the {converge} converge reported {:?}",
                converged.changes
            ),
        )?;
        if reports && converge == "second" {
            expect_eq("changes", converged.changes, Changes::Unchanged)?;
        }
    }
    Ok(())
}

async fn converge_error(subject: &ProvisionerSubject<'_>, values: &Value) -> Option<Error> {
    let cx = context("default", subject.root, values.clone());
    let mut state = State::in_memory();
    let converging = subject
        .provisioner
        .converge(&cx, subject.connection, &mut state);
    converging.await.err()
}

async fn failing(subject: &ProvisionerSubject<'_>) -> Outcome {
    let error = converge_error(subject, &subject.failing).await;
    let kind = error.map(|error| error.kind);
    expect_eq("the kind of error", kind, Some(ErrorKind::Action))
}

async fn wrong(subject: &ProvisionerSubject<'_>) -> Outcome {
    let (values, key) = &subject.wrong;
    names_key(converge_error(subject, values).await, key)
}

/// The error is one of the configuration and points to `key`.
pub(super) fn names_key(error: Option<Error>, key: &str) -> Outcome {
    let seen = error.map(|error| (error.kind, error.key));
    let want = Some((ErrorKind::Config, Some(key.to_string())));
    expect_eq("the error's kind and key", seen, want)
}
