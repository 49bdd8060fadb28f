//! The daily loop: snapshots, `--reuse` and `watch`.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use banquet_test_kit::measure::{Table, median, pair, time};
use banquet_test_kit::{Project, repository};

use crate::project;

/// Adds the median of `runs` times. `limit` is in starts of an empty process.
fn add_median(
    table: &mut Table,
    what: &str,
    limit: f64,
    runs: usize,
    mut one: impl FnMut() -> Duration,
) {
    let took = median((0..runs).map(|_| one()).collect());
    table.timed(what, took, limit);
}

fn run(project: &Project, line: &str) -> Duration {
    time(&mut project.command(line))
}

pub fn sandbox(table: &mut Table, runs: usize) {
    let project = project::cluster("driver: sandbox", 3, "converge {}");
    run(&project, "converge");
    for (what, command, limit) in [
        ("snapshot of 3 sandboxes", "snapshot create s", 45.0),
        ("their restore", "restore s", 100.0),
    ] {
        add_median(table, what, limit, runs, || run(&project, command));
    }

    let hello = project::with_config("");
    hello.copy_from(&repository().join("fixtures/hello-db"));
    run(&hello, "test --reuse -d never");
    run(&hello, "snapshot create s");
    add_median(
        table,
        "hello-db: `test --reuse` beyond `restore` and `verify`",
        83.0,
        runs,
        || {
            let floor = run(&hello, "restore s") + run(&hello, "verify");
            run(&hello, "test --reuse -d never").saturating_sub(floor)
        },
    );
    watch(table, &hello, runs);
}

fn watch(table: &mut Table, hello: &Project, runs: usize) {
    let converge = {
        run(hello, "destroy");
        run(hello, "converge")
    };
    let mut child = hello
        .command("watch")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    let mut verdicts = BufReader::new(child.stdout.take().expect("a pipe"))
        .lines()
        .map_while(Result::ok)
        .filter(|it| it.contains("waiting for a change"));
    let mut passed = || assert!(verdicts.next().is_some_and(|it| it.contains("passed")));
    passed();
    let mut save = |file: &str| {
        let (path, started) = (hello.path().join(file), Instant::now());
        std::fs::write(
            &path,
            std::fs::read_to_string(&path).expect("a file") + "\n",
        )
        .expect("written");
        passed();
        started.elapsed()
    };
    add_median(
        table,
        "`watch`: from a saved test to the verdict",
        415.0,
        runs,
        || save("test/ask"),
    );
    add_median(
        table,
        "from a saved script, beyond `converge`",
        415.0,
        runs,
        || save("converge/web.sh").saturating_sub(converge),
    );
    let ticks = || -> f64 {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", child.id())).expect("it runs");
        stat.split(' ')
            .skip(13)
            .take(2)
            .filter_map(|it| it.parse::<f64>().ok())
            .sum()
    };
    let (before, idle) = (ticks(), Duration::from_secs(2 * runs as u64));
    std::thread::sleep(idle);
    let percent = (ticks() - before) / idle.as_secs_f64();
    table.plain(
        "`watch` while it waits",
        &format!("{percent:.2} % of a processor"),
    );
    table.promise(0.1, " %", percent);
    child.kill().and_then(|()| child.wait()).expect("it ends");
}

pub fn docker(table: &mut Table, image: &str, runs: usize) {
    let project = project::cluster(
        &format!("driver: {{name: docker, image: '{image}'}}"),
        3,
        "converge {}",
    );
    let name = format!("banquet-bench-{}", std::process::id());
    let shell = |script: String| time(Command::new("sh").args(["-ec", &script]));
    let each = |line: &str| {
        shell(format!(
            "for n in {name}-1 {name}-2 {name}-3; do {{ {line}; }} & all=\"$all $!\"; done; \
             for id in $all; do wait $id; done"
        ))
    };
    // Members have a network of their own, on which a container starts more slowly.
    let start = format!("docker run -d --network {name} --name $n");
    shell(format!("docker network create {name}"));
    each(&format!("{start} {image} sleep 3600"));
    run(&project, "converge");
    let ours = || run(&project, "snapshot create s") + run(&project, "restore s");
    let theirs = || each("docker commit $n $n") + each(&format!("docker rm -f $n; {start} $n"));
    let both = pair(runs, ours, theirs);
    table.ratio(
        "snapshot and restore of 3 containers",
        &both,
        "`docker commit`, `rm` and `run` in parallel",
        1.5,
    );
    each("docker rm -f $n; docker rmi $n");
    shell(format!("docker network rm {name}"));
}
