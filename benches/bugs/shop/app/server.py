"""The shop's API. Writes are idempotent PUTs, so the proxy may repeat them on the other replica."""
# mypy: disable-error-code="import-not-found, import-untyped"
import http.server
import os
import signal
import sys
import threading
import time

import redis

import database
import worker

PID_FILE = "/run/shop.pid"


def order(number: str) -> tuple[int, str]:
    database.query("INSERT INTO orders VALUES (%s) ON CONFLICT DO NOTHING", number)
    worker.notify()
    deadline = time.monotonic() + 1.5
    while time.monotonic() < deadline:
        time.sleep(0.05)
        if database.query("SELECT 1 FROM orders WHERE id = %s AND confirmed", number):
            return 200, "confirmed"
    return 202, "pending"


def route(method: str, path: str) -> tuple[int, str]:
    match method, path.strip("/").split("/"):
        case "GET", ["health"]:
            return 200, "ok"
        case "GET", ["products"]:
            return 200, " ".join(name for name, in database.query("SELECT name FROM products ORDER BY name"))
        case "PUT", ["products", name]:
            database.query("INSERT INTO products VALUES (%s) ON CONFLICT DO NOTHING", name)
            return 200, "stored"
        case "PUT", ["orders", number]:
            return order(number)
    return 404, "not found"


class Handler(http.server.BaseHTTPRequestHandler):
    timeout = 2

    def answer(self) -> None:
        try:
            status, text = route(self.command, self.path)
        except (database.Error, redis.RedisError) as error:
            print(self.command, self.path, "failed:", error)
            status, text = 503, "try again later"
        body = f"{text}\n".encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = answer

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = False  # finish open requests before the exit
    request_queue_size = 128


def main() -> None:
    if os.path.exists(PID_FILE):
        sys.exit(f"another server is running: see {PID_FILE}")
    with Server(("", 8000), Handler) as server:
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
        with open(PID_FILE, "w") as file:
            print(os.getpid(), file=file)
        threading.Thread(target=worker.run, daemon=True).start()
        print("listening")
        server.serve_forever(poll_interval=0.2)
    os.remove(PID_FILE)


main()
