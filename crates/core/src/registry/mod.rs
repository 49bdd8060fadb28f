//! Plugins by kind and name: those that a program adds, and executables beside a project or on the
//! PATH.

mod handshakes;
mod outside;
mod unknown;

use std::collections::{BTreeMap, HashMap};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use banquet_sdk::{
    Driver, Placement, PluginInfo, Provisioner, Reads, Retry, Transport, Verifier, VerifierKeys,
};
use banquet_sdk_wire::Plugin;
use serde_json::Value;

use crate::matrix::{Kind, PluginUse, Plugins};
use outside::Outside;
pub use unknown::Unknown;

/// Plugins, by name.
#[derive(Clone, Default)]
pub struct Registry {
    /// Makers of machines.
    pub drivers: BTreeMap<String, Arc<dyn Driver>>,
    /// Ways to machines.
    pub transports: BTreeMap<String, Arc<dyn Transport>>,
    pub provisioners: BTreeMap<String, Arc<dyn Provisioner>>,
    pub verifiers: BTreeMap<String, Arc<dyn Verifier>>,
    /// Those in other processes.
    outside: Option<Arc<Outside>>,
    /// Built-in plugins that an executable may replace, and whether one does.
    replaceable: Vec<(Kind, &'static str, OnceLock<bool>)>,
    /// Plugins that other builds have, each with the way to get it.
    left_out: Vec<(Kind, &'static str, String)>,
    /// What was made of the types of settings, by kind and name.
    schemas: Arc<Mutex<Schemas>>,
}

/// Schemas of plugins, by kind and name.
type Schemas = HashMap<(Kind, String), Arc<Value>>;

impl Registry {
    /// With the plugins that are executables beside the project in directory `root` and in the
    /// directories of `path`, a value of the variable `PATH`.
    pub fn with_executables(mut self, root: &Path, path: &OsStr) -> Self {
        self.outside = Some(Arc::new(Outside::new(root, path)));
        self
    }

    /// Lets an executable of the user replace the built-in plugin of this kind and name. The PATH is
    /// searched only when that name is used.
    pub fn prefer_executable(&mut self, kind: Kind, name: &'static str) {
        self.replaceable.push((kind, name, OnceLock::new()));
    }

    /// Says how to get a plugin that this build may lack. An executable with this name is still used.
    pub fn add_advice_if_missing(&mut self, kind: Kind, name: &'static str, advice: String) {
        self.left_out.push((kind, name, advice));
    }

    /// The entry of `plugins`, unless an executable replaces it.
    fn builtin<'a, T>(
        &self,
        plugins: &'a BTreeMap<String, T>,
        kind: Kind,
        name: &str,
    ) -> Option<&'a T> {
        plugins.get(name).filter(|_| !self.is_replaced(kind, name))
    }

    /// The driver of this name, if it is in this process.
    pub(crate) fn builtin_driver(&self, name: &str) -> Option<&Arc<dyn Driver>> {
        self.builtin(&self.drivers, Kind::Driver, name)
    }

    pub(crate) fn is_builtin(&self, kind: Kind, name: &str) -> bool {
        let is_known = match kind {
            Kind::Driver => self.drivers.contains_key(name),
            Kind::Transport => self.transports.contains_key(name),
            Kind::Provisioner => self.provisioners.contains_key(name),
            Kind::Verifier => self.verifiers.contains_key(name),
        };
        is_known && !self.is_replaced(kind, name)
    }

    /// Ends the processes of plugins, and blocks the thread until they are gone. The last clone of a
    /// registry does so when it is dropped; a program that exits before calls it.
    pub fn end_processes(&self) {
        if let Some(outside) = &self.outside {
            outside.end();
        }
    }

    /// Adds a driver under its own name.
    pub fn add_driver(&mut self, plugin: impl Driver + 'static) {
        self.drivers
            .insert(plugin.info().name.into_owned(), Arc::new(plugin));
    }

    /// Adds a transport under its own name.
    pub fn add_transport(&mut self, plugin: impl Transport + 'static) {
        self.transports
            .insert(plugin.info().name.into_owned(), Arc::new(plugin));
    }

    /// Adds a provisioner under its own name.
    pub fn add_provisioner(&mut self, plugin: impl Provisioner + 'static) {
        self.provisioners
            .insert(plugin.info().name.into_owned(), Arc::new(plugin));
    }

    /// Adds a verifier under its own name.
    pub fn add_verifier(&mut self, plugin: impl Verifier + 'static) {
        self.verifiers
            .insert(plugin.info().name.into_owned(), Arc::new(plugin));
    }

    /// Finds a driver, built in or in another process. The error lists the known ones.
    pub fn driver(&self, name: &str) -> Result<Arc<dyn Driver>, Unknown> {
        match self.builtin_driver(name) {
            Some(driver) => Ok(driver.clone()),
            None => Ok(self.found_outside(Kind::Driver, name)?.driver()),
        }
    }

    /// As [`Self::driver`], for a transport.
    pub fn transport(&self, name: &str) -> Result<Arc<dyn Transport>, Unknown> {
        match self.builtin(&self.transports, Kind::Transport, name) {
            Some(transport) => Ok(transport.clone()),
            None => Ok(self.found_outside(Kind::Transport, name)?.transport()),
        }
    }

    /// As [`Self::driver`], for a provisioner.
    pub fn provisioner(&self, name: &str) -> Result<Arc<dyn Provisioner>, Unknown> {
        match self.builtin(&self.provisioners, Kind::Provisioner, name) {
            Some(provisioner) => Ok(provisioner.clone()),
            None => Ok(self.found_outside(Kind::Provisioner, name)?.provisioner()),
        }
    }

    /// As [`Self::driver`], for a verifier.
    pub fn verifier(&self, name: &str) -> Result<Arc<dyn Verifier>, Unknown> {
        match self.builtin(&self.verifiers, Kind::Verifier, name) {
            Some(verifier) => Ok(verifier.clone()),
            None => Ok(self.found_outside(Kind::Verifier, name)?.verifier()),
        }
    }

    /// The plugin of this kind and name in a process of its own; none where the name is a built-in
    /// one's, or nobody's.
    pub fn outside(&self, kind: Kind, name: &str) -> Result<Option<Arc<Plugin>>, Unknown> {
        let Some(outside) = &self.outside else {
            return Ok(None);
        };
        if self.is_builtin(kind, name) {
            return Ok(None);
        }
        outside.plugin(kind, name).map_err(|error| Unknown {
            broken: Some(Box::new(error)),
            ..self.no(kind, name)
        })
    }

    fn found_outside(&self, kind: Kind, name: &str) -> Result<Arc<Plugin>, Unknown> {
        self.outside(kind, name)?.ok_or_else(|| self.no(kind, name))
    }

    /// Nothing has that name.
    fn no(&self, kind: Kind, name: &str) -> Unknown {
        let known = self.names(kind);
        let left_out = self.left_out.iter().find(|it| (it.0, it.1) == (kind, name));
        let broken = left_out.map(|(_, _, advice)| {
            let message = format!("there is no {} {name:?} in this build", kind.key());
            Box::new(banquet_sdk::Error::unsupported(message).hint(advice))
        });
        let nearest = crate::config::nearest(name, known.iter().map(String::as_str));
        let nearest = nearest.filter(|_| broken.is_none()).map(str::to_owned);
        let places = self.outside.as_ref().map(|outside| outside.places());
        Unknown {
            kind,
            name: name.into(),
            nearest,
            known,
            places: places.unwrap_or_default(),
            broken,
        }
    }

    /// Why there is no plugin of this kind and name; none where there is one.
    pub fn unknown(&self, kind: Kind, name: &str) -> Option<Unknown> {
        match kind {
            Kind::Driver => self.driver(name).err(),
            Kind::Transport => self.transport(name).err(),
            Kind::Provisioner => self.provisioner(name).err(),
            Kind::Verifier => self.verifier(name).err(),
        }
    }

    /// What the plugin of this kind and name is called and which keys it knows.
    pub fn info(&self, kind: Kind, name: &str) -> Option<PluginInfo> {
        Some(match kind {
            Kind::Driver => self.driver(name).ok()?.info(),
            Kind::Transport => self.transport(name).ok()?.info(),
            Kind::Provisioner => self
                .provisioner(name)
                .ok()?
                .info()
                .with::<Retry>()
                .with::<Reads>(),
            Kind::Verifier => self
                .verifier(name)
                .ok()?
                .info()
                .with::<VerifierKeys>()
                .with::<Reads>(),
        })
    }

    /// Where the plugin runs the user's code with these settings.
    pub(crate) fn placement(&self, kind: Kind, used: &PluginUse) -> Placement {
        if self.is_builtin(kind, &used.name) {
            return self
                .info(kind, &used.name)
                .map_or(Placement::Member, |info| (info.placement)(&used.section));
        }
        // The protocol has no word for it, and a verifier's program runs on the workstation.
        if kind == Kind::Verifier && matches!(self.outside(kind, &used.name), Ok(Some(_))) {
            return Placement::LocalTool
                .unless_remote(used.section.values.get("remote_exec"), false);
        }
        Placement::Member
    }

    pub(crate) fn is_simulated(&self, kind: Kind, used: &PluginUse) -> bool {
        self.is_builtin(kind, &used.name)
            && self
                .info(kind, &used.name)
                .is_some_and(|it| it.is_simulated)
    }

    /// JSON Schema of the settings of the plugin of this kind and name; made once.
    pub fn schema(&self, kind: Kind, name: &str) -> Option<Arc<Value>> {
        let mut schemas = self.schemas.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(schema) = schemas.get(&(kind, name.to_owned())) {
            return Some(schema.clone());
        }
        let schema = Arc::new(self.info(kind, name)?.schema().to_value());
        schemas.insert((kind, name.to_owned()), schema.clone());
        Some(schema)
    }

    /// The names of all plugins of this kind.
    pub fn names(&self, kind: Kind) -> Vec<String> {
        let mut names = self.builtin_names(kind);
        names.extend(self.found(kind).into_keys());
        names.sort();
        names.dedup();
        names
    }

    /// The names of all plugins of this kind in this build.
    pub fn builtin_names(&self, kind: Kind) -> Vec<String> {
        let mut names: Vec<String> = match kind {
            Kind::Driver => self.drivers.keys().cloned().collect(),
            Kind::Transport => self.transports.keys().cloned().collect(),
            Kind::Provisioner => self.provisioners.keys().cloned().collect(),
            Kind::Verifier => self.verifiers.keys().cloned().collect(),
        };
        names.retain(|name| !self.is_replaced(kind, name));
        names
    }

    /// The executables that look like plugins of this kind, by name, each name with every place
    /// that has one.
    pub fn found(&self, kind: Kind) -> BTreeMap<String, Vec<PathBuf>> {
        let outside = self.outside.as_ref();
        outside.map(|outside| outside.all(kind)).unwrap_or_default()
    }

    /// The plugin in an executable; not started.
    pub fn at(&self, kind: Kind, name: &str, path: &Path) -> Option<Arc<Plugin>> {
        let outside = self.outside.as_ref()?;
        Some(outside.at(kind, name, path))
    }
}

impl std::fmt::Debug for Registry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Registry")
            .field("drivers", &self.drivers.keys())
            .field("transports", &self.transports.keys())
            .field("provisioners", &self.provisioners.keys())
            .field("verifiers", &self.verifiers.keys())
            .finish()
    }
}

impl Plugins for Registry {
    fn takes_batches(&self, kind: Kind, name: &str) -> bool {
        match kind {
            Kind::Provisioner => self
                .builtin(&self.provisioners, kind, name)
                .is_some_and(|it| it.as_batch().is_some()),
            Kind::Verifier => self
                .builtin(&self.verifiers, kind, name)
                .is_some_and(|it| it.as_batch().is_some()),
            Kind::Driver | Kind::Transport => false,
        }
    }

    fn alternatives(&self, kind: Kind, name: &str) -> &'static [banquet_sdk::Alternative] {
        // The protocol has no such list, so a plugin in another process need not be started.
        match self.outside(kind, name) {
            Ok(None) => self.info(kind, name).map_or(&[], |info| info.alternatives),
            _ => &[],
        }
    }

    fn settings_schema(&self, kind: Kind, name: &str) -> Option<Arc<Value>> {
        self.schema(kind, name)
    }

    fn builtin_drivers(&self) -> Option<&BTreeMap<String, Arc<dyn Driver>>> {
        Some(&self.drivers)
    }

    fn is_replaced(&self, kind: Kind, name: &str) -> bool {
        let mut entries = self.replaceable.iter();
        let entry = entries.find(|it| (it.0, it.1) == (kind, name));
        entry
            .zip(self.outside.as_ref())
            .is_some_and(|(entry, outside)| {
                *entry.2.get_or_init(|| outside.place(kind, name).is_some())
            })
    }

    fn own_transport(&self, driver: &str) -> Option<String> {
        let transport = self.driver(driver).ok()?.capabilities().transport?;
        Some(transport.into_owned())
    }

    fn keys(&self, kind: Kind, name: &str) -> Option<Vec<String>> {
        // One that reports no schema may know any key.
        if let Ok(Some(plugin)) = self.outside(kind, name)
            && plugin.hello().is_ok_and(|hello| hello.schema.is_none())
        {
            return None;
        }
        let schema = self.schema(kind, name)?;
        // A plugin that says that it takes further keys knows them all.
        if schema.get("additionalProperties") == Some(&true.into()) {
            return None;
        }
        let properties = schema.get("properties").and_then(Value::as_object);
        Some(properties.map_or_else(Vec::new, |it| it.keys().cloned().collect()))
    }
}
