//! The engine beside the release f80f04d, whose release build `BANQUET_BASELINE` names.

use std::path::PathBuf;
use std::time::Duration;

use banquet_test_kit::Project;
use banquet_test_kit::measure::{Table, pair, peak, processor, sums, time};

use crate::{dummy, project, sandbox};

const NAME: &str = "f80f04d";
const TEST: &str = "test --destroy=always";

pub struct Baseline {
    program: PathBuf,
}

impl Baseline {
    /// A smoke test needs no second build, because it checks no limit.
    pub fn find(is_smoke: bool) -> Option<Self> {
        let named = project::program_in("BANQUET_BASELINE");
        let program = named.or_else(|| is_smoke.then(project::measured_program));
        if program.is_none() {
            println!("The ratios to {NAME} are not measured: set BANQUET_BASELINE to its build");
        }
        program.map(|program| Self { program })
    }

    /// The same project twice: for the measured program, and for the baseline.
    fn both(&self, make: impl Fn() -> Project) -> (Project, Project) {
        (make(), make().program(self.program.clone()))
    }

    /// `list` and `test` of instances outside of clusters.
    pub fn instances(&self, table: &mut Table, runs: usize) {
        // One `list` is shorter than a tick of the clock, so only the sum of many is exact.
        for (what, platforms, suites, command, runs, most) in [
            ("`list` of 30 instances", 5, 6, "list", runs * 200, 0.45),
            ("`test` of 300 dummy instances", 15, 20, "test", runs, 0.36),
        ] {
            let (ours, theirs) = self.both(|| dummy::instances(platforms, suites));
            let found = sums(
                runs,
                || processor(&mut ours.command(command)),
                || processor(&mut theirs.command(command)),
            );
            table.compared(&format!("{what}, processor time"), &found, NAME);
            table.promise(most, "", found.ratio);
        }
    }

    /// A whole test of a cluster of `count` dummies.
    pub fn dummies(&self, table: &mut Table, runs: usize, count: usize) {
        let (ours, theirs) = self.both(|| dummy::members(count));
        let mut largest_kib = 0;
        let measure = || {
            let (took, kib) = peak(&mut ours.command(TEST));
            largest_kib = largest_kib.max(kib);
            took
        };
        let found = pair(runs, measure, || whole_test(&theirs));
        let what = format!("{count} dummy members, whole `test`");
        table.compared(&what, &found, NAME);
        table.promise(0.33, "", found.ratio);
        let megabytes = largest_kib as f64 * 1024.0 / 1e6;
        table.plain(&what, &format!("at most {megabytes:.0} MB"));
        table.promise(300.0, "MB", megabytes);
    }

    /// A whole test of `count` sandboxes, also beside a tenth of them. If each member resolves all
    /// names, the test itself grows faster than the cluster. With one name it does not.
    pub fn sandboxes(&self, table: &mut Table, runs: usize, count: usize) {
        if !sandbox::has_memory_for_large_cluster() {
            return;
        }
        let few = count.div_ceil(10);
        for (what, most_names) in [("all names", usize::MAX), ("one name", 1)] {
            let what = format!("{count} sandbox members that resolve {what}, whole `test`");
            let make = |count: usize| sandbox::resolving(count, count.min(most_names));
            let (ours, theirs) = self.both(|| make(count));
            let found = pair(runs, || whole_test(&ours), || whole_test(&theirs));
            table.compared(&what, &found, NAME);
            table.promise(0.33, "", found.ratio);
            let small = make(few);
            let found = pair(runs, || whole_test(&ours), || whole_test(&small));
            table.compared(&what, &found, &format!("{few} members"));
            table.promise(12.0, "times", found.ratio);
        }
    }
}

fn whole_test(project: &Project) -> Duration {
    time(&mut project.command(TEST))
}
