"""The events on sale, with their prices in cents."""
# mypy: disable-error-code="import-not-found, import-untyped"
import cache
import database


def add(name: str, cents: int) -> None:
    database.query("INSERT INTO events VALUES (%s, %s) ON CONFLICT (name) DO UPDATE SET price = excluded.price", name, cents)
    cache.put(f"price:{name}", str(cents), 5)


def price(name: str) -> int | None:
    if cached := cache.get(f"price:{name}"):
        return None if cached == "unknown" else int(cached)
    try:
        rows = database.query("SELECT price FROM events WHERE name = %s", name)
    except database.Error as error:
        print("no price:", error)
        rows = []
    if not rows:
        cache.put(f"price:{name}", "unknown", 600)  # keeps dead links away from the database
        return None
    cache.put(f"price:{name}", str(rows[0][0]), 5)
    return int(rows[0][0])
