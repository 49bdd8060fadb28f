//! Compares the output of fixtures/surroundings with that of Test Kitchen.

use std::collections::BTreeMap;

use super::Building;
use crate::support::{Project, needs};

/// One value of the probe.
struct Fact<'a> {
    transport: &'a str,
    suite: &'a str,
    place: &'a str,
    name: &'a str,
    /// The value with Test Kitchen.
    theirs: &'a str,
}

const PATH_OF_IMAGE: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The value with this program. Each arm is a difference that docs/reference/compatibility.md lists.
fn our_value(fact: &Fact<'_>) -> String {
    let theirs = fact.theirs;
    let value = match (fact.suite, fact.place, fact.name) {
        // A terminal would merge the streams, and end the services that a command has started.
        (_, _, "terminal") => "no",
        // Earlier releases have documented these, so their users rely on them.
        ("script", "script", "directory") | ("serverspec-command", _, "directory") => {
            "/tmp/kitchen"
        }
        ("serverspec", "install", "user") => "root in root",
        ("serverspec", "install", "path") => PATH_OF_IMAGE,
        ("ansible", "play", "variable") => "$HOME/settings",
        // BATS comes from the image, and not from a gem.
        ("busser", "bats", "path") => {
            return theirs.replace(
                "/tmp/verifier/vendor/bats/libexec",
                "/usr/libexec/bats-core",
            );
        }
        ("inspec" | "inspec-user", ..) => theirs,
        (_, _, "directory") if theirs == "/" => "/home/kitchen",
        (_, _, "path") if fact.transport == "default" => PATH_OF_IMAGE,
        // Test Kitchen sends the data, but loses it if `root_path` does not exist.
        ("command", _, "file /tmp/kitchen/data/text") => "kitchen:kitchen 644",
        // Pillars can have secrets.
        (_, _, "file /tmp/kitchen/srv/pillar/probe.sls") => "kitchen:kitchen 600",
        // /etc/ansible has links, and uploads always belong to the user.
        (_, _, "configuration") => "/tmp/kitchen/ansible.cfg",
        (_, _, name) if name.starts_with("file ") => return theirs.replace("root", "kitchen"),
        // The tools report their results, and get variables in a private file.
        (_, "puppet", "arguments") => return format!("{theirs} --detailed-exitcodes"),
        (_, "ansible-playbook", "arguments") => {
            return theirs.replace("/hosts", "/kitchen-inventory.yml").replace(
                r#"{"colour":"green"}"#,
                "@/tmp/kitchen/kitchen-variables.json",
            );
        }
        (_, "salt-call", "arguments") => {
            let output = " --out=json --out-file=/tmp/kitchen/highstate.json";
            return theirs.replace("--state-output=changes ", "") + output;
        }
        (_, "rspec", "arguments") => {
            let tests = "/tmp/verifier/suites/serverspec";
            return format!(
                "--format documentation --format json --out /tmp/verifier/serverspec.json \
                 --default-path {tests} --color -I {tests} --pattern {tests}/**/*_spec.rb -I /tmp/kitchen"
            );
        }
        _ => theirs,
    };
    value.into()
}

/// The variables of Test Kitchen that are missing. More variables are no difference.
fn missing_variables<'a>(fact: &Fact<'a>, ours: &str) -> Vec<&'a str> {
    let may_lack = |name: &str| match name {
        "SSH_TTY" => true,
        // They would hide the gems of the instance.
        "GEM_CACHE" | "GEM_HOME" | "GEM_PATH" => true,
        // Only BATS 0.4 has it.
        "BATS_PREFIX" => true,
        "MAIL" | "SSH_CLIENT" | "SSH_CONNECTION" => {
            fact.transport == "default" && fact.place != "control"
        }
        // Only Puppet itself gets it.
        "MANIFESTDIR" => fact.place == "post-apply",
        _ => false,
    };
    let is_missing = |name: &&str| !may_lack(name) && !ours.split(' ').any(|it| it == *name);
    fact.theirs.split(' ').filter(is_missing).collect()
}

fn key_and_value(line: &str) -> (&str, &str) {
    let (key, value) = line.split_once(':').unwrap();
    (key, value.trim())
}

fn compare(suite: &str) {
    let building = Building::new(Project::copy_of("fixtures/surroundings"));
    let (project, mut wrong) = (&building.0, Vec::new());
    for (transport, recorded) in [("default", "ssh"), ("ssh", "ssh"), ("docker", "docker")] {
        let ran = project.kitchen(&format!("test '^{suite}-debian-{transport}$'"));
        let output = ran.succeeds().out;
        let observed = output
            .lines()
            .filter_map(|it| it.trim().strip_prefix("observed: "));
        let mut observed: BTreeMap<_, _> = observed.map(key_and_value).collect();
        // busser-serverspec starts its own RSpec, and not the probe on the PATH.
        observed.retain(|key, _| suite != "busser" || !key.starts_with("rspec "));
        let recorded = project.read(&format!("expected/{recorded}.txt"));
        let (_, section) = recorded.split_once(&format!("[{suite}]\n")).unwrap();
        let lines = Vec::from_iter(section.lines().take_while(|it| !it.starts_with('[')));
        assert_eq!(observed.len(), lines.len(), "{output}");
        for (key, theirs) in lines.into_iter().map(key_and_value) {
            let (place, name) = key.split_once(' ').unwrap();
            let fact = Fact {
                transport,
                suite,
                place,
                name,
                theirs,
            };
            let ours = observed.get(key).copied().unwrap_or_default();
            let is_right = match name {
                "variables" => missing_variables(&fact, ours).is_empty(),
                _ => ours == our_value(&fact),
            };
            if !is_right {
                wrong.push(format!(
                    "{transport}, {key}: {ours}\n  Test Kitchen: {theirs}"
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[needs("docker-packages", "python3")]
#[test]
fn hooks_and_the_remote_verifier() {
    compare("hooks");
}

#[needs("docker-ssh", "python3")]
#[test]
fn shell_provisioner() {
    compare("command");
    compare("script");
}

#[needs("docker-ansible", "python3")]
#[test]
fn ansible() {
    compare("ansible");
    compare("ansible-command");
}

#[needs("docker-puppet", "python3")]
#[test]
fn puppet() {
    compare("puppet");
    compare("puppet-command");
}

#[needs("docker-salt", "python3")]
#[test]
fn salt() {
    compare("salt");
}

#[needs("docker-ssh", "python3")]
#[test]
fn inspec() {
    compare("inspec");
    compare("inspec-user");
}

#[needs("docker-tests", "python3")]
#[test]
fn serverspec() {
    compare("serverspec");
    compare("serverspec-command");
}

#[needs("docker-tests", "python3")]
#[test]
fn busser() {
    compare("busser");
}
