//! How the time of planning grows with the input. Linear growth gives a ratio of at most 10.

use banquet_test_kit::measure::{Table, pair, time};

use crate::project;

/// The highest ratio that counts as linear. Quadratic growth gives 100.
const LINEAR_RATIO: f64 = 15.0;

/// Compares `plan` of a chaos schedule of `faults` faults with that of a tenth of them.
pub fn chaos_schedule(table: &mut Table, runs: usize, faults: usize) {
    let [large, small] = [faults, faults / 10].map(|seconds| {
        project::with_config(&format!(
            "platforms: [{{name: p}}]\nsuites: [{{name: a}}, {{name: b}}]\nmultisuites:\n\
             - name: app\n  steps:\n  - converge a\n  - converge b\n  \
             - chaos: {{faults: [kill], every: 1s, for: {seconds}s}}\n"
        ))
    });
    let times = pair(
        runs,
        || time(&mut large.command("plan")),
        || time(&mut small.command("plan")),
    );
    let title = format!("`plan` of a chaos schedule of {faults} seconds");
    table.ratio(&title, &times, "a tenth of it", LINEAR_RATIO);
}
