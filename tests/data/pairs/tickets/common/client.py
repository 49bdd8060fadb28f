"""A workload: client.py set|register WRITE_TO READ_FROM, each as HOST:PORT."""

import itertools
import select
import sys
from http.client import HTTPException
from urllib.request import urlopen

KIND, WRITE_TO, READ_FROM = sys.argv[1:]


def call(operation: str, value: str, url: str) -> None:
    print("invoke 1", operation, "tickets", value, flush=True)
    try:
        with urlopen(url, timeout=2) as answer:
            tickets = answer.read().decode().split()
    except (OSError, HTTPException):
        print("info 1", operation, "tickets", value, flush=True)
        return
    result = value or " ".join(tickets if KIND == "set" else tickets[-1:])
    print("ok 1", operation, "tickets", result, flush=True)


for number in itertools.count(1):
    last = select.select([sys.stdin], [], [], 0.05)[0]
    call("add" if KIND == "set" else "write", str(number), f"http://{WRITE_TO}/add/{number}")
    call("read", "", f"http://{READ_FROM}/list")
    if last:
        break
