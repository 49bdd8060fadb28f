"""Serves a built site on loopback, and uses it in headless Chromium."""

import json
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

# The linters run without Selenium.
from selenium import webdriver  # type: ignore[import-not-found, unused-ignore]
from selenium.webdriver.support.wait import WebDriverWait  # type: ignore[import-not-found, unused-ignore]

DEADLINE_SECONDS = 60
LOOPBACK = "127.0.0.1"
CSS = "css selector"
# The site is served below a folder, as on GitHub Pages, so that an absolute path would fail.
FOLDER = "/manual/"

CHROMIUM_OPTIONS = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--window-size=1400,900",
    "--disable-background-networking",
    "--no-proxy-server",
    f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {LOOPBACK}",
]


@dataclass(frozen=True)
class Result:
    title: str
    address: str


class SiteHandler(SimpleHTTPRequestHandler):
    timeout = DEADLINE_SECONDS

    def translate_path(self, path: str) -> str:
        if not path.startswith(FOLDER):
            return ""
        return super().translate_path(path.removeprefix(FOLDER))

    def log_message(self, format: str, *args: object) -> None:
        pass


class Browser:
    """Addresses are relative to the site."""

    def __init__(self, driver: webdriver.Chrome, base: str) -> None:
        self.driver = driver
        self.base = base

    def visit(self, address: str) -> None:
        self.driver.get(self.base + address)

    def read_texts(self, selector: str) -> list[str]:
        """Includes elements that are folded away."""
        script = "return [...document.querySelectorAll(arguments[0])].map(element => element.textContent)"
        return list(self.driver.execute_script(script, selector))

    def wait_for_address(self, address: str) -> None:
        WebDriverWait(self.driver, DEADLINE_SECONDS).until(
            lambda driver: driver.current_url == self.base + address, f"the browser did not reach {address}"
        )

    def search(self, question: str) -> list[Result]:
        """Types the question into the search box of the home page."""
        self.visit("")
        self.driver.find_element(CSS, "#mdbook-search-toggle").click()
        self.driver.find_element(CSS, "#mdbook-searchbar").send_keys(question)
        header = self.driver.find_element(CSS, "#mdbook-searchresults-header")
        expected = f"'{' '.join(question.split())}'"
        WebDriverWait(self.driver, DEADLINE_SECONDS, poll_frequency=0.1).until(
            lambda _: expected in header.text, f"the search did not answer {expected}"
        )
        script = "return [...document.querySelectorAll('#mdbook-searchresults a')].map(a => [a.text, a.href])"
        links = self.driver.execute_script(script)
        return [Result(title, self.shorten(url)) for title, url in links]

    def shorten(self, url: str) -> str:
        """Leaves out the server, and the words that the page would highlight."""
        page, _, fragment = url.removeprefix(self.base).partition("#")
        return f"{page.partition('?')[0]}#{fragment}"

    def take_complaints(self) -> list[str]:
        """The errors and the requests to other hosts since the last call."""
        console = self.driver.get_log("browser")  # type: ignore[no-untyped-call, unused-ignore]
        complaints = [entry["message"] for entry in console if entry["level"] == "SEVERE"]
        for entry in self.driver.get_log("performance"):  # type: ignore[no-untyped-call, unused-ignore]
            event = json.loads(entry["message"])["message"]
            if event["method"] == "Network.requestWillBeSent":
                url = event["params"]["request"]["url"]
                if url.startswith("http") and not url.startswith(self.base.removesuffix(FOLDER) + "/"):
                    complaints.append(f"request to {url}")
        return complaints


def find_program(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise RuntimeError(f"{name} is not on the PATH. `.ci/run site` installs it.")
    return path


def start_chromium() -> webdriver.Chrome:
    options = webdriver.ChromeOptions()
    options.binary_location = find_program("chromium")
    for option in CHROMIUM_OPTIONS:
        options.add_argument(option)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
    options.set_capability("timeouts", {"pageLoad": DEADLINE_SECONDS * 1000, "script": DEADLINE_SECONDS * 1000})
    # With both paths given, Selenium downloads nothing.
    return webdriver.Chrome(options=options, service=webdriver.ChromeService(find_program("chromedriver")))


@contextmanager
def open_browser(site: Path) -> Iterator[Browser]:
    with ThreadingHTTPServer((LOOPBACK, 0), partial(SiteHandler, directory=str(site))) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            with start_chromium() as driver:
                yield Browser(driver, f"http://{LOOPBACK}:{server.server_port}{FOLDER}")
        finally:
            server.shutdown()
