#!/usr/bin/python3
"""Clients: `client.py write HOST` is a workload, and `client.py udp HOST TRIES` asks an echo server."""

import select
import socket
import sys
from contextlib import suppress

from node import ask


def write(host: str) -> None:
    number = 0
    while not select.select([sys.stdin], [], [], 0.04)[0]:
        number += 1
        print("invoke 1 add orders", number, flush=True)
        result = "info"
        with suppress(OSError):
            ask(host, f"/add/{number}")
            result = "ok"
        print(result, "1 add orders", number, flush=True)
    print("invoke 1 read orders", flush=True)
    print("ok 1 read orders", ask(host, "/", 5), flush=True)


def udp(host: str, tries: int) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as link:
        link.settimeout(0.05)
        for number in range(30):
            for _ in range(tries):
                with suppress(OSError):
                    link.sendto(b"ping", (host, 5300))
                    link.recv(100)
                    break
            else:
                sys.exit(f"request {number} got no answer")


if sys.argv[1] == "write":
    write(sys.argv[2])
else:
    udp(sys.argv[2], int(sys.argv[3]))
