# mypy: disable-error-code="import-not-found, import-untyped"
"""PostgreSQL with a pool of connections, and Redis."""
import queue
import threading
import time
from collections.abc import Callable
from typing import Any

import psycopg2
import redis

CHARGE = "INSERT INTO charges VALUES (%(id)s)"
PARCEL = "INSERT INTO parcels (id) VALUES (%(id)s)"
DatabaseError = psycopg2.Error
QueueError = redis.RedisError

keys = redis.Redis("redis", socket_timeout=3)
pool: queue.LifoQueue[Any] = queue.LifoQueue()


def insert_once(table: str) -> str:
    return f"INSERT INTO {table} SELECT %(id)s WHERE NOT EXISTS (SELECT FROM {table} WHERE id = %(id)s)"


def transaction(order: str, *statements: str) -> list[tuple[str]]:
    try:
        connection = pool.get_nowait()
    except queue.Empty:
        connection = psycopg2.connect("host=db user=postgres gssencmode=disable connect_timeout=2 tcp_user_timeout=3000")
    cursor = connection.cursor()
    for statement in statements:
        cursor.execute(statement, {"id": order})
    rows = cursor.fetchall() if cursor.description else []
    connection.commit()
    pool.put(connection)
    return rows


def repeat_forever(work: Callable[[], None]) -> None:
    def loop() -> None:
        while True:
            try:
                work()
            except (DatabaseError, QueueError) as error:
                print(repr(error))
                time.sleep(0.1)
    threading.Thread(target=loop).start()
