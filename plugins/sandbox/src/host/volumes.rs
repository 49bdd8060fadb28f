//! Reads the key `volumes`.

use std::collections::BTreeSet;

use banquet_sdk::{Error, Result};

/// Each boot mounts these anew.
const RESERVED: [&str; 4] = ["dev", "proc", "run", "sys"];

/// The paths in their shortest form, each before those inside of it.
pub fn normalize(volumes: &[String]) -> Result<Vec<String>> {
    let mut paths = BTreeSet::new();
    for path in volumes {
        let names = Vec::from_iter(path.split('/').filter(|it| !matches!(*it, "" | ".")));
        let is_plain = path.starts_with('/') && !path.contains(':') && !names.contains(&"..");
        if !is_plain || names.first().is_none_or(|it| RESERVED.contains(it)) {
            let hint = "Write the absolute path of a directory in the instance, such as /data, outside \
                        of /dev, /proc, /run and /sys.";
            return Err(
                Error::config("/volumes", format!("`{path}` cannot be a volume")).hint(hint),
            );
        }
        paths.insert(format!("/{}", names.join("/")));
    }
    Ok(paths.into_iter().collect())
}
