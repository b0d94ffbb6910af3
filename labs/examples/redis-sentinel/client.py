import redis

sentinels = redis.Sentinel([(f"sentinel{i}", 26379) for i in (1, 2, 3)], min_other_sentinels=2, socket_timeout=1)


def primary() -> redis.Redis:  # looked up for every operation, so the client follows a failover at once
    return redis.Redis(*sentinels.discover_master("main"))


def add(node: str, value: int) -> None:
    primary().sadd("items", value)


def read(node: str) -> list[int]:
    return [int(value) for value in primary().smembers("items")]


def leader(node: str) -> bool:
    return bool(redis.Redis(node).info("replication")["role"] == "master")
