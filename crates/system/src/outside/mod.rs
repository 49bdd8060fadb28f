//! What comes from outside and may be hostile: [`mod@file`]s that another may have put there,
//! [`archive`]s of a machine, [`template`]s. Each has one parser here, and everything else of the
//! workspace uses it; names have theirs in [`banquet_sdk::names`].

pub mod archive;
pub mod file;
pub mod template;
