//! Reads the settings of the drivers `docker`, `dokken` and `docker_cli`.

pub(crate) mod cli;
pub(crate) mod dokken;
pub(crate) mod each_key;
pub(crate) mod expand;
pub(crate) mod flags;
pub(crate) mod flavor;
pub(crate) mod options;
pub(crate) mod settings;
pub(crate) mod spec;
pub(crate) mod values;
pub(crate) mod warnings;
pub(crate) mod weaker;
