//! Everything on this workstation that this program made through Vagrant.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use banquet_sdk::{Context, Orphan, Result};

use crate::command::{self, Vagrant};
use crate::docker::{self, CONTAINER, Kind, NETWORK};
use crate::environment::Environment;
use crate::labels;
use crate::settings::Settings;

/// Containers and networks with labels of ours, and machines of other providers that Vagrant knows
/// in environments of ours. Of projects whose `.kitchen` is gone only the former are found.
pub async fn list(cx: &Context, settings: &Settings) -> Result<Vec<Orphan>> {
    let found = async { Ok([labelled(CONTAINER).await?, labelled(NETWORK).await?].concat()) };
    let found = command::answer(cx, "docker", found);
    if settings.is_docker() {
        return found.await;
    }
    // Where Docker is not used it need not be there.
    let (found, machines) = tokio::join!(found, machines(cx, settings));
    Ok([found.unwrap_or_default(), machines?].concat())
}

async fn labelled(kind: Kind) -> Result<Vec<Orphan>> {
    let all = docker::list(kind, labels::any()).await?;
    let orphans = all.into_iter().map(|found| {
        let resource = format!("{} {} of vagrant", kind.noun, found.name);
        Orphan {
            age: age_of(&found.created),
            names: vec![found.name, found.id],
            ..Orphan::new(found.identity, resource)
        }
    });
    Ok(orphans.collect())
}

/// Removes a container or a network that was listed, if it still is what was listed. Other
/// machines only Vagrant itself can remove.
pub async fn reclaim(cx: &Context, orphan: &Orphan) -> Result<bool> {
    let noun = orphan.resource.split(' ').next().unwrap_or_default();
    let mut kinds = [CONTAINER, NETWORK].into_iter();
    let Some(kind) = kinds.find(|kind| kind.noun == noun) else {
        return Ok(false);
    };
    let now = labelled(kind).await?;
    let same = |it: &&Orphan| it.identity == orphan.identity && it.names == orphan.names;
    if let Some(id) = now.iter().find(same).and_then(|found| found.names.last()) {
        let filter = vec!["--filter".to_owned(), format!("id={id}")];
        docker::remove(cx, kind, filter, None).await?;
    }
    Ok(true)
}

/// Seconds since a time as docker writes it: `2026-11-21 10:31:05.123 +0000 UTC`.
fn age_of(created: &str) -> Option<u64> {
    let words: Vec<&str> = created.split_whitespace().take(3).collect();
    let [date, time, zone] = words.as_slice() else {
        return None;
    };
    let time = time.split('.').next().unwrap_or(time);
    let text = format!("{date} {time} {zone}");
    let then = jiff::Zoned::strptime("%Y-%m-%d %H:%M:%S %z", &text).ok()?;
    u64::try_from(jiff::Timestamp::now().as_second() - then.timestamp().as_second()).ok()
}

async fn machines(cx: &Context, settings: &Settings) -> Result<Vec<Orphan>> {
    // Vagrant is not started where this project has no environment of it.
    if !cx.kitchen_dir.join("kitchen-vagrant").is_dir() {
        return Ok(Vec::new());
    }
    let vagrant = Vagrant::new(cx, settings, &cx.root);
    let asking = vagrant.ask(&["global-status"]);
    let known = command::answer(cx, command::program(settings), asking).await?;
    let mut homes: Vec<PathBuf> = known.homes.into_iter().map(PathBuf::from).collect();
    homes.retain(|home| {
        home.parent()
            .is_some_and(|it| it.ends_with(".kitchen/kitchen-vagrant"))
    });
    homes.sort();
    homes.dedup();
    let mut orphans = Vec::new();
    for root in homes {
        let environment = Environment { root };
        for record in environment.records()? {
            if record.provider == "docker" || environment.id(&record.machine).is_none() {
                continue;
            }
            let made = format!("machines/{}.json", record.machine);
            let what = format!("machine {} of vagrant ({})", record.name, record.provider);
            orphans.push(Orphan {
                age: age_of_file(&environment.root.join(made)),
                names: vec![record.name],
                ..Orphan::new(record.identity, what)
            });
        }
    }
    Ok(orphans)
}

fn age_of_file(path: &Path) -> Option<u64> {
    let made = std::fs::metadata(path).ok()?.modified().ok()?;
    Some(SystemTime::now().duration_since(made).ok()?.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dockers_times() {
        for text in [
            "2020-01-01 00:00:00 +0000 UTC",
            "2020-01-01 02:00:00.123456 +0200 CEST",
        ] {
            assert!(age_of(text).unwrap() > 100_000_000, "{text}");
        }
        assert_eq!(age_of("soon"), None);
    }
}
