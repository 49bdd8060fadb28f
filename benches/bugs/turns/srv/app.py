"""POST /WAY/ID must give one charge and one parcel, or neither. Only the way `sound` keeps that promise."""
import contextlib
import http.server
import random
import time

from stores import CHARGE, PARCEL, DatabaseError, QueueError, insert_once, keys, repeat_forever, transaction


def try_twice(order: str, *statements: str) -> None:
    try:
        transaction(order, *statements)
    except DatabaseError:
        transaction(order, *statements)


def take_order(way: str, order: str) -> None:
    match way:
        case "sound":
            try_twice(order, insert_once("charges"), insert_once("outbox"))
            with contextlib.suppress(QueueError):
                keys.lpush("safe", order)  # only faster than the outbox
        case "blind_retry":
            try_twice(order, CHARGE, PARCEL)
        case "two_commits":
            transaction(order, CHARGE)
            transaction(order, PARCEL)
        case "dual_write":
            transaction(order, CHARGE)
            keys.lpush("safe", order)
        case "proxy_retry":
            transaction(order, CHARGE, PARCEL)
        case "early_ack" | "redelivery":
            keys.lpush(way, order)


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self) -> None:
        status = 200
        text = "ok"
        try:
            match self.path.split("/")[1:]:
                case ["health"]:
                    transaction("", "SELECT 1")
                    keys.ping()
                case ["charges" | "parcels" as table]:
                    text = "".join(f"{order}\n" for order, in transaction("", f"SELECT id FROM {table}"))
                case [way, order]:
                    take_order(way, order)
        except (DatabaseError, QueueError) as error:
            status = 500
            text = repr(error)
        self.wfile.write(f"HTTP/1.0 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    def do_GET(self) -> None:
        self.answer()

    def do_POST(self) -> None:
        self.answer()


def poll() -> None:
    """It shares the connections of the requests, and so does the health check."""
    time.sleep(random.uniform(0.1, 0.3))
    transaction("", "SELECT count(*) > -1 FROM outbox")
    keys.get("flag")


repeat_forever(poll)
http.server.ThreadingHTTPServer(("", 8000), Handler).serve_forever()
