//! `kitchen init`: makes a directory a project, as Test Kitchen's generator does
//! (lib/kitchen/generator/init.rb). Files that are there are never overwritten, and a second call
//! changes nothing.

mod compose;
mod driver;

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use banquet_system::private;
use banquet_system::text::from_bytes;
use clap::Args;

use crate::cli::error::CliError;
use crate::cli::exit::Exit;
use crate::cli::terminal::streams;

#[derive(Args, Clone, Debug)]
pub struct Init {
    /// The driver, with or without `kitchen-` in front. Of several, the first is used [default:
    /// kitchen-vagrant; with --cluster, sandbox if it works here, otherwise docker]
    #[arg(short = 'D', long, value_name = "NAME", num_args = 1..)]
    pub driver: Vec<String>,
    /// Write a cluster of two machines whose test passes at once
    #[arg(long)]
    pub cluster: bool,
    /// Write a test of the services in these Compose files [default: those that Compose finds]
    #[arg(long, value_name = "FILE", num_args = 0.., conflicts_with_all = ["driver", "cluster", "provisioner"])]
    pub compose: Option<Vec<String>>,
    /// Provisioner of the new configuration
    #[arg(short = 'P', long, value_name = "NAME", default_value = "shell")]
    pub provisioner: String,
    /// Write a Gemfile if there is none
    #[arg(long)]
    pub create_gemfile: bool,
}

/// Rake tasks with the names of Test Kitchen's (lib/kitchen/rake_tasks.rb).
pub(super) const RAKE: &str = r#"
# Tasks of kitchen: `rake kitchen:all`, `kitchen:NAME`, `kitchen:ACTION`, `kitchen:ACTION:NAME`.
rule(/\Akitchen:/) do |task|
  action, name = task.name.split(":").drop(1)
  known = %w{create converge setup verify destroy}.include?(action)
  call = known ? [action, name || "all"] : ["test", "--destroy=always", action]
  sh "kitchen", *call
end
"#;

/// Thor tasks with the names of Test Kitchen's (lib/kitchen/thor_tasks.rb).
pub(super) const THOR: &str = r#"
# Tasks of kitchen: `thor kitchen:all`, `thor kitchen:NAME` with `_` for `-`.
class KitchenTasks < Thor
  namespace :kitchen
  [*`kitchen list --bare`.split, "all"].each do |name|
    desc name.tr("-", "_"), "Test #{name}"
    define_method(name.tr("-", "_")) do
      system("kitchen", "test", "--destroy=always", name) || exit(1)
    end
  end
end
"#;

const SCHEMA: &str = "# yaml-language-server: $schema=.kitchen/schema.json\n---\n";

/// The suites and steps of `--cluster`. Its machines need only a shell.
const CLUSTER: &str = include_str!("cluster.yml");

/// What a new user can do with that cluster.
const NEXT: &str = "\
Run `kitchen test` to create the cluster, test it and destroy it.
`kitchen plan` prints its steps, and `kitchen help steps` lists all that you can write.";

/// Platforms for a new project. A sandbox is the workstation's own system.
fn platforms(driver: &str) -> &'static [&'static str] {
    match driver {
        "sandbox" | "exec" => &["host"],
        _ => &["ubuntu-24.04", "almalinux-10"],
    }
}

/// Both hold the words by which an earlier call, or Test Kitchen's own tasks, are found.
const TASKS: [&str; 3] = [
    "Tasks of kitchen:",
    "kitchen/rake_tasks",
    "kitchen/thor_tasks",
];

/// Writes what is missing in the working directory.
pub fn init(init: &Init) -> Result<Exit, CliError> {
    let colours = streams::colours(None);
    let mut generator = Generator {
        root: PathBuf::from("."),
        report: Vec::new(),
    };
    let (mut init, mut notes) = (init.clone(), Vec::new());
    if init.cluster && init.driver.is_empty() && !KITCHEN.iter().any(|it| generator.has(it)) {
        let choice = driver::choose()?;
        init.driver.push(choice.driver.into());
        notes = choice.notes;
    }
    let done = generator.run(&init);
    for (status, path) in &generator.report {
        let label = match (colours, *status) {
            (false, _) => format!("{status:>12}"),
            (true, "create" | "append") => format!("\u{1b}[1;32m{status:>12}\u{1b}[0m"),
            (true, _) => format!("\u{1b}[1;34m{status:>12}\u{1b}[0m"),
        };
        writeln!(streams::stdout(), "{label}  {path}")?;
    }
    for note in notes {
        writeln!(streams::stdout(), "{note}")?;
    }
    let is_new = |(status, path): &(_, String)| *status == "create" && path == "kitchen.yml";
    let next = init.compose.as_ref().map(|_| compose::NEXT);
    let next = next.or(init.cluster.then_some(NEXT));
    if let Some(next) = next.filter(|_| generator.report.iter().any(is_new)) {
        writeln!(streams::stdout(), "{next}")?;
    }
    if done? {
        writeln!(
            streams::stdout(),
            "You must run `bundle install' to fetch any new gems."
        )?;
    }
    Ok(Exit::Success)
}

/// What `test --auto-init` does first: writes a configuration with the defaults of `init`, where
/// the environment names none and there is none.
pub fn init_where_missing() -> Result<(), CliError> {
    let named = |name| std::env::var_os(name).filter(|path| !path.is_empty());
    let named = named("KITCHEN_YAML").or_else(|| named("KITCHEN_YML"));
    let missing = match &named {
        Some(path) => !Path::new(path).exists(),
        None => KITCHEN.iter().all(|path| !Path::new(path).exists()),
    };
    if !missing {
        return Ok(());
    }
    let path = named.unwrap_or_else(|| KITCHEN[0].into());
    writeln!(
        streams::stdout(),
        "-----> Invoking init as '{}' file is missing",
        path.display()
    )?;
    init(&Init {
        driver: Vec::new(),
        cluster: false,
        compose: None,
        provisioner: "shell".into(),
        create_gemfile: false,
    })?;
    Ok(())
}

/// Names of a project's file.
const KITCHEN: [&str; 2] = ["kitchen.yml", ".kitchen.yml"];

/// Writes files below `root`.
struct Generator {
    root: PathBuf,
    /// What happened to which path, in Test Kitchen's words.
    report: Vec<(&'static str, String)>,
}

impl Generator {
    /// All of it; gives whether a gem was added.
    fn run(&mut self, init: &Init) -> Result<bool, CliError> {
        match KITCHEN.iter().find(|path| self.has(path)) {
            Some(path) => self.report("skip", path),
            None => self.create("kitchen.yml", &self.kitchen_yml(init)?)?,
        }
        if init.compose.is_none() {
            self.create("chefignore", ".kitchen\nkitchen*.yml\n")?;
        }
        for (path, text) in [("Rakefile", RAKE), ("Thorfile", THOR)] {
            if self.has(path) && !TASKS.iter().any(|word| self.contains(path, word)) {
                self.append(path, text)?;
            }
        }
        if !init.cluster && init.compose.is_none() {
            self.test_directory()?;
        }
        if self.root.join(".git").is_dir() {
            for line in [".kitchen/", ".kitchen.local.yml"] {
                let found = self
                    .lines(".gitignore")
                    .iter()
                    .any(|it| it.starts_with(line));
                if !found {
                    self.append(".gitignore", &format!("{line}\n"))?;
                }
            }
        }
        self.schema()?;
        if init.compose.is_some() && !init.create_gemfile {
            return Ok(false);
        }
        self.gemfile(init.create_gemfile)
    }

    /// What editors check kitchen.yml by.
    fn schema(&self) -> Result<(), CliError> {
        let path = ".kitchen/schema.json";
        let schema = super::schema::text(super::schema::What::Config);
        private::directory(&self.root.join(".kitchen"))
            .and_then(|()| private::write(&self.root.join(path), schema.as_bytes()))
            .map_err(|error| failed(path, &error))
    }

    fn kitchen_yml(&self, init: &Init) -> Result<String, CliError> {
        if let Some(files) = &init.compose {
            return Ok(format!(
                "{SCHEMA}{}",
                compose::kitchen_yml(files, &self.root)?
            ));
        }
        let driver = init.driver.first().map_or("vagrant", String::as_str);
        let driver = driver.strip_prefix("kitchen-").unwrap_or(driver);
        let platforms: String = platforms(driver)
            .iter()
            .map(|name| format!("  - name: {name}\n"))
            .collect();
        let recipe = cookbook(&self.lines("metadata.rb"));
        let run_list = recipe.map_or_else(String::new, |name| {
            format!("\n      - recipe[{name}::default]")
        });
        let driver = scalar(driver)?;
        let provisioner = scalar(&init.provisioner)?;
        if init.cluster {
            return Ok(format!(
                "{SCHEMA}driver:\n  name: {driver}\n\nplatforms:\n{platforms}\n{CLUSTER}"
            ));
        }
        Ok(format!(
            "\
{SCHEMA}# `kitchen test` creates and tests one instance for each suite on each platform.
# `kitchen list` shows the instances, `kitchen validate` finds mistakes.

driver:
  name: {driver}

provisioner:
  name: {provisioner}

platforms:
{platforms}
suites:
  - name: default
    run_list:{run_list}
    attributes:
"
        ))
    }

    /// `test/integration/default`, where there is no suite's directory yet.
    fn test_directory(&mut self) -> Result<(), CliError> {
        let suites = self.root.join("test/integration");
        let any = std::fs::read_dir(suites).is_ok_and(|mut entries| {
            entries.any(|entry| entry.is_ok_and(|entry| entry.path().is_dir()))
        });
        if any {
            return Ok(());
        }
        let path = "test/integration/default";
        std::fs::create_dir_all(self.root.join(path)).map_err(|error| failed(path, &error))?;
        self.report("create", path);
        Ok(())
    }

    /// Adds Test Kitchen's gem where a Gemfile is there or wanted; gives whether it was added.
    fn gemfile(&mut self, wanted: bool) -> Result<bool, CliError> {
        if !self.has("Gemfile") {
            if !wanted {
                return Ok(false);
            }
            self.create("Gemfile", "source \"https://rubygems.org\"\n\n")?;
        }
        let named = ["gem \"test-kitchen\"", "gem 'test-kitchen'"];
        if named.iter().any(|gem| self.contains("Gemfile", gem)) {
            return Ok(false);
        }
        self.append("Gemfile", "gem \"test-kitchen\"\n")?;
        Ok(true)
    }

    /// A new file; one that is there stays as it is.
    fn create(&mut self, path: &str, text: &str) -> Result<(), CliError> {
        let new = std::fs::File::create_new(self.root.join(path));
        match new.and_then(|mut file| file.write_all(text.as_bytes())) {
            Ok(()) => self.report("create", path),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => self.report("skip", path),
            Err(error) => return Err(failed(path, &error)),
        }
        Ok(())
    }

    /// Adds lines to the end of a file, which is made where missing.
    fn append(&mut self, path: &str, text: &str) -> Result<(), CliError> {
        let before = match std::fs::read(self.root.join(path)) {
            Ok(before) => before,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.create(path, "")?;
                Vec::new()
            }
            Err(error) => return Err(failed(path, &error)),
        };
        let file = std::fs::OpenOptions::new()
            .append(true)
            .open(self.root.join(path));
        file.and_then(|mut file| file.write_all(&continuation(&before, text)))
            .map_err(|error| failed(path, &error))?;
        self.report("append", path);
        Ok(())
    }

    fn has(&self, path: &str) -> bool {
        self.root.join(path).exists()
    }

    fn lines(&self, path: &str) -> Vec<String> {
        let bytes = std::fs::read(self.root.join(path)).unwrap_or_default();
        let text = from_bytes(&bytes);
        text.lines().map(str::to_owned).collect()
    }

    fn contains(&self, path: &str, word: &str) -> bool {
        self.lines(path).iter().any(|line| line.contains(word))
    }

    fn report(&mut self, status: &'static str, path: &str) {
        self.report.push((status, path.into()));
    }
}

/// The bytes that add `lines` to a file with the content `before`, in its encoding and with its
/// line ends.
fn continuation(before: &[u8], lines: &str) -> Vec<u8> {
    let encode = |text: &str| -> Vec<u8> {
        match before {
            [0xFF, 0xFE, ..] => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            [0xFE, 0xFF, ..] => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            _ => text.into(),
        }
    };
    let crlf = encode("\r\n");
    let has_crlf = before.windows(crlf.len()).any(|bytes| bytes == crlf);
    let gap = match from_bytes(before).chars().last() {
        None | Some('\n') => "",
        Some(_) => "\n",
    };
    let line_end = if has_crlf { "\r\n" } else { "\n" };
    encode(&format!("{gap}{lines}").replace('\n', line_end))
}

/// The name of a cookbook, as its metadata.rb says it: `name 'web'`.
fn cookbook(metadata: &[String]) -> Option<String> {
    metadata.iter().find_map(|line| {
        let rest = line.trim().strip_prefix("name")?;
        let rest = rest.trim_start_matches([' ', '\t', '(']);
        let quote = rest.chars().next().filter(|quote| "'\"".contains(*quote))?;
        let (name, _) = rest[1..].split_once(quote)?;
        Some(name.to_owned())
    })
}

/// A plugin's name as YAML; one that needs quotes is none.
fn scalar(name: &str) -> Result<&str, CliError> {
    let plain = |letter: char| letter.is_ascii_alphanumeric() || "_-.".contains(letter);
    if !name.is_empty() && name.chars().all(plain) {
        Ok(name)
    } else {
        Err(CliError::usage(
            format!("`{name}` is no name of a plugin"),
            ["Names have letters, digits, `_`, `-` and `.`."],
        ))
    }
}

fn failed(path: &str, error: &io::Error) -> CliError {
    CliError::failed(Exit::Infrastructure, format!("write {path}"), error)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory(files: &[(&str, &str)]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().expect("a directory");
        for (path, text) in files {
            std::fs::write(directory.path().join(path), text).expect("a file");
        }
        directory
    }

    fn run(directory: &tempfile::TempDir, create_gemfile: bool) -> Vec<String> {
        let mut generator = Generator {
            root: directory.path().into(),
            report: Vec::new(),
        };
        let init = Init {
            driver: vec!["kitchen-docker".into(), "kitchen-ec2".into()],
            cluster: false,
            compose: None,
            provisioner: "shell".into(),
            create_gemfile,
        };
        generator.run(&init).expect("init");
        let report = generator.report.iter();
        report
            .map(|(status, path)| format!("{status} {path}"))
            .collect()
    }

    #[test]
    fn lines_are_added_in_the_encoding_of_the_file() {
        let utf16 =
            |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };
        let directory = tempfile::tempdir().expect("a directory");
        std::fs::create_dir(directory.path().join(".git")).expect("a directory");
        let path = directory.path().join(".gitignore");
        std::fs::write(&path, utf16("\u{FEFF}.kitchen/\r\n*.log")).expect("a file");
        run(&directory, false);
        let expected = utf16("\u{FEFF}.kitchen/\r\n*.log\r\n.kitchen.local.yml\r\n");
        assert_eq!(std::fs::read(path).expect("a file"), expected);
    }

    fn read(directory: &tempfile::TempDir, path: &str) -> String {
        std::fs::read_to_string(directory.path().join(path)).expect(path)
    }

    #[test]
    fn an_empty_directory_becomes_a_project() {
        let directory = directory(&[]);
        assert_eq!(
            run(&directory, false),
            [
                "create kitchen.yml",
                "create chefignore",
                "create test/integration/default"
            ]
        );
        insta::assert_snapshot!(read(&directory, "kitchen.yml"));
    }

    #[test]
    fn a_sandbox_has_one_platform() {
        let generator = Generator {
            root: directory(&[]).path().into(),
            report: Vec::new(),
        };
        let init = |driver: &str| Init {
            driver: vec![driver.into()],
            cluster: false,
            compose: None,
            provisioner: "shell".into(),
            create_gemfile: false,
        };
        let text = |driver| generator.kitchen_yml(&init(driver)).expect("a file");
        assert!(text("sandbox").contains("platforms:\n  - name: host\n\nsuites:"));
        assert!(
            text("dummy").contains("  - name: ubuntu-24.04\n  - name: almalinux-10\n\nsuites:")
        );
    }

    #[test]
    fn a_second_call_changes_nothing() {
        let directory = directory(&[
            ("Rakefile", "task :default"),
            ("Thorfile", ""),
            ("metadata.rb", "version '1'\nname   'web'\n"),
        ]);
        std::fs::create_dir(directory.path().join(".git")).expect("a directory");
        run(&directory, true);
        let paths = [
            "kitchen.yml",
            "chefignore",
            "Rakefile",
            "Thorfile",
            ".gitignore",
            "Gemfile",
        ];
        let before = paths.map(|path| read(&directory, path));
        assert!(
            before[0].contains("- recipe[web::default]"),
            "{}",
            before[0]
        );
        assert!(
            before[2].starts_with("task :default\n\n# Tasks"),
            "{}",
            before[2]
        );
        assert_eq!(before[4], ".kitchen/\n.kitchen.local.yml\n");
        assert_eq!(
            before[5],
            "source \"https://rubygems.org\"\n\ngem \"test-kitchen\"\n"
        );
        assert_eq!(
            run(&directory, true),
            ["skip kitchen.yml", "skip chefignore"]
        );
        assert_eq!(paths.map(|path| read(&directory, path)), before);
    }

    #[test]
    fn what_is_there_stays() {
        let directory = directory(&[
            (".kitchen.yml", "mine"),
            ("chefignore", "mine"),
            ("Gemfile", "gem 'test-kitchen'\n"),
        ]);
        std::fs::create_dir_all(directory.path().join("test/integration/web")).expect("suites");
        assert_eq!(
            run(&directory, false),
            ["skip .kitchen.yml", "skip chefignore"]
        );
        assert!(!directory.path().join("kitchen.yml").exists());
        assert_eq!(read(&directory, "Gemfile"), "gem 'test-kitchen'\n");
    }

    #[test]
    fn names_of_cookbooks() {
        for (line, expected) in [
            ("name 'web'", Some("web")),
            ("  name(\"a-b\")", Some("a-b")),
            ("name something", None),
            ("names 'web'", None),
        ] {
            assert_eq!(cookbook(&[line.into()]).as_deref(), expected, "{line}");
        }
    }
}
