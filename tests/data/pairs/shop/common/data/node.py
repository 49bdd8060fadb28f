#!/usr/bin/python3
"""Small services: node.py ROLE [KEY=VALUE ...]. They speak just enough HTTP, on port 8080."""

import itertools
import os
import random
import socket
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

OPTIONS = dict(word.split("=", 1) for word in sys.argv[2:] if "=" in word)
BUG = OPTIONS.get("bug", "")
PEERS = OPTIONS.get("peers", "").split(",")
DATA = Path("/srv/values")
values = DATA.read_text().split() if DATA.exists() else []
turns = itertools.count()
dice = random.Random(1)
remembered: dict[str, str] = {}
leases: dict[str, float] = {}
avoided: dict[str, float] = {}


def ask(host: str, path: str, timeout: float = 0.5) -> str:
    with socket.create_connection((host, 8080), timeout) as link:
        link.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        head, _, body = link.makefile().read().partition("\n\n")
    if " 200 " not in head:
        raise OSError(f"{host} failed")
    return body


def web(_path: str) -> str:
    if BUG == "seventh" and next(turns) % 7 == 6:
        raise OSError("no free connection")
    return "version " + OPTIONS.get("version", "1")


def balancer(path: str) -> str:
    """Asks the peers in turn, and avoids one that has failed for a second."""
    first = next(turns) % len(PEERS)
    order = PEERS[first:] + PEERS[:first]
    if BUG == "no-failover":
        return ask(order[0], path)
    for peer in sorted(order, key=lambda name: avoided.get(name, 0) > time.monotonic()):
        try:
            return ask(peer, path, 60 if BUG == "no-timeout" else 0.5)
        except OSError:
            avoided[peer] = time.monotonic() + 1
    raise OSError("no peer answers")


def cache(path: str) -> str:
    """Gives the last answer while its peer is away."""
    try:
        remembered[path] = ask(PEERS[0], path, 1)
    except OSError:
        if BUG == "no-stale" or path not in remembered:
            raise
        print("ERROR lost the session" if BUG == "logs-error" else "gave an old answer", flush=True)
    return remembered[path]


def store(path: str) -> str:
    if not path.startswith("/add/"):
        return " ".join(values)
    if BUG == "random" and dice.random() < 0.25:
        raise OSError("busy")
    if BUG != "memory":
        with DATA.open("a") as file:
            print(path[5:], file=file)
    values.append(path[5:])
    return "added"


def queue(path: str) -> str:
    """Hands a job out again if it is not done within three seconds."""
    verb, _, job = path[1:].partition("/")
    if verb == "put":
        leases[job] = 0
    elif verb == "done":
        leases.pop(job, None)
        values.append(job)
    elif verb == "take":
        for job, end in list(leases.items()):
            if end < time.monotonic():
                leases[job] = time.monotonic() + (3600 if BUG == "no-redelivery" else 3)
                return job
        return ""
    return " ".join(values)


def work() -> None:
    while True:
        with suppress(OSError):
            if job := ask(PEERS[0], "/take", 2):
                print("took", job, flush=True)
                time.sleep(2)
                ask(PEERS[0], "/done/" + job, 2)
        time.sleep(0.1)


def follow() -> None:
    """Copies the values of the primary over one lasting connection."""
    while True:
        with suppress(OSError), socket.create_connection((PEERS[0], 8080), 1.5) as link:
            link.sendall(b"GET /follow HTTP/1.0\r\n\r\n")
            for line in link.makefile():
                values[:] = line.split()
        if BUG == "no-reconnect":
            return
        time.sleep(0.1)


def echo() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as link:
        link.bind(("", 5300))
        print("listening", flush=True)
        while True:
            with suppress(OSError):
                link.sendto(*link.recvfrom(100))


def answer(link: socket.socket, role: Callable[[str], str]) -> None:
    with link, suppress(OSError, IndexError):
        path = link.recv(4096).decode().split()[1]
        while path == "/follow":
            link.sendall((" ".join(values) + "\n").encode())
            time.sleep(0.2)
        try:
            status, body = "200 OK", role(path)
        except OSError as error:
            status, body = "503 Unavailable", str(error)
        link.sendall(f"HTTP/1.0 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


def crash() -> None:
    time.sleep(3)
    print("PANIC: out of memory", flush=True)
    os._exit(1)


def main(role: str) -> None:
    Path("/srv/pid").write_text(str(os.getpid()))
    if BUG == "crash":
        threading.Thread(target=crash).start()
    if role == "worker":
        work()
    elif role == "echo":
        echo()
    elif role == "replica":
        threading.Thread(target=follow).start()
    roles: dict[str, Callable[[str], str]] = {"web": web, "balancer": balancer, "cache": cache, "queue": queue}
    if "socket" in OPTIONS:
        server = socket.socket(socket.AF_UNIX)
        server.bind(OPTIONS["socket"])
        server.listen()
    else:
        server = socket.create_server(("", 8080))
    while True:
        threading.Thread(target=answer, args=(server.accept()[0], roles.get(role, store))).start()


if __name__ == "__main__":
    main(sys.argv[1])
