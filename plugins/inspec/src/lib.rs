//! Verifiers `inspec` and `cinc_auditor`: InSpec on the workstation against the instance, each
//! result of a control a case. A `config` becomes words and options, a `target` says where to,
//! the `report` becomes cases.

mod config;
mod licence;
mod local_profile;
mod options;
mod prepared;
mod report;
mod reporters;
mod target;

use banquet_sdk::{
    Connection, Context, Error, ExitStatus, Finding, LocalPath, Placement, PluginInfo, Result,
    State, Stdin, Target, TestCase, Tests, Verifier, async_trait,
};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::shell::script;
use banquet_sdk_tools::tool::on_machine::base;
use banquet_sdk_tools::tool::{self, Base, Stage, Watch};
use banquet_system::{os, process};
use serde_json::{Map, Value, json};

use config::{Config, Profiles};
use options::Options;
use reporters::Reporters;

const INSTALL: &str = "Install Chef InSpec or Cinc Auditor (https://cinc.sh/download), or name the \
                       program by `inspec`.";
const REPORT: &str = "inspec.json";
/// Exit codes of InSpec that come with a report.
const FAILED: i32 = 100;
const SKIPPED: i32 = 101;
const PROFILE_NOT_LOADED: i32 = 102;

#[derive(Clone, Copy, Debug)]
pub struct Inspec {
    name: &'static str,
    /// Programs, the one that is preferred first.
    programs: [&'static str; 2],
    /// Whether another verifier chooses the target and the profiles.
    is_delegate: bool,
}

impl Inspec {
    /// Chef's, else Cinc's.
    pub fn chef() -> Self {
        Self {
            name: "inspec",
            programs: ["inspec", "cinc-auditor"],
            is_delegate: false,
        }
    }

    /// Cinc's, else Chef's, under one of the names that files have for it.
    pub fn cinc(name: &'static str) -> Self {
        Self {
            name,
            programs: ["cinc-auditor", "inspec"],
            is_delegate: false,
        }
    }

    /// For the verifier `terraform`. It runs only `inspec_tests`, against the target that the setting
    /// `target_options` describes with InSpec's own options.
    pub fn delegate() -> Self {
        Self {
            is_delegate: true,
            ..Self::chef()
        }
    }

    fn program<'a>(&'a self, config: &'a Config) -> &'a str {
        match &config.inspec {
            Some(program) => program,
            None => {
                let mut programs = self.programs.into_iter();
                let found = programs.find(|name| os::on_path(name).is_some());
                found.unwrap_or(self.programs[0])
            }
        }
    }
}

#[async_trait]
impl Verifier for Inspec {
    fn info(&self) -> PluginInfo {
        PluginInfo::of::<Config>(self.name, "InSpec or Cinc Auditor against the instance")
            .placement(|_| Placement::LocalController)
            .with::<licence::Acceptance>()
            .with::<config::SuiteName>()
            .with::<Base>()
            .paths(Base::paths())
            .paths([
                LocalPath::any("/input_files/*"),
                LocalPath::any("/attrs/*"),
                LocalPath::any("/waiver_files/*"),
                LocalPath::directory("/profiles_path"),
                LocalPath::command("/inspec"),
            ])
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        let own = config::own(cx)?;
        let named = !cx.config::<Config>()?.inspec_tests.0.is_empty();
        if named && own.files().is_empty() {
            Ok(Tests::Settings)
        } else {
            Ok(own)
        }
    }

    fn check(&self, cx: &Context) -> Result<()> {
        base(cx)?;
        let config: Config = cx.config()?;
        config.profiles(cx, self.is_delegate).map(drop)
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        let config = cx.config::<Config>();
        config.map(|it| it.warnings()).unwrap_or_default()
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        let config: Config = cx.config()?;
        let program = self.program(&config);
        // A program with a path is checked as a path of the settings.
        if !program.contains('/') && !config.profiles(cx, self.is_delegate)?.is_empty() {
            tool::needs(program, INSTALL)?;
        }
        Ok(())
    }

    /// Tests of several suites can share helpers.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<std::path::PathBuf>>> {
        Ok(Some(vec![cx.test_dir.clone()]))
    }

    async fn verify(
        &self,
        cx: &Context,
        _connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        let (config, base) = (cx.config::<Config>()?, base(cx)?);
        let profiles = config.profiles(cx, self.is_delegate)?;
        if profiles.is_empty() {
            cx.note(format!(
                "no tests in {} and no inspec_tests",
                cx.tests().display()
            ))
            .await;
            return Ok(Vec::new());
        }
        let program = self.program(&config);
        tool::needs(program, INSTALL)?;
        let run = Run {
            cx,
            config: &config,
            base: &base,
            profiles: &profiles,
            program,
            state,
        };
        let options = cx.section.values.get("target_options");
        if let Some(Value::Object(options)) = options.filter(|_| self.is_delegate) {
            return run.with_options((options.clone(), Vec::new())).await?.0;
        }
        if let Some(login) = prepared::login(cx, state) {
            if prepared::answers(&login).await {
                let (cases, is_refused) = run.against(Target::Ssh(login.into())).await?;
                // The engine would run the tests as root, so `sudo: false` gets no second attempt.
                if cases.is_ok() || !is_refused || !base.sudo {
                    return cases;
                }
            }
            let hint = "If the container was restarted, `kitchen create` finds its new port.";
            if !base.sudo {
                let message = "InSpec cannot log in by ssh, which `sudo: false` needs";
                return Err(Error::machine(message).hint(hint));
            }
            cx.note(format!(
                "warning: InSpec cannot log in by ssh, so it goes through the engine, and sees the \
                 variables of the image. {hint}"
            ))
            .await;
        }
        if !base.sudo && matches!(cx.target(), Target::Container(_)) {
            cx.note(
                "warning: `sudo: false` has no effect: through the engine, InSpec runs as root, or as \
                 the user of the image. Use a prepared image with the transport `ssh`.",
            )
            .await;
        }
        run.against(cx.target()).await?.0
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let config: Config = cx.config()?;
        Ok(tool::doctor(self.program(&config), INSTALL))
    }
}

/// One `verify`.
struct Run<'a> {
    cx: &'a Context,
    config: &'a Config,
    base: &'a Base,
    profiles: &'a Profiles,
    program: &'a str,
    state: &'a State,
}

impl Run<'_> {
    /// Runs InSpec. Returns its results, and whether the instance refused its login.
    async fn against(&self, target: Target) -> Result<(Result<Vec<TestCase>>, bool)> {
        let way = target::way(self.cx, target, self.config, self.base)?;
        self.with_options(way).await
    }

    async fn with_options(
        &self,
        (way, variables): target::Way,
    ) -> Result<(Result<Vec<TestCase>>, bool)> {
        let (cx, config) = (self.cx, self.config);
        let stage = Stage::new(&cx.kitchen_dir)?;
        let mut options = Options::of_user(cx)?;
        options.add_target(way);
        options.add_settings(cx, config, &stage)?;
        let report = stage.path().join(REPORT);
        let reporters = Reporters::new(config.reporters(cx), options.reporters(), &report);
        let mut words = vec![self.program.to_owned(), "exec".into()];
        words.extend(arguments(config, self.profiles, &reporters, &stage)?);
        words.extend(options.arguments());
        let mut command = script::local_command(cx, &banquet_system::os::join(&words))?;
        command.envs(self.state.environment()).envs(variables);
        command.envs(licence::variables(cx, config)?);
        let stdin = Stdin::bytes(options.into_json().to_string());
        let watch = Watch::new(&*cx.output, |is_refused: &mut bool, line: &str| {
            *is_refused |= prepared::is_refusal(line);
        });
        let status = process::run(command, &stdin, &watch).await?;
        let report = cases::read(&report);
        if let Ok(report) = &report {
            reporters.copy_report(cx, report)?;
        }
        Ok((results(self.program, status, report), watch.seen()))
    }
}

/// The arguments of `inspec exec`.
fn arguments(
    config: &Config,
    profiles: &Profiles,
    reporters: &Reporters,
    stage: &Stage,
) -> Result<Vec<String>> {
    let mut words = profiles.words.clone();
    if !profiles.depends.is_empty() {
        words.push(wrapper(stage, &profiles.depends)?);
    }
    words.push("--reporter".into());
    words.extend(reporters.arguments.iter().cloned());
    let color = if config.color {
        "--color"
    } else {
        "--no-color"
    };
    // A word after the list of reporters that begins with dashes ends it.
    words.extend(["--config", "-", "--no-create-lockfile", color].map(String::from));
    if config.load_plugins == Some(false) {
        words.push("--disable-user-plugins".into());
    }
    Ok(words)
}

/// A profile that brings others, for what no argument can say (a branch, a path inside).
fn wrapper(stage: &Stage, depends: &[Map<String, Value>]) -> Result<String> {
    let profile = json!({"name": "kitchen", "version": "1.0.0", "depends": depends});
    stage.write_secret("profile/inspec.yml", profile.to_string())?;
    let names = depends.iter().filter_map(|entry| entry.get("name"));
    let lines: String = names
        .map(|name| format!("include_controls {name}\n"))
        .collect();
    stage.write_secret("profile/controls/all.rb", lines)?;
    Ok(stage.path().join("profile").display().to_string())
}

fn results(program: &str, status: ExitStatus, report: Result<String>) -> Result<Vec<TestCase>> {
    let finished = [0, FAILED, SKIPPED, PROFILE_NOT_LOADED].contains(&status.0);
    if !finished || report.is_err() {
        let error = tool::tool_exit_error(&format!("{program} exec"), status.0, "");
        let hint = licence::hint(status.0);
        let hint = hint.unwrap_or("It ended before it had a result; what it said is above.");
        return Err(error.hint(hint));
    }
    let cases = report::cases(&report?)?;
    match status.0 {
        FAILED | PROFILE_NOT_LOADED => Ok(cases::with_exit(cases, program, status)),
        _ => Ok(cases),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_no_argument_can_say_is_a_profile() {
        let root = tempfile::tempdir().unwrap();
        let stage = Stage::new(&root.path().join(".kitchen")).unwrap();
        let depends = json!([{"name": "ssh", "git": "https://example.org/a.git", "tag": "v1"}]);
        let depends: Vec<Map<String, Value>> = serde_json::from_value(depends).unwrap();
        let path = wrapper(&stage, &depends).unwrap();
        let read = |name: &str| std::fs::read_to_string(format!("{path}/{name}")).unwrap();
        let profile: Value = serde_json::from_str(&read("inspec.yml")).unwrap();
        assert_eq!(profile["depends"][0]["tag"], "v1");
        assert_eq!(read("controls/all.rb"), "include_controls \"ssh\"\n");
    }
}
