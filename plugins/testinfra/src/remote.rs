//! pytest on the instance.

use std::path::PathBuf;

use banquet_sdk::{Result, TestCase};
use banquet_sdk_tools::skeleton::Verification;
use banquet_sdk_tools::tool::file_name;
use shell_words::quote;

use crate::config::{Config, TESTINFRA, ignored};
use crate::report::results;

/// Runs the tests.
pub(crate) async fn run(
    run: &Verification<'_, Config>,
    tests: &[PathBuf],
) -> Result<Vec<TestCase>> {
    let bench = &run.bench;
    bench.send(TESTINFRA, tests).await?;
    let report = bench.report_path("testinfra.xml");
    let mut words = ignored(tests, |root, file| {
        let inner = file.strip_prefix(root.parent()?).ok()?;
        Some(inner.display().to_string())
    })?;
    let named = tests.iter().filter(|path| path.file_name().is_some());
    words.extend(named.map(|path| file_name(path)));
    let code = code(&bench.suites(), run.config, &words, &report);
    let status = bench.run(&code).await?;
    results(status, bench.report(&report).await, &run.cx.root, tests)
}

fn code(suites: &str, config: &Config, names: &[String], report: &str) -> String {
    let report = quote(report);
    format!(
        "as_root rm -f {report}\ncd {} || exit\n\
         as_root {} --hosts=local:// --junitxml={report} -p no:cacheprovider {} {}\ncode=$?\n\
         [ ! -e {report} ] || as_root chmod a+r {report}\nexit $code",
        quote(suites),
        config.command(),
        config.extra_flags.as_deref().unwrap_or_default(),
        shell_words::join(names)
    )
}
