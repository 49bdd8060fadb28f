//! The outlines that planning has read. A plan asks the driver about each member, and reading all
//! Compose files for every answer would take time with the square of the services.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use banquet_sdk::{Context, Result, Section};
use banquet_stack::compose::{Outline, Service};

use super::settings::Settings;

/// By the root of the project and the platform.
#[derive(Debug, Default)]
pub struct Outlines(Mutex<HashMap<(PathBuf, String), Entry>>);

#[derive(Debug)]
struct Entry {
    /// The settings for which it was read. The entry ends with their configuration, because the
    /// files may have changed before another one is loaded.
    section: Weak<Section>,
    outline: Arc<Outline>,
}

impl Outlines {
    /// The outline of the instance's project, as it was when planning began.
    pub fn get(&self, cx: &Context) -> Result<Arc<Outline>> {
        self.get_or_read(cx, || cx.config::<Settings>()?.outline(cx))
    }

    pub fn find_service(&self, cx: &Context) -> Option<Service> {
        self.get(cx).ok()?.service_of(&cx.identity.suite).cloned()
    }

    fn get_or_read(
        &self,
        cx: &Context,
        read: impl FnOnce() -> Result<Outline>,
    ) -> Result<Arc<Outline>> {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (cx.root.clone(), cx.identity.platform.clone());
        let is_current = |entry: &&Entry| {
            let section = entry.section.upgrade();
            section.is_some_and(|section| {
                section.values.get("projects") == cx.section.values.get("projects")
            })
        };
        if let Some(entry) = entries.get(&key).filter(is_current) {
            return Ok(entry.outline.clone());
        }
        let outline = Arc::new(read()?);
        let entry = Entry {
            section: Arc::downgrade(&cx.section),
            outline: outline.clone(),
        };
        entries.insert(key, entry);
        Ok(outline)
    }
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Identity;

    use super::*;

    fn context(suite: &str) -> Context {
        let identity = Identity {
            project: "shop".into(),
            cluster: None,
            instance: suite.into(),
            suite: suite.into(),
            platform: "compose".into(),
            run: "1".into(),
        };
        Context::for_tests(identity, "/shop".into(), Section::default())
    }

    #[test]
    fn members_share_one_reading_until_their_configuration_is_dropped() {
        let outlines = Outlines::default();
        let ask = |cx: &Context, name: &str| {
            let read = || {
                Ok(Outline {
                    name: name.into(),
                    ..Outline::default()
                })
            };
            outlines.get_or_read(cx, read).unwrap().name.clone()
        };
        let first = context("db");
        assert_eq!(ask(&first, "old"), "old");
        assert_eq!(ask(&context("web"), "new"), "old");
        drop(first);
        assert_eq!(ask(&context("web"), "new"), "new");
    }
}
