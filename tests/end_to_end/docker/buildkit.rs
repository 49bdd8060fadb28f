//! Dockerfiles that need BuildKit.
#![cfg(target_os = "linux")]

use crate::support::{Project, ask_docker, needs, project_id};

fn project(keys: &str, lines: &str, check: &str) -> Project {
    let kitchen = format!(
        "driver: {{name: docker, dockerfile: Dockerfile, pull: never, {keys}}}\nprovisioner: dummy\n\
         verifier: {{name: shell, remote_exec: true, command: '{check}'}}\n\
         platforms: [{{name: linux}}]\nsuites: [{{name: built}}]\n"
    );
    Project::new()
        .env("DOCKER_BUILDKIT", "0")
        .file("kitchen.yml", &kitchen)
        .file(
            "Dockerfile",
            &format!("FROM banquet/busybox:1 AS app\n{lines}\n"),
        )
        .file("tool", "true\n")
}

fn count_images(project: &Project) -> usize {
    let filter = format!(
        "label=org.banquet.image.project={}",
        project_id(project.path())
    );
    ask_docker(&["images", "--quiet", "--filter", &filter])
        .lines()
        .count()
}

#[needs("docker")]
#[test]
fn mounts_modes_and_platform_arguments_work() {
    let lines = "ARG TARGETARCH\n\
                 RUN --mount=type=tmpfs,target=/scratch --mount=type=secret,id=optional \
                 printf %s $TARGETARCH >/arch\n\
                 COPY --chmod=755 tool /tool";
    let project = project(
        "remove_images: true",
        lines,
        "test -s /arch && test -x /tool",
    );
    project.kitchen("test --destroy=always").succeeds();
    assert_eq!(count_images(&project), 0);
}

#[needs("docker")]
#[test]
fn mistakes_in_the_file_are_not_retried() {
    for (lines, reason) in [
        ("RUN --mount=type=tmpfs,target=/a exit 7", "exit code: 7"),
        ("RUN --nonsense true", "nonsense"),
        ("COPY --chmod=755 absent /", "absent"),
        ("RUN --mount=type=secret,id=a,required true", "no secrets"),
        ("COPY --chmod=755 --from=absent:1 /a /a", "pull is never"),
    ] {
        project("", lines, "true")
            .kitchen("create")
            .exits(3)
            .complains(reason);
    }
}

#[needs("docker")]
#[test]
fn heredoc_is_built_or_refused_by_an_old_engine() {
    let lines = "RUN cat <<EOF >/file\nFROM here\nEOF";
    let project = project("remove_images: true", lines, "grep -x FROM.here /file");
    let ran = project.kitchen("test --destroy=always");
    if ask_docker(&["version", "--format", "{{.Server.APIVersion}}"]).as_str() < "1.42" {
        ran.exits(3).complains("does not know heredocs");
    } else {
        ran.succeeds();
    }
}

mod smoke {
    use super::*;

    #[needs("docker")]
    #[test]
    fn image_is_reused_and_a_rebuild_replaces_it() {
        let lines = "ARG TARGETOS\nRUN cat /proc/sys/kernel/random/uuid >/id; echo for-$TARGETOS\n\
                 FROM app\nRUN false";
        let project = project("build_target: app, use_cache: false", lines, "true");
        project.write(".dockerignore", "kitchen.yml\nhome\n");
        for _ in 0..2 {
            project.kitchen("test").succeeds().prints("for-linux");
            assert_eq!(count_images(&project), 1);
        }
        let cached = project.read("kitchen.yml").replace("false", "true");
        project.write("kitchen.yml", &cached);
        project
            .kitchen("test")
            .succeeds()
            .prints_no("building the image");
        project.write("tool", "changed");
        project.kitchen("gc --yes").succeeds();
        assert_eq!(count_images(&project), 0);
    }
}
