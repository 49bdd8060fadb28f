//! Both provisioners with a real Ansible; the workstation is the instance.
#![cfg(unix)]

mod bench;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use banquet_ansible::Ansible;
use banquet_sdk::{Changes, ErrorKind, Provisioner, State};
use banquet_sdk_testing::{self as conformance, ProvisionerSubject};
use banquet_test_kit::needs;
use serde_json::{Value, json};

use bench::Bench;

const FILE: &str = "
- hosts: all
  gather_facts: false
  tasks:
  - name: a file
    copy: {content: x, dest: ROOT/made}
";

#[needs("ansible")]
#[tokio::test]
async fn both_conform() {
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let bench = Bench::new()
            .file("ok.yml", FILE)
            .file(
                "bad.yml",
                "- hosts: all\n  gather_facts: false\n  tasks: [{fail: {msg: no}}]\n",
            )
            .file("hosts", "localhost ansible_connection=local\n");
        let with = |name: &str| {
            let play =
                json!({"playbook": name, "ansible_inventory": "hosts", "limit": "localhost"});
            bench.with(play)
        };
        conformance::provisioner(&ProvisionerSubject {
            provisioner: &plugin,
            connection: bench.connection().await.as_ref(),
            root: bench.root(),
            good: with("ok.yml"),
            failing: with("bad.yml"),
            wrong: (
                json!({"galaxy_ignore_certs": "often"}),
                "/galaxy_ignore_certs",
            ),
        })
        .await;
    }
}

#[needs("ansible")]
#[tokio::test]
async fn peers_groups_and_variables_are_known_on_both_sides() {
    let bench = Bench::new().file(
        "site.yml",
        "
- hosts: web:&front:&servers
  gather_facts: false
  tasks:
  - copy:
      content: '{{ kitchen_peers.db.address }} {{ hostvars[groups.store[0]].ansible_host }} {{ color }}'
      dest: ROOT/made
",
    );
    let values = json!({
        "playbook": "site.yml", "hosts": "servers", "extra_vars": {"color": "dark 'red\""}
    });
    let named = Changes::Changed(vec!["copy".into()]);
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let converged = bench.converge(plugin, values.clone()).await.unwrap();
        assert_eq!(converged.changes, named);
        assert_eq!(bench.read("made"), "10.0.0.2 10.0.0.2 dark 'red\"");
        std::fs::remove_file(bench.root().join("made")).unwrap();
    }
    assert!(bench.printed().contains("changed: copy"));
    let left = bench.root().join("kitchen/kitchen-variables.json");
    assert!(!left.exists(), "variables may be secrets");
}

#[needs("ansible")]
#[tokio::test]
async fn names_stay_text_and_variables_of_the_user_are_templates() {
    let bench = Bench::new().file(
        "site.yml",
        "
- hosts: web
  gather_facts: false
  tasks:
  - copy:
      content: 'is {{ kitchen_roles[0] }} {{ kitchen_peers.web.roles[0] }} {{ group_names | max }} {{ own }}'
      dest: ROOT/made
",
    );
    let mut cx = bench.cx(json!({"playbook": "site.yml", "extra_vars": {"own": "{{ 1 + 1 }}"}}));
    Arc::make_mut(&mut cx.peers).0[1].roles = vec!["{{6*7}}".into()];
    let connection = bench.connection().await;
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let mut state = State::in_memory();
        let converged = plugin.converge(&cx, connection.as_ref(), &mut state).await;
        assert!(converged.is_ok(), "{}", bench.printed());
        assert_eq!(bench.read("made"), "is {{6*7}} {{6*7}} {{6*7}} 2");
        std::fs::remove_file(bench.root().join("made")).unwrap();
    }
}

#[needs("ansible")]
#[tokio::test]
async fn every_fact_of_a_member_is_in_the_variable_and_in_the_inventory() {
    let bench = Bench::new().file(
        "site.yml",
        "
- hosts: web
  gather_facts: false
  tasks:
  - copy:
      content: '{{ kitchen_peers | to_json }}'
      dest: ROOT/peers
  - copy:
      content: '{{ hostvars[groups.db[0]] | to_json }}'
      dest: ROOT/host
",
    );
    let members = conformance::members();
    let mut cx = bench.cx(json!({"playbook": "site.yml"}));
    cx.peers = Arc::new(members.clone());
    let connection = bench.connection().await;
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let mut state = State::in_memory();
        plugin
            .converge(&cx, connection.as_ref(), &mut state)
            .await
            .unwrap();
        let peers: Value = serde_json::from_str(&bench.read("peers")).unwrap();
        assert_eq!(peers, Value::Object(members.by_suite()));
        let host: Value = serde_json::from_str(&bench.read("host")).unwrap();
        let facts = json!(members.0[0]);
        for (fact, value) in facts.as_object().unwrap() {
            assert_eq!(&host[format!("kitchen_{fact}")], value, "{fact}");
        }
        for name in ["peers", "host"] {
            std::fs::remove_file(bench.root().join(name)).unwrap();
        }
    }
}

#[needs("ansible")]
#[tokio::test]
async fn a_syntax_error_is_reported_in_ansibles_words() {
    let bench = Bench::new().file(
        "site.yml",
        "- hosts: all\n  tasks:\n  - copy: {a: b\n    x\n",
    );
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let values = json!({"playbook": "site.yml"});
        let error = bench.converge(plugin, values).await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Action);
        assert!(error.exit_code.is_some_and(|code| code != 0));
        assert!(
            error
                .message
                .starts_with("ansible-playbook site.yml: exit code ")
        );
        // Ansible 2.14, and 2.19.
        let place = ["site.yml': line ", "site.yml:5:"];
        assert!(place.iter().any(|it| error.message.contains(it)), "{error}");
    }
}

#[needs("ansible")]
#[tokio::test]
async fn a_project_that_is_a_role_and_its_requirements_are_found() {
    let bench = Bench::new()
        .file(
            "own/tasks/main.yml",
            "- copy: {content: own, dest: ROOT/own.made}\n",
        )
        .file("own/ignored.pyc", "")
        .file(
            "other/tasks/main.yml",
            "- copy: {content: other, dest: ROOT/other.made}\n",
        )
        .file(
            "other/meta/main.yml",
            "galaxy_info: {author: a}\ndependencies: []\n",
        )
        .file(
            "requirements.yml",
            "- {src: ROOT/other.tar.gz, name: other}\n",
        )
        .file(
            "site.yml",
            "- {hosts: all, gather_facts: false, roles: [renamed, other]}\n",
        );
    let packed = Command::new("tar")
        .args([
            "-C",
            &bench.path(""),
            "-czf",
            &bench.path("other.tar.gz"),
            "other",
        ])
        .status();
    assert!(packed.unwrap().success());
    let values = json!({
        "playbook": "site.yml", "roles_path": "own", "role_name": "renamed",
        "requirements_path": "requirements.yml",
    });
    for plugin in [Ansible::playbook(), Ansible::push()] {
        bench.converge(plugin, values.clone()).await.unwrap();
        for name in ["own.made", "other.made"] {
            std::fs::remove_file(bench.root().join(name)).expect(name);
        }
    }
    assert!(bench.root().join("kitchen/roles/renamed/tasks").is_dir());
    assert!(
        !bench
            .root()
            .join("kitchen/roles/renamed/ignored.pyc")
            .exists()
    );
}

#[needs("ansible")]
#[tokio::test]
async fn groups_keep_the_users_names() {
    let bench = Bench::new()
        .file(
            "site.yml",
            "
- hosts: web-servers:&a.b
  gather_facts: false
  tasks:
  - copy: {content: '{{ color }}', dest: ROOT/made}
",
        )
        .file("group_vars/web-servers.yml", "color: green\n");
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let values = json!({
            "playbook": "site.yml", "hosts": ["web-servers", "a.b"], "group_vars_path": "group_vars",
        });
        bench.converge(plugin, values).await.unwrap();
        assert_eq!(bench.read("made"), "green");
        std::fs::remove_file(bench.root().join("made")).unwrap();
    }
}

#[needs("ansible")]
#[tokio::test]
async fn a_playbook_without_a_play_for_the_instance_fails() {
    let bench = Bench::new()
        .file("site.yml", &FILE.replace("all", "web-servers"))
        .file(
            "tagged.yml",
            &FILE.replace("  - name", "  - tags: [x]\n    name"),
        );
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let mut values = json!({"playbook": "site.yml", "hosts": "web_servers"});
        let error = bench.converge(plugin, values.clone()).await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Action);
        assert_eq!(
            error.message,
            "ansible-playbook site.yml: no play was for this instance, which is in web_servers"
        );
        values["require_plays"] = json!(false);
        bench.converge(plugin, values).await.unwrap();
        // Without `hosts` it is reported.
        let values = json!({"playbook": "site.yml"});
        bench.converge(plugin, values).await.unwrap();
        let hint = "no play was for this instance. Set `hosts`";
        assert!(bench.printed().contains(hint));
        // A play of which the tags leave nothing is for the instance all the same.
        let values = json!({"playbook": "tagged.yml", "hosts": "web_servers", "tags": "y"});
        bench.converge(plugin, values).await.unwrap();
    }
}

#[needs("ansible")]
#[tokio::test]
async fn a_directory_of_roles_may_have_any_name() {
    let bench = Bench::new()
        .file(
            "shared/page/tasks/main.yml",
            "- copy: {content: page, dest: ROOT/made}\n",
        )
        .file(
            "site.yml",
            "- {hosts: all, gather_facts: false, roles: [page]}\n",
        );
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let values = json!({"playbook": "site.yml", "roles_path": "shared"});
        bench.converge(plugin, values).await.unwrap();
        std::fs::remove_file(bench.root().join("made")).unwrap();
    }
}

#[needs("ansible")]
#[tokio::test]
async fn variables_of_the_user_replace_those_of_the_kitchen() {
    let names = [
        "ANSIBLE_ROLES_PATH",
        "ANSIBLE_CONFIG",
        "ANSIBLE_HOST_KEY_CHECKING",
    ];
    let bench = Bench::new()
        .file("roles/other/tasks/main.yml", "")
        .file("own/page/tasks/main.yml", "- debug: {msg: own}\n")
        .file("ansible.cfg", "[defaults]\ninventory = x\n")
        .file("own.cfg", "[defaults]\nnocows = 1\n")
        .file(
            "site.yml",
            &format!(
                "- hosts: all\n  gather_facts: false\n  roles: [page]\n  tasks:\n  - copy:\n      \
                 content: '{}'\n      dest: ROOT/made\n",
                names
                    .map(|it| format!("{{{{ lookup(\"env\", \"{it}\") }}}}"))
                    .join(" "),
            ),
        );
    let own = [bench.path("own"), bench.path("own.cfg"), "true".into()];
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let variables: BTreeMap<_, _> = names.iter().zip(&own).collect();
        let values = json!({
            "playbook": "site.yml", "roles_path": "roles", "ansible_cfg_path": "ansible.cfg",
            "ansible_host_key_checking": false, "env_vars": variables,
        });
        bench.converge(plugin, values).await.unwrap();
        assert_eq!(bench.read("made"), own.join(" "));
        std::fs::remove_file(bench.root().join("made")).unwrap();
    }
}

#[needs("ansible")]
#[tokio::test]
async fn a_vault_is_opened_and_its_password_does_not_stay() {
    let bench = Bench::new()
        .file("ansible-vault-password", "hush")
        .file("secret.yml", "color: crimson\n")
        .file(
            "site.yml",
            &FILE.replace("content: x", "content: '{{ color }}'"),
        );
    let encrypted = Command::new("ansible-vault")
        .args([
            "encrypt",
            "--vault-password-file",
            &bench.path("ansible-vault-password"),
        ])
        .arg(bench.path("secret.yml"))
        .output();
    assert!(encrypted.unwrap().status.success());
    assert!(bench.read("secret.yml").starts_with("$ANSIBLE_VAULT"));
    for plugin in [Ansible::playbook(), Ansible::push()] {
        let values = json!({"playbook": "site.yml", "extra_vars_file": "secret.yml"});
        bench.converge(plugin, values).await.unwrap();
        assert_eq!(bench.read("made"), "crimson");
        std::fs::remove_file(bench.root().join("made")).unwrap();
    }
    let left = std::fs::read_dir(bench.root().join("kitchen")).unwrap();
    let left: Vec<_> = left.map(|entry| entry.unwrap().file_name()).collect();
    assert!(
        left.iter()
            .all(|name| !name.to_string_lossy().starts_with("vault")),
        "{left:?}"
    );
}

#[needs("ansible")]
#[tokio::test]
async fn a_second_run_that_changes_something_fails_where_it_is_asked_for() {
    let bench = Bench::new().file(
        "site.yml",
        "- hosts: all\n  gather_facts: false\n  tasks: [{name: again, command: 'true'}]\n",
    );
    let mut values = json!({"playbook": "site.yml", "idempotency_test": true});
    let error = bench
        .converge(Ansible::playbook(), values.clone())
        .await
        .unwrap_err();
    assert_eq!(
        error.message,
        "idempotency_test: the second run changed: again"
    );
    values["fail_non_idempotent"] = json!(false);
    bench.converge(Ansible::push(), values).await.unwrap();
}

#[needs("ansible")]
#[tokio::test]
async fn a_play_that_is_given_up_ends() {
    let bench = Bench::new().file(
        "site.yml",
        "- hosts: all\n  gather_facts: false\n  tasks:\n  - shell: echo $$ > ROOT/pid.new; \
         mv ROOT/pid.new ROOT/pid; sleep 600\n",
    );
    let work = bench.converge(Ansible::push(), json!({"playbook": "site.yml"}));
    let begun = async {
        while !bench.root().join("pid").exists() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        ended = work => panic!("it lasts, yet {ended:?}\n{}", bench.printed()),
        () = begun => {}
        () = tokio::time::sleep(Duration::from_secs(120)) => panic!("never began: {}", bench.printed()),
    }
    let pid = bench.read("pid").trim().to_owned();
    let gone = async {
        while Path::new("/proc").join(&pid).exists() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let limit = Duration::from_secs(30);
    tokio::time::timeout(limit, gone)
        .await
        .expect("the task ended");
}

#[tokio::test]
async fn a_missing_program_is_named_with_where_it_was_sought() {
    let bench = Bench::new().file("site.yml", FILE);
    let values = json!({
        "playbook": "site.yml", "ansible_binary_path": "/no/such/place", "require_ansible_repo": false
    });
    for (plugin, message) in [
        (
            Ansible::playbook(),
            "find ansible-playbook: there is none in /no/such/place (`ansible_binary_path`)",
        ),
        (
            Ansible::push(),
            "find /no/such/place/ansible-playbook on the workstation",
        ),
    ] {
        let error = bench.converge(plugin, values.clone()).await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Unsupported);
        assert_eq!(error.message, message);
        assert_eq!(error.hints.len(), 1);
    }
    let findings = Ansible::push()
        .doctor(&bench.cx(values.clone()))
        .await
        .unwrap();
    assert!(
        findings[0]
            .message
            .contains("/no/such/place/ansible-playbook")
    );
    assert!(
        Ansible::playbook()
            .doctor(&bench.cx(values))
            .await
            .unwrap()
            .is_empty()
    );
}

#[tokio::test]
async fn a_playbook_that_is_not_there_is_the_configurations_error() {
    let bench = Bench::new();
    for (values, message) in [
        (json!({}), "no playbook is set and there is no default.yml"),
        (
            json!({"playbook": "gone.yml"}),
            "gone.yml: no such file or directory",
        ),
    ] {
        let plugin = Ansible::playbook();
        let error = bench.converge(plugin, values).await.unwrap_err();
        assert_eq!(error.key.as_deref(), Some("/playbook"));
        assert!(error.message.ends_with(message), "{error}");
    }
}

#[tokio::test]
async fn files_of_kitchen_ansible_arrive_without_being_configured() {
    let bench = Bench::new()
        .file("default.yml", "")
        .file("spec/spec_helper.rb", "helper")
        .file("spec/key", "")
        .file("test/integration/additional_copy/file", "more");
    let values = json!({
        "hosts": "servers", "require_ansible_repo": false, "require_plays": false,
        "private_key": "spec/key", "ansible_cfg_path": "gone.cfg",
        "ansible_playbook_command": "ls -l spec/key",
    });
    bench.converge(Ansible::playbook(), values).await.unwrap();
    assert_eq!(bench.read("kitchen/spec/spec_helper.rb"), "helper");
    assert_eq!(bench.read("kitchen/additional_copy/file"), "more");
    assert!(
        bench
            .read("kitchen/hosts")
            .ends_with("[servers]\nlocalhost\n")
    );
    assert!(
        bench.printed().contains("-rw-------"),
        "{}",
        bench.printed()
    );
}
