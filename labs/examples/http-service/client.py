import json
from http.client import HTTPConnection
from typing import Any


def request(node: str, method: str, key: int, value: int | None = None) -> Any:
    connection = HTTPConnection(node, 8000)
    connection.request(method, f"/kv/{key}", json.dumps(value))
    response = connection.getresponse()
    if response.status != 200:
        raise RuntimeError(f"status {response.status}")  # the outcome is unknown
    return json.load(response)


def read(node: str, key: int) -> Any:
    return request(node, "GET", key)


def write(node: str, key: int, value: int) -> None:
    request(node, "PUT", key, value)
