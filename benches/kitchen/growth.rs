//! How the time of planning and running grows with the input. Linear growth gives a ratio of at most 10.

use banquet_test_kit::measure::{Table, pair, processor, time};

use crate::project;

/// The highest ratio that counts as linear. Quadratic growth gives 100.
pub const LINEAR_RATIO: f64 = 15.0;

/// Compares `plan` of a chaos schedule of `faults` faults with that of a tenth of them.
pub fn chaos_schedule(table: &mut Table, runs: usize, faults: usize) {
    let [large, small] = [faults, faults / 10].map(|seconds| {
        project::with_config(&format!(
            "driver: dummy\nplatforms: [{{name: p}}]\nsuites: [{{name: a}}, {{name: b}}]\nmultisuites:\n\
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

/// Compares the processor time of a test with `steps` top-level steps with that of a tenth of them.
pub fn top_level_steps(table: &mut Table, runs: usize, steps: usize) {
    let [large, small] = [steps, steps / 10].map(|count| {
        let rounds = "  - {step: kill a, for: 1ms}\n  - verify a\n".repeat(count / 2);
        project::with_config(&format!(
            "driver: dummy\nprovisioner: dummy\nverifier: dummy\nplatforms: [{{name: p}}]\n\
             suites: [{{name: a}}]\nmultisuites:\n- name: app\n  steps:\n  - converge a\n{rounds}"
        ))
    });
    let times = pair(
        runs,
        || processor(&mut large.command("test")),
        || processor(&mut small.command("test")),
    );
    let title = format!("processor time of {steps} top-level steps, `kill` and `verify` in turn");
    table.ratio(&title, &times, "a tenth of them", 12.0);
}
