"""Creates the tables in one transaction."""
# mypy: disable-error-code="import-not-found, import-untyped"
from pathlib import Path

import database

DONE = Path("/var/lib/tickets-migrated")
SCHEMA = """
SELECT pg_advisory_xact_lock(1);  -- one migration at a time
CREATE TABLE events (name text PRIMARY KEY, price integer NOT NULL);
CREATE TABLE purchases (id text PRIMARY KEY, event text NOT NULL, paid boolean NOT NULL DEFAULT false);
CREATE TABLE jobs (purchase text PRIMARY KEY, amount integer NOT NULL, position bigserial);
"""


def migrate() -> None:
    if not DONE.exists():
        database.query(SCHEMA)
        DONE.touch()
