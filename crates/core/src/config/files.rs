//! Which files make up a configuration, and their text. The rules are those of Test Kitchen
//! (loader/yaml.rb).

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_system::outside::file;
use banquet_system::text::{self, InvalidText};

use super::near_names;
use super::options::LoadOptions;
use super::problem::Problem;
use super::source::{Source, Span};

/// The files of a configuration; only the project's own must exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Files {
    /// For all projects of a user.
    pub global: Option<PathBuf>,
    pub project: PathBuf,
    /// For one working copy.
    pub local: Option<PathBuf>,
}

/// Finds the files: those named, else those in their usual places.
pub fn find(options: &LoadOptions) -> Result<Files, Problem> {
    let project = match &options.project {
        Some(path) => options.root.join(path),
        None => project_file(&options.root)?,
    };
    if !project.exists() {
        return Err(missing(&project, &options.root));
    }
    let local = match &options.local {
        Some(path) => Some(options.root.join(path)),
        None => local_file(&project)?,
    };
    let global = global_file(options);
    let existing = |path: Option<PathBuf>| path.filter(|path| path.exists());
    Ok(Files {
        global: existing(global),
        project,
        local: existing(local),
    })
}

fn global_file(options: &LoadOptions) -> Option<PathBuf> {
    match &options.global {
        Some(path) => Some(options.root.join(path)),
        None => {
            let home = options.environment.home.as_ref();
            home.map(|home| home.join(".kitchen/config.yml"))
        }
    }
}

/// Warnings about files that are not read although their name is almost that of a kitchen file.
/// There are none beside a file that the user has named.
pub fn unread(files: &Files, options: &LoadOptions) -> Vec<Problem> {
    let local = local_file(&files.project).ok().flatten();
    let expected = [
        global_file(options).filter(|_| options.global.is_none()),
        Some(files.project.clone()).filter(|_| options.project.is_none()),
        local.filter(|_| options.local.is_none()),
    ];
    let shown = |path: &Path| banquet_sdk_tools::tool::lookup::shown(path, &options.root);
    let mut warnings = Vec::new();
    for expected in expected.iter().flatten() {
        let help = if expected.exists() {
            format!("Move its settings into {}, or remove it.", shown(expected))
        } else {
            format!("Rename it to {}.", shown(expected))
        };
        for near in near_names::beside(expected) {
            warnings.push(Problem::warning(format!("{} is not read", shown(&near))).help(&help));
        }
    }
    warnings
}

fn project_file(root: &Path) -> Result<PathBuf, Problem> {
    let (plain, dotted) = (root.join("kitchen.yml"), root.join(".kitchen.yml"));
    match (plain.exists(), dotted.exists()) {
        (true, true) => Err(Problem::error(format!(
            "Both {} and {} found. Please use the un-dotted variant: {}.",
            plain.display(),
            dotted.display(),
            plain.display()
        ))
        .help("Remove or rename one of the two.")),
        (false, true) => Ok(dotted),
        _ => Ok(plain),
    }
}

/// `kitchen.local.yml` beside `kitchen.yml`, dotted or not.
fn local_file(project: &Path) -> Result<Option<PathBuf>, Problem> {
    let (Some(dir), Some(stem)) = (project.parent(), project.file_stem()) else {
        return Ok(None);
    };
    let extension = match project.extension() {
        Some(extension) => format!(".local.{}", extension.to_string_lossy()),
        None => ".local".into(),
    };
    let own = format!("{}{extension}", stem.to_string_lossy());
    let undotted = own.strip_prefix('.').unwrap_or(&own);
    let (plain, dotted) = (dir.join(undotted), dir.join(format!(".{undotted}")));
    match (plain.exists(), dotted.exists()) {
        (true, true) => Err(Problem::error(format!(
            "Both {undotted} and .{undotted} found in {}. Please use {own} which matches your {}.",
            dir.display(),
            project.display()
        ))
        .help("Remove or rename one of the two.")),
        (false, true) => Ok(Some(dotted)),
        _ => Ok(Some(plain)),
    }
}

fn missing(project: &Path, root: &Path) -> Problem {
    let problem = Problem::error(format!(
        "Kitchen YAML file {} does not exist.",
        project.display()
    ));
    if let Some(near) = near_names::beside(project).first() {
        let name = |path: &Path| path.file_name().unwrap_or_default().display().to_string();
        return problem.help(format!(
            "{} is not read: rename it to {}, or name it in KITCHEN_YAML.",
            name(near),
            name(project)
        ));
    }
    let above = root
        .ancestors()
        .skip(1)
        .find(|dir| dir.join("kitchen.yml").is_file() || dir.join(".kitchen.yml").is_file());
    match above {
        Some(dir) => problem.help(format!(
            "There is one in {}: run there, or with `-C {}`.",
            dir.display(),
            dir.display()
        )),
        None => problem.help(format!(
            "Write one with `kitchen init {}`, or name a directory that has one with `-C DIR`.",
            init_option(root)
        )),
    }
}

/// Largest file, and largest text that templates make of one, in bytes.
pub const BYTES_LIMIT: u64 = banquet_yaml::limits::BYTES_LIMIT;

/// What is wrong with a text of `shown` that has so many bytes, if it is too many.
pub fn too_large(shown: &str, bytes: u64) -> Option<Problem> {
    (bytes > BYTES_LIMIT).then(|| {
        let limit = BYTES_LIMIT >> 20;
        Problem::error(format!("{shown} is larger than {limit} MiB"))
            .help("Is it the right file? A configuration this large cannot be meant.")
    })
}

/// The decoded text of the file at `path`.
pub fn read(path: &Path, root: &Path) -> Result<Arc<Source>, Problem> {
    let failed = |error: std::io::Error| {
        Problem::error(format!("failed to read {}: {error}", path.display()))
            .help("Check that it is a regular file and that you may read it.")
    };
    let shown = path.strip_prefix(root).unwrap_or(path).display();
    let file = file::open(path).map_err(failed)?;
    let size = file.metadata().map_err(failed)?.len();
    if let Some(problem) = too_large(&shown.to_string(), size) {
        return Err(problem);
    }
    let bytes = file::read_from(&file, BYTES_LIMIT).map_err(failed)?;
    let mut text =
        text::decode(&bytes).map_err(|invalid| undecodable(path, root, &bytes, &invalid))?;
    if !text.contains('\n') {
        // YAML ends a line at a lone CR too, but templates and excerpts do not.
        text = text.replace('\r', "\n");
    }
    Ok(Source::new(path, root, text))
}

fn undecodable(path: &Path, root: &Path, bytes: &[u8], invalid: &InvalidText) -> Problem {
    let source = Source::new(path, root, text::from_bytes(bytes));
    let shown = &source.shown;
    match invalid {
        InvalidText::Malformed { encoding, .. } => {
            let offset = source.text.find(char::REPLACEMENT_CHARACTER);
            let span = Span::at_byte(&source.text, offset.unwrap_or_default(), 1);
            let help = if text::has_utf16_mark(bytes) {
                "The file may be cut off, or a tool has added text in another encoding. Save it as UTF-8."
            } else {
                "Save the file as UTF-8; it may be Latin-1 (`iconv -f latin1 -t utf-8`)."
            };
            Problem::error(format!("{shown} is not {encoding}"))
                .in_source(source.clone(), span, "here")
                .help(help)
        }
        InvalidText::Nul { line } => Problem::error(format!("{shown} has a NUL byte in line {line}"))
            .help("Save the file as UTF-8. It may be UTF-32 or UTF-16 without a byte order mark, or have UTF-16 that `>>` of Windows PowerShell has appended."),
    }
}

fn init_option(root: &Path) -> &'static str {
    if banquet_stack::compose::Project::default()
        .find_files(root)
        .is_empty()
    {
        "--cluster"
    } else {
        "--compose"
    }
}
