"""Charges purchases in the background."""
# mypy: disable-error-code="import-not-found, import-untyped"
import signal
import threading
import urllib.error

import database
import jobs

stopping = threading.Event()


def consume() -> None:
    while not stopping.is_set():
        try:
            if not jobs.run_batch():
                stopping.wait(0.25)
        except (database.Error, urllib.error.URLError, TimeoutError) as error:
            print("batch failed:", repr(error))
            stopping.wait(1)


signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
consumer = threading.Thread(target=consume, daemon=True)
consumer.start()
signal.sigwait({signal.SIGTERM})
stopping.set()
consumer.join(2)
