//! `converge`: runs the provisioner, and checks `idempotent`.

mod files;

use banquet_sdk::{Changes, ExitStatus, Retry, State, wording};

use super::verifier::warn_of_missing_tools;
use crate::matrix::StepOptions;
use crate::step::*;
use files::Files;

#[derive(Serialize)]
pub(crate) struct Converge;

impl Declare for Converge {
    const FORM: Form = Form {
        meaning: "Runs the provisioner. Every other key is a setting of the provisioner \
                  for this step; `attributes` and `run_list` are those of Chef.",
        declared_keys: keys! {
            /// Fails if the converge changes anything.
            idempotent: Either(&[Flag, Object(keys! {
                /// Compares the files of the machine before and after the converge.
                files: Flag, default "false";
                /// Files and directories that may change, besides logs, caches and temporary files.
                except: List(&Text);
            })]), default "false";
            /// Settings of the provisioner, or the name of another one.
            provisioner: Either(&[Text, ANY_MAP]);
            /// The same as `provisioner`, as a map.
            provisioner_config: ANY_MAP;
            TRANSPORT;
        },
        example: "- converge web1\n- step: converge web1\n  idempotent: true",
        plugins: &[Kind::Provisioner, Kind::Transport],
        doing: Some("Converging"),
        done: Some("converged"),
        group: "converge",
        limits_itself: true,
        provisions: true,
        can_add_addresses: true,
        ..Form::new("converge MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        read_idempotent(fields, &mut draft.options).map(|()| Self)
    }
}

impl Describe for Converge {
    fn plan_lines(&self, planned: &PlannedStep<'_>) -> Vec<String> {
        planned.describe_member(|it| format!("provisioner {}", it.provisioner.name))
    }

    fn require(&self, requirements: &mut Requirements<'_>) {
        let Some((step, member)) = requirements.step.zip(requirements.member) else {
            return;
        };
        let (registry, driver) = (requirements.registry(), &member.driver.name);
        let explain = |reason: &str| format!("`idempotent` on {}: {reason}", member.name);
        if step.options.files_except.is_some() {
            if registry
                .driver(driver)
                .is_ok_and(|it| !it.capabilities().diff)
            {
                let hint = "With `idempotent: true` the provisioner reports its changes.";
                requirements.refuse_file(
                    explain(&format!("driver {driver} cannot list changed files")),
                    hint,
                );
            }
        } else if step.options.idempotent
            && let Ok(provisioner) = registry.provisioner(&member.provisioner.name)
            && let Err(mut error) =
                provisioner.reports_changes(&requirements.context(member, Kind::Provisioner))
        {
            error.message = explain(&error.message);
            requirements.refuse(error);
        }
    }
}

#[async_trait]
impl Execute for Converge {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let machine = cx.machine()?;
        machine.lifecycle().run_with_hooks().await?;
        if machine.lifecycle().applies_module() && !machine.work.idempotent {
            Box::pin(cx.cluster().introduce_members_again()).await?;
        }
        Ok(())
    }

    async fn perform(&self, machine: &Machine<'_>, state: &mut State) -> Result<(), Failure> {
        let (work, scope, baselines) = (
            &machine.work,
            machine.scope,
            machine.lifecycle().baselines(),
        );
        let before = match baselines.take_files(&scope.step) {
            Some(files) => Some(Files(files)),
            None => Files::of(machine).await?,
        };
        if let Some(before) = &before {
            // If this attempt fails or runs out of time, the next one compares with the same files.
            baselines.keep_files(&scope.step, before.0.clone());
        }
        let reported = match machine.lifecycle().update_service(state).await? {
            Some(changes) => changes,
            None => provision(machine, state).await?,
        };
        let after = Files::of(machine).await?;
        baselines.take_files(&scope.step);
        let result = match (before.zip(after), reported) {
            _ if !work.idempotent => Ok(()),
            (None, reported) | (_, reported @ Changes::Changed(_)) => unchanged(&reported),
            (Some((before, after)), _) => unchanged(&after.since(&before)).map_err(|failure| {
                failure.hint("`idempotent: {files: true, except: [PATH]}` lets a path change.")
            }),
        };
        if let Err(failure @ Failure { verdict: true, .. }) = &result {
            baselines.mark_changed(&scope.step);
            scope.capture(None, &failure.message);
        }
        result
    }
}

/// `idempotent: true`, or `idempotent: {files: true, except: [PATH, …]}`.
fn read_idempotent(
    fields: &mut Fields<'_, '_>,
    options: &mut StepOptions,
) -> Result<(), Incomplete> {
    let is_map = fields
        .take("idempotent")
        .is_some_and(|it| it.as_map().is_some());
    options.idempotent = is_map || fields.flag("idempotent");
    if !is_map {
        return Ok(());
    }
    let Some(mut inner) = fields.inner("idempotent") else {
        return Ok(());
    };
    let (files, except) = (
        inner.flag("files"),
        inner.words("except").unwrap_or_default(),
    );
    inner.finish("`idempotent`");
    let is_wrong = |path: &&String| {
        !path.starts_with('/') || path.trim_matches(['/', '.']).is_empty() || path.contains('*')
    };
    if let Some(path) = except.iter().find(is_wrong) {
        return Err(incomplete(
            format!("`except` cannot have `{path}`"),
            "write whole paths of files or directories, such as /var/lib/apt",
        ));
    }
    if !files && !except.is_empty() {
        return Err(incomplete(
            "`except` has no effect",
            "write `files: true` beside it",
        ));
    }
    options.files_except = files.then_some(except);
    Ok(())
}

/// Converges, up to `max_retries` times more where an exit code or a lost connection asks for
/// it; each time once the machine is back.
async fn provision(machine: &Machine<'_>, state: &mut State) -> Result<Changes, Failure> {
    let (instance, scope) = (machine.instance(), machine.scope);
    let provisioner = machine.registry().provisioner(&instance.provisioner.name)?;
    let cx = machine.plugin_context(Kind::Provisioner, state).await?;
    let failure = |error: Error| {
        let answered = error
            .exit_code
            .is_none_or(|it| ExitStatus(it).is_own_code());
        let failure = Failure::plugin(Cause::Converge, error, &cx, Kind::Provisioner);
        let verdict = answered && failure.cause == Cause::Converge;
        failure.with_verdict(verdict)
    };
    let retry = provisioner.retry(&cx).map_err(failure)?;
    let mut retries = 0;
    let converged = loop {
        let result = if let Some(result) = machine.lifecycle().apply_module(&cx, state).await? {
            result
        } else {
            let connection = machine.connect_with(state).await?;
            if retries == 0 {
                warn_of_missing_tools(machine, &*connection, state).await;
            }
            if provisioner.as_batch().is_some() {
                machine.lifecycle().converge_in_batch(&cx).await?
            } else {
                scope.leave_batch();
                provisioner.converge(&cx, &*connection, state).await
            }
        };
        let error = match result {
            Ok(converged) => break converged,
            Err(error) => error,
        };
        scope.capture(error.exit_code, "");
        if machine.work.idempotent && error.has_changes {
            machine.lifecycle().baselines().mark_changed(&scope.step);
            return Err(failure(error));
        }
        if !retry.is_asked_by(&error) || retries == retry.max_retries {
            return Err(failure(advised(error, &retry, retries)));
        }
        retries += 1;
        let message = format!(
            "{error}: converging again in {} (retry {retries} of {})",
            wording::time(retry.wait_for_retry.0),
            retry.max_retries
        );
        machine.report().warn(message).await;
        tokio::time::sleep(retry.wait_for_retry.0).await;
        // The next one waits for the machine.
        machine.member.connection.forget().await;
    };
    Ok(converged.changes)
}

/// The error of the last attempt, with what to do about it.
fn advised(error: Error, retry: &Retry, retries: u32) -> Error {
    if retries > 0 {
        let tries = retries + 1;
        return error.hint(format!("It was tried {tries} times (`max_retries`)."));
    }
    if error.lost && retry.retry_on_exit_code.0.is_empty() {
        error.hint(
            "If the converge reboots the machine, set `retry_on_exit_code` of the provisioner.",
        )
    } else {
        error
    }
}

fn unchanged(changes: &Changes) -> Result<(), Failure> {
    match changes {
        Changes::Unchanged => Ok(()),
        Changes::Changed(changes) => Err(Failure::verdict(
            Cause::Converge,
            format!("the converge is not idempotent, it changed: {}", changes.join("; ")),
        )),
        Changes::Unknown => Err(Failure::new(
            Cause::Converge,
            "the provisioner did not report whether the converge changed anything",
        )
        .hint("Scripts report this by writing a line for each change to the file $KITCHEN_CHANGES; an empty file says that nothing was changed.")
        .hint("Or let the kitchen compare the files: `idempotent: {files: true}`.")),
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_refused;

    #[test]
    fn except_needs_files() {
        assert_refused(
            "{step: converge a, idempotent: {except: [/var]}}",
            "`except` has no effect",
        );
    }

    #[test]
    fn files_need_a_driver_that_lists_them() {
        assert_refused(
            "{step: converge a, idempotent: {files: true}}",
            "cannot list changed files",
        );
    }
}
