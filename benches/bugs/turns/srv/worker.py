"""Takes orders from the outbox and from three queues."""
import time

from stores import CHARGE, PARCEL, insert_once, keys, repeat_forever, transaction

LOCK = "SELECT pg_advisory_xact_lock(1)"
SHIP = "WITH due AS (DELETE FROM outbox RETURNING id) INSERT INTO parcels SELECT id FROM due EXCEPT SELECT id FROM parcels"


def empty_outbox() -> None:
    time.sleep(0.2)
    transaction("", LOCK, SHIP)


def consume(name: str, *statements: str) -> None:
    doing = f"{name}-doing"
    if order := keys.lindex(doing, -1) or keys.brpoplpush(name, doing, 1):
        transaction(order.decode(), *statements)
        keys.lrem(doing, 1, order)


def consume_early() -> None:
    if job := keys.brpop("early_ack", 1):
        transaction(job[1].decode(), CHARGE, PARCEL)


repeat_forever(empty_outbox)
repeat_forever(lambda: consume("safe", LOCK, insert_once("parcels")))
repeat_forever(lambda: consume("redelivery", CHARGE, PARCEL))
repeat_forever(consume_early)
