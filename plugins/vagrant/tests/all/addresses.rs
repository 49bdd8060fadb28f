//! Addresses of clusters that exist at the same time, against the stand-in for `vagrant`.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use banquet_sdk::{Driver, Peers};
use banquet_vagrant::Vagrant;
use serde_json::{Value, json};

use crate::support::{Machine, Project, StandIn, create_all};

const SUITES: [&str; 2] = ["db", "web"];

fn addresses(members: &[Machine]) -> Vec<String> {
    let address = |it: &Machine| it.state.str("address").unwrap().to_owned();
    members.iter().map(address).collect()
}

fn with_fixed_subnet(vagrant: &StandIn) -> Value {
    let mut section = vagrant.section();
    section["cluster_network"] = json!("10.1.2.0/24");
    section
}

/// Plans a cluster in a project of its own, and returns the address of its first member.
async fn next_address(vagrant: &StandIn) -> (Project, String) {
    let project = Project::new();
    let members = project.members(&SUITES, |_| with_fixed_subnet(vagrant));
    let first = addresses(&members.await).remove(0);
    (project, first)
}

fn age_all_leases(vagrant: &StandIn) {
    let long_ago = SystemTime::now() - Duration::from_secs(8 * 24 * 3600);
    for entry in std::fs::read_dir(vagrant.leases()).unwrap() {
        let file = std::fs::File::open(entry.unwrap().path()).unwrap();
        file.set_modified(long_ago).unwrap();
    }
}

#[test]
fn simultaneous_projects_never_share_an_address() {
    let vagrant = StandIn::new();
    // VirtualBox has only eight subnets.
    let projects: Vec<Project> = (0..12).map(|_| Project::new()).collect();
    let start = std::sync::Barrier::new(projects.len());
    let plan = |project: &Project| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().build().unwrap();
        start.wait();
        addresses(&runtime.block_on(project.members(&SUITES, |_| vagrant.section())))
    };
    let all: Vec<String> = std::thread::scope(|scope| {
        let threads: Vec<_> = projects.iter().map(|it| scope.spawn(|| plan(it))).collect();
        threads
            .into_iter()
            .flat_map(|it| it.join().unwrap())
            .collect()
    });
    assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), 24, "{all:?}");
}

#[tokio::test]
async fn destroying_a_cluster_frees_its_addresses() {
    let (project, vagrant) = (Project::new(), StandIn::new());
    let members = project.members(&SUITES, |_| with_fixed_subnet(&vagrant));
    let mut members = members.await;
    assert_eq!(addresses(&members), ["10.1.2.10", "10.1.2.11"]);
    let (_second, address) = next_address(&vagrant).await;
    assert_eq!(address, "10.1.2.12");
    for member in &mut members {
        member.destroy().await;
    }
    Vagrant.dissolve(&members[0].cx).await.unwrap();
    assert_eq!(next_address(&vagrant).await.1, "10.1.2.10");
}

#[tokio::test]
async fn only_an_old_lease_without_its_environment_expires() {
    let vagrant = StandIn::new();
    let (_kept, _) = next_address(&vagrant).await;
    let (deleted, address) = next_address(&vagrant).await;
    assert_eq!(address, "10.1.2.12");
    drop(deleted);
    let (_third, address) = next_address(&vagrant).await;
    assert_eq!(address, "10.1.2.14");
    age_all_leases(&vagrant);
    assert_eq!(next_address(&vagrant).await.1, "10.1.2.12");
}

#[tokio::test]
async fn a_cluster_of_the_project_without_a_lease_keeps_its_addresses() {
    let vagrant = StandIn::new();
    let (project, _) = next_address(&vagrant).await;
    std::fs::remove_dir_all(vagrant.leases()).unwrap();
    let mut other = project.machine(Some("lab"), "app", with_fixed_subnet(&vagrant));
    let peers = Peers(vec![other.peer()]);
    let planned = Vagrant.gossip(&other.cx, &peers, &mut other.state);
    planned.await.unwrap();
    assert_eq!(other.state.str("address"), Some("10.1.2.12"));
}

#[tokio::test]
async fn a_fixed_address_of_another_cluster_is_skipped() {
    let (project, vagrant) = (Project::new(), StandIn::new());
    let mut section = vagrant.section();
    section["network"] = json!([["private_network", {"ip": "10.1.2.10"}]]);
    project.members(&["db"], |_| section.clone()).await;
    assert_eq!(next_address(&vagrant).await.1, "10.1.2.11");
}

#[tokio::test]
async fn a_members_host_name_resolves_to_the_address_that_its_peers_use() {
    let (project, vagrant) = (Project::new(), StandIn::new());
    let section = |suite: &str| {
        let mut section = with_fixed_subnet(&vagrant);
        match suite {
            "fixed" => section["network"] = json!([["private_network", {"ip": "10.9.9.9"}]]),
            "chosen" => {
                let options = json!({"ip": "10.8.8.8", "hostname": true});
                section["network"] = json!([["public_network", options]]);
            }
            "risky" => section["vm_hostname"] = json!("host"),
            _ => {}
        }
        section
    };
    let suites = ["db", "fixed", "chosen", "risky"];
    let mut members = project.members(&suites, section).await;
    for created in create_all(&mut members).await {
        created.unwrap();
    }
    let hosts = suites.map(|suite| {
        std::fs::read_to_string(vagrant.dir.path().join(format!("hosts-{suite}-linux"))).unwrap()
    });
    assert_eq!(
        hosts,
        [
            "10.1.2.10 db-linux.vagrantup.com\n",
            "10.9.9.9 fixed-linux.vagrantup.com\n",
            "10.8.8.8 chosen-linux.vagrantup.com\n",
            "127.0.1.1 host\n",
        ]
    );
}
