"""Stores purchases. A repeated id is the same purchase."""
# mypy: disable-error-code="import-not-found, import-untyped"
import cache
import database


def add(purchase: str, event: str, amount: int) -> None:
    database.query("INSERT INTO purchases VALUES (%s, %s) ON CONFLICT DO NOTHING", purchase, event)
    cache.client.hset("jobs", purchase, amount)


def status(purchase: str) -> str | None:
    for paid, in database.query("SELECT paid FROM purchases WHERE id = %s", purchase):
        return "paid" if paid else "pending"
    return None
