//! Verifier `goss`: Goss on the instance, each property of a resource a case.

mod code;
mod config;
mod report;

use banquet_sdk::{Context, ErrorKind, PluginInfo, Result, State, TestCase, Tests, async_trait};
use banquet_sdk_tools::skeleton::{ToolVerifier, Verification, verifier_info};
use banquet_sdk_tools::tool::{self, Base, on_machine};
use banquet_sdk_tools::{cases, impl_verifier};
use config::Config;
use config::GOSS;

const INSTALL: &str = "It is fetched from `goss_link` before the first tests; name another address \
                       or `custom_install_command`, or put the program on the PATH in a converge.";

/// Runs Goss on the instance.
#[derive(Clone, Copy, Debug, Default)]
pub struct Goss;

impl_verifier!(Goss);

#[async_trait]
impl ToolVerifier for Goss {
    type Config = Config;

    fn describe(&self) -> PluginInfo {
        verifier_info::<Config>(GOSS, "Goss on the instance")
    }

    fn settings(&self, cx: &Context) -> Result<(Config, Base)> {
        let (config, mut base): (Config, _) = (cx.config()?, on_machine::base(cx)?);
        base.sudo |= config.use_sudo;
        Ok((config, base))
    }

    fn find_tests(&self, cx: &Context) -> Result<Tests> {
        let directory = cx.tests().join(GOSS);
        let tests = self.settings(cx)?.0.tests(&directory)?.into_iter();
        Ok(Tests::Directory {
            files: tests.map(|path| directory.join(path)).collect(),
            pattern: "*.yml".into(),
            directory,
        })
    }

    fn check_settings(&self, cx: &Context) -> Result<()> {
        cx.needs_posix("verifier goss")?;
        self.find_tests(cx).map(drop)
    }

    async fn install(&self, run: &Verification<'_, Config>) -> Result<()> {
        if self.find_tests(run.cx)?.files().is_empty() {
            return Ok(());
        }
        if let Some(command) = &run.config.custom_install_command {
            return run.bench.install(command).await;
        }
        let fetched = run.bench.must("fetch Goss", &code::fetch(run.config)).await;
        fetched.map_err(|mut error| {
            // No test has run, so this is not a verdict.
            error.kind = match error.exit_code {
                Some(127) => ErrorKind::Unsupported,
                Some(_) => ErrorKind::Machine,
                None => error.kind,
            };
            error.hint(INSTALL)
        })
    }

    async fn before_tests(&self, cx: &Context, config: &Config) -> Result<()> {
        tool::pause(cx, &config.sleep).await;
        Ok(())
    }

    async fn find_tool(&self, run: &Verification<'_, Config>) -> Result<()> {
        run.bench.has(GOSS, &code::place(run.config), INSTALL).await
    }

    async fn run(&self, run: Verification<'_, Config>, _: &State) -> Result<Vec<TestCase>> {
        let (bench, directory) = (&run.bench, run.cx.tests().join(GOSS));
        let tests = run.config.tests(&directory)?;
        bench.send(GOSS, &[directory]).await?;
        let path = bench.report_path("goss.json");
        let mut all = Vec::new();
        for test in tests {
            let code = code::validate(run.config, &bench.suites(), &test, &path);
            let status = bench.run(&code).await?;
            let results = report::cases(&bench.report(&path).await?).map_err(|mut error| {
                if !status.success() {
                    return tool::tool_exit_error(&format!("goss validate {test}"), status.0, "");
                }
                error.exit_code = Some(0);
                error
            })?;
            all.extend(cases::with_exit(results, &test, status));
        }
        Ok(cases::distinct(all))
    }
}
