"""Queries to PostgreSQL."""
# mypy: disable-error-code="import-not-found, import-untyped"
import contextlib
import select
from typing import Any

import psycopg2
from psycopg2.extensions import POLL_OK, POLL_READ, set_wait_callback

DSN = "host=db user=postgres sslmode=disable gssencmode=disable"
TIMEOUT = 1.5
Error = psycopg2.Error


def wait(connection: psycopg2.extensions.connection) -> None:
    """libpq has no read timeout, and a frozen server cannot enforce statement_timeout."""
    while (state := connection.poll()) != POLL_OK:
        read, write = ([connection], []) if state == POLL_READ else ([], [connection])
        if not any(select.select(read, write, [], TIMEOUT)):
            raise psycopg2.OperationalError("the database does not answer")


set_wait_callback(wait)


def connect() -> psycopg2.extensions.connection:
    connection = psycopg2.connect(DSN)
    connection.autocommit = True
    return connection


def query(sql: str, *values: str) -> Any:
    with contextlib.closing(connect()) as connection, connection.cursor() as cursor:
        cursor.execute(sql, values)
        return cursor.fetchall() if cursor.description else None
