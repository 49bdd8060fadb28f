"""The queue of purchases to charge."""
# mypy: disable-error-code="import-not-found, import-untyped"
import database
import gateway


def run_batch() -> bool:
    """Returns whether there was work."""
    batch = database.query("SELECT purchase, amount FROM jobs ORDER BY position")
    if not batch:
        return False
    gateway.charge(batch)
    ids = [purchase for purchase, _ in batch]
    database.query("UPDATE purchases SET paid = true WHERE id = ANY(%s); DELETE FROM jobs WHERE purchase = ANY(%s)", ids, ids)
    return True
