"""Confirms orders in the background. Redis only wakes the workers; the orders are in the database."""
# mypy: disable-error-code="import-not-found, import-untyped"
import time
from collections.abc import Iterator

import redis

import database


def connect() -> redis.Redis:
    return redis.Redis("redis", socket_connect_timeout=1, socket_timeout=1.5)


def notify() -> None:
    with connect() as client:
        client.publish("orders", "new")


def messages(subscription: redis.client.PubSub) -> Iterator[object]:
    while True:
        if message := subscription.get_message(timeout=2):
            yield message
            continue
        # A quiet server and a dead one look the same until we send something.
        subscription.ping()
        if not (message := subscription.get_message(timeout=2)):
            raise redis.TimeoutError("no answer to a ping")
        if message["type"] != "pong":
            yield message


def run() -> None:
    while True:
        try:
            with connect().pubsub() as subscription:
                subscription.subscribe("orders")
                # The first message acknowledges the subscription, so missed orders are caught up.
                for _ in messages(subscription):
                    database.query("UPDATE orders SET confirmed = true WHERE NOT confirmed")
        except (redis.RedisError, database.Error, OSError) as error:
            print("worker:", error)
            time.sleep(0.5)
