//! Answers for a driver.

use banquet_network::links;
use banquet_sdk::names::NotAName;
use banquet_sdk::power_control::Switch;
use banquet_sdk::{Context, Driver, Error, Feature, Peers, PluginInfo};
use banquet_sdk_tools::settings::check;

use super::course::{Answer, Course, capable, changed, done, other, plain};
use crate::convert;
use crate::message::{
    Capabilities, DiffResult, ImageVersionResult, LacksResult, Method, Nothing, OrphansResult,
    PackageResult, PluginKind, PrefixResult, ReclaimResult, Request, SnapshotResult, StatusResult,
};

pub(super) fn info(driver: &dyn Driver) -> (PluginInfo, Capabilities) {
    let can = driver.capabilities();
    let mut capabilities = Capabilities {
        power: driver.power_actions(),
        names_resolve: can.names_resolve,
        filters: true,
        snapshots: driver.snapshot_kind(),
        workstation: can.workstation,
        network_scope: driver.network_scope(&banquet_sdk::Section::default()),
        transport: can.transport.map(std::borrow::Cow::into_owned),
        ..capable(PluginKind::Driver)
    };
    capabilities
        .methods
        .retain(|it| can.diff || it != Method::Diff.name());
    (driver.info(), capabilities)
}

pub(super) async fn answer(driver: &dyn Driver, course: Course, request: Request) -> Answer {
    match request {
        Request::Gossip(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let peers = Peers(it.peers);
            let work = driver.gossip(&cx, &peers, &mut state);
            done(course.until_cancelled(work).await, &state)
        }
        Request::Create(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let work = driver.create(&cx, &mut state);
            done(course.until_cancelled(work).await, &state)
        }
        Request::LateGossip(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let peers = Peers(it.peers);
            let work = driver.late_gossip(&cx, &peers, &mut state);
            done(course.until_cancelled(work).await, &state)
        }
        Request::Destroy(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let work = driver.destroy(&cx, &mut state);
            done(course.until_cancelled(work).await, &state)
        }
        Request::Power(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let work = driver.switch(&cx, &mut state, Switch::Plain(it.power));
            done(course.until_cancelled(work).await.map(drop), &state)
        }
        Request::Links(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let wanted = it.links.into();
            let work = links::set(driver, &cx, &mut state, &wanted, &[]);
            done(course.until_cancelled(work).await, &state)
        }
        Request::Package(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let work = driver.package(&cx, &mut state);
            let image = course.until_cancelled(work).await;
            changed(
                image.map(|image| PackageResult { image, state: None }),
                &state,
            )
        }
        request => question(driver, course, request).await,
    }
}

fn lack(driver: &dyn Driver, cx: &Context, feature: Feature<'_>) -> Answer {
    let lacks = driver.lacks(cx, feature).map(Into::into);
    plain(Ok(LacksResult { lacks }))
}

/// What changes no state.
async fn question(driver: &dyn Driver, course: Course, request: Request) -> Answer {
    match request {
        Request::CheckDriver(it) => {
            let cx = course.cx(*it.context);
            let checked = check(&driver.info(), &cx).and_then(|()| driver.check(&cx));
            plain(checked.map(|()| Nothing {}))
        }
        Request::Dissolve(it) => {
            let cx = course.cx(*it.context);
            let gone = course.until_cancelled(driver.dissolve(&cx)).await;
            plain(gone.map(|()| Nothing {}))
        }
        Request::Status(it) => {
            let (cx, state) = (course.cx(*it.context), course.state(it.state));
            let status = course.until_cancelled(driver.status(&cx, &state)).await;
            plain(status.map(|status| StatusResult { status }))
        }
        Request::Lacks(it) => lack(driver, &course.cx(*it.context), Feature::Link(it.fault)),
        Request::LacksPower(it) => {
            let feature = Feature::Power(Switch::Plain(it.power));
            lack(driver, &course.cx(*it.context), feature)
        }
        Request::LacksInside(it) => {
            lack(driver, &course.cx(*it.context), Feature::Inside(&it.fault))
        }
        Request::Network(it) => {
            let (cx, state) = (course.cx(*it.context), course.state(it.state));
            let prefix = course
                .until_cancelled(driver.network().command_prefix(&cx, &state))
                .await;
            plain(prefix.map(|prefix| PrefixResult { prefix }))
        }
        Request::LocalPrefix(it) => {
            let (cx, state) = (course.cx(*it.context), course.state(it.state));
            let work = driver.routes().local_prefix(&cx, &state);
            let prefix = course.until_cancelled(work).await.map(Some);
            plain(prefix.map(|prefix| PrefixResult { prefix }))
        }
        Request::Snapshot(it) => {
            let (cx, mut state) = (course.cx(*it.context), course.state(it.state));
            let bytes = course
                .until_cancelled(driver.snapshot(&cx, &mut state, &it.disk, it.action))
                .await;
            changed(
                bytes.map(|bytes| SnapshotResult { bytes, state: None }),
                &state,
            )
        }
        Request::ImageVersion(it) => {
            let version = course
                .until_cancelled(driver.image_version(&course.cx(*it.context)))
                .await;
            plain(version.map(|version| ImageVersionResult { version }))
        }
        Request::Diff(it) => {
            let (cx, state) = (course.cx(*it.context), course.state(it.state));
            let paths = course.until_cancelled(driver.diff(&cx, &state)).await;
            plain(paths.map(|paths| DiffResult { paths }))
        }
        Request::DriverDoctor(it) => {
            let cx = course.cx(*it.context);
            let findings = course.until_cancelled(driver.doctor(&cx)).await;
            plain(findings.map(convert::findings))
        }
        Request::Orphans(it) => {
            let cx = course.cx(*it.context);
            let orphans = course.until_cancelled(driver.orphans(&cx)).await;
            plain(orphans.map(|orphans| OrphansResult {
                orphans: orphans.iter().map(Into::into).collect(),
            }))
        }
        Request::Reclaim(it) => {
            let cx = course.cx(*it.context);
            let reclaiming = async {
                let orphan = it.orphan.try_into();
                let orphan = orphan.map_err(|wrong: NotAName| Error::machine(wrong.to_string()))?;
                driver.reclaim(&cx, &orphan).await
            };
            let reclaimed = course.until_cancelled(reclaiming).await;
            plain(reclaimed.map(|reclaimed| ReclaimResult { reclaimed }))
        }
        request => other(&request),
    }
}
