//! Images that are built from a Dockerfile: the context as a tar archive, sent to the classic
//! builder, to BuildKit or to Podman.
//!
//! The image's tag is a hash of all that goes into it, so that an image is built once however many
//! members, runs and commands want it, and anew as soon as something changes.

mod buildkit;
mod dockerfile;
mod failure;
mod features;
pub(crate) mod ignore;
mod instructions;
mod progress;
mod stages;

use std::collections::HashMap;
use std::fs::File;
use std::io::{Seek, Write};
use std::path::PathBuf;
use std::sync::Arc;

use banquet_sdk::{Context, Error, Line, Result, Stream};
use banquet_sdk_tools::shell::container::archive::{self, Keep, Owner};
use banquet_system::process;
use bollard::models::ImageInspect;
use bollard::query_parameters::BuildImageOptions;
use futures::{Stream as AsyncStream, StreamExt, TryStreamExt};
use serde_json::json;
use tokio_util::io::ReaderStream;

use crate::config::settings::{BuildContext, Pull};
use crate::config::spec::Spec;
use crate::containers::labels;
use crate::containers::labels::Origin;
use crate::engine::client::{Engine, blocking};
use crate::engine::credentials;
use crate::engine::proxies;
use crate::images::platform::{EngineTraits, Platform};
use crate::images::pull::Reference;
use crate::images::{built, prepare, turn};

use crate::containers::labels::repository;
pub use failure::BuildError;
use failure::{classify, is_network_error};
use features::Features;
use ignore::Ignored;
use stages::Stages;

/// The Dockerfile's name in the archive: its own may be ignored, outside of the context, or made up.
const DOCKERFILE: &str = ".banquet.Dockerfile";

/// What an image is built from, and under which name.
#[derive(Debug)]
pub struct Plan {
    /// Name of the image.
    pub tag: String,
    origin: Origin,
    features: Features,
    inputs: Arc<Inputs>,
}

/// All that goes into an image.
#[derive(Debug)]
struct Inputs {
    project: String,
    /// The Dockerfile, with labels.
    text: String,
    /// Where the Dockerfile is.
    dockerfile: Option<PathBuf>,
    directory: Option<PathBuf>,
    /// What is asked of the engine besides.
    options: String,
    /// Whether the script that prepares the image is sent too.
    is_prepared: bool,
}

/// Where the image of these settings comes from: the same whatever the files hold. `platform` is
/// the name of the instance's platform.
pub fn origin(cx: &Context, settings: &Spec, platform: &str) -> Origin {
    let from_platform = settings.dockerfile.is_none() && settings.image.is_none();
    let base = settings
        .dockerfile
        .is_none()
        .then(|| settings.image(platform));
    let context = match &settings.build_context {
        Some(BuildContext::Directory(path)) => json!(path),
        Some(BuildContext::Whether(whether)) => json!(whether),
        None => json!(null),
    };
    let source = short(&json!([
        settings.dockerfile,
        base,
        context,
        settings.platform()
    ]));
    let mut recipe = short(&json!([
        source,
        settings.build_target,
        settings.build_args.0,
        settings.intermediate_instructions.0,
        settings.provision_command.0,
    ]));
    if let Some(preparation) = settings.image_preparation() {
        recipe = short(&json!([recipe, preparation.arguments()]));
    }
    Origin {
        project: cx.identity.project.clone(),
        platform: from_platform.then(|| platform.to_owned()),
        source,
        recipe: Some(recipe),
    }
}

fn short(value: &serde_json::Value) -> String {
    blake3::hash(value.to_string().as_bytes()).to_hex()[..16].to_owned()
}

impl Plan {
    /// Reads the Dockerfile and its context.
    pub fn of(cx: &Context, settings: &Spec, platform: &str) -> Result<Self> {
        let origin = origin(cx, settings, platform);
        let mut text = dockerfile::text(cx, settings, &settings.image(platform))?;
        let target = settings.build_target.as_deref();
        let features = Features::of(&text, target, &settings.build_args.0);
        text = dockerfile::with_last_step(&text, target, &labels::of_last_step(&origin));
        text = dockerfile::without_optional_secrets(&text);
        let directory = match (&settings.dockerfile, &settings.build_context) {
            (_, Some(BuildContext::Directory(path))) => Some(cx.root.join(path)),
            (_, Some(BuildContext::Whether(false))) | (None, _) => None,
            (Some(_), _) => Some(cx.root.clone()),
        };
        let options = json!([
            settings.platform(),
            settings.build_target,
            settings.build_args.0
        ]);
        let inputs = Inputs {
            project: cx.identity.project.clone(),
            text: dockerfile::with_each_stage(&text, &labels::of_stage(&origin)),
            dockerfile: settings.dockerfile.as_ref().map(|path| cx.root.join(path)),
            directory,
            options: options.to_string(),
            is_prepared: settings.image_preparation().is_some()
                || settings.repairs_sources_in_build(),
        };
        Ok(Self {
            tag: inputs.packed(std::io::sink())?,
            origin,
            features,
            inputs: Arc::new(inputs),
        })
    }

    /// Whether this engine builds it with BuildKit. Fails if the engine cannot build it correctly.
    pub fn uses_buildkit(&self, engine: &EngineTraits, settings: &Spec) -> Result<bool> {
        let network = settings.build_network.as_deref();
        let uses_buildkit = self.features.choose_buildkit(engine, network)?;
        if !uses_buildkit && engine.has_containerd_store {
            features::require_native_bases(engine, &self.bases(engine, settings))?;
        }
        Ok(uses_buildkit)
    }

    /// The images that the Dockerfile uses, each name once, in the order of their keys.
    pub fn bases(&self, engine: &EngineTraits, settings: &Spec) -> Vec<Reference> {
        let all = instructions::parse(&self.inputs.text);
        let stages = Stages::new(&all, settings.build_target.as_deref());
        let arguments = &settings.build_args.0;
        let mut images = stages.images(arguments, &engine.platform, settings.platform());
        images.extend(self.features.frontend.clone().map(|name| Reference {
            name,
            platform: None,
        }));
        images.sort_by_key(Reference::key);
        images.dedup_by_key(|it| it.key());
        images
    }

    /// The archive that the engine is sent, and the name of what is built from it: another than
    /// was planned where a file has changed since.
    async fn archive(&self) -> Result<(File, String)> {
        let inputs = self.inputs.clone();
        blocking(move || {
            let mut archive = tempfile::tempfile()?;
            let tag = inputs.packed(&mut archive)?;
            archive.rewind()?;
            Ok((archive, tag))
        })
        .await?
    }
}

impl Inputs {
    /// Writes the archive; gives the name of the image.
    fn packed(&self, to: impl Write) -> Result<String> {
        let mut hasher = blake3::Hasher::new();
        hasher.update(self.options.as_bytes()).update(b"\0");
        let mut tee = Tee(std::io::BufWriter::with_capacity(64 * 1024, to), hasher);
        self.pack(&mut tee)
            .map_err(|error| Error::from(error).while_doing("read the build's context"))?;
        tee.flush()?;
        let hash = tee.1.finalize().to_hex();
        Ok(format!("{}:{}", repository(&self.project), &hash[..16]))
    }

    /// Packs the Dockerfile and what of the context is not ignored. The archive depends on names,
    /// contents and modes alone: neither times nor owners nor the order of the directory change it.
    fn pack(&self, to: impl Write) -> std::io::Result<()> {
        let mut archive = tar::Builder::new(to);
        let script = Some((prepare::SCRIPT_NAME, prepare::SCRIPT)).filter(|_| self.is_prepared);
        for (name, text) in [(DOCKERFILE, self.text.as_str())].into_iter().chain(script) {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(0o644);
            archive.append_data(&mut header, name, text.as_bytes())?;
        }
        if let Some(directory) = &self.directory {
            let ignored = Ignored::read(directory, self.dockerfile.as_deref())?;
            for path in ignored.list(directory)? {
                let file = directory.join(&path);
                archive::append(&mut archive, &file, &path, Keep::Nothing, Owner::default())?;
            }
        }
        archive.finish()
    }
}

/// Builds the image of `plan` unless the engine has it; gives its name. Whoever else wants one from
/// the same Dockerfile waits, also another kitchen.
pub async fn run(
    engine: &Engine,
    cx: &Context,
    settings: &Spec,
    plan: &Plan,
    traits: &EngineTraits,
) -> Result<String, BuildError> {
    let _turn = turn::take(cx, &plan.origin.source).await?;
    let (archive, tag) = plan.archive().await?;
    let before = engine.asked.inspect_image(&tag).await.ok();
    if before.is_some() && is_up_to_date(engine, cx, settings, &tag).await {
        return Ok(tag);
    }
    cx.note(format!("building the image {tag}")).await;
    let mut options = options(engine, traits, settings, plan, &tag);
    let built = if plan.uses_buildkit(traits, settings)? {
        // A frontend with a language of its own has no step for the labels.
        options.labels = Some(labels::of_image(&plan.origin));
        // The bases are pulled already, and BuildKit has no credentials.
        options.pull = None;
        let output = buildkit::build(&engine.docker, options, archive);
        follow(engine, cx, output).await
    } else {
        // The classic builder, or Podman.
        let body = ReaderStream::with_capacity(tokio::fs::File::from_std(archive), 64 * 1024);
        let body = bollard::body_try_stream(body);
        let client = credentials::client(&engine.docker);
        let stream = client.build_image(options, Some(credentials::all(cx).await), Some(body));
        let output = stream.map_ok(|info| info.stream.unwrap_or_default());
        follow(engine, cx, output).await
    };
    if let Err(error) = built {
        if error.is_in_preparation {
            built::remove_unfinished(engine, &plan.origin).await?;
        }
        return Err(error);
    }
    built::supersede(engine, cx, &tag, before.and_then(|image| image.id)).await?;
    Ok(tag)
}

/// Whether the engine has the image `tag`, the settings allow its use, and its base was not replaced
/// after the build.
pub async fn is_up_to_date(engine: &Engine, cx: &Context, settings: &Spec, tag: &str) -> bool {
    if settings.use_cache == Some(false) || settings.pull() == Pull::Always {
        return false;
    }
    let Ok(image) = engine.asked.inspect_image(tag).await else {
        return false;
    };
    if settings.dockerfile.is_some() {
        return true;
    }
    let Ok(base) = engine
        .asked
        .inspect_image(&settings.image(&cx.identity.platform))
        .await
    else {
        return true;
    };
    // The name of the base means another platform at the moment.
    if !Platform::of_image(&base).matches(&Platform::of_image(&image)) {
        return true;
    }
    let created = |it: &ImageInspect| it.created.as_ref()?.parse::<jiff::Timestamp>().ok();
    let layers = |it: ImageInspect| it.root_fs.and_then(|it| it.layers).unwrap_or_default();
    created(&base) <= created(&image) && layers(image).starts_with(&layers(base))
}

/// Shows the output of a build until it ends.
async fn follow(
    engine: &Engine,
    cx: &Context,
    output: impl AsyncStream<Item = Result<String, bollard::errors::Error>>,
) -> Result<(), BuildError> {
    futures::pin_mut!(output);
    let mut lines = process::LineSplitter::default();
    let mut saw_network_error = false;
    while let Some(piece) = output.next().await {
        let piece = piece.map_err(|error| classify(engine, error, saw_network_error))?;
        for text in lines.push(piece.as_bytes()) {
            saw_network_error |= is_network_error(&text);
            show(cx, text).await;
        }
    }
    if let Some(text) = lines.finish() {
        show(cx, text).await;
    }
    Ok(())
}

fn options(
    engine: &Engine,
    traits: &EngineTraits,
    settings: &Spec,
    plan: &Plan,
    tag: &str,
) -> BuildImageOptions {
    let mut arguments: HashMap<String, String> = settings.proxies().into_iter().collect();
    let own = &settings.build_args.0;
    arguments.extend(proxies::defaults(settings, &engine.endpoint, own));
    if traits.is_podman {
        // Podman 4 leaves them empty in a build through the API, and warns of unused arguments.
        let automatic = stages::platform_arguments(&traits.platform, settings.platform());
        arguments.extend(
            automatic
                .into_iter()
                .filter(|(name, _)| plan.inputs.text.contains(name)),
        );
    }
    arguments.extend(own.clone());
    BuildImageOptions {
        dockerfile: DOCKERFILE.into(),
        t: Some(tag.into()),
        rm: true,
        forcerm: true,
        nocache: settings.use_cache == Some(false),
        buildargs: Some(arguments),
        pull: (settings.pull() == Pull::Always).then(|| "true".into()),
        platform: settings.platform().unwrap_or_default().into(),
        networkmode: settings.build_network.clone(),
        target: settings.build_target.clone().unwrap_or_default(),
        ..BuildImageOptions::default()
    }
}

async fn show(cx: &Context, text: String) {
    cx.output
        .line(Line {
            stream: Stream::Out,
            text,
        })
        .await;
}

/// Writes somewhere and into a hash.
struct Tee<W>(W, blake3::Hasher);

impl<W: Write> Write for Tee<W> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let written = self.0.write(bytes)?;
        self.1.update(&bytes[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use banquet_sdk::{Identity, Section};

    pub fn project(files: &[(&str, &str)]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for (path, text) in files {
            let path = root.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        root
    }

    #[expect(
        clippy::needless_pass_by_value,
        reason = "tests write `json!` in place"
    )]
    fn plan_of(root: &Path, section: serde_json::Value, instance: &str) -> Result<Plan> {
        let values = section.as_object().unwrap().clone();
        let identity = Identity {
            project: "P-1".into(),
            cluster: None,
            instance: instance.into(),
            suite: "web".into(),
            platform: "debian-12".into(),
            run: format!("run of {instance}"),
        };
        let section = Section {
            values,
            ..Section::default()
        };
        let cx = Context::for_tests(identity, root.to_owned(), section);
        let spec = Spec::of(&cx, crate::config::flavor::Flavor::Docker)?;
        Plan::of(&cx, &spec, &cx.identity.platform)
    }

    fn plan(root: &Path, section: serde_json::Value) -> Result<Plan> {
        plan_of(root, section, "web-debian-12")
    }

    #[test]
    fn the_tag_changes_with_the_content_and_with_nothing_else() {
        let files = [("Dockerfile", "FROM x\n"), ("a", "1")];
        let section = json!({"dockerfile": "Dockerfile"});
        let (one, two) = (project(&files), project(&files));
        let first = plan(one.path(), section.clone()).unwrap().tag;
        assert!(first.starts_with("banquet-p1:"), "{first}");
        assert_eq!(first, plan(two.path(), section.clone()).unwrap().tag);
        let another = plan_of(two.path(), section.clone(), "db-debian-12").unwrap();
        assert_eq!(first, another.tag, "members and runs share an image");
        std::fs::write(two.path().join("a"), "2").unwrap();
        assert_ne!(first, plan(two.path(), section).unwrap().tag);
        let with = json!({"dockerfile": "Dockerfile", "build_args": {"V": 2}});
        assert_ne!(first, plan(one.path(), with).unwrap().tag);
    }

    #[cfg(unix)]
    #[test]
    fn the_tag_changes_with_modes_and_names() {
        use std::os::unix::fs::PermissionsExt;
        let files = [("Dockerfile", "FROM x\n"), ("a", "1")];
        let section = json!({"dockerfile": "Dockerfile"});
        let root = project(&files);
        let tag = || plan(root.path(), section.clone()).unwrap().tag;
        let first = tag();
        let a = root.path().join("a");
        std::fs::set_permissions(&a, std::fs::Permissions::from_mode(0o755)).unwrap();
        let second = tag();
        std::fs::rename(&a, root.path().join("b")).unwrap();
        assert!(first != second && second != tag());
    }

    #[test]
    fn an_image_has_its_origin_whatever_the_files_hold() {
        let root = project(&[("Dockerfile", "FROM x\n")]);
        let origin = |section: serde_json::Value| plan(root.path(), section).unwrap().origin;
        let plain = json!({"dockerfile": "Dockerfile"});
        let first = origin(plain.clone());
        assert_eq!(first.platform, None);
        std::fs::write(root.path().join("Dockerfile"), "FROM y\n").unwrap();
        assert_eq!(first, origin(plain));
        let other = origin(json!({"dockerfile": "Dockerfile", "build_args": {"V": 2}}));
        assert_eq!(first.source, other.source);
        assert_ne!(first.recipe, other.recipe);
        let lines = origin(json!({"provision_command": "true"}));
        assert_eq!(lines.platform.as_deref(), Some("debian-12"));
    }

    #[test]
    fn lines_of_the_section_come_after_the_image() {
        let root = project(&[]);
        let plan = plan(
            root.path(),
            json!({"provision_command": ["true", "id"], "intermediate_instructions": "ENV A=1"}),
        )
        .unwrap();
        let lines: Vec<&str> = plan.inputs.text.lines().collect();
        assert_eq!(lines[0], "FROM debian:12");
        assert!(lines[1].starts_with("LABEL org.banquet.image.project=\"P-1\""));
        assert_eq!(lines[2..5], ["ENV A=1", "RUN true", "RUN id"]);
    }

    #[banquet_test_kit::needs("ruby")]
    #[test]
    fn a_dockerfile_may_be_a_template() {
        let text = "FROM <%= @image %>\nRUN useradd <%= @username %>\n\
                    RUN echo '<%= File.read(@public_key).strip %>' <%= @env[0] %>\n";
        let root = project(&[("Dockerfile", text), ("wrong", "FROM a\n<%= nil + 1 %>\n")]);
        let section =
            json!({"dockerfile": "Dockerfile", "image": "debian:12", "env": ["it's 50%>"]});
        let made = plan(root.path(), section).unwrap();
        let lines: Vec<&str> = made.inputs.text.lines().collect();
        assert_eq!(lines[0], "FROM debian:12");
        assert_eq!(
            lines[2..4],
            ["RUN useradd kitchen", "RUN echo '' it's 50%>"]
        );
        let error = plan(root.path(), json!({"dockerfile": "wrong"})).unwrap_err();
        assert!(error.message.starts_with("wrong:2: "), "{error}");
    }

    #[test]
    fn a_missing_dockerfile_is_an_error_of_its_key() {
        let root = project(&[]);
        let error = plan(root.path(), json!({"dockerfile": "Nowhere"}))
            .err()
            .unwrap();
        assert_eq!(error.key.as_deref(), Some("/dockerfile"));
    }
}
