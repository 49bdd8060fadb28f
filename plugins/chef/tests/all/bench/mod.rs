//! A project directory, the workstation as its instance, and the stand-in of the client.

use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;

use banquet_chef::Chef;
use banquet_exec::transport;
use banquet_sdk::{Connection, Context, Converged, Peer, Peers, Provisioner, Result, State};
use banquet_test_kit::{Fixture, merged, repository};
use serde_json::{Value, json};

pub struct Bench(Fixture);

impl Deref for Bench {
    type Target = Fixture;

    fn deref(&self) -> &Fixture {
        &self.0
    }
}

/// The provisioner of this name.
pub fn chef(name: &str) -> Chef {
    Chef::all().find(|chef| chef.info().name == name).unwrap()
}

/// The stand-in of the client.
pub fn stand_in() -> PathBuf {
    repository().join("fixtures/chef-cluster/stand-in/chef-client")
}

impl Bench {
    /// A project whose cookbook `app` writes the file `made`, and the stand-in as the client.
    pub fn new() -> Self {
        let bench = Self(Fixture::new("here"));
        for tool in ["client", "solo", "apply"] {
            let program = bench.root().join(format!("opt/bin/chef-{tool}"));
            std::fs::create_dir_all(program.parent().unwrap()).unwrap();
            std::fs::copy(stand_in(), program).unwrap();
        }
        bench
            .file("cookbooks/app/metadata.rb", "name 'app'\n")
            .file(
                "cookbooks/app/recipes/default.rb",
                "file \"#{node['dir']}/made\" do\n  content 'x'\nend\n",
            )
    }

    pub fn file(self, path: &str, text: &str) -> Self {
        self.write(path, text);
        self
    }

    /// Settings that keep to this directory, with `more`.
    pub fn with(&self, more: Value) -> Value {
        let defaults = json!({
            "sudo": false, "install_strategy": "skip", "chef_omnibus_root": self.path("opt"),
            "root_path": self.path("kitchen"), "run_list": ["recipe[app]"],
            "attributes": {"dir": self.path("")}, "chef_license": "accept-no-persist",
        });
        merged(defaults, more)
    }

    /// The context of member `suite` of a cluster, or of an instance alone.
    pub fn cx(&self, suite: &str, cluster: Option<&[&str]>, values: Value) -> Context {
        let mut cx = self.context(cluster.map(|_| "all-here"), suite, values);
        let peer = |suite: &&str| Peer {
            suite: suite.to_string(),
            instance: format!("{suite}-here"),
            platform: "here".into(),
            address: Some(format!("192.0.2.{}", suite.len())),
            ..Peer::default()
        };
        cx.peers = Arc::new(Peers(
            cluster.unwrap_or_default().iter().map(peer).collect(),
        ));
        cx
    }

    pub async fn connection(&self) -> Box<dyn Connection> {
        self.connect(&transport::Exec).await
    }

    /// Converges an instance alone.
    pub async fn converge(&self, name: &str, more: Value) -> Result<Converged> {
        let cx = self.cx("web", None, self.with(more));
        let connection = self.connection().await;
        let mut state = State::in_memory();
        chef(name).converge(&cx, &*connection, &mut state).await
    }

    /// All that was printed and noted.
    pub fn said(&self) -> String {
        self.printed()
    }
}
