"""Queries to PostgreSQL. Each is one message and one transaction, so a stalled client holds no locks."""
# mypy: disable-error-code="import-not-found, import-untyped"
import select
from typing import Any

import psycopg2
from psycopg2.extensions import POLL_OK, POLL_READ, set_wait_callback

import pool

TIMEOUT_MS = 2000
Error = psycopg2.Error


def wait(connection: Any) -> None:
    """libpq has no read timeout, and a frozen server cannot enforce statement_timeout."""
    while (state := connection.poll()) != POLL_OK:
        poller = select.poll()
        poller.register(connection, select.POLLIN if state == POLL_READ else select.POLLOUT)
        if not poller.poll(TIMEOUT_MS):
            raise psycopg2.OperationalError("the database does not answer")


set_wait_callback(wait)


def query(sql: str, *values: object) -> list[Any]:
    connection = pool.acquire()
    try:
        connection.autocommit = True
        with connection.cursor() as cursor:
            cursor.execute(sql, values)
            rows = list(cursor) if cursor.description else []
    except BaseException:
        pool.discard(connection)
        raise
    pool.release(connection)
    return rows
