//! The plugin beside the bare API and `kubectl`, on the Kubernetes of `fixtures/kubernetes/cluster`.
//! It needs the `kitchen` of the same profile. `--smoke` runs each measurement once, and only ten pods.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use banquet_sdk::{Context, Discard, Driver, Exec, Identity, State, Transport};
use banquet_test_kit::Directory;
use banquet_test_kit::measure::{Table, millis, pair, time};
use futures::future::join_all;
use futures::{StreamExt, TryStreamExt};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, AttachParams, ListParams, WatchEvent, WatchParams};
use serde_json::json;
use tokio::runtime::Runtime;

const IMAGE: &str = "banquet/busybox:1";

struct Bench {
    kubernetes: banquet_chaos::Kubernetes,
    directory: Directory,
    runtime: Runtime,
    pods: Api<Pod>,
    runs: usize,
}

fn main() {
    let smoke = std::env::args().any(|argument| argument == "--smoke");
    let beside = Path::new(env!("CARGO_BIN_EXE_kitchen-driver-kubernetes"));
    let kubernetes = match banquet_chaos::Kubernetes::shared(beside) {
        Ok(kubernetes) => kubernetes,
        Err(reason) => return println!("Kubernetes is not measured: {reason}"),
    };
    let runtime = Runtime::new().unwrap();
    let config = kube::config::Kubeconfig::read_from(&kubernetes.kubeconfig).unwrap();
    let client = runtime.block_on(async { kube::Client::try_from(config).unwrap() });
    let bench = Bench {
        kubernetes,
        directory: Directory::default(),
        runtime,
        pods: Api::default_namespaced(client),
        runs: if smoke { 1 } else { 7 },
    };
    let mut table = Table::default();
    bench.commands_and_files(&mut table);
    bench.creation(&mut table, 3);
    bench.creation(&mut table, 10);
    if !smoke {
        bench.configure(100);
        let took = time(&mut bench.shell("kitchen test --destroy=always"));
        table.plain("100 pods on two nodes, whole `test`", &millis(took));
    }
    drop(bench);
    println!("{table}");
    assert!(smoke || table.broken.is_empty(), "promises are not kept");
}

impl Bench {
    fn shell(&self, line: &str) -> Command {
        let mut shell = Command::new("sh");
        shell
            .args(["-ec", line])
            .current_dir(self.directory.path())
            .envs(self.kubernetes.variables());
        shell
    }

    fn timed(&self, work: impl Future) -> Duration {
        let started = Instant::now();
        self.runtime.block_on(work);
        started.elapsed()
    }

    /// One cluster whose members write a file, and then test it and the name of the first member.
    fn configure(&self, count: usize) {
        let each = |step: &str| Vec::from_iter((0..count).map(|n| format!("{step} m{n}")));
        let file = json!({
            "driver": {"name": "kubernetes", "image": IMAGE},
            "provisioner": {"name": "shell", "command": "touch /converged"},
            "verifier": {"name": "shell", "remote_exec": true, "command": "ls /converged && ping -c 1 m0"},
            "platforms": [{"name": "pod"}],
            "suites": Vec::from_iter((0..count).map(|n| json!({"name": format!("m{n}")}))),
            "multisuites": [{"name": "all", "steps": [{"concurrent": each("converge")}, {"concurrent": each("verify")}]}],
        });
        self.directory.write("kitchen.yml", &file.to_string());
    }

    fn creation(&self, table: &mut Table, count: usize) {
        self.configure(count);
        // An orderly deletion returns when the nodes are idle again.
        let clear = || time(&mut self.shell("kubectl delete pods --all; rm -rf .kitchen"));
        let ours = || (time(&mut self.shell("kitchen create")), clear()).0;
        let theirs = || (self.timed(self.bare_pods(count)), clear()).0;
        clear();
        let found = pair(self.runs, ours, theirs);
        table.compared(
            &format!("{count} pods created"),
            &found,
            "the API in parallel, and one watch",
        );
        table.promise(1.25, "", found.ratio);
    }

    async fn bare_pods(&self, count: usize) {
        let list = self.pods.list(&ListParams::default()).await.unwrap();
        let version = list.metadata.resource_version.unwrap();
        let events = self
            .pods
            .watch(&WatchParams::default(), &version)
            .await
            .unwrap();
        let container = json!({"name": "a", "image": IMAGE, "command": ["sh", "-c", "trap exit TERM; sleep 999 & wait"]});
        let spec = json!({"containers": [container], "automountServiceAccountToken": false, "enableServiceLinks": false});
        let pod =
            serde_json::from_value(json!({"metadata": {"generateName": "bare-"}, "spec": spec}))
                .unwrap();
        let options = Default::default();
        for created in join_all((0..count).map(|_| self.pods.create(&options, &pod))).await {
            created.unwrap();
        }
        let (mut events, mut running) = (events.boxed(), std::collections::HashSet::new());
        while running.len() < count {
            if let WatchEvent::Modified(pod) = events.try_next().await.unwrap().unwrap()
                && pod.status.and_then(|it| it.phase).as_deref() == Some("Running")
            {
                running.insert(pod.metadata.name);
            }
        }
    }

    fn commands_and_files(&self, table: &mut Table) {
        let settings = banquet_sdk_testing::settings(
            json!({"kubeconfig": self.kubernetes.kubeconfig, "image": IMAGE}),
        );
        let cx = Context::for_tests(
            Identity::for_tests(),
            self.directory.path().into(),
            settings,
        );
        let (driver, mut state) = (
            banquet_kubernetes::Kubernetes::default(),
            State::in_memory(),
        );
        self.runtime
            .block_on(driver.create(&cx, &mut state))
            .unwrap();
        let connection = self
            .runtime
            .block_on(driver.transport().connect(&cx, &state))
            .unwrap();
        let name = state.str("pod_id").unwrap();

        let ours =
            || self.timed(async { connection.exec(&Exec::new("true"), &Discard).await.unwrap() });
        let bare = || async {
            let mut started = self
                .pods
                .exec(name, ["sh", "-c", "true"], &AttachParams::default())
                .await
                .unwrap();
            started.take_status().unwrap().await.unwrap()
        };
        let found = pair(self.runs * 3, ours, || self.timed(bare()));
        table.compared("a command in a pod", &found, "an exec of the API");
        table.promise(1.5, "", found.ratio);

        time(
            &mut self
                .shell("mkdir tree; head -c 1024000 /dev/urandom | split -a 3 -b 1024 - tree/"),
        );
        let tree = self.directory.path().join("tree");
        let ours = || self.timed(async { connection.upload(&[&tree], "/ours").await.unwrap() });
        let theirs =
            || time(&mut self.shell(&format!("tar c tree | kubectl exec -i {name} -- tar x")));
        let found = pair(self.runs, ours, theirs);
        table.compared(
            "1,000 files uploaded to a pod",
            &found,
            "`tar`, `kubectl exec`, `tar`",
        );
        table.promise(1.3, "", found.ratio);
    }
}
