//! The one place that names plugins: those of this build.

use std::path::Path;
#[cfg(any(feature = "ssh", feature = "serverspec", feature = "terraform"))]
use std::sync::Arc;

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;
use serde_json::json;

/// Built-in names that an earlier release did not have. A user's own plugin with such a name wins.
const LATER_NAMES: &[(Kind, &str)] = &[
    (Kind::Driver, "compose"),
    (Kind::Driver, "docker_cli"),
    (Kind::Driver, "localhost"),
    (Kind::Driver, "metal"),
    (Kind::Driver, "qemu"),
    (Kind::Driver, "terraform"),
    (Kind::Transport, "docker_cli"),
    (Kind::Transport, "localhost"),
    (Kind::Transport, "terraform"),
    (Kind::Provisioner, "ansible"),
    (Kind::Provisioner, "compose"),
    (Kind::Provisioner, "nodes"),
    (Kind::Provisioner, "policyfile_zero"),
    (Kind::Provisioner, "terraform"),
    (Kind::Verifier, "ansible"),
    (Kind::Verifier, "awspec"),
    (Kind::Verifier, "terraform"),
];

/// The plugins of this build, and the executables beside the project in directory `root` and on the
/// PATH.
pub fn of_project(root: &Path) -> Registry {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut registry = builtin().with_executables(root, &path);
    for (kind, name) in LATER_NAMES {
        registry.prefer_executable(*kind, name);
    }
    registry
}

/// The plugins of this build.
pub fn builtin() -> Registry {
    let mut registry = Registry::default();
    registry.add_driver(banquet_exec::driver::Exec);
    registry.add_transport(banquet_exec::transport::Exec);
    registry.add_driver(banquet_exec::localhost::LocalhostDriver);
    registry.add_transport(banquet_exec::localhost::LocalhostTransport);
    registry.add_driver(banquet_dummy::driver::Dummy);
    registry.add_transport(banquet_dummy::transport::Dummy);
    registry.add_provisioner(banquet_dummy::provisioner::Dummy);
    registry.add_verifier(banquet_dummy::verifier::Dummy);
    registry.add_provisioner(banquet_external::External);
    registry.add_provisioner(banquet_shell::provisioner::Shell);
    registry.add_verifier(banquet_shell::verifier::Shell);
    #[cfg(feature = "bats")]
    registry.add_verifier(banquet_bats::Bats);
    #[cfg(feature = "serverspec")]
    registry.add_verifier(banquet_serverspec::Serverspec::default());
    #[cfg(feature = "serverspec")]
    registry.add_verifier(banquet_serverspec::Awspec);
    #[cfg(feature = "testinfra")]
    registry.add_verifier(banquet_testinfra::Testinfra);
    #[cfg(feature = "goss")]
    registry.add_verifier(banquet_goss::Goss);
    #[cfg(feature = "inspec")]
    for verifier in [
        banquet_inspec::Inspec::chef(),
        banquet_inspec::Inspec::cinc("cinc_auditor"),
        banquet_inspec::Inspec::cinc("cinc-auditor"),
    ] {
        registry.add_verifier(verifier);
    }
    #[cfg(feature = "docker")]
    {
        use banquet_docker::{Compose, ComposeProvisioner, Docker};
        let docker = Docker::default();
        registry.add_driver(Compose::new(docker.clone()));
        registry.add_provisioner(ComposeProvisioner);
        for driver in [docker, Docker::dokken(), Docker::cli()] {
            registry.add_transport(driver.transport());
            registry.add_driver(driver);
        }
    }
    #[cfg(feature = "ec2")]
    registry.add_driver(banquet_ec2::Ec2::default());
    #[cfg(feature = "kubernetes")]
    {
        let driver = banquet_kubernetes::Kubernetes::default();
        registry.add_transport(driver.transport());
        registry.add_driver(driver);
    }
    #[cfg(feature = "ssh")]
    {
        let ssh: Arc<dyn banquet_sdk::Transport> = Arc::new(banquet_ssh::Ssh::default());
        for name in ["ssh"].into_iter().chain(banquet_ssh::OTHER_NAMES) {
            registry.transports.insert(name.into(), ssh.clone());
        }
    }
    #[cfg(feature = "winrm")]
    registry.add_transport(banquet_winrm::Winrm);
    #[cfg(feature = "pester")]
    registry.add_verifier(banquet_pester::Pester);
    #[cfg(feature = "chef")]
    for chef in banquet_chef::Chef::all() {
        registry.add_provisioner(chef);
    }
    #[cfg(feature = "openstack")]
    registry.add_driver(banquet_openstack::OpenStack::default());
    #[cfg(feature = "proxy")]
    registry.add_driver(banquet_proxy::Proxy);
    #[cfg(feature = "terraform")]
    {
        let inspec = Arc::new(banquet_inspec::Inspec::delegate());
        registry.add_driver(banquet_terraform::TerraformDriver);
        registry.add_transport(banquet_terraform::TerraformTransport);
        registry.add_provisioner(banquet_terraform::TerraformProvisioner);
        registry.add_verifier(banquet_terraform::TerraformVerifier::new(inspec));
    }
    #[cfg(feature = "vagrant")]
    registry.add_driver(banquet_vagrant::Vagrant);
    #[cfg(feature = "ansible")]
    {
        registry.add_provisioner(banquet_ansible::Ansible::playbook());
        registry.add_provisioner(banquet_ansible::Ansible::push());
        registry.add_provisioner(banquet_ansible::ClusterProvisioner);
        registry.add_verifier(banquet_ansible::ClusterVerifier);
    }
    #[cfg(feature = "puppet")]
    registry.add_provisioner(banquet_puppet::Puppet);
    #[cfg(feature = "salt")]
    registry.add_provisioner(banquet_salt::Salt);
    #[cfg(feature = "sandbox")]
    {
        // The sandbox's helpers are this very program; where its path cannot be known, its own
        // error says so.
        let program = std::env::current_exe().unwrap_or_default();
        registry.add_driver(banquet_sandbox::SandboxDriver::new(program.clone()));
        registry.add_transport(banquet_sandbox::SandboxTransport::new(program));
    }
    #[cfg(all(unix, feature = "qemu"))]
    registry.add_driver(banquet_qemu::Qemu::new(
        std::env::current_exe().unwrap_or_default(),
    ));
    #[cfg(all(unix, feature = "metal"))]
    registry.add_driver(banquet_metal::Metal::default());
    if banquet_system::os::IS_WINDOWS {
        registry.add_driver(super::unavailable::QEMU);
        registry.add_driver(super::unavailable::METAL);
    }
    super::optional::add_advice(&mut registry);
    let busser = busser(&registry);
    registry.add_verifier(busser);
    registry
}

/// Test Kitchen's default verifier, over those that are there.
fn busser(registry: &Registry) -> banquet_busser::Busser {
    let tools = [
        ("bats", "bats", json!({})),
        ("goss", "goss", json!({})),
        ("inspec", "inspec", json!({})),
        ("pester", "pester", json!({"downloads": {}})),
        ("serverspec", "serverspec", json!({"default_pattern": true})),
        ("testinfra", "testinfra", json!({"remote_exec": true})),
    ];
    let mut busser = banquet_busser::Busser::new();
    for (directory, name, settings) in tools {
        if let Some(verifier) = registry.verifiers.get(name) {
            busser = busser.with(directory, verifier.clone(), settings);
        }
    }
    #[cfg(feature = "serverspec")]
    {
        let rspec = Arc::new(banquet_serverspec::Serverspec::of("rspec"));
        busser = busser.with("rspec", rspec, json!({"default_pattern": true}));
    }
    busser
}
