//! Effects that Test Kitchen's provisioners have without being asked.

use std::os::unix::fs::PermissionsExt;

use banquet_sdk::{Provisioner, State};
use banquet_test_kit::needs;
use serde_json::{Value, json};

use crate::bench::{Bench, chef, stand_in};

const RECIPE: &str = "cookbooks/app/recipes/default.rb";

fn read(bench: &Bench, path: &str) -> String {
    std::fs::read_to_string(bench.root().join(path)).unwrap()
}

fn copy_client(bench: &Bench, path: &str) {
    bench.write(path, "");
    std::fs::copy(stand_in(), bench.root().join(path)).unwrap();
}

#[needs("python3")]
#[tokio::test]
async fn an_empty_data_bag_exists_until_it_is_removed() {
    let bench = Bench::new().file(RECIPE, "data_bag('empty')\n");
    let bag = bench.root().join("data_bags/empty");
    std::fs::create_dir_all(&bag).unwrap();
    std::fs::create_dir_all(bench.root().join("cookbooks/none/files")).unwrap();
    bench.converge("chef_infra", json!({})).await.unwrap();
    assert!(!bench.has("kitchen/cookbooks/none"));
    std::fs::remove_dir(bag).unwrap();
    bench.converge("chef_infra", json!({})).await.unwrap_err();
    assert!(bench.said().contains("404"), "{}", bench.said());
}

#[needs("python3")]
#[tokio::test]
async fn only_dokken_forgets_a_removed_attribute() {
    let recipe = "file \"#{node['dir']}/flag\" do\n  content \"#{node['flag']}\"\nend\n";
    for (name, more, expected) in [
        ("dokken", json!({}), ""),
        ("dokken", json!({"clean_dokken_sandbox": false}), "set"),
        ("chef_infra", json!({}), "set"),
    ] {
        let bench = Bench::new().file(RECIPE, recipe);
        let first = json!({"attributes": {"dir": bench.path(""), "flag": "set"}});
        bench.converge(name, first).await.unwrap();
        bench.converge(name, more).await.unwrap();
        assert_eq!(read(&bench, "flag"), expected, "{name}");
    }
}

#[needs("python3")]
#[tokio::test]
async fn dokken_uses_the_log_level() {
    let bench = Bench::new().file(RECIPE, "Chef::Log.info('mark')\n");
    bench.converge("dokken", json!({})).await.unwrap();
    assert!(!bench.said().contains("INFO: mark"));
    let info = json!({"log_level": "info"});
    bench.converge("dokken", info).await.unwrap();
    assert!(bench.said().contains("INFO: mark"));
}

#[needs("python3")]
#[tokio::test]
async fn the_keys_and_the_gem_of_kitchen_cinc_select_cinc() {
    let bench = Bench::new();
    copy_client(&bench, "cinc/bin/cinc-client");
    std::fs::remove_dir_all(bench.root().join("opt")).unwrap();
    let root = bench.path("cinc");
    for name in ["cinc_infra", "chef_infra"] {
        let values = json!({"cinc_omnibus_root": root, "chef_license": null});
        bench.converge(name, values).await.unwrap();
    }
    let values = json!({"chef_omnibus_root": root});
    let error = bench.converge("chef_infra", values.clone()).await;
    assert_eq!(error.unwrap_err().exit_code, Some(127));
    bench.write("Gemfile", "gem \"kitchen-cinc\", '~> 1.0'\n");
    bench.converge("chef_infra", values).await.unwrap();
}

#[needs("python3")]
#[tokio::test]
async fn the_client_can_be_a_pattern_or_a_command() {
    let bench = Bench::new();
    copy_client(&bench, "h b/19.10.0/20260202000000/bin/chef-client");
    let older = "h b/19.9.0/20260101000000/bin/chef-client";
    bench.write(older, "#!/bin/sh\nexit 9\n");
    std::fs::set_permissions(bench.root().join(older), PermissionsExt::from_mode(0o755)).unwrap();
    for path in [
        bench.path("h b/*/*/bin/chef-client"),
        format!("env A=b '{}'", bench.path("opt/bin/chef-client")),
    ] {
        let values = json!({"chef_client_path": path});
        bench.converge("chef_infra", values).await.unwrap();
    }
}

#[needs("python3")]
#[tokio::test]
async fn nodes_lets_a_later_instance_find_an_earlier_one() {
    let find = "db = search(:node, 'role:store').first\nraise 'alone' if db.nil?\n\
                file \"#{node['dir']}/db\" do\n  content \"#{db['ipaddress']}\"\nend\n";
    let bench = Bench::new()
        .file("cookbooks/app/recipes/find.rb", find)
        .file("roles/store.json", r#"{"run_list": ["recipe[app]"]}"#);
    let connection = bench.connection().await;
    let converge = async |suite: &str, address: &str, mut more: Value| {
        more["root_path"] = json!(bench.path(&format!("kitchen-{suite}")));
        let cx = bench.cx(suite, None, bench.with(more));
        let mut state = State::in_memory();
        state.set("hostname", address);
        let converged = chef("nodes").converge(&cx, &*connection, &mut state).await;
        converged.unwrap();
    };
    let db = || -> Value {
        serde_json::from_str(&read(&bench, "test/integration/nodes/db-here.json")).unwrap()
    };
    converge("db", "192.0.2.1", json!({"run_list": ["role[store]"]})).await;
    assert_eq!(db()["id"], "db-here");
    assert_eq!(db()["automatic"]["recipes"], json!(["app"]));
    converge("web", "192.0.2.2", json!({"run_list": ["app::find"]})).await;
    assert_eq!(read(&bench, "db"), "192.0.2.1");
    converge("db", "192.0.2.3", json!({})).await;
    assert_eq!(db()["automatic"]["ipaddress"], "192.0.2.1");
    converge("db", "192.0.2.3", json!({"reset_node_files": true})).await;
    assert_eq!(db()["automatic"]["ipaddress"], "192.0.2.3");
}

#[test]
fn install_options_are_warned_about_on_windows() {
    let bench = Bench::new();
    for (shell, options, strategy, count) in [
        ("powershell", "-d cache", "once", 1),
        ("powershell", "-P chefdk", "once", 0),
        ("powershell", "-d cache", "skip", 0),
        ("bourne", "-d cache", "once", 0),
    ] {
        let values = json!({
            "chef_omnibus_install_options": options, "install_strategy": strategy, "config_path": "none.rb",
        });
        let mut cx = bench.cx("web", None, values);
        cx.platform.shell = shell.into();
        let warnings = chef("chef_infra").warnings(&cx);
        assert_eq!(warnings.len(), count, "{shell} {options}: {warnings:?}");
    }
}

#[test]
fn settings_without_their_expected_effect_are_warned_about() {
    let bench = Bench::new().file("proxy.rb", "ftp_proxy 'http://proxy.example'\n");
    let keys = |name: &str, mut values: Value| -> Vec<String> {
        if values["config_path"].is_null() {
            values["config_path"] = json!("none.rb");
        }
        let warnings = chef(name).warnings(&bench.cx("web", None, values));
        warnings.into_iter().filter_map(|it| it.key).collect()
    };
    let attributes = json!({"attributes": {"a": 1}});
    assert!(keys("chef_infra", attributes.clone()).is_empty());
    assert_eq!(keys("policyfile_zero", attributes), ["/attributes"]);
    assert_eq!(
        keys("chef_infra", json!({"product_version": 19})),
        ["/product_version"]
    );
    let ice = json!({"product_name": "chef-ice", "product_version": 19});
    assert!(keys("chef_infra", ice).is_empty());
    assert_eq!(
        keys("chef_infra", json!({"config_path": "proxy.rb"})),
        ["/config_path"]
    );
    bench.write("metadata.rb", "name File.basename(__dir__)\n");
    assert_eq!(keys("chef_infra", json!({})), ["/name"]);
}
