"""The file that holds all charges, by their idempotency keys."""
import json
import os
from pathlib import Path
from typing import Any

PATH = Path("/var/lib/payments/ledger.json")


def load() -> dict[str, Any]:
    try:
        return dict(json.loads(PATH.read_text()))
    except FileNotFoundError:
        return {}


def save(charges: dict[str, Any]) -> None:
    draft = PATH.with_suffix(".new")
    with draft.open("w") as file:
        file.write(json.dumps(charges))
        file.flush()
        os.fsync(file.fileno())
    draft.replace(PATH)
    directory = os.open(PATH.parent, os.O_RDONLY)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)
