"""Connections to PostgreSQL and Redis."""
# mypy: disable-error-code="import-not-found, import-untyped"
import queue
import select
import time
from typing import Any

import psycopg2
import redis
from psycopg2.extensions import POLL_OK, POLL_READ, set_wait_callback

TIMEOUT = 3
Error = (psycopg2.Error, redis.RedisError, OSError)
keys = redis.Redis("redis", socket_connect_timeout=1, socket_timeout=TIMEOUT)
idle: queue.LifoQueue[psycopg2.extensions.connection] = queue.LifoQueue()
is_closed = False


def wait(connection: psycopg2.extensions.connection) -> None:
    """libpq has no read timeout, and a frozen server cannot enforce statement_timeout."""
    while (state := connection.poll()) != POLL_OK:
        read, write = ([connection], []) if state == POLL_READ else ([], [connection])
        if not any(select.select(read, write, [], TIMEOUT)):
            raise psycopg2.OperationalError("the database does not answer")


set_wait_callback(wait)


def query(sql: str, *values: object) -> Any:
    if is_closed:
        raise psycopg2.InterfaceError("the pool is closed")
    try:
        connection = idle.get_nowait()
    except queue.Empty:
        connection = psycopg2.connect("host=db user=postgres sslmode=disable gssencmode=disable")
        connection.autocommit = True
    with connection.cursor() as cursor:
        cursor.execute(sql, values)
        rows = cursor.fetchall() if cursor.description else None
    idle.put(connection)  # a connection with an error is not used again
    return rows


def first_query(sql: str) -> Any:
    """Waits until the database is up and has its tables."""
    while True:
        try:
            return query(sql)
        except (psycopg2.OperationalError, psycopg2.errors.UndefinedTable) as error:
            print("waiting for the database:", error)
            time.sleep(0.5)


def close() -> None:
    global is_closed
    is_closed = True
    while not idle.empty():
        idle.get().close()
