"""The events on sale, with their prices in cents."""
# mypy: disable-error-code="import-not-found, import-untyped"
import cache
import database


def add(name: str, cents: int) -> None:
    database.query("INSERT INTO events VALUES (%s, %s) ON CONFLICT (name) DO UPDATE SET price = excluded.price", name, cents)
    cache.put(f"price:{name}", str(cents), 5)


def price(name: str) -> int | None:
    if cached := cache.get(f"price:{name}"):
        return int(cached)
    rows = database.query("SELECT price FROM events WHERE name = %s", name)
    if not rows:
        return None
    cache.put(f"price:{name}", str(rows[0][0]), 5)
    return int(rows[0][0])
