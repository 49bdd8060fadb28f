//! Says how to get the plugins that a feature of cargo has left out of this build.

use banquet_core::matrix::Kind::{self, Driver, Provisioner, Transport, Verifier};
use banquet_core::registry::Registry;

macro_rules! features {
    ($($feature:literal: $($kind:ident $names:literal),+;)*) => {
        &[$($(($feature, cfg!(feature = $feature), $kind, $names),)+)*]
    };
}

/// A feature, whether this build has it, and its plugins of one kind.
const FEATURES: &[(&str, bool, Kind, &str)] = features! {
    "ansible": Provisioner "ansible ansible_playbook ansible_push", Verifier "ansible";
    "bats": Verifier "bats";
    "chef": Provisioner "chef_infra chef_solo chef_zero dokken";
    "docker": Driver "compose docker docker_cli dokken", Transport "docker docker_cli dokken";
    "ec2": Driver "ec2";
    "goss": Verifier "goss";
    "inspec": Verifier "inspec cinc_auditor";
    "kubernetes": Driver "kubernetes", Transport "kubernetes";
    "metal": Driver "metal";
    "openstack": Driver "openstack";
    "pester": Verifier "pester";
    "proxy": Driver "proxy";
    "puppet": Provisioner "puppet_apply";
    "qemu": Driver "qemu";
    "salt": Provisioner "salt_solo";
    "sandbox": Driver "sandbox", Transport "sandbox";
    "serverspec": Verifier "serverspec awspec";
    "ssh": Transport "ssh";
    "terraform": Driver "terraform", Transport "terraform", Provisioner "terraform", Verifier "terraform";
    "testinfra": Verifier "testinfra";
    "vagrant": Driver "vagrant";
    "winrm": Transport "winrm";
};

pub fn add_advice(registry: &mut Registry) {
    for (feature, _, kind, names) in FEATURES.iter().filter(|(_, is_built, ..)| !is_built) {
        for name in names.split(' ') {
            let advice = format!(
                "Add `--features {feature}` to your `cargo install`, or install a package, which has all plugins."
            );
            registry.add_advice_if_missing(*kind, name, advice);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_plugin_is_there_or_names_its_feature() {
        let registry = crate::registry::builtin();
        for (feature, is_built, kind, names) in FEATURES {
            for name in names.split(' ') {
                let hint = registry.unknown(*kind, name).map(|it| it.hint());
                assert_eq!(hint.is_none(), *is_built, "{name}");
                assert!(hint.is_none_or(|it| it.contains(&format!("--features {feature}`"))));
            }
        }
    }
}
