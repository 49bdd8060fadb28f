"""The queue of purchases to charge."""
# mypy: disable-error-code="import-not-found, import-untyped"
import itertools

import cache
import database
import gateway


def run_batch() -> bool:
    """Returns whether there was work."""
    waiting = itertools.islice(cache.client.hscan_iter("jobs", count=50), 50)
    batch = [(purchase, int(amount)) for purchase, amount in waiting]
    if not batch:
        return False
    gateway.charge(batch)
    ids = [purchase for purchase, _ in batch]
    database.query("UPDATE purchases SET paid = true WHERE id = ANY(%s)", ids)
    cache.client.hdel("jobs", *ids)
    return True
