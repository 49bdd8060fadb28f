"""Applies the migrations that the database lacks. Those of a later release do not disturb it."""
# mypy: disable-error-code="import-not-found, import-untyped"
import signal
import sys
import time
from pathlib import Path

import psycopg2


def migrate() -> None:
    connection = psycopg2.connect("host=db user=postgres sslmode=disable gssencmode=disable connect_timeout=3")
    cursor = connection.cursor()
    cursor.execute("SELECT pg_advisory_lock(1)")  # one migration at a time
    cursor.execute("CREATE TABLE IF NOT EXISTS migrations (name text PRIMARY KEY)")
    cursor.execute("SELECT name FROM migrations")
    applied = {name for name, in cursor}
    for file in sorted(Path(__file__).with_name("migrations").iterdir()):
        if file.name not in applied:
            print("applying", file.name)
            cursor.execute(file.read_text())
            connection.commit()  # release the locks on the tables early
            cursor.execute("INSERT INTO migrations VALUES (%s)", [file.name])
    connection.commit()


signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
while True:
    try:
        migrate()
        break
    except psycopg2.OperationalError as error:
        print("waiting for the database:", error)
        time.sleep(0.5)
print("migrated")
