//! Images that several clusters build.

use super::{Cleanup, project, unique_name};
use crate::support::needs;

#[needs("compose")]
#[test]
fn clusters_build_a_shared_image_in_turn() {
    let project = project(
        "services: {app: {build: app, network_mode: none, stop_grace_period: 1s, command: sleep 300}}",
        "multisuites: [{name: a, steps: [wait app]}, {name: b, steps: [wait app]}]",
    );
    // The name keeps the layer of an earlier run from being used.
    let name = unique_name(&project);
    let dockerfile =
        format!("FROM banquet/busybox:1\nRUN echo inside-$((6 * 7)) {name} && sleep 2\n");
    project.write("app/Dockerfile", &dockerfile);
    let _images = Cleanup(|| drop(project.kitchen("gc --yes --all")));
    let ran = project.kitchen("test --concurrency 2 --destroy=always");
    let output = ran.succeeds().transcript();
    let (before, after) = output.split_once("inside-42").expect(&output);
    for part in [before, after] {
        assert_eq!(
            part.matches("building the image of app").count(),
            1,
            "{output}"
        );
    }
}
