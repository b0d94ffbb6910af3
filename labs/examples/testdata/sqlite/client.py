from urllib.request import urlopen


def add(node: str, value: int) -> None:
    urlopen(f"http://{node}:8000/{value}", b"").close()


def read(node: str) -> list[int]:
    with urlopen(f"http://{node}:8000/") as reply:
        return [int(word) for word in reply.read().split()]
