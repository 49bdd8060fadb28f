"""A bounded pool of connections to PostgreSQL."""
# mypy: disable-error-code="import-not-found, import-untyped"
import contextlib
import queue
import threading
from typing import Any

import psycopg2

DSN = "host=db user=postgres sslmode=disable gssencmode=disable options='-c statement_timeout=1500'"
places = threading.BoundedSemaphore(10)
idle: queue.LifoQueue[Any] = queue.LifoQueue()


def acquire() -> Any:
    if not places.acquire(timeout=1):
        raise psycopg2.OperationalError("no free connection")
    with contextlib.suppress(queue.Empty):
        return idle.get_nowait()
    return psycopg2.connect(DSN)


def release(connection: Any) -> None:
    idle.put(connection)
    places.release()


def discard(connection: Any) -> None:
    """Closes the idle connections too, since they have probably met the same fate."""
    places.release()
    connection.close()
    with contextlib.suppress(queue.Empty):
        while True:
            idle.get_nowait().close()
