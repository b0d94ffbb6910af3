import re
from http.client import HTTPConnection


def request(method: str, path: str) -> bytes:
    connection = HTTPConnection("proxy", 80)
    connection.request(method, path)
    response = connection.getresponse()
    if response.status != 200:
        raise RuntimeError(f"status {response.status}")  # the outcome is unknown
    return response.read()


def add(node: str, value: int) -> None:
    request("POST", f"/{value}")


def read(node: str) -> list[int]:
    return sorted({int(item) for item in re.findall(rb"<(\d+)>", request("GET", "/items"))})
