"""Answers on port 8080, and with TLS on 8443 and on [::1]:8444. It wants the user `me` and `?ready=1`."""

import base64
import socket
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

CREDENTIALS = "Basic " + base64.b64encode(b"me:open/sesame").decode()


class Server(ThreadingHTTPServer):
    address_family = socket.AF_INET6


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        is_allowed = self.headers["Authorization"] == CREDENTIALS and self.path == "/?ready=1"
        self.send_response(200 if is_allowed else 401)
        # The body ends with the connection, which closes without close_notify.
        self.end_headers()
        self.wfile.write(b"hello")


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("web.pem", "web.key")
for address, port in [("::", 8080), ("::", 8443), ("::1", 8444)]:
    server = Server((address, port), Handler)
    if port != 8080:
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever).start()
