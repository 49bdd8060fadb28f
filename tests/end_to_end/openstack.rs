//! The driver `openstack` against a real keystone, glance, nova and neutron. Servers are containers.
#![cfg(all(target_os = "linux", feature = "openstack"))]

use std::sync::{Arc, Mutex, Weak};

use banquet_chaos::OpenStack;
use serde_json::{Value, json};

use crate::pages::plugins::blocks;
use crate::support::{Project, needs, project_id};

/// One cloud for the tests that run at the same time.
fn cloud() -> Arc<OpenStack> {
    static SHARED: Mutex<Weak<OpenStack>> = Mutex::new(Weak::new());

    let mut shared = SHARED.lock().unwrap();
    let cloud = shared
        .upgrade()
        .unwrap_or_else(|| Arc::new(OpenStack::shared().unwrap()));
    *shared = Arc::downgrade(&cloud);
    cloud
}

fn logged_in(project: Project, cloud: &OpenStack) -> Project {
    cloud
        .variables()
        .into_iter()
        .fold(project, |it, (name, value)| it.env(name, value))
}

/// The instance `a-debian-12`, with more keys for its driver.
fn config(keys: &str) -> String {
    format!(
        "driver: {{name: openstack, {keys}}}\nplatforms: [{{name: debian-12}}]\nsuites: [{{name: a}}]\n"
    )
}

fn single(cloud: &OpenStack, keys: &str) -> Project {
    logged_in(Project::new().file("kitchen.yml", &config(keys)), cloud)
}

fn noted(project: &Project, key: &str) -> String {
    let state: Value = serde_saphyr::from_str(&project.read(".kitchen/a-debian-12.yml")).unwrap();
    state[key].as_str().unwrap().into()
}

fn network(cloud: &OpenStack, name: &str) -> Value {
    cloud
        .ask(&format!("GET 9696/v2.0/networks?name={name}"), &Value::Null)
        .unwrap()["networks"][0]["id"]
        .take()
}

#[track_caller]
fn is_clean(cloud: &OpenStack, project: &Project) {
    assert_eq!(cloud.named(&project_id(project.path())).unwrap(), [""; 0]);
}

#[needs("openstack")]
#[test]
fn the_fixture_survives_a_stopped_member() {
    let cloud = cloud();
    let project = logged_in(Project::copy_of("fixtures/openstack-cluster"), &cloud);
    project.kitchen("doctor").succeeds();
    project
        .kitchen("test --gate -l debug")
        .succeeds()
        .prints("creating the floating IP")
        .prints_no("secret-of-demo");
    is_clean(&cloud, &project);
}

#[needs("openstack")]
#[test]
fn the_example_of_the_page_logs_in_with_an_application_credential() {
    let cloud = cloud();
    let user =
        cloud.ask("GET 5000/v3/auth/tokens", &Value::Null).unwrap()["token"]["user"]["id"].take();
    let request = format!(
        "POST 5000/v3/users/{}/application_credentials",
        user.as_str().unwrap()
    );
    let made = cloud
        .ask(
            &request,
            &json!({"application_credential": {"name": "page", "secret": "SECRET"}}),
        )
        .unwrap();
    let page = crate::pages::manual::root().join("plugins/openstack/README.md");
    let clouds = blocks(&page, "yaml openstack")[0]
        .replace("https://cloud.example.com:5000/v3", &cloud.url)
        .replace("ID", made["application_credential"]["id"].as_str().unwrap());
    // Keystone would refuse this project as a scope.
    let secure = "clouds: {lab: {auth: {project_name: demo}}}";
    let project = Project::new()
        .file("kitchen.yml", &blocks(&page, "yaml")[0])
        .file("home/.config/openstack/clouds.yaml", &clouds)
        .file("secure.yaml", secure);
    project
        .kitchen("test")
        .succeeds()
        .prints("creating the server group");
    is_clean(&cloud, &project);
}

#[needs("openstack")]
#[test]
fn what_a_kill_during_the_request_leaves_is_removed() {
    let cloud = cloud();
    let project = single(&cloud, "");
    project
        .start("create")
        .until("creating the server")
        .signal("KILL")
        .wait();
    project
        .kitchen("destroy")
        .succeeds()
        .prints("removing the port");
    is_clean(&cloud, &project);
}

#[needs("openstack")]
#[test]
fn gc_removes_what_has_no_state_and_gives_a_borrowed_address_back() {
    let cloud = cloud();
    let wanted = json!({"floatingip": {"floating_network_id": network(&cloud, "public"), "description": "lent-to-gc"}});
    let address = cloud.ask("POST 9696/v2.0/floatingips", &wanted).unwrap()["floatingip"]["floating_ip_address"].take();
    let project = single(&cloud, &format!("floating_ip: {address}"));
    project.kitchen("create").succeeds();
    assert_eq!(noted(&project, "hostname"), address);
    project.kitchen("gc --yes").succeeds();
    project.kitchen("exec a -c true").succeeds();
    std::fs::remove_file(project.path().join(".kitchen/a-debian-12.yml")).unwrap();
    project.kitchen("gc --yes").succeeds();
    is_clean(&cloud, &project);
    assert_eq!(cloud.named("lent-to-gc").unwrap().len(), 1);
}

#[needs("openstack")]
#[test]
fn a_package_is_an_image_with_the_disk() {
    let cloud = cloud();
    let project =
        single(&cloud, "user_data: boot").file("boot", "#!/bin/sh\necho from user data >/kept");
    project.kitchen("create").succeeds();
    project.kitchen("package a").succeeds();
    project.kitchen("destroy").succeeds();
    project.write("kitchen.yml", &config("image_ref: /^a-debian-12-/"));
    project.kitchen("create").succeeds();
    project
        .kitchen("exec a -c 'cat /kept'")
        .prints("from user data");
}

#[needs("openstack")]
#[test]
fn each_refusal_says_what_to_do() {
    let cloud = cloud();
    let small =
        "openstack_username: small, openstack_tenant: small, openstack_api_key: secret-of-small";
    let cores = format!("{small}, flavor_ref: m1.small");
    single(&cloud, "openstack_api_key: wrong-one")
        .kitchen("create")
        .exits(3)
        .complains("Check user, password");
    single(&cloud, &cores)
        .kitchen("doctor")
        .exits(1)
        .prints("1 of 1 cores left");
    single(&cloud, "key_name: nobody")
        .kitchen("doctor")
        .exits(1)
        .prints("nobody");
    for (keys, code, said) in [
        ("port: abc", 3, "`abc` is not a port"),
        ("security_group_cidr_ip: banana", 3, "expected addresses"),
        ("user_data: nowhere", 3, "nowhere"),
        ("flavor_ref: m9", 3, "m1.tiny"),
        (
            "image_ref: unfinished, glance_cache_wait_timeout: 1",
            21,
            "to be active",
        ),
        ("flavor_ref: m1.huge", 20, "No host has room"),
        ("key_name: nobody", 3, "openstack keypair list"),
        ("network_ref: public", 20, "Name an internal network"),
        (&cores, 20, "Quota exceeded for cores"),
        (
            &format!("{small}, network_ref: [private, private]"),
            20,
            "have the quota raised",
        ),
    ] {
        let project = single(&cloud, keys);
        project.kitchen("create").exits(code).complains(said);
        project.kitchen("destroy").succeeds();
        is_clean(&cloud, &project);
    }
}

#[needs("openstack")]
#[test]
fn a_server_that_never_answers_shows_its_console() {
    let cloud = cloud();
    let project = single(&cloud, "user_data: boot")
        .file("boot", "#!/bin/sh\necho no disk; sleep 600")
        .file("kitchen.local.yml", "transport: {max_wait_until_ready: 3}");
    project.kitchen("create").exits(20).prints(": no disk");
}

#[needs("openstack")]
#[test]
fn what_others_do_to_a_server_is_reported() {
    let cloud = cloud();
    let project = single(&cloud, "security_group_cidr_ip: 10.0.0.0/8");
    project.kitchen("create").succeeds();
    let server = format!("8774/v2.1/servers/{}", noted(&project, "server_id"));
    let admin = cloud.token("admin", "admin").unwrap();
    let act = |body| {
        cloud
            .ask_with(&admin, &format!("POST {server}/action"), &body)
            .unwrap()
    };
    project.write("kitchen.yml", &config("openstack_username: small, openstack_tenant: small, openstack_api_key: secret-of-small"));
    project
        .kitchen("destroy")
        .exits(3)
        .complains("with which it was created");
    project.write("kitchen.yml", &config(""));
    act(json!({"os-resetState": {"state": "error"}}));
    project.kitchen("list --live --json").prints("status ERROR");
    act(json!({"lock": null}));
    project
        .kitchen("destroy")
        .exits(20)
        .complains("openstack server unlock");
    cloud
        .ask_with(&admin, &format!("DELETE {server}"), &Value::Null)
        .unwrap();
    let gone = || cloud.ask(&format!("GET {server}"), &Value::Null).is_err();
    assert!((0..1000).any(|_| gone()));

    let name = format!("banquet__{}____a-debian-12", project_id(project.path()));
    let port = json!({"name": name, "network_id": network(&cloud, "private"), "security_groups": [noted(&project, "openstack_security_group")]});
    let port = cloud
        .ask("POST 9696/v2.0/ports", &json!({"port": port}))
        .unwrap();
    let id = port["port"]["id"].as_str().unwrap();
    project.kitchen("destroy").exits(20).complains(id);
    cloud
        .ask(&format!("DELETE 9696/v2.0/ports/{id}"), &Value::Null)
        .unwrap();
    project.kitchen("destroy").succeeds();
    is_clean(&cloud, &project);
}

#[test]
fn multisuites_need_a_range_or_a_group() {
    let project = |keys| {
        let text = config(keys) + "multisuites: [{name: shop, steps: [converge a]}]";
        Project::new().no_other_env().file("kitchen.yml", &text)
    };
    for command in ["validate", "create", "test"] {
        let printed = project("").kitchen(command).exits(3).transcript();
        assert!(printed.contains("cidr_ip: 203.0.113.0/24"), "{printed}");
    }
    // `destroy` needs no range, so it gets as far as the credentials.
    project("").kitchen("destroy").complains("no auth_url");
    for keys in ["security_group_cidr_ip: 192.0.2.0/24", "security_groups: a"] {
        project(keys).kitchen("validate").succeeds();
    }
}

#[test]
fn only_machines_need_credentials() {
    let project = Project::new()
        .no_other_env()
        .file("kitchen.yml", &config(""));
    project.kitchen("list").succeeds();
    project.kitchen("plan").succeeds();
    project.kitchen("create").exits(3).complains("OS_AUTH_URL");
    project.write(
        "kitchen.yml",
        &config(&format!("server_name: {}", "n".repeat(64))),
    );
    project
        .kitchen("create")
        .exits(3)
        .complains("more than 63 characters");
}
