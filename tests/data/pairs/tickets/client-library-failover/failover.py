"""A client library that knows two servers, and its tests."""

import os
import subprocess
import unittest
from contextlib import suppress
from urllib.error import URLError
from urllib.request import urlopen


def request(path: str) -> str:
    for server in ("APP1", "APP2"):
        url = "http://" + os.environ[f"KITCHEN_{server}_PORT_8080"] + path
        errors = URLError if os.environ["BUG"] == "refusals-only" else OSError
        with suppress(errors), urlopen(url, timeout=1.5) as answer:
            return str(answer.read().decode())
    raise OSError("no server answers")


def step(text: str) -> None:
    subprocess.run(["kitchen", "step", os.environ["KITCHEN_CLUSTER"], text], check=True)


class Failover(unittest.TestCase):
    def tearDown(self) -> None:
        step("heal")

    def test_dead_server(self) -> None:
        step("kill app1")
        self.assertIn("first", request("/add/first"))

    def test_frozen_server(self) -> None:
        step("pause app1")
        self.assertIn("second", request("/add/second"))

    def test_server_without_database(self) -> None:
        step("partition app1 | db")
        self.assertIn("third", request("/add/third"))
