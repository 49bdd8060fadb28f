//! Lifecycle hooks: the user's commands around each action (lib/kitchen/lifecycle_hooks.rb).

use banquet_sdk::lenient::Text;
use banquet_sdk::{Context, State, Stdin};
use banquet_sdk_tools::shell::script::Host;
use banquet_sdk_tools::shell::{first_line, login};
use banquet_system::process::unlisted::{RUN, VARIABLE};
use banquet_system::{os, process};
use serde_json::Value;

use super::hook_settings::{Hook, hooks};
use crate::event::{Cause, Failure};
use crate::matrix::{Action, Kind};
use crate::plan::{mentions_port, name_peers_file};
use crate::run::engine::context::context;
use crate::run::engine::job::Job;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::connect::connect;
use crate::run::members::member::Member;
use crate::run::members::ports::access::{Access, LocalCommand};

/// The variable with the address of the machine, for hooks; empty before it is known.
const HOST_NAME: &str = "KITCHEN_INSTANCE_HOSTNAME";

/// Runs the hooks of `timing` (`pre`, `post`, `finally`) around the action of `work`, in order.
pub(crate) async fn run(
    job: &Job<'_>,
    member: &Member,
    work: &Work,
    timing: &str,
    scope: &Scope,
) -> Result<(), Failure> {
    if work.instance.lifecycle.values.is_empty() {
        return Ok(());
    }
    let key = format!("{timing}_{}", work.action.form.word);
    for hook in hooks(&work.instance, &key)? {
        if !hook.filter.lets(&work.instance.platform) {
            continue;
        }
        let call = HookCall {
            job,
            member,
            work,
            hook: &hook,
        };
        match (&hook.local, &hook.remote) {
            (Some(command), _) => call.local(&command.0, scope).await?,
            (None, Some(command)) => {
                let result = call.remote(&command.0, scope).await;
                result.map_err(|failure| failure.prefixed(&key))?;
            }
            (None, None) => {
                return Err(Failure::new(
                    Cause::Config,
                    format!("a hook of {key} has neither `local` nor `remote`"),
                )
                .hint("Write a command, `{local: COMMAND}` or `{remote: COMMAND}`."));
            }
        }
    }
    Ok(())
}

impl Hook {
    /// The command line of a local hook, under its user's rights where it names one.
    fn line(&self, command: &str) -> String {
        let Some(Text(user)) = &self.user else {
            return command.to_owned();
        };
        let (user, command) = (shell_words::quote(user), shell_words::quote(command));
        // Root needs no `sudo`, which is often missing where there is no one else.
        format!(
            "export {VARIABLE}={command}; \
             if [ \"$(id -un)\" = {user} ]; then exec sh -c '{RUN}'; fi; \
             if [ \"$(id -u)\" = 0 ] && command -v setpriv >/dev/null; then \
             group=$(id -g {user}) && \
             exec setpriv --reuid {user} --regid \"$group\" --init-groups sh -c '{RUN}'; fi; \
             exec sudo -n -E -u {user} sh -c '{RUN}'"
        )
    }
}

/// A value as Ruby's `to_s` makes text of it.
fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        other => banquet_system::text::unquoted(other),
    }
}

fn is_creating_cluster(job: &Job<'_>, work: &Work, scope: &Scope) -> bool {
    work.action.form.adds_member && scope.step.is_empty() && job.task.cluster.is_some()
}

/// Replaces the expressions of a text that names a port. Other texts keep their braces.
fn expand(job: &Job<'_>, work: &Work, text: &str, scope: &Scope) -> Result<String, Failure> {
    if job.task.cluster.is_none() || !mentions_port(text) {
        return Ok(text.into());
    }
    let mut expressions = job.expressions(Some(&work.instance), false);
    if is_creating_cluster(job, work, scope) {
        expressions = expressions.with_peers(job.members.peers());
    }
    expressions.with_ports(scope).setting(text, None)
}

/// One hook around one action.
struct HookCall<'a> {
    job: &'a Job<'a>,
    member: &'a Member,
    work: &'a Work,
    hook: &'a Hook,
}

impl HookCall<'_> {
    /// What a hook is given. While a cluster is made nobody has heard of the others yet: its hooks are
    /// given all members, with what is known of each by then.
    async fn context(&self, state: &State, scope: &Scope) -> Result<Context, Failure> {
        let Self { job, work, .. } = *self;
        let mut cx = context(job, work, Kind::Transport, state, scope).await?;
        work.enter_release(&mut cx);
        if is_creating_cluster(job, work, scope) {
            cx.environment
                .share(job.members.variables(&job.members.peers()));
        }
        for (name, value) in &self.hook.environment {
            cx.environment
                .insert(name.as_str(), expand(job, work, &text(value), scope)?);
        }
        Ok(cx)
    }

    async fn local(&self, command: &str, scope: &Scope) -> Result<(), Failure> {
        let (job, work, hook) = (self.job, self.work, self.hook);
        let values = hook.environment.values().filter_map(Value::as_str);
        let local = LocalCommand {
            texts: values.chain([command]).collect(),
            own: Some(&work.instance),
            cwd: hook.cwd.as_deref(),
            ..LocalCommand::default()
        };
        let access = Access::open(job, local, scope).await?;
        let command = expand(job, work, command, &access.scope)?;
        let result = self.run_local(&command, &access.scope).await;
        access.close(job, result).await
    }

    async fn run_local(&self, command: &str, scope: &Scope) -> Result<(), Failure> {
        let (member, work, hook) = (self.member, self.work, self.hook);
        let state = member.state();
        let mut cx = self.context(&state, scope).await?;
        if cx.environment.get(HOST_NAME).is_none() {
            cx.environment.insert(HOST_NAME, "");
        }
        let directory = match &hook.cwd {
            Some(cwd) => cx.root.join(cwd),
            None => cx.root.clone(),
        };
        let line = Host::workstation(&cx.kitchen_dir, &directory).prepare(command)?;
        if hook.user.is_some() {
            os::needs_unix("`user` of a local hook", "Remove `user`.")?;
        }
        if hook.user.is_some() && line != command {
            let message = format!(
                "hook `{command}`: its script was saved for Windows, and `user` cannot read a clean copy"
            );
            return Err(Failure::new(Cause::Config, message)
                .hint("Save the script as UTF-8 without a byte order mark, with LF line ends."));
        }
        let mut process = process::local_command(&cx, &hook.line(&line));
        if hook.cwd.is_some() {
            process.current_dir(&directory);
        }
        if work.checkout.is_some() {
            // They would lead git from the old release to the user's repository.
            for name in banquet_stack::release::REPOSITORY_VARIABLES {
                process.env_remove(name);
            }
        }
        process::run(process, &Stdin::Empty, &*cx.output)
            .await
            .and_then(|status| {
                let ended = status.into_result(&format!("hook `{command}`"));
                ended.map_err(|error| {
                    error.with_hints(first_line::of_command(command, &directory, status))
                })
            })
            .map_err(|error| Failure::of(cause(&work.action), error))
    }

    async fn remote(&self, command: &str, scope: &Scope) -> Result<(), Failure> {
        let (job, member, work, hook) = (self.job, self.member, self.work, self.hook);
        if !member.lives() {
            if hook.skippable {
                return Ok(());
            }
            return Err(Failure::new(
                Cause::Config,
                format!("the remote hook `{command}` cannot run: the instance does not exist then"),
            )
            .hint("Set `skippable: true`, or hook another phase."));
        }
        let state = member.state();
        let mut cx = self.context(&state, scope).await?;
        name_peers_file(job.registry(), &work.instance, &mut cx);
        let connection = connect(job, member, work, &state, scope).await?;
        let command = &expand(job, work, command, scope)?;
        let exec = login::exec(&cx, Host::instance(&cx).prepare(command)?).env(&cx.environment);
        let status = connection.exec(&exec, &*cx.output).await?;
        let result = status.into_result(&format!("hook `{command}`"));
        let Some(error) = result.err().filter(|_| !hook.skippable) else {
            return Ok(());
        };
        let why = first_line::on_machine(cx.shell(), command, &*connection, status).await;
        Err(Failure::of(cause(&work.action), error.with_hints(why)))
    }
}

/// A hook's failure counts as its action's.
fn cause(action: &Action) -> Cause {
    match action.form.user_code() {
        Some(Kind::Provisioner) => Cause::Converge,
        Some(_) => Cause::Verify,
        None => Cause::Infrastructure,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[expect(
        clippy::needless_pass_by_value,
        reason = "tests write `json!` in place"
    )]
    fn hook(written: Value) -> Result<Hook, String> {
        Hook::read(&written)
    }

    #[test]
    fn includes_beat_excludes() {
        let named =
            hook(json!({"local": "x", "includes": "a", "excludes": ["a", "/c/"]})).expect("a hook");
        assert!(named.filter.lets("a"));
        assert!(!named.filter.lets("b"));
        let other = hook(json!({"local": "x", "excludes": ["a", "/C$/i"]})).expect("a hook");
        assert!(other.filter.lets("b"));
        assert!(!other.filter.lets("a"));
        assert!(!other.filter.lets("abc"));
        assert!(hook(json!("x")).expect("a hook").filter.lets("b"));
        let bad = hook(json!({"local": "x", "includes": ["/[/"]})).expect_err("a bad pattern");
        assert!(bad.contains("premature end of char-class"), "{bad}");
    }

    #[test]
    fn values_of_variables_are_rubys_texts() {
        for (value, expected) in [
            (json!(null), ""),
            (json!(5), "5"),
            (json!(true), "true"),
            (json!("a b"), "a b"),
        ] {
            assert_eq!(text(&value), expected);
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_command_runs_as_its_user() {
        let line = |user: &str| {
            let hook = hook(json!({"local": "id -un", "user": user})).expect("a hook");
            let ran = std::process::Command::new("sh")
                .args(["-c", &hook.line("id -un; echo \"$X\" 'it'\\''s'")])
                .env("X", "a  b")
                .output()
                .expect("sh runs");
            String::from_utf8_lossy(&ran.stdout).into_owned()
        };
        let me = std::process::Command::new("id")
            .arg("-un")
            .output()
            .expect("id runs");
        let me = String::from_utf8_lossy(&me.stdout).trim().to_owned();
        assert_eq!(line(&me), format!("{me}\na  b it's\n"));
        if me == "root" {
            assert_eq!(line("nobody"), "nobody\na  b it's\n");
        }
    }
}
