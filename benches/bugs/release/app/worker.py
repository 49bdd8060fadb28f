"""Confirms orders. A job stays in Redis until it is done."""
import json
import signal
import sys
import time

import stores


def confirm(job: dict[str, object]) -> None:
    stores.query("UPDATE orders SET total = price FROM products WHERE id = %s AND name = %s",
                 job["order"], job["name"])


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
while True:
    try:
        if text := stores.keys.lindex("doing", -1) or stores.keys.brpoplpush("jobs", "doing", 1):
            try:
                confirm(json.loads(text))
            except (KeyError, ValueError) as error:
                print("discarding a bad job:", repr(error))
            stores.keys.lrem("doing", 1, text)
    except stores.Error as error:
        print("worker:", error)
        time.sleep(0.5)
