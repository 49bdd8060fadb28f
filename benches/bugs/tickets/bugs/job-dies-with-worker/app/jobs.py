"""The queue of purchases to charge."""
# mypy: disable-error-code="import-not-found, import-untyped"
import database
import gateway

TAKE = "DELETE FROM jobs WHERE purchase IN (SELECT purchase FROM jobs ORDER BY position LIMIT 50) RETURNING purchase, amount"
batch: list[tuple[str, int]] = []  # kept for the next attempt after an error


def run_batch() -> bool:
    """Returns whether there was work."""
    if not batch:
        batch.extend(database.query(TAKE))
    if not batch:
        return False
    gateway.charge(batch)
    database.query("UPDATE purchases SET paid = true WHERE id = ANY(%s)", [purchase for purchase, _ in batch])
    batch.clear()
    return True
