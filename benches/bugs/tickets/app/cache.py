"""A cache in Redis. An error counts as a miss."""
# mypy: disable-error-code="import-not-found, import-untyped"
import contextlib

import redis

client = redis.Redis("redis", socket_connect_timeout=0.3, socket_timeout=0.3, decode_responses=True)


def get(key: str) -> str | None:
    try:
        value: str | None = client.get(key)
    except (redis.RedisError, OSError):
        return None
    return value


def put(key: str, value: str, seconds: int) -> None:
    with contextlib.suppress(redis.RedisError, OSError):
        client.set(key, value, ex=seconds)
