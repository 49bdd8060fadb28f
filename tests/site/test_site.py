"""The site of this checkout. `.ci/run site` runs these tests."""

import subprocess
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
from browser import CSS, Browser, open_browser
from pages import ROOT, Site, build_site

HERE = Path(__file__).parent
QUESTIONS = tomllib.loads((HERE / "questions.toml").read_text(encoding="utf-8"))["question"]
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


def find_named_pages() -> set[str]:
    command = ["git", "grep", "-IohE", "-e", PAGE_NAME, "--untracked", "--", *SOURCES]
    found = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=60)
    assert found.returncode == 0, f"no page is named: {found.stderr}"
    return set(found.stdout.split())


def test_links_pictures_and_anchors_exist(site: Site) -> None:
    problems = site.find_problems()
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


def test_pages_that_the_sources_name_exist(site: Site) -> None:
    problems = {name: site.check_address(name.replace(".md", ".html")) for name in sorted(find_named_pages())}
    assert {name: problem for name, problem in problems.items() if problem} == {}


def test_home_page_is_the_readme(site: Site) -> None:
    assert site.read_section("index.html#banquet") == site.read_section("README.html#banquet")


@pytest.mark.parametrize("address", ["", "plugins/docker/README.html", "kitchen.example.yml.html"])
def test_sidebar_has_four_parts_and_the_plugins(browser: Browser, address: str) -> None:
    browser.visit(address)
    assert browser.read_texts("#mdbook-sidebar .part-title") == ["Start", "Guides", "Reference", "Design"]
    assert "Sandbox" in browser.read_texts("#mdbook-sidebar .section a")
    assert browser.take_complaints() == []


def test_sidebar_has_the_manual(site: Site) -> None:
    sidebar = {reference.address for reference in site.pages[site.directory / "toc.html"].references}
    pages = [*ROOT.glob("docs/**/*.md"), *ROOT.glob("plugins/*/*.md")]
    manual = {str(page.relative_to(ROOT).with_suffix(".html")) for page in pages}
    assert manual - sidebar == set()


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
