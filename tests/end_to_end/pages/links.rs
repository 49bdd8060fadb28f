//! Every link of the documentation has a target, and every page is in the index.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use regex::Regex;

use super::manual::{pages, root, split, text};

/// The anchor that a heading has where pages are shown.
fn anchor(heading: &str) -> String {
    let link = Regex::new(r"\[([^\]]*)\]\([^)]*\)").expect("a pattern");
    let plain = link.replace_all(heading.trim(), "$1").to_lowercase();
    let kept = plain
        .chars()
        .filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

#[test]
fn anchors_are_made_of_headings() {
    assert_eq!(anchor(" `wait` SUITE"), "wait-suite");
    assert_eq!(anchor("[A page](b.md), and more"), "a-page-and-more");
}

fn anchors(page: &Path) -> BTreeSet<String> {
    let (_, prose) = split(&text(page));
    let headings = prose.lines().filter(|line| line.starts_with('#'));
    headings
        .map(|line| anchor(line.trim_start_matches('#')))
        .collect()
}

/// Links of a page to others of the project: the page or file, and the anchor.
fn links(page: &Path) -> Vec<(PathBuf, Option<String>)> {
    let (_, prose) = split(&text(page));
    let code = Regex::new(r"`[^`]*`").expect("a pattern");
    let prose = code.replace_all(&prose, "code");
    let link = Regex::new(r"\]\(([^)\s]+)\)").expect("a pattern");
    let targets = link.captures_iter(&prose).map(|found| found[1].to_owned());
    targets
        .filter(|target| !target.contains("://") && !target.starts_with("mailto:"))
        .map(|target| {
            let (path, anchor) = match target.split_once('#') {
                Some((path, anchor)) => (path, Some(anchor.to_owned())),
                None => (target.as_str(), None),
            };
            match path {
                "" => (page.to_path_buf(), anchor),
                path => (
                    normal(&page.parent().expect("a directory").join(path)),
                    anchor,
                ),
            }
        })
        .collect()
}

fn normal(path: &Path) -> PathBuf {
    let mut found = PathBuf::new();
    for part in path.components() {
        match part {
            std::path::Component::ParentDir => assert!(found.pop(), "{}", path.display()),
            part => found.push(part),
        }
    }
    found
}

#[test]
fn every_link_leads_somewhere() {
    let mut wrong = Vec::new();
    let mut count = 0;
    for page in pages() {
        for (target, anchor) in links(&page) {
            count += 1;
            if !root().join(&target).exists() {
                wrong.push(format!("{}: no {}", page.display(), target.display()));
            } else if let Some(anchor) = anchor.filter(|it| !anchors(&target).contains(it)) {
                wrong.push(format!(
                    "{}: no #{anchor} in {}",
                    page.display(),
                    target.display()
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(count > 100, "{count}");
}

#[test]
fn every_page_of_the_documentation_is_in_its_index() {
    let index = Path::new("docs/README.md");
    assert!(
        links(Path::new("README.md"))
            .iter()
            .any(|(target, _)| target == index),
        "README.md does not lead to docs/README.md"
    );
    // Only the link that begins an item gets into the sidebar of the site.
    let item = Regex::new(r"(?m)^ *- \[[^\]]+\]\(([^)#]+)\)").expect("a pattern");
    let index_text = text(index);
    let listed: BTreeSet<PathBuf> = item
        .captures_iter(&index_text)
        .map(|found| normal(&Path::new("docs").join(&found[1])))
        .collect();
    let lost: Vec<PathBuf> = pages()
        .into_iter()
        .filter(|page| page.starts_with("docs") || page.starts_with("plugins"))
        .filter(|page| page.as_path() != index && !listed.contains(page))
        .collect();
    assert!(lost.is_empty(), "docs/README.md has no line for {lost:?}");
}
