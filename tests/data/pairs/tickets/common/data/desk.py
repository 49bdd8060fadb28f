"""A small ticket service: desk.py ROLE [PEER...]. The variable BUG selects a defect.

A request is `GET /VERB/VALUE` on port 8080. An OSError becomes the status 503.
"""

import itertools
import os
import socket
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingTCPServer

BUG = os.environ.get("BUG", "")
ROLE, *PEERS = sys.argv[1:]
ME = socket.gethostname().split("-")[0]
FILE = Path("/opt/desk/state/tickets")
Service = Callable[[str, str], str]


def send(link: HTTPConnection, path: str) -> str:
    try:
        link.request("GET", path)
        answer = link.getresponse()
        text = answer.read().decode()
    except HTTPException as error:
        raise OSError(f"bad connection to {link.host}") from error
    if answer.status != 200:
        raise OSError(text)
    return text


def ask(peer: str, path: str, timeout: float = 0.7) -> str:
    link = HTTPConnection(peer, 8080, timeout=timeout)
    try:
        return send(link, path)
    finally:
        link.close()


def forever(job: Callable[[], object]) -> None:
    def loop() -> None:
        while True:
            with suppress(OSError):
                job()
            time.sleep(0.1)

    threading.Thread(target=loop, daemon=True).start()


def store() -> Service:
    """Keeps tickets in a file."""
    tickets = FILE.read_text().split() if FILE.exists() else []
    if BUG == "replays-twice":
        tickets *= 2

    def serve(verb: str, value: str) -> str:
        if verb == "add":
            try:
                if BUG != "loses-some" or not value.endswith("3"):
                    with FILE.open("a") as file:
                        file.write(value + "\n")
            except OSError:
                if BUG != "hides-errors":
                    raise
            tickets.append(value)
        return " ".join(tickets)

    return serve


def front() -> Service:
    """Asks its peers in turn, and another one if that fails."""
    turns = itertools.count()

    def serve(verb: str, value: str) -> str:
        if verb == "remove":
            if BUG != "keeps-removed":
                PEERS.remove(value)
            return "removed"
        first = next(turns) % len(PEERS)
        order = PEERS[first:] + PEERS[:first]
        for peer in order[:1] if ROLE == "spread" else order:
            with suppress(OSError):
                return ask(peer, f"/{verb}/{value}", 60 if BUG == "no-timeout" else 0.7)
        raise OSError("no server answers")

    return serve


def pool() -> Service:
    """Keeps one connection open."""
    link = HTTPConnection(PEERS[0], 8080, timeout=1)
    lock = threading.Lock()
    dead = threading.Event()

    def serve(verb: str, value: str) -> str:
        with lock:
            if dead.is_set():
                raise OSError("the pool is empty")
            try:
                return send(link, f"/{verb}/{value}")
            except OSError:
                link.close()
                if BUG == "leaks":
                    dead.set()
                raise

    return serve


def breaker() -> Service:
    """Leaves its peer alone for two seconds after a failure."""
    until = 0.0

    def serve(verb: str, value: str) -> str:
        nonlocal until
        if time.monotonic() > until:
            try:
                return "live " + ask(PEERS[0], f"/{verb}/{value}")
            except OSError:
                until = time.monotonic() + (2000 if BUG == "stays-open" else 2)
        return "fallback"

    return serve


def gossip() -> Service:
    """Spreads tickets over UDP. The first name of a majority is the leader."""
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("", 7946))
    seen: dict[str, float] = {}
    tickets: set[str] = set()
    sent: set[tuple[str, str]] = set()

    def tell() -> None:
        for message, peer in itertools.product([f"@{ME}", *tickets], PEERS):
            if BUG != "sends-once" or (message, peer) not in sent:
                sent.add((message, peer))
                with suppress(OSError):
                    udp.sendto(message.encode(), (peer, 7946))

    def hear() -> None:
        while message := udp.recv(100).decode():
            if message[0] == "@":
                seen[message[1:]] = time.monotonic()
            else:
                tickets.add(message)

    def serve(verb: str, value: str) -> str:
        if verb == "role":
            alive = {ME} | {n for n in list(seen) if time.monotonic() - seen[n] < 1.5}
            enough = len(alive) > len(PEERS) / 2 or BUG == "no-quorum"
            return "leader" if enough and min(alive) == ME else "follower"
        if verb == "add":
            tickets.add(value)
        return f"{len(tickets)} tickets"

    forever(tell)
    forever(hear)
    return serve


def broker() -> Service:
    """Pushes tickets to the subscribers on port 6000, beginning with the old ones."""
    server = socket.create_server(("", 6000))
    links: list[socket.socket] = []
    tickets: list[str] = []
    lock = threading.Lock()

    def accept() -> None:
        link = server.accept()[0]
        with lock:
            link.sendall("".join(tickets).encode())
            links.append(link)

    def serve(_verb: str, value: str) -> str:
        with lock:
            tickets.append(value + "\n")
            for link in links:
                with suppress(OSError):
                    link.sendall(tickets[-1].encode())
        return "published"

    forever(accept)
    return serve


def subscribe() -> None:
    """Prints what a broker pushes. It has no port."""
    while True:
        with suppress(OSError), socket.create_connection((PEERS[0], 6000)) as link:
            for line in link.makefile():
                print("received", line.strip(), flush=True)
        time.sleep(1000 if BUG == "subscribes-once" else 0.2)


def index() -> Service:
    """Copies the tickets of a store in the background."""
    copy = ""

    def update() -> None:
        nonlocal copy
        copy = ask(PEERS[0], "/list")
        if "%" in copy and BUG == "crashes":
            print("fatal: cannot decode a ticket", flush=True)
            os._exit(1)

    forever(update)
    return lambda _verb, _value: copy


def cache() -> Service:
    """Passes requests on. It must not answer from its old copy."""
    copy = ""

    def serve(verb: str, value: str) -> str:
        nonlocal copy
        try:
            copy = ask(PEERS[0], f"/{verb}/{value}")
        except OSError:
            if BUG != "stale" or verb == "add":
                raise
        return copy

    return serve


if ROLE == "subscribe":
    subscribe()
ROLES = {f.__name__: f for f in (store, front, pool, breaker, gossip, broker, index, cache)}
SERVICE = (ROLES | {"spread": front})[ROLE]()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        verb, _, value = self.path[1:].partition("/")
        try:
            status, text = 200, "ok" if verb == "health" else SERVICE(verb, value)
        except OSError as error:
            status, text = 503, str(error)
            print("error:", error, flush=True)
        with suppress(OSError):
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())


ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer.request_queue_size = 128
ThreadingTCPServer(("", 8080), Handler).serve_forever()
