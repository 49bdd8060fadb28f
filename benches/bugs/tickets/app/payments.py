"""The payment service. It makes one charge for each idempotency key."""
import json
import threading

import ledger
import serving

MAX_BATCH = 100
lock = threading.Lock()


def route(method: str, path: list[str], body: bytes) -> tuple[int, str]:
    match method, path:
        case "GET", ["health"]:
            return 200, "ok"
        case "GET", ["statement"]:
            with lock:
                charges = ledger.load()
            return 200, "\n".join(charge["purchase"] for charge in charges.values())
        case "POST", ["charges"]:
            batch = json.loads(body)
            if len(batch) > MAX_BATCH:
                return 413, "too many charges"
            with lock:
                charges = ledger.load()
                for charge in batch:
                    charges.setdefault(charge["key"], charge)
                ledger.save(charges)
            return 200, "charged"
    return 404, "not found"


serving.serve(8001, route)
