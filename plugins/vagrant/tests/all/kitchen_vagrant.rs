//! Effects that kitchen-vagrant has without being asked, against the stand-in for `vagrant`.
#![cfg(unix)]

use banquet_sdk::{Driver, Status};
use banquet_vagrant::Vagrant;
use serde_json::{Value, json};

use crate::support::{Project, StandIn};

fn merged(mut section: Value, more: &Value) -> Value {
    let more = more.as_object().unwrap().clone();
    section.as_object_mut().unwrap().extend(more);
    section
}

async fn vagrantfile(settings: &Value) -> String {
    let (project, vagrant) = (Project::new(), StandIn::new());
    let mut machine = project.machine(None, "web", merged(vagrant.section(), settings));
    machine.create().await.unwrap();
    std::fs::read_to_string(project.environment("web-linux").join("Vagrantfile")).unwrap()
}

#[tokio::test]
async fn plugins_of_vagrant_and_the_switch_of_hyperv_are_configured() {
    let plain = vagrantfile(&json!({})).await;
    assert!(plain.contains("berkshelf.enabled = false if"), "{plain}");
    assert!(
        !plain.contains("cache.scope") && !plain.contains("bridge"),
        "{plain}"
    );
    for (settings, line) in [
        (json!({"cachier": true}), "c.cache.scope = :box if"),
        (
            json!({"cachier": ":machine"}),
            "c.cache.scope = :machine if",
        ),
        (
            json!({"provider": "hyperv"}),
            "c.vm.network :public_network, bridge: ",
        ),
    ] {
        let text = vagrantfile(&settings).await;
        assert!(text.contains(line), "{line}: {text}");
    }
}

#[tokio::test]
async fn sizes_and_times_may_be_products() {
    let disk = json!({"filename": "data.vmdk", "size": "10 * 1024"});
    let text =
        vagrantfile(&json!({"boot_timeout": "10 * 60", "customize": {"createhd": disk}})).await;
    assert!(text.contains("boot_timeout = 600"), "{text}");
    assert!(text.contains("\"--size\", 10240]"), "{text}");
}

#[tokio::test]
async fn a_box_that_another_vagrant_downloads_is_waited_for() {
    let (project, vagrant) = (Project::new(), StandIn::new());
    vagrant.write("downloading", "");
    let mut machine = project.machine(None, "web", vagrant.section());
    machine.create().await.unwrap();
    assert_eq!(machine.status().await, Status::Running);
    assert!(!vagrant.dir.path().join("downloading").exists());
}

#[test]
fn settings_without_their_effect_are_warned_about() {
    let project = Project::new();
    for (name, text) in [
        ("more.rb", "config.vm.define \"target\"\n"),
        ("plain.rb", "  # config.vm.define \"target\"\n"),
        ("template.erb", "<%= config[:box] %>"),
    ] {
        std::fs::write(project.root.path().join(name), text).unwrap();
    }
    let erb = json!({"vagrantfile_erb": "template.erb", "box": "#{name}"});
    for (cluster, settings, key) in [
        (
            None,
            json!({"use_sudo": false, "vagrantfiles": ["plain.rb"]}),
            None,
        ),
        (None, json!({"use_sudo": true}), Some("/use_sudo")),
        (
            None,
            json!({"use_cached_chef_client": true}),
            Some("/use_cached_chef_client"),
        ),
        (None, json!({"dry_run": true}), Some("/dry_run")),
        (
            None,
            json!({"ssh_key": "#{Dir.home}/key"}),
            Some("/ssh_key"),
        ),
        (
            None,
            json!({"customize": {"createhd": [{"filename": "#{x}"}]}}),
            Some("/customize"),
        ),
        (
            None,
            json!({"vagrantfiles": ["more.rb"]}),
            Some("/vagrantfiles"),
        ),
        (
            None,
            json!({"network": [["public_network"]]}),
            Some("/network/0"),
        ),
        (None, erb.clone(), None),
        (Some("shop"), erb, Some("/vagrantfile_erb")),
    ] {
        let section = merged(json!({"provider": "virtualbox"}), &settings);
        let warnings = Vagrant.warnings(&project.machine(cluster, "web", section).cx);
        let keys: Vec<_> = warnings.iter().filter_map(|it| it.key.as_deref()).collect();
        assert_eq!(keys, Vec::from_iter(key), "{settings}");
    }
}

#[tokio::test]
async fn a_cluster_with_a_template_in_erb_fails_before_vagrant_starts() {
    let (project, vagrant) = (Project::new(), StandIn::new());
    std::fs::write(project.root.path().join("mine.erb"), "<%= config[:box] %>").unwrap();
    let section = merged(vagrant.section(), &json!({"vagrantfile_erb": "mine.erb"}));
    let mut members = project.members(&["db"], |_| section.clone()).await;
    let error = members[0].create().await.unwrap_err();
    assert!(error.message.contains("is written in ERB"), "{error}");
    assert_eq!(vagrant.calls(), [""; 0]);
    members[0].destroy().await;
}
