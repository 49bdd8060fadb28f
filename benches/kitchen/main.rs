//! The figures of docs/design/performance.md, each beside a floor or a peer from the same run.
//!
//! `cargo bench` fails if a figure is over its limit. A limit is the usual result with room for noise, so
//! it finds a regression and is not a goal. `cargo bench --bench kitchen -- docker list` runs only these groups, and
//! `--smoke` runs each measurement once, small and without its limit. A group that lacks a tool says so.

mod ansible;
mod compose;
mod delay;
mod docker;
mod dummy;
mod explore;
mod faults;
mod growth;
mod list;
#[cfg(target_os = "linux")]
mod metal;
mod monitor;
mod no_route;
#[cfg(unix)]
mod openstack;
mod project;
#[cfg(unix)]
mod qemu;
mod report;
mod reuse;
mod sandbox;
mod serve;
mod simulated;
mod tenfold;
mod terraform;
#[cfg(feature = "winrm")]
mod winrm;
mod workload;

use banquet_test_kit::measure::Table;

const GROUPS: &str = "ansible compose delay docker dummy explore faults growth list metal monitor no-route openstack qemu \
    record report reuse sandbox scale serve simulated sites tenfold terraform winrm workload";

fn main() {
    let smoke = std::env::args().any(|argument| argument == "--smoke");
    let runs = if smoke { 1 } else { 11 };
    let size = |full: usize| if smoke { full / 50 } else { full };
    let mut table = Table::default();
    let named: Vec<_> = std::env::args()
        .skip(1)
        .filter(|it| !it.starts_with('-'))
        .collect();
    let wanted = |group: &str| named.is_empty() || named.contains(&group.into());
    if let Some(name) = named
        .iter()
        .find(|it| !GROUPS.split(' ').any(|group| group == *it))
    {
        eprintln!("There is no group '{name}'. Choose from: {GROUPS}");
        std::process::exit(2);
    }
    if wanted("list") {
        list::measure(&mut table, runs);
    }
    if wanted("growth") {
        growth::chaos_schedule(&mut table, runs, size(1_000_000));
        growth::top_level_steps(&mut table, runs, size(4_000));
    }
    if cfg!(target_os = "linux") && wanted("tenfold") {
        tenfold::measure(&mut table, smoke);
    }
    if wanted("record") {
        report::record(&mut table, runs * 5);
    }
    if wanted("report") {
        report::much(&mut table, size(500));
        report::page(&mut table, runs.min(5));
    }
    if wanted("serve") {
        serve::clients(&mut table, runs.min(5), size(100));
        serve::latency(&mut table, size(100));
        serve::list(&mut table, runs, size(10_000));
    }
    if wanted("sites") {
        serve::sites(&mut table, runs);
    }
    if wanted("dummy") {
        dummy::measure(&mut table, runs.min(5), size(1000));
    }
    if wanted("simulated") {
        simulated::measure(
            &mut table,
            &[(size(1000), 1400.0), (size(10_000), 14_000.0)],
        );
    }
    if cfg!(target_os = "linux") && wanted("sandbox") {
        sandbox::measure(&mut table, runs.min(7));
        faults::heartbeat(&mut table, runs.min(3));
    }
    if cfg!(target_os = "linux") && wanted("scale") {
        sandbox::growth(&mut table, runs.min(3), size(500));
    }
    if cfg!(target_os = "linux") && wanted("delay") {
        delay::measure(&mut table, runs.min(3), size(100));
    }
    #[cfg(feature = "winrm")]
    if wanted("winrm") {
        winrm::measure(&mut table, runs);
    }
    #[cfg(unix)]
    if wanted("qemu") {
        qemu::measure(&mut table, runs.min(3));
    }
    #[cfg(target_os = "linux")]
    if wanted("metal") {
        metal::measure(&mut table, runs.min(3));
    }
    let has_docker = docker::available()
        .inspect_err(|reason| println!("Docker is not measured: {reason}"))
        .is_ok();
    if cfg!(target_os = "linux") && wanted("reuse") {
        reuse::sandbox(&mut table, runs.min(7));
        if has_docker {
            reuse::docker(&mut table, docker::IMAGE, runs);
        }
    }
    let driver = format!("{{name: docker, image: '{}', pull: never}}", docker::IMAGE);
    if cfg!(target_os = "linux") && wanted("workload") {
        workload::measure(&mut table, runs.min(7));
        workload::process_fault(&mut table, "sandbox", "sandbox", 35.0);
        if has_docker {
            workload::process_fault(&mut table, &driver, "Docker", 140.0);
        }
    }
    if cfg!(target_os = "linux") && wanted("monitor") {
        monitor::hello_db(&mut table, runs);
        monitor::throughput(&mut table, runs, size(4000));
        monitor::growth(&mut table, runs.min(5), size(100));
        if has_docker {
            monitor::containers(&mut table, &driver, runs);
        }
    }
    if has_docker && wanted("docker") {
        docker::measure(&mut table, runs.min(7));
    }
    if cfg!(target_os = "linux") && wanted("faults") {
        faults::measure(&mut table, "sandbox", "sandbox", &faults::SIGNALS, runs);
    }
    if has_docker && wanted("faults") {
        faults::measure(&mut table, &driver, "Docker", &faults::DOCKER, runs);
    }
    if has_docker && wanted("compose") {
        compose::measure(&mut table, runs.min(7));
    }
    if has_docker && wanted("ansible") {
        ansible::measure(&mut table, runs.min(5));
    }
    if wanted("terraform") {
        terraform::measure(&mut table, runs.min(7));
    }
    if cfg!(target_os = "linux") && has_docker && wanted("no-route") {
        no_route::measure(&mut table, runs.min(7));
    }
    #[cfg(unix)]
    if has_docker && wanted("openstack") {
        openstack::measure(&mut table, runs.min(3));
    }
    if cfg!(target_os = "linux") && wanted("explore") {
        explore::measure(&mut table, smoke);
    }
    println!("{table}");
    if !smoke && !table.broken.is_empty() {
        println!("Over their limits:\n{}", table.broken.join("\n"));
        std::process::exit(1);
    }
}
