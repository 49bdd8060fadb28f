//! The processor time of each command at ten times the size, beside that at the size itself.

use std::fmt::Write;
use std::net::TcpListener;
use std::time::Duration;

use banquet_test_kit::measure::{Pair, Table, processor, processor_of};
use banquet_test_kit::serve::Server;
use banquet_test_kit::{Project, compose_command};

use crate::growth::LINEAR_RATIO;
use crate::project::{self, names};

const PLUGINS: &str = "driver: dummy\ntransport: dummy\nprovisioner: dummy\nverifier: dummy";
const TEST: &str = "test --destroy=always";
const REPORTS: [&str; 7] = [
    "report",
    "report -f junit",
    "report -f json",
    "report -f tap",
    "report -f html",
    "report --judge",
    "report --merge .kitchen/runs",
];
/// The system counts in hundredths of a second, so quick work is repeated until it has taken this long.
const LEAST_TIME: Duration = Duration::from_millis(300);

/// `smoke` makes the sizes small, and repeats nothing.
pub fn measure(table: &mut Table, smoke: bool) {
    let sizes = |count: usize, unit: &str, make: &dyn Fn(usize) -> Project| {
        let count = if smoke { count.div_ceil(50) } else { count };
        Sizes {
            small: make(count),
            large: make(count * 10),
            title: format!("{} {unit}", count * 10),
            least_time: if smoke { Duration::ZERO } else { LEAST_TIME },
        }
    };
    let projects = sizes(500, "instances", &instances);
    projects.commands(table, &["list", "validate", "plan", "diagnose", "migrate"]);
    projects.compare(table, "completion", |project| {
        processor(&mut project::complete(project))
    });

    let members = if smoke { 10 } else { 1000 };
    let for_all = |count| cluster(1, members, &"- converge web\n".repeat(count));
    sizes(100, &format!("steps for {members} members"), &for_all).commands(table, &["validate"]);
    match compose_command() {
        Ok(_) => sizes(30, "chained Compose services", &chain).commands(table, &["plan"]),
        Err(reason) => println!("Compose is not measured: {reason}"),
    }

    let steps = |count| {
        cluster(
            1,
            1,
            &format!("- create web\n{}", "- verify web1\n".repeat(count)),
        )
    };
    sizes(300, "steps", &steps).commands(table, &[TEST]);
    let lifecycle = "- converge web\n- verify web\n";
    sizes(100, "members", &|count| cluster(1, count, lifecycle)).commands(table, &[TEST, "logs"]);
    sizes(30, "platforms", &|count| cluster(count, 3, lifecycle)).commands(table, &[TEST]);

    let projects = sizes(2000, "rounds", &rounds);
    projects.commands(table, &[TEST]);
    projects.commands(table, &REPORTS);
    sizes(5000, "heartbeats", &heartbeats).commands(table, &REPORTS);

    let projects = sizes(300, "runs", &stored_runs);
    projects.commands(table, &["runs", "gc"]);
    projects.compare(table, "the server's lists and metrics", |project| {
        serve(project, |_| {
            ["/api/v1/projects", "runs", "/metrics"]
                .map(String::from)
                .into()
        })
    });
    let projects = sizes(800, "rounds", &|count| tested(rounds(count)));
    projects.compare(table, "the server's page of a run", |project| {
        serve(project, |server| vec![find_page(server, project)])
    });

    sizes(10_000, "operations of a set", &set_history)
        .commands(table, &["check history --checker set"]);
    sizes(10_000, "transactions", &append_history)
        .commands(table, &["check history --checker list-append"]);
}

/// The same project in two sizes.
struct Sizes {
    small: Project,
    large: Project,
    title: String,
    least_time: Duration,
}

impl Sizes {
    fn commands(&self, table: &mut Table, commands: &[&str]) {
        for line in commands {
            self.compare(table, &format!("`{line}`"), |project| {
                // Later rows read the record of one run.
                if *line == TEST {
                    let _ = std::fs::remove_dir_all(project.path().join(".kitchen"));
                }
                processor(&mut project.command(line))
            });
        }
    }

    fn compare(&self, table: &mut Table, what: &str, work: impl Fn(&Project) -> Duration) {
        let [large, small] = [&self.large, &self.small].map(|project| {
            let mut total = work(project);
            let mut count = 1;
            while total < self.least_time {
                total += work(project);
                count += 1;
            }
            total / count
        });
        let title = format!("{what}, {}", self.title);
        table.ratio(&title, &Pair::new(large, small), "a tenth", LINEAR_RATIO);
    }
}

fn instances(count: usize) -> Project {
    let platforms = names("p", 10);
    let suites = names("s", count / 10);
    project::with_config(&format!(
        "{PLUGINS}\nplatforms:\n{platforms}suites:\n{suites}"
    ))
}

fn cluster(platforms: usize, members: usize, steps: &str) -> Project {
    let platforms = names("p", platforms);
    let steps = steps.replace('\n', "\n  ");
    project::with_config(&format!(
        "{PLUGINS}\nplatforms:\n{platforms}suites: [{{name: web, count: {members}}}]\n\
         multisuites:\n- name: app\n  steps:\n  {steps}"
    ))
}

/// Each service depends on the one before. The first `plan` asks Compose, and fills the cache.
fn chain(count: usize) -> Project {
    let mut services = String::from("services:\n  s0: {image: banquet/busybox:1}\n");
    for number in 1..count {
        let needed = number - 1;
        let _ = writeln!(
            services,
            "  s{number}: {{image: banquet/busybox:1, depends_on: [s{needed}]}}"
        );
    }
    let project = project::with_config("compose: compose.yaml").file("compose.yaml", &services);
    project.kitchen("plan").succeeds();
    project
}

fn rounds(count: usize) -> Project {
    let steps = format!("- create web\n- {{repeat: {count}, steps: [verify web1]}}\n");
    cluster(1, 1, &steps)
}

fn tested(project: Project) -> Project {
    processor(&mut project.command(TEST));
    project
}

fn heartbeats(count: usize) -> Project {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    // It ends with the benchmark.
    std::thread::spawn(move || listener.incoming().for_each(drop));
    let keys = format!("tcp: '{address}', every: 1ms, count: {count}, max_outage: 1m");
    tested(cluster(
        1,
        1,
        &format!("- create web\n- heartbeat: {{{keys}}}\n"),
    ))
}

fn stored_runs(count: usize) -> Project {
    let project = tested(rounds(1));
    project::copy_run(&project, count - 1);
    project
}

/// The time that a new server takes to answer, without that of its start.
fn serve(project: &Project, paths: impl Fn(&Server) -> Vec<String>) -> Duration {
    let server = Server::start(project, "");
    let paths = paths(&server);
    let before = processor_of(server.id());
    for path in paths {
        assert_eq!(server.get(&path).status, 200, "{path}");
    }
    processor_of(server.id()) - before
}

fn find_page(server: &Server, project: &Project) -> String {
    let mut runs = project
        .path()
        .join(".kitchen/runs")
        .read_dir()
        .expect("runs");
    let run = runs.next().expect("a run").expect("a run").file_name();
    let name = server.project.rsplit('/').next().expect("a name");
    format!("/view?project={name}&run={}", run.display())
}

fn set_history(count: usize) -> Project {
    let mut history = String::new();
    let mut values = String::new();
    for value in 0..count {
        let _ = writeln!(history, "invoke 1 add s {value}\nok 1 add s {value}");
        let _ = write!(values, " {value}");
    }
    let _ = writeln!(history, "invoke 1 read s\nok 1 read s{values}");
    instances(10).file("history", &history)
}

/// Each key gets ten appends, and each transaction reads its key.
fn append_history(count: usize) -> Project {
    let mut history = String::new();
    for value in 0..count {
        let key = value / 10;
        let list: Vec<_> = (key * 10..=value).collect();
        for (kind, read) in [("invoke", "null".into()), ("ok", format!("{list:?}"))] {
            let _ = writeln!(
                history,
                r#"{{"type": "{kind}", "process": {}, "f": "txn", "value": [["append", {key}, {value}], ["r", {key}, {read}]]}}"#,
                value % 5
            );
        }
    }
    instances(10).file("history", &history)
}
