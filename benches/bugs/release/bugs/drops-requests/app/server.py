"""The API. Writes are idempotent PUTs, so the proxy may repeat them on the other replica."""
# mypy: disable-error-code="import-not-found, import-untyped"
import http.server
import signal
import sys
import threading

import catalog
import stores
from orders import Orders

NOTICE = 2  # seconds of service after SIGTERM, in which the proxy learns of a new replica


def route(method: str, path: str) -> tuple[int, str]:
    match method, path.strip("/").split("/"):
        case "GET", ["health"]:
            return 200, "ok"
        case "GET", ["products"]:
            return 200, catalog.listing()
        case "PUT", ["products", name, price]:
            catalog.add(name, int(price))
            return 200, "stored"
        case "GET", ["orders", number]:
            return 200, orders.describe(number)
        case "PUT", ["orders", number, name]:
            orders.place(number, name)
            return 202, "accepted"
    return 404, "not found"


class Handler(http.server.BaseHTTPRequestHandler):
    timeout = 3

    def answer(self) -> None:
        try:
            status, text = route(self.command, self.path)
        except Exception as error:
            print(self.command, self.path, "failed:", repr(error))
            status, text = 500, "error"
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


def stop(*_: object) -> None:
    stores.close()
    threading.Timer(NOTICE, server.shutdown).start()


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
orders = Orders()
with Server(("", 8000), Handler) as server:
    signal.signal(signal.SIGTERM, stop)
    print("listening")
    server.serve_forever(poll_interval=0.2)
