//! The keys of a service.

use serde_json::Value;

use super::Named;
use super::build::Build;
use super::mounts::{FileUse, Mount};

keys! {
    /// One entry of `services`.
    Definition {
        image: Option<String>,
        build: Option<Build>,
        pull_policy: Option<String>,
        platform: Option<String>,
        container_name: Option<String>,
        hostname: Option<String>,
        user: Option<String>,
        entrypoint: Option<Vec<String>>,
        command: Option<Vec<String>>,
        environment: Named<Option<String>>,
        labels: Named<String>,
        depends_on: Named<Edge>,
        links: Vec<String>,
        network_mode: Option<String>,
        pid: Option<String>,
        ipc: Option<String>,
        networks: Named<Option<Attachment>>,
        ports: Vec<PortMapping>,
        /// Numbers or texts.
        expose: Vec<Value>,
        extra_hosts: Value,
        volumes: Vec<Mount>,
        volumes_from: Vec<String>,
        tmpfs: Vec<String>,
        secrets: Vec<FileUse>,
        configs: Vec<FileUse>,
        healthcheck: Option<HealthCheck>,
        restart: Option<String>,
        deploy: Deploy,
        scale: Option<u64>,
        profiles: Vec<String>,
        privileged: bool,
        cap_add: Vec<String>,
        use_api_socket: bool,
        logging: Logging,
        pre_start: Vec<Hook>,
        post_start: Vec<Hook>,
        pre_stop: Vec<Hook>,
        provider: Option<Value>,
        develop: Option<Value>,
        /// The kitchen's description of what the container runs, if that is newer than its label.
        #[serde(rename = "x-kitchen-fingerprint")]
        fingerprint: Option<String>,
    }
}

keys! {
    /// One entry of `depends_on`.
    Edge {
        condition: String,
        restart: bool,
        required: Option<bool>,
    }
}

keys! {
    /// One entry of a service's `networks`.
    Attachment {
        aliases: Vec<String>,
        ipv4_address: Option<String>,
        ipv6_address: Option<String>,
    }
}

keys! {
    /// One entry of `ports`.
    PortMapping {
        host_ip: Option<String>,
        target: u16,
        /// A number or a text, which can be a range.
        published: Value,
        protocol: String,
    }
}

keys! {
    /// The key `healthcheck`.
    HealthCheck {
        test: Vec<String>,
        timeout: Option<String>,
        interval: Option<String>,
        retries: Option<u64>,
        start_period: Option<String>,
        disable: bool,
    }
}

keys! {
    /// The key `deploy`.
    Deploy {
        replicas: Option<u64>,
        restart_policy: Option<RestartPolicy>,
    }
}

keys! {
    /// The key `restart_policy`.
    RestartPolicy {
        condition: Option<String>,
        max_attempts: Option<i64>,
    }
}

keys! {
    /// The key `logging`.
    Logging {
        options: Named<Option<String>>,
    }
}

keys! {
    /// One entry of `pre_start`, `post_start` or `pre_stop`.
    Hook {
        command: Vec<String>,
        image: Option<String>,
        user: Option<String>,
        privileged: bool,
        working_dir: Option<String>,
        environment: Named<Option<String>>,
    }
}

impl Definition {
    /// The name of its restart policy, and the most attempts. `deploy.restart_policy` overrides `restart`.
    pub fn read_restart_policy(&self) -> (&str, Option<i64>) {
        if let Some(policy) = &self.deploy.restart_policy {
            let name = policy.condition.as_deref().unwrap_or("any");
            return (name, policy.max_attempts);
        }
        let text = self.restart.as_deref().unwrap_or("no");
        let (name, attempts) = text.split_once(':').unwrap_or((text, ""));
        (name, attempts.parse().ok())
    }

    /// Makes it a service with one container.
    pub fn remove_replicas(&mut self) {
        self.scale = None;
        self.deploy.replicas = None;
    }
}
