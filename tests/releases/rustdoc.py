"""Reads the files of `rustdoc-json`, for `list-api` and `write-types`."""

import json
from pathlib import Path
from typing import Any

Item = dict[str, Any]


def is_internal(item: Item) -> bool:
    """A deprecated item is hidden too, but a release has shown it."""
    return "doc(hidden)" in str(item["attrs"]) and not item["deprecation"]


class Document:
    def __init__(self, file: Path) -> None:
        document = json.loads(file.read_text())
        self.items: dict[int, Item] = {int(key): item for key, item in document["index"].items()}
        self.root = self.items[document["root"]]
