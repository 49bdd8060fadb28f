//! The names under which Chef is called, and how they differ.

use banquet_sdk::{Alternative, Context, LocalPath, PluginInfo, Result, Shell};
use banquet_sdk_tools::tool::Base;

use crate::settings::Settings;
use crate::{cinc, node_file};

/// Directory of the instance for the files of `dokken` (`root_path`).
const DOKKEN_ROOT: &str = "/opt/kitchen";

/// The provisioner that chef-cli ships.
const POLICYFILE_ZERO: &str = "policyfile_zero";
/// The provisioner of kitchen-nodes.
const NODES: &str = "nodes";

/// Keys that only some of the provisioners know.
const INFRA: [&str; 11] = [
    "named_run_list",
    "client_rb",
    "json_attributes",
    "chef_client_path",
    "ruby_bindir",
    "chef_zero_host",
    "chef_zero_port",
    "slow_resource_report",
    "cinc_client_path",
    "cinc_zero_host",
    "cinc_zero_port",
];
const SOLO: [&str; 4] = ["solo_rb", "chef_solo_path", "cinc_solo_path", "legacy_mode"];
const APPLY: [&str; 3] = ["apply_path", "chef_apply_path", "cinc_apply_path"];
const DOKKEN: [&str; 7] = [
    "chef_binary",
    "chef_options",
    "chef_log_level",
    "chef_output_format",
    "clean_dokken_sandbox",
    "docker_host_url",
    "docker_info",
];

/// Which program runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The client in local mode.
    Client,
    Solo,
    /// Apply: recipes without cookbooks.
    Apply,
    /// The client of a container's volume.
    Dokken,
}

#[derive(Clone, Copy, Debug)]
pub struct Flavour {
    /// In the configuration.
    pub name: &'static str,
    pub kind: Kind,
    /// The product to install where the configuration does not say: `chef` or `cinc`.
    pub(crate) product: &'static str,
}

pub const ALL: [Flavour; 11] = {
    const fn named(name: &'static str, kind: Kind, product: &'static str) -> Flavour {
        Flavour {
            name,
            kind,
            product,
        }
    }
    [
        named("chef_infra", Kind::Client, "chef"),
        named("chef_zero", Kind::Client, "chef"),
        named("chef_solo", Kind::Solo, "chef"),
        named("chef_apply", Kind::Apply, "chef"),
        named("cinc_infra", Kind::Client, "cinc"),
        named("cinc_zero", Kind::Client, "cinc"),
        named("cinc_solo", Kind::Solo, "cinc"),
        named("cinc_apply", Kind::Apply, "cinc"),
        named("dokken", Kind::Dokken, "chef"),
        named(POLICYFILE_ZERO, Kind::Client, "chef"),
        named(NODES, Kind::Client, "chef"),
    ]
};

/// Settings that name files and directories of the workstation.
const PATHS: [&str; 7] = [
    "/data_path/*",
    "/data_bags_path/*",
    "/environments_path/*",
    "/nodes_path/*",
    "/roles_path/*",
    "/clients_path/*",
    "/encrypted_data_bag_secret_key_path/*",
];

/// The directories of Chef 19 and later, which is a Habitat package: `…/VERSION/RELEASE`.
pub fn habitat_root(shell: Shell) -> &'static str {
    match shell {
        Shell::Posix => "/hab/pkgs/chef/chef-infra-client/*/*",
        Shell::PowerShell => r"$env:SystemDrive\hab\pkgs\chef\chef-infra-client\*\*",
    }
}

impl Flavour {
    /// Name and keys.
    pub fn info(&self) -> PluginInfo {
        let summary = match self.kind {
            _ if self.is_policyfile_zero() => "Chef Infra Client with a locked Policyfile",
            _ if self.writes_node_file() => "Chef Infra Client, with a node file for each instance",
            Kind::Client => "Chef Infra or Cinc Client in local mode",
            Kind::Solo => "Chef or Cinc Solo",
            Kind::Apply => "single recipes with Chef or Cinc Apply",
            Kind::Dokken => "the client that driver dokken mounts",
        };
        let unknown: Vec<&'static str> = match self.kind {
            Kind::Client => [&SOLO[..], &APPLY, &DOKKEN].concat(),
            Kind::Solo => [&INFRA[1..], &APPLY, &DOKKEN].concat(),
            Kind::Apply => [&INFRA[1..], &SOLO, &DOKKEN].concat(),
            Kind::Dokken => [&SOLO[..], &APPLY].concat(),
        };
        // The provisioner `nodes` creates its directory.
        let is_input = |path: &&str| !(self.writes_node_file() && *path == "/nodes_path/*");
        let info = PluginInfo::of::<Settings>(self.name, summary)
            .with::<cinc::Keys>()
            .without(unknown)
            .with::<Base>()
            .paths(Base::paths())
            .alternatives(const { &[Alternative::overriding("policyfile_path", "policyfile")] })
            .paths(PATHS.into_iter().filter(is_input).map(LocalPath::any));
        match self.kind {
            Kind::Dokken => info
                .default_of("root_path", DOKKEN_ROOT)
                .default_of("sudo", false),
            _ if self.writes_node_file() => info.with::<node_file::Keys>(),
            _ => info,
        }
    }

    pub(crate) fn is_policyfile_zero(&self) -> bool {
        self.name == POLICYFILE_ZERO
    }

    pub(crate) fn writes_node_file(&self) -> bool {
        self.name == NODES
    }

    /// This provisioner and its settings, with the defaults that depend on the name or the project.
    pub(crate) fn resolve(mut self, cx: &Context) -> Result<(Self, Settings)> {
        let mut settings = Settings::of(cx)?;
        if self.name.starts_with("chef_") && cinc::is_used(cx) {
            self.product = "cinc";
        }
        if self.is_policyfile_zero() {
            settings.always_update_cookbooks.get_or_insert(false);
            settings.attributes.clear();
        }
        Ok((self, settings))
    }

    /// The product to install. In older files it is the installer's option `-P`.
    pub(crate) fn product<'a>(&self, settings: &'a Settings) -> &'a str {
        let options = settings.chef_omnibus_install_options.as_deref();
        let mut words = options.unwrap_or_default().split_whitespace();
        let from_options = words.find(|word| *word == "-P").and_then(|_| words.next());
        let configured = settings.product_name.as_deref();
        configured.or(from_options).unwrap_or(self.product)
    }

    /// Whether the product is one of Cinc's.
    pub(crate) fn is_cinc(&self, settings: &Settings) -> bool {
        self.product(settings).starts_with("cinc")
    }

    /// The keys of every tool: kitchen-dokken has defaults of its own (provisioner/dokken.rb).
    pub(crate) fn base(&self, cx: &Context) -> Result<Base> {
        let section = cx.section.written();
        let mut base = Base::of(cx, "kitchen")?;
        if self.kind == Kind::Dokken {
            if !section.values.contains_key("root_path") {
                base.root_path = DOKKEN_ROOT.into();
            }
            base.sudo &= section.values.contains_key("sudo");
        }
        base.root_path
            .truncate(base.root_path.trim_end_matches('/').len());
        Ok(base)
    }

    /// Directory that the product is installed in.
    pub(crate) fn installed_in(&self, settings: &Settings) -> String {
        match &settings.chef_omnibus_root {
            Some(root) => root.trim_end_matches('/').to_owned(),
            None if self.product(settings) == "chef-ice" => habitat_root(settings.shell).into(),
            None if settings.shell == Shell::PowerShell => {
                let maker = if self.is_cinc(settings) {
                    "cinc-project"
                } else {
                    "opscode"
                };
                format!(r"$env:SystemDrive\{maker}\{}", self.product(settings))
            }
            None => format!("/opt/{}", self.product(settings)),
        }
    }

    /// The program's expected path on the instance, and the key that sets it.
    pub fn program(&self, settings: &Settings) -> (String, &'static str) {
        let path = match self.configured_program(settings) {
            Some(path) => path.to_owned(),
            None => self.program_in(settings, &self.installed_in(settings)),
        };
        (path, self.program_setting(settings).0)
    }

    pub(crate) fn configured_program<'a>(&self, settings: &'a Settings) -> Option<&'a str> {
        self.program_setting(settings).1.map(str::trim)
    }

    fn program_setting<'a>(&self, settings: &'a Settings) -> (&'static str, Option<&'a str>) {
        match self.kind {
            Kind::Client => ("chef_client_path", settings.chef_client_path.as_deref()),
            Kind::Solo => ("chef_solo_path", settings.chef_solo_path.as_deref()),
            Kind::Apply => ("chef_apply_path", settings.chef_apply_path.as_deref()),
            Kind::Dokken => ("chef_binary", settings.chef_binary.as_deref()),
        }
    }

    /// The program's name, such as `cinc-solo`.
    pub(crate) fn program_name(&self, settings: &Settings) -> String {
        let brand = if self.is_cinc(settings) {
            "cinc"
        } else {
            "chef"
        };
        match self.kind {
            Kind::Client | Kind::Dokken => format!("{brand}-client"),
            Kind::Solo => format!("{brand}-solo"),
            Kind::Apply => format!("{brand}-apply"),
        }
    }

    /// The program's path in an installation at `root`.
    pub(crate) fn program_in(&self, settings: &Settings, root: &str) -> String {
        let name = self.program_name(settings);
        match settings.shell {
            Shell::Posix => format!("{root}/bin/{name}"),
            Shell::PowerShell => format!(r"{root}\bin\{name}.bat"),
        }
    }

    /// Name of the configuration file, and the settings for it.
    pub(crate) fn config_file<'a>(
        &self,
        settings: &'a Settings,
    ) -> Option<(&'static str, &'a serde_json::Map<String, serde_json::Value>)> {
        match self.kind {
            Kind::Client | Kind::Dokken => Some(("client.rb", &settings.client_rb)),
            Kind::Solo => Some(("solo.rb", &settings.solo_rb)),
            Kind::Apply => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flavour(name: &str) -> Flavour {
        *ALL.iter().find(|flavour| flavour.name == name).unwrap()
    }

    #[test]
    fn every_name_knows_its_own_keys_and_not_those_of_others() {
        let knows = |name: &str, key: &str| flavour(name).info().keys().iter().any(|it| it == key);
        for (key, names) in [
            (
                "run_list",
                "chef_infra chef_zero chef_solo chef_apply dokken cinc_infra",
            ),
            ("client_rb", "chef_infra chef_zero dokken cinc_zero"),
            ("solo_rb", "chef_solo cinc_solo"),
            ("apply_path", "chef_apply cinc_apply"),
            ("chef_options", "dokken"),
        ] {
            for flavour in ALL {
                let listed = names.split(' ').any(|name| name == flavour.name);
                if listed {
                    assert!(knows(flavour.name, key), "{}: {key}", flavour.name);
                }
            }
        }
        assert!(!knows("chef_zero", "solo_rb") && !knows("chef_solo", "client_rb"));
        assert!(!knows("chef_infra", "chef_binary") && !knows("dokken", "apply_path"));
    }
}
