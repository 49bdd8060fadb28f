"""The site of this checkout. `.ci/run site` runs these tests."""

import re
import subprocess
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
from browser import CSS, Browser, open_browser
from pages import ROOT, Site, build_site

HERE = Path(__file__).parent
QUESTIONS = tomllib.loads((HERE / "questions.toml").read_text(encoding="utf-8"))["question"]
RELEASES = sorted(path.name for path in (ROOT / "tests/releases").iterdir() if re.fullmatch("[0-9a-f]{7,}", path.name))
SOURCES = ["src", "crates/*/src/*", "plugins/*/src/*", "kitchen.example.yml"]
PAGE_NAME = r"docs/[A-Za-z0-9_/-]+\.md(#[a-z0-9_-]+)?"
RESULTS_THAT_COUNT = 3


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Site:
    directory = tmp_path_factory.mktemp("site")
    build_site(directory)
    return Site(directory)


@pytest.fixture(scope="module")
def browser(site: Site) -> Iterator[Browser]:
    with open_browser(site.directory) as browser:
        yield browser


def run_git(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, timeout=60)


def find_named_pages(version: str) -> set[str]:
    """`version` is a commit, or --untracked for the working tree."""
    found = run_git("grep", "-IohE", "-e", PAGE_NAME, version, "--", *SOURCES)
    assert found.returncode == 0, f"no page is named: {found.stderr}"
    return set(found.stdout.split())


def read_released_pages() -> set[str]:
    lines = (HERE / "released-pages.txt").read_text(encoding="utf-8").splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def assert_pages_exist(site: Site, names: set[str]) -> None:
    problems = {name: site.check_address(name.replace(".md", ".html")) for name in sorted(names)}
    assert {name: problem for name, problem in problems.items() if problem} == {}


def find_redirects(site: Site) -> dict[str, str]:
    return {
        str(file.relative_to(site.directory)): str((file.parent / page.redirect).resolve().relative_to(site.directory))
        for file, page in site.pages.items()
        if page.redirect
    }


def test_links_pictures_and_anchors_exist(site: Site) -> None:
    problems = site.find_problems()
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


def test_pages_that_the_sources_name_exist(site: Site) -> None:
    assert_pages_exist(site, find_named_pages("--untracked"))


def test_pages_that_releases_name_exist(site: Site) -> None:
    assert_pages_exist(site, read_released_pages())


@pytest.mark.parametrize("release", RELEASES)
def test_list_of_released_pages_is_complete(release: str) -> None:
    if run_git("cat-file", "-e", f"{release}^{{commit}}").returncode != 0:
        pytest.skip(f"this clone lacks the commit {release}")
    assert find_named_pages(release) - read_released_pages() == set(), "add them to released-pages.txt"


def test_home_page_is_the_readme(site: Site) -> None:
    assert site.read_section("index.html#banquet") == site.read_section("README.html#banquet")


@pytest.mark.parametrize("address", ["", "plugins/docker/README.html", "kitchen.example.yml.html"])
def test_sidebar_has_four_parts_and_the_plugins(browser: Browser, address: str) -> None:
    browser.visit(address)
    assert browser.read_texts("#mdbook-sidebar .part-title") == ["Start", "Guides", "Reference", "Design"]
    assert "Sandbox" in browser.read_texts("#mdbook-sidebar .section a")
    assert browser.take_complaints() == []


def test_sidebar_has_the_manual_and_no_redirect(site: Site) -> None:
    sidebar = {reference.address for reference in site.pages[site.directory / "toc.html"].references}
    pages = [*ROOT.glob("docs/**/*.md"), *ROOT.glob("plugins/*/*.md")]
    manual = {str(page.relative_to(ROOT).with_suffix(".html")) for page in pages}
    assert manual - sidebar == set(find_redirects(site))


def test_redirects_keep_the_fragment(site: Site, browser: Browser) -> None:
    redirects = find_redirects(site)
    assert "docs/faults.html" in redirects
    for origin, target in redirects.items():
        for fragment in ["", "#section"]:
            browser.visit(origin + fragment)
            browser.wait_for_address(target + fragment)


def test_search_has_only_pages_of_the_sidebar(site: Site, browser: Browser) -> None:
    assert browser.search("cluster")
    addresses = browser.driver.execute_script("return window.search.doc_urls")
    sidebar = {reference.address for reference in site.pages[site.directory / "toc.html"].references}
    assert {address.partition("#")[0] for address in addresses} - sidebar == set()
    assert [address for address in addresses if site.check_address(address)] == []
    assert browser.take_complaints() == []


def test_result_highlights_only_significant_words(browser: Browser) -> None:
    first = browser.search("How do I use a heartbeat?")[0]
    assert not {"how", "do", "i", "a"} & {word.lower() for word in browser.read_texts(".teaser em")}
    browser.driver.find_element(CSS, "#mdbook-searchresults a").click()
    browser.wait_for_address(first.address.replace("#", "?highlight=use%20heartbeat#"))
    assert "heartbeat" in {word.lower() for word in browser.read_texts("mark")}


@pytest.mark.parametrize("question", QUESTIONS, ids=lambda question: question["text"])
def test_search_answers(site: Site, browser: Browser, question: dict) -> None:
    addresses = [result.address for result in browser.search(question["text"])[:RESULTS_THAT_COUNT]]
    answering = site.find_sections(question["answers"])
    if set(addresses).isdisjoint(answering):
        pytest.fail(f"The search finds {addresses}.\nThe answer is in {answering}.", pytrace=False)
