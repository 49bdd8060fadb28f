"""Builds the site, and reads its HTML without a browser."""

import subprocess
import sys
from dataclasses import dataclass
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]
BUILD_TIMEOUT_SECONDS = 600

HEADINGS = {"h1", "h2", "h3", "h4", "h5", "h6"}
INLINE_TAGS = {"a", "code", "del", "em", "kbd", "span", "strong", "sub", "sup"}
LIST_AND_TABLE_TAGS = {"li", "ol", "ul", "table", "tbody", "td", "th", "thead", "tr"}
OTHER_TAGS = {"blockquote", "br", "details", "div", "hr", "img", "input", "label", "p", "pre", "summary"}
# Any other tag is text such as <name> outside of backticks, which a browser would hide.
MARKDOWN_TAGS = HEADINGS | INLINE_TAGS | LIST_AND_TABLE_TAGS | OTHER_TAGS


def build_site(directory: Path, checkout: Path = ROOT) -> None:
    command = [checkout / "packaging/site/build", directory]
    result = subprocess.run(command, capture_output=True, text=True, timeout=BUILD_TIMEOUT_SECONDS)
    if result.returncode != 0:
        raise RuntimeError(f"The site was not built:\n{result.stderr}")
    print(result.stderr, end="", file=sys.stderr)


@dataclass(frozen=True)
class Reference:
    address: str
    is_loaded: bool  # by the browser, without a click


class Page(HTMLParser):
    def __init__(self, file: Path) -> None:
        super().__init__()
        self.ids: set[str] = set()
        self.references: list[Reference] = []
        self.unknown_tags: list[str] = []
        self.sections = {"": ""}
        self.heading = ""
        self.is_in_main = False
        self.feed(file.read_text(encoding="utf-8"))
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = {name: value or "" for name, value in attrs}
        if "id" in attributes:
            self.ids.add(attributes["id"])
        for name in attributes.keys() & {"href", "src"}:
            self.references.append(Reference(attributes[name], is_loaded=tag != "a"))
        if self.is_in_main and tag not in MARKDOWN_TAGS:
            self.unknown_tags.append(tag)
        if self.is_in_main and tag in HEADINGS:
            self.heading = attributes.get("id", "")
            self.sections.setdefault(self.heading, "")
        if tag not in INLINE_TAGS:
            self.handle_data(" ")
        if tag == "main":
            self.is_in_main = True

    def handle_endtag(self, tag: str) -> None:
        if tag == "main":
            self.is_in_main = False

    def handle_data(self, data: str) -> None:
        if self.is_in_main:
            self.sections[self.heading] += data


class Site:
    """A built site. Addresses are relative to its directory."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory.resolve()
        self.pages = {file: Page(file) for file in sorted(self.directory.rglob("*.html"))}

    def read_section(self, address: str) -> str:
        """The text from the heading of the fragment to the next heading, on one line."""
        parts = urlsplit(address)
        page = self.pages[self.directory / unquote(parts.path)]
        return " ".join(page.sections[unquote(parts.fragment)].split())

    def find_sections(self, alternatives: list[list[str]]) -> list[str]:
        """The addresses of the sections that have all phrases of one alternative."""
        found = []
        for file, page in self.pages.items():
            for heading in page.sections:
                address = f"{file.relative_to(self.directory)}#{heading}"
                text = self.read_section(address)
                if any(all(phrase in text for phrase in phrases) for phrases in alternatives):
                    found.append(address)
        return found

    def check_address(self, address: str, origin: Path | None = None) -> str | None:
        """Says what is wrong with an address in the file `origin`."""
        parts = urlsplit(address)
        origin = origin or self.directory / "index.html"
        file = (origin.parent / unquote(parts.path)).resolve() if parts.path else origin
        if not file.is_file() or not file.is_relative_to(self.directory):
            return "no such file"
        page = self.pages.get(file)
        if parts.fragment and (page is None or unquote(parts.fragment) not in page.ids):
            return "no such anchor"
        return None

    def check_reference(self, reference: Reference, origin: Path) -> str | None:
        parts = urlsplit(reference.address)
        if parts.scheme or parts.netloc:
            return "loaded from another host" if reference.is_loaded else None
        return self.check_address(reference.address, origin)

    def find_problems(self) -> list[str]:
        problems = []
        for file, page in self.pages.items():
            name = file.relative_to(self.directory)
            problems += [f"{name}: <{tag}> is hidden; put it into backticks" for tag in page.unknown_tags]
            for reference in page.references:
                if problem := self.check_reference(reference, file):
                    problems.append(f"{name}: {reference.address}: {problem}")
        return problems
