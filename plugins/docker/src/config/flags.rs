//! Values that Docker's command line writes in a form of its own: `--mount`, `--ulimit`, `--gpus`.

use banquet_sdk::{Error, Result};
use bollard::models::{DeviceRequest, Mount, MountType, ResourcesUlimits};

use crate::config::settings::Settings;

/// Fails where one of them cannot be read, with its key.
pub fn check(settings: &Settings) -> Result<()> {
    let checked = [
        ("/mount", mounts(settings).map(drop)),
        ("/ulimits", ulimits(settings).map(drop)),
        ("/gpus", gpus(settings).map(drop)),
    ];
    for (key, read) in checked {
        read.map_err(|message| Error::config(key, message))?;
    }
    Ok(())
}

/// What is to be mounted.
pub fn mounts(settings: &Settings) -> Result<Vec<Mount>, String> {
    settings.mount.0.iter().map(|text| mount(text)).collect()
}

fn mount(text: &str) -> Result<Mount, String> {
    let mut mount = Mount {
        typ: Some(MountType::VOLUME),
        ..Mount::default()
    };
    for part in text.split(',') {
        let (name, value) = part.split_once('=').unwrap_or((part, "true"));
        match name {
            "type" => {
                mount.typ = Some(match value {
                    "bind" => MountType::BIND,
                    "volume" => MountType::VOLUME,
                    "tmpfs" => MountType::TMPFS,
                    _ => return Err(format!("{text}: the type is bind, volume or tmpfs")),
                });
            }
            "source" | "src" => mount.source = Some(value.into()),
            "target" | "dst" | "destination" => mount.target = Some(value.into()),
            "readonly" | "ro" => mount.read_only = Some(value == "true" || value == "1"),
            "bind-propagation" => {
                let propagation = value
                    .parse()
                    .map_err(|_| format!("{text}: unknown propagation"))?;
                mount.bind_options.get_or_insert_default().propagation = Some(propagation);
            }
            "consistency" => mount.consistency = Some(value.into()),
            _ => return Err(format!("{text}: `{name}` is not known here")),
        }
    }
    match mount.target {
        Some(_) => Ok(mount),
        None => Err(format!("{text}: there is no target")),
    }
}

/// Limits of processes.
pub fn ulimits(settings: &Settings) -> Result<Vec<ResourcesUlimits>, String> {
    let limits = settings.ulimits.0.iter().map(|(name, value)| {
        let (soft, hard) = value.split_once(':').unwrap_or((value, value));
        let number = |text: &str| {
            text.parse()
                .map(Some)
                .map_err(|_| format!("{name}={value} is no limit: write NAME=SOFT[:HARD]"))
        };
        Ok(ResourcesUlimits {
            name: Some(name.clone()),
            soft: number(soft)?,
            hard: number(hard)?,
        })
    });
    limits.collect()
}

/// The graphics processors that are asked for.
pub fn gpus(settings: &Settings) -> Result<Option<Vec<DeviceRequest>>, String> {
    let Some(text) = &settings.gpus else {
        return Ok(None);
    };
    let mut request = DeviceRequest {
        capabilities: Some(vec![vec!["gpu".into()]]),
        ..DeviceRequest::default()
    };
    // A shell's quotes keep the commas of `"device=0,1"` together.
    let text = text.0.trim_matches('"');
    match text.strip_prefix("device=") {
        Some(devices) => request.device_ids = Some(devices.split(',').map(Into::into).collect()),
        None if text == "all" => request.count = Some(-1),
        None => {
            let count = text.parse();
            let wrong = |_| format!("'{text}' is none of: all, a number, device=0,1");
            request.count = Some(count.map_err(wrong)?);
        }
    }
    Ok(Some(vec![request]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn settings(values: Value) -> Settings {
        serde_json::from_value(values).unwrap()
    }

    #[test]
    fn mounts_as_docker_run_takes_them() {
        let texts = ["type=bind,src=/a,dst=/b,readonly", "source=data,target=/d"];
        let read = mounts(&settings(json!({"mount": texts}))).unwrap();
        assert_eq!(
            json!(read),
            json!([
                {"Type": "bind", "Source": "/a", "Target": "/b", "ReadOnly": true},
                {"Type": "volume", "Source": "data", "Target": "/d"},
            ])
        );
        for (wrong, part) in [
            ("type=disk,target=/a", "the type is"),
            ("type=bind,source=/a", "no target"),
            ("target=/a,color=red", "`color`"),
        ] {
            let error = check(&settings(json!({"mount": wrong}))).unwrap_err();
            assert_eq!(error.key.as_deref(), Some("/mount"));
            assert!(error.message.contains(part), "{error}");
        }
    }

    #[test]
    fn limits_of_processes() {
        let read = ulimits(&settings(
            json!({"ulimits": {"nofile": "10:20", "core": 0}}),
        ));
        assert_eq!(
            json!(read.unwrap()),
            json!([
                {"Name": "core", "Soft": 0, "Hard": 0},
                {"Name": "nofile", "Soft": 10, "Hard": 20},
            ])
        );
        assert!(check(&settings(json!({"ulimits": "nofile=many"}))).is_err());
    }

    #[test]
    fn graphics_processors() {
        let asked = |value: Value| {
            let read = gpus(&settings(json!({"gpus": value}))).unwrap();
            let request = read.unwrap().remove(0);
            (request.count, request.device_ids)
        };
        assert_eq!(asked(json!("all")), (Some(-1), None));
        assert_eq!(asked(json!(2)), (Some(2), None));
        let two = vec!["0".to_owned(), "1".to_owned()];
        assert_eq!(asked(json!("\"device=0,1\"")), (None, Some(two)));
        assert!(check(&settings(json!({"gpus": "some"}))).is_err());
    }
}
