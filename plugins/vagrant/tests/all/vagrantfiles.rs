//! The real Vagrant reads the Vagrantfiles that the driver writes for all of its providers.
#![cfg(unix)]

use std::path::Path;
use std::process::Command;

use banquet_test_kit::needs;

use crate::support::{Project, StandIn};
use serde_json::{Value, json};

/// Every setting that is not the provider's own.
fn rich(section: Value, provider: &str) -> Value {
    let mut section = section;
    let more = json!({
        "provider": provider, "box": "a/b", "box_url": ["http://x/1", "http://x/2"], "box_version": 1.5,
        "box_check_update": false, "box_download_insecure": true, "box_download_ca_cert": "ca.pem",
        "network": [["forwarded_port", {"guest": 80, "host": 8080, "auto_correct": true}]],
        "synced_folders": [[".", "/a \"#{b}\"", {"create": true}], ["x", "/b", "type: :rsync"]],
        "vm_hostname": format!("{}.example", provider.replace('_', "-")), "guest": "debian", "communicator": "ssh",
        "boot_timeout": "60", "env": ["A='b c'"], "username": "u", "password": "p#{1}",
        "ssh": {"insert_key": false, "forward_agent": true}, "winrm": {"timeout": 5},
        "use_cached_chef_client": true, "kitchen_cache_directory": "cache", "cachier": true, "gui": false, "linked_clone": true,
    });
    let settings = section.as_object_mut().unwrap();
    settings.extend(more.as_object().unwrap().clone());
    section
}

const ERB: &str = r#"Vagrant.configure("2") do |c|
  c.vm.box = "<%= config[:box] %>"
  c.vm.hostname = "<%= config[:vm_hostname] %>"
<% config[:synced_folders].each do |source, target, options| %>
  c.vm.synced_folder <%= source.inspect %>, <%= target.inspect %>, <%= options %>
<% end %>
  # <%= instance.name %> <%= instance.platform.name %> <%= config[:customize][:memory] %> <%= config[:note] %>
  # <%= SecureRandom.uuid %> <%= config[:ssh].size + config[:network].size %>
end
"#;

#[needs("vagrant")]
#[tokio::test]
async fn vagrant_renders_a_template_in_erb_once_for_each_create() {
    let (project, stand_in) = (Project::new(), StandIn::new());
    std::fs::write(project.root.path().join("Vagrantfile.erb"), ERB).unwrap();
    let mut section = stand_in.section();
    section["vagrantfile_erb"] = json!("Vagrantfile.erb");
    section["customize"] = json!({"memory": 512});
    section["synced_folders"] = json!([[".", "/%{instance_name}", {"create": true}]]);
    section["note"] = json!("#{text}");
    let mut machine = project.machine(None, "web", section);
    machine.create().await.unwrap();
    let root = project.environment("web-linux");
    let rendered = || {
        validate(&root);
        std::fs::read_to_string(root.join("Vagrantfile.rendered")).unwrap()
    };
    let first = rendered();
    for expected in [
        r#"c.vm.box = "mine""#,
        r#"c.vm.hostname = "web-linux.vagrantup.com""#,
        r#""/web-linux", create: true"#,
        "# web-linux linux 512 #{text}",
    ] {
        assert!(first.contains(expected), "{expected}: {first}");
    }
    assert_eq!(rendered(), first);
    machine.create().await.unwrap();
    assert_ne!(rendered(), first);
    machine.destroy().await;
}

#[tokio::test]
async fn multisuites_forward_ports_on_the_loopback() {
    let (project, stand_in) = (Project::new(), StandIn::new());
    let mut section = stand_in.section();
    section["network"] = json!([
        ["forwarded_port", {"guest": 80, "host": 8080}],
        ["forwarded_port", {"guest": 81, "host": 8081, "host_ip": "0.0.0.0"}],
    ]);
    let mut single = project.machine(None, "db", section.clone());
    let mut members = project.members(&["web"], |_| section.clone()).await;
    for (machine, environment, first) in [
        (&mut single, "db-linux", "host: 8080\n"),
        (&mut members[0], "shop", r#"8080, host_ip: "127.0.0.1""#),
    ] {
        machine.create().await.unwrap();
        let file = project.environment(environment).join("Vagrantfile");
        let text = std::fs::read_to_string(file).unwrap();
        assert!(text.contains(first), "{text}");
        assert!(text.contains(r#"8081, host_ip: "0.0.0.0""#), "{text}");
        machine.destroy().await;
    }
}

/// Asserts that the real Vagrant accepts the environment. Returns the Vagrantfile.
fn validate(root: &Path) -> String {
    let validated = Command::new("vagrant")
        .args(["validate", "--ignore-provider"])
        .current_dir(root)
        .env("VAGRANT_CHECKPOINT_DISABLE", "1")
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&validated.stderr);
    let text = std::fs::read_to_string(root.join("Vagrantfile")).unwrap();
    assert!(validated.status.success(), "{said}\n{text}");
    text
}

#[needs("vagrant")]
#[tokio::test]
async fn vagrant_finds_no_fault_with_them() {
    let (project, stand_in) = (Project::new(), StandIn::new());
    std::fs::create_dir(project.root.path().join("x")).unwrap();
    std::fs::write(project.root.path().join("ca.pem"), "").unwrap();
    let providers = [
        "virtualbox",
        "libvirt",
        "parallels",
        "vmware_desktop",
        "hyperv",
    ];
    let customize = |provider: &str| match provider {
        "libvirt" => json!({"memory": 512, "storage": ":file, size: \"1G\""}),
        _ => json!({"memory": 512, "cpus": 1}),
    };
    let section = |provider: &str| {
        let mut section = rich(stand_in.section(), provider);
        section["customize"] = customize(provider);
        section
    };
    let mut members = project.members(&providers, section).await;
    for member in &mut members {
        member.create().await.unwrap();
    }
    let text = validate(&project.environment("shop"));
    assert_eq!(
        text.matches("config.vm.define").count(),
        providers.len(),
        "{text}"
    );
    for member in &mut members {
        member.destroy().await;
    }
}
