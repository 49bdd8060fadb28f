"""The build and its checks, on a small repository with planted mistakes."""

import shutil
import subprocess
from pathlib import Path

import pytest
from browser import open_browser
from pages import ROOT, Site, build_site

INDEX = """# Documentation

## Start

- [Page](page.md): the page of a test
- [Architecture](../ARCHITECTURE.md)
- [Upgrading](upgrading.md)
- [Changelog](../CHANGELOG.md)
- [Contributing](../CONTRIBUTING.md)
"""


def build_example(directory: Path, page: str, other_files: dict[str, str] | None = None) -> Site:
    checkout = directory / "checkout"
    shutil.copytree(ROOT / "packaging/site", checkout / "packaging/site", dirs_exist_ok=True)
    # book.toml names these pages, and mdBook demands that they exist.
    names = ["README", "ARCHITECTURE", "CHANGELOG", "CONTRIBUTING", "docs/upgrading"]
    files = {f"{name}.md": f"# {name}\n" for name in names}
    files |= {"docs/README.md": INDEX, "docs/page.md": f"# Page\n\n{page}\n", **(other_files or {})}
    for name, text in files.items():
        (checkout / name).parent.mkdir(parents=True, exist_ok=True)
        (checkout / name).write_text(text, encoding="utf-8")
    subprocess.run(["git", "init", "--quiet", checkout], check=True, timeout=60)
    build_site(directory / "site", checkout)
    return Site(directory / "site")


@pytest.mark.parametrize(
    ("page", "problem"),
    [
        ("[text](missing.md)", "missing.html: no such file"),
        ("[text](#missing)", "#missing: no such anchor"),
        ("[text](../README.md#missing)", "../README.html#missing: no such anchor"),
        ("[text](/README.md)", "/README.html: no such file"),
        ("![text](missing.png)", "missing.png: no such file"),
        ("![text](http://127.0.0.1:1/a.png)", "http://127.0.0.1:1/a.png: loaded from another host"),
        ("Run kitchen login <name>.", "<name> is hidden; put it into backticks"),
    ],
)
def test_mistake_is_found(tmp_path: Path, page: str, problem: str) -> None:
    assert build_example(tmp_path, page).find_problems() == [f"docs/page.html: {problem}"]


def test_browser_complains_about_a_script_that_uses_another_server(tmp_path: Path) -> None:
    site = build_example(tmp_path, '<script>new Image().src = "http://127.0.0.1:1/a.png"</script>')
    with open_browser(site.directory) as browser:
        browser.visit("docs/page.html")
        assert "request to http://127.0.0.1:1/a.png" in browser.take_complaints()


def test_answer_must_be_within_one_section(tmp_path: Path) -> None:
    site = build_example(tmp_path, "## One\n\nRun `kitchen gc`\nnow.\n\n### Two\n\nIt removes leftovers.")
    assert site.find_sections([["kitchen gc now", "Run"]]) == ["docs/page.html#one"]
    assert site.find_sections([["kitchen gc", "leftovers"]]) == []


def test_templates_options_and_code_stay_as_written(tmp_path: Path) -> None:
    page = "{{peers.x}} {{#include x}} --gate `<name>` `[a](../LICENSE)`\n\n```text output\n[b](../LICENSE)\n```"
    site = build_example(tmp_path, page, {"LICENSE": ""})
    expected = "Page {{peers.x}} {{#include x}} --gate <name> [a](../LICENSE) [b](../LICENSE)"
    assert site.read_section("docs/page.html#page") == expected


def test_linked_project_is_shown_without_ignored_files(tmp_path: Path) -> None:
    files = {
        ".gitignore": "*.local.yml\n",
        "shop/kitchen.yml": "driver: sandbox\n",
        "shop/kitchen.local.yml": "password: secret\n",
        "shop/app/run": "echo '\n```\n<b>'\n",
    }
    site = build_example(tmp_path, "[the shop](../shop/kitchen.yml)", files)
    assert site.find_problems() == []
    assert site.read_section("shop/index.html#shop") == "shop app/run kitchen.yml"
    assert site.read_section("shop/app/run.html#shopapprun") == "shop/app/run echo ' ``` <b>'"
    assert not list(site.directory.rglob("*.local.*"))


def test_second_build_removes_old_pages(tmp_path: Path) -> None:
    old_page = build_example(tmp_path, "[text](../LICENSE)", {"LICENSE": ""}).directory / "LICENSE.html"
    assert old_page.exists()
    build_example(tmp_path, "")
    assert not old_page.exists()


def test_directory_with_other_files_is_refused(tmp_path: Path) -> None:
    notes = tmp_path / "site/notes.txt"
    notes.parent.mkdir()
    notes.touch()
    with pytest.raises(RuntimeError, match="neither empty nor an earlier site"):
        build_example(tmp_path, "")
    assert notes.exists()


def test_index_with_a_missing_page_is_refused(tmp_path: Path) -> None:
    with pytest.raises(RuntimeError, match="do not exist: docs/missing.md"):
        build_example(tmp_path, "", {"docs/README.md": INDEX + "- [Missing](missing.md)\n"})
