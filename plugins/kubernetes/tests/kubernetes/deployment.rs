//! The manifests of packaging/kubernetes, applied for a project. The benchmark uses this too.

use serde_json::{Value, json};

use crate::support::{Project, kitchen, repository, until};

const TOKEN: &str = "token-of-the-deployment";

pub struct Deployment<'a>(&'a Project);

#[derive(Debug, PartialEq)]
pub struct Replica {
    pub pod: String,
    pub node: String,
    address: String,
}

impl<'a> Deployment<'a> {
    pub fn single(project: &'a Project) -> Self {
        Self::apply(project, "manifests/serve.yml")
    }

    pub fn with_standby(project: &'a Project) -> Self {
        Self::apply(project, "manifests")
    }

    /// The project is the directory `shop`. Both nodes see the same directory as the volume.
    fn apply(project: &'a Project, resource: &str) -> Self {
        let volume = json!({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": project.namespace},
            "spec": {
                "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce", "ReadWriteMany"],
                "hostPath": {"path": project.path("volume")},
                "claimRef": {"namespace": project.namespace, "name": "kitchen"},
            },
        });
        project.apply(&volume.to_string());
        // The node lends the program and the project, which the user's image would have. debian-pod
        // does not fit, because its stop signal is that of systemd.
        let lent = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "kitchen"}, "spec": {"template": {"spec": {
            "containers": [{
                "name": "kitchen",
                "image": "banquet/debian:1",
                "volumeMounts": [{"name": "programs", "mountPath": "/usr/local/bin"}, {"name": "shop", "mountPath": "/shop"}],
            }],
            "volumes": [
                {"name": "programs", "hostPath": {"path": kitchen().with_file_name("")}},
                {"name": "shop", "hostPath": {"path": project.path("shop")}},
            ],
        }}}});
        let overlay = json!({"resources": [resource], "patches": [{"patch": lent.to_string()}]});
        project.write("kustomization.yml", &overlay.to_string());
        project.sh(&format!(
            "mkdir shop volume; cp kitchen.yml shop; cp -r '{}' manifests; \
             kubectl create secret generic kitchen --from-literal 'tokens=ada {TOKEN}'; kubectl apply -k .",
            repository().join("packaging/kubernetes").display()
        ));
        Self(project)
    }

    /// Waits for a replica that the Service would send requests to.
    pub fn active(&self) -> Replica {
        self.find(|it| self.is_ready(it) && self.readiness(it) == "200")
    }

    pub fn standby(&self) -> Replica {
        self.find(|it| self.readiness(it) == "503" && self.log(it).contains("holds it"))
    }

    pub fn is_ready(&self, replica: &Replica) -> bool {
        let condition = r#"{.status.conditions[?(@.type=="Ready")].status}"#;
        self.0.sh(&format!(
            "kubectl get pod {} --ignore-not-found -o 'jsonpath={condition}'",
            replica.pod
        )) == "True"
    }

    /// The status of `/readyz`.
    pub fn readiness(&self, replica: &Replica) -> String {
        self.0.sh(&format!(
            "curl -s --noproxy '*' -m 2 -o /dev/null -w '%{{http_code}}' {}:7780/readyz || true",
            replica.address
        ))
    }

    pub fn log(&self, replica: &Replica) -> String {
        self.0.sh(&format!("kubectl logs {} || true", replica.pod))
    }

    /// Signals the server, and not its runs.
    pub fn signal(&self, replica: &Replica, name: &str) {
        let line = format!(
            "for p in /proc/[0-9]*; do ! grep -qzx serve $p/cmdline || kill -{name} ${{p##*/}}; done"
        );
        self.0.sh(&format!(
            "kubectl exec {} -- sh -c '{line}' || test $? = 137",
            replica.pod
        ));
    }

    /// `request` is a route below the project, with further arguments of curl.
    pub fn ask(&self, replica: &Replica, request: &str) -> String {
        self.0.sh(&format!(
            "curl -sS --fail-with-body --noproxy '*' -m 200 -H 'Authorization: Bearer {TOKEN}' {}:7780/api/v1/projects/shop/{request}",
            replica.address
        ))
    }

    pub fn json(&self, replica: &Replica, request: &str) -> Value {
        serde_json::from_str(&self.ask(replica, request)).unwrap()
    }

    /// Queues a test with this `Idempotency-Key`, and returns the route of the run.
    pub fn queue(&self, replica: &Replica, key: &str) -> String {
        let run = self.json(
            replica,
            &format!(r#"runs -d '{{"command": "test"}}' -H 'Idempotency-Key: {key}'"#),
        );
        format!("runs/{}", run["id"].as_str().unwrap())
    }

    fn find(&self, is_wanted: impl Fn(&Replica) -> bool) -> Replica {
        let each = r#"{range .items[*]}{.metadata.name},{.spec.nodeName},{.status.podIP},{.metadata.deletionTimestamp}{"\n"}{end}"#;
        let parse = |line: &str| match Vec::from_iter(line.split(','))[..] {
            [pod, node, address, ""] if !address.is_empty() => Some(Replica {
                pod: pod.into(),
                node: node.into(),
                address: address.into(),
            }),
            _ => None,
        };
        let mut found = None;
        until(|| {
            let pods = self.0.sh(&format!(
                "kubectl get pods -l app=kitchen -o 'jsonpath={each}'"
            ));
            found = pods.lines().filter_map(parse).find(&is_wanted);
            found.is_some()
        });
        found.unwrap()
    }
}

impl Drop for Deployment<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!(
                "{}",
                self.0
                    .sh("kubectl logs -l app=kitchen --prefix --request-timeout 5s || true")
            );
        }
        self.0
            .sh("kubectl delete deployment kitchen --request-timeout 30s || true");
    }
}
