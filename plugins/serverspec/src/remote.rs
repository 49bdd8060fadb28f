//! RSpec on the instance.

use std::path::Path;

use banquet_sdk::{Error, Result, TestCase};
use banquet_sdk_tools::shell::login;
use banquet_sdk_tools::skeleton::Verification;
use banquet_sdk_tools::tool::{busser, file_name};
use shell_words::quote;

use crate::config::{Config, spec_opts};
use crate::report::results;

/// Sends `gemfile` to the instance, and has Bundler install its gems.
pub(crate) async fn install_gems(run: &Verification<'_, Config>, gemfile: &str) -> Result<()> {
    let (bench, local) = (&run.bench, run.cx.root.join(gemfile));
    if !local.is_file() {
        let message = format!("{}: no such file", local.display());
        return Err(Error::missing("/gemfile", message));
    }
    let gemfile = format!("{}/{}", bench.suites(), file_name(&local));
    bench.send("gemfile", &[local]).await?;
    let bundle = run.config.bundle();
    let command = format!("{} install --gemfile={}", quote(&bundle), quote(&gemfile));
    bench.install(&command).await
}

/// Runs the tests, after sending those of `directory` if they are wanted.
pub(crate) async fn run(run: Verification<'_, Config>, directory: &Path) -> Result<Vec<TestCase>> {
    let as_root = as_root(&run);
    let start = choose_start(&run, directory);
    let (mut bench, config) = (run.bench, run.config);
    let report = bench.report_path("serverspec.json");
    let work = if let Some(command) = config.custom() {
        bench.set("SPEC_OPTS", spec_opts(&config.format, &report));
        command.to_owned()
    } else if config.own_tests() {
        let name = file_name(directory);
        if !busser::sends_files(run.cx) {
            bench.send(&name, &[directory.to_owned()]).await?;
        }
        let remote = format!("{}/{name}", bench.suites());
        let patterns = [format!("{remote}/**/*_spec.rb")];
        let line = config.command(&remote, &patterns, &report, shell_words::quote);
        // kitchen-verifier-serverspec has this directory on Ruby's path.
        format!("{as_root} {line} -I {}", quote(&config.default_path))
    } else {
        let line = config.command(
            &config.default_path,
            &config.patterns.0,
            &report,
            shell_words::quote,
        );
        format!("{as_root} {line}")
    };
    let status = bench.run(&code(config, start, &work, &report)).await?;
    results(config, status, bench.report(&report).await)
}

/// The directory in which RSpec starts. busser-serverspec stays in that of the login.
fn choose_start<'a>(run: &Verification<'a, Config>, tests: &Path) -> &'a str {
    let is_configured =
        run.config.custom().is_some() || run.cx.section.values.contains_key("default_path");
    if busser::is_imitated(run.cx) && tests.ends_with("serverspec") && !is_configured {
        "."
    } else {
        &run.config.default_path
    }
}

/// The words before `rspec`. The default of kitchen-verifier-serverspec is `sudo -E -H`, which gives
/// the tests root's home; that of Busser is `sudo -E`.
fn as_root(run: &Verification<'_, Config>) -> &'static str {
    let is_default = run.base.sudo && run.base.sudo_command.is_none();
    if is_default && run.cx.plugins.verifier == "serverspec" && login::applies(run.cx) {
        r#"as_root env HOME="$(echo ~root)""#
    } else {
        "as_root"
    }
}

/// Shell code around `work`: its directory before, the report readable after.
fn code(config: &Config, start: &str, work: &str, report: &str) -> String {
    let start = quote(start);
    let path = quote(&config.default_path);
    let report = quote(report);
    let before = config
        .additional_serverspec_command
        .as_deref()
        .unwrap_or(":");
    let after = if config.remove_default_path {
        format!("as_root rm -rf {path}")
    } else {
        ":".into()
    };
    format!(
        "{before}\nas_root rm -f {report}\nmkdir -p {path} \"$(dirname {report})\" && cd {start} || exit\n\
         {work}\ncode=$?\n[ ! -e {report} ] || as_root chmod a+r {report}\ncd /\n{after}\nexit $code"
    )
}
