"""Products, with a cache."""
# mypy: disable-error-code="import-not-found, import-untyped"
import json

import stores

KEY = "products:2"


def add(name: str, price: int) -> None:
    stores.query("INSERT INTO products (name, price) VALUES (%s, %s) ON CONFLICT DO NOTHING", name, price)
    stores.keys.delete("cache")


def listing() -> str:
    if not (text := stores.keys.hget("cache", KEY)):
        rows = stores.query("SELECT name, price FROM products ORDER BY name")
        text = json.dumps(dict(rows))
        stores.keys.hset("cache", KEY, text)
    return " ".join(f"{name}={price}" for name, price in json.loads(text).items())
