"""The HTTP server of the api and of the payment service."""
import http.server
import signal
import threading
import time
from collections.abc import Callable

Route = Callable[[str, list[str], bytes], tuple[int, str]]


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 512


def serve(port: int, route: Route) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        timeout = 5

        def answer(self) -> None:
            length = int(self.headers.get("Content-Length", 0))
            request = self.rfile.read(length)
            if len(request) < length:
                return
            try:
                status, text = route(self.command, self.path.strip("/").split("/"), request)
            except Exception as error:
                print(self.command, self.path, "failed:", repr(error))
                status, text = 503, "try again later"
            body = f"{text}\n".encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_POST = answer

        def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
            pass

    with Server(("", port), Handler) as server:
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
        print("listening")
        server.serve_forever(poll_interval=0.2)
    deadline = time.monotonic() + 2  # for open requests
    while threading.active_count() > 1 and time.monotonic() < deadline:
        time.sleep(0.05)
