"""Orders. Each write may be repeated."""
# mypy: disable-error-code="import-not-found, import-untyped"
import json

import stores


class Orders:
    def __init__(self) -> None:
        [(self.currency,)] = stores.first_query("SELECT options ->> 'currency' FROM settings")
        # Like many object mappers, it reads the columns once.
        rows = stores.first_query("SELECT column_name FROM information_schema.columns WHERE table_name = 'orders'")
        self.columns = {name for name, in rows}

    def insert(self, **fields: object) -> None:
        if unknown := fields.keys() - self.columns:
            raise AttributeError(f"orders have no {unknown}")
        stores.query(f"INSERT INTO orders ({', '.join(fields)}) VALUES %s ON CONFLICT DO NOTHING", tuple(fields.values()))

    def place(self, number: str, name: str, quantity: int = 1) -> None:
        self.insert(id=number, product=name, quantity=quantity)
        stores.keys.lpush("jobs", json.dumps({"order": number, "name": name, "quantity": quantity}))

    def describe(self, number: str) -> str:
        for name, total in stores.query("SELECT product, total FROM orders WHERE id = %s", number):
            return "pending" if total is None else f"{name} for {total} {self.currency}"
        return "no such order"
