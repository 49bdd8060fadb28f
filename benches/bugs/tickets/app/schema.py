"""Creates the tables in one transaction."""
# mypy: disable-error-code="import-not-found, import-untyped"
import database

SCHEMA = """
SELECT pg_advisory_xact_lock(1);  -- one migration at a time
CREATE TABLE IF NOT EXISTS events (name text PRIMARY KEY, price integer NOT NULL);
CREATE TABLE IF NOT EXISTS purchases (id text PRIMARY KEY, event text NOT NULL, paid boolean NOT NULL DEFAULT false);
CREATE TABLE IF NOT EXISTS jobs (purchase text PRIMARY KEY, amount integer NOT NULL, position bigserial);
"""


def migrate() -> None:
    database.query(SCHEMA)
