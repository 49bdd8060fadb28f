"""Stores purchases. A repeated id is the same purchase."""
# mypy: disable-error-code="import-not-found, import-untyped"
import database


def add(purchase: str, event: str, amount: int) -> None:
    database.query(
        "WITH added AS (INSERT INTO purchases VALUES (%s, %s) ON CONFLICT DO NOTHING RETURNING id) "
        "INSERT INTO jobs SELECT id, %s FROM added",
        purchase, event, amount,
    )


def status(purchase: str) -> str | None:
    for paid, in database.query("SELECT paid FROM purchases WHERE id = %s", purchase):
        return "paid" if paid else "pending"
    return None
