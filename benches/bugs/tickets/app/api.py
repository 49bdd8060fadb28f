"""Sells tickets. A purchase is acknowledged once it is stored, and the worker charges it later."""
import signal
import sys
import time

import database
import events
import purchases
import schema
import serving


def route(method: str, path: list[str], body: bytes) -> tuple[int, str]:
    match method, path:
        case "GET", ["health"]:
            return 200, "ok"
        case "PUT", ["events", name]:
            if not body.isdigit():
                return 400, "the body must be a price in cents"
            events.add(name, int(body))
            return 200, "stored"
        case "GET", ["events", name]:
            if (price := events.price(name)) is not None:
                return 200, str(price)
        case "PUT", ["events", name, "purchases", purchase]:
            if (price := events.price(name)) is not None:
                purchases.add(purchase, name, price)
                return 202, "accepted"
        case "GET", ["purchases", purchase]:
            if status := purchases.status(purchase):
                return 200, status
    return 404, "not found"


def route_with_retry(method: str, path: list[str], body: bytes) -> tuple[int, str]:
    """A pooled connection may have died, and every request is idempotent."""
    try:
        return route(method, path, body)
    except database.Error:
        return route(method, path, body)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
while True:
    try:
        schema.migrate()
        break
    except database.Error as error:
        print("cannot migrate yet:", error)
        time.sleep(0.5)
serving.serve(8000, route_with_retry)
