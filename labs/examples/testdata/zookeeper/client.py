import lab
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError, NoNodeError


@lab.per_node
def server(node: str) -> KazooClient:
    client = KazooClient(hosts=f"{node}:2181")
    client.start(timeout=2)
    return client


def read(node: str, key: int) -> int | None:
    zk = server(node)
    if lab.set["reads"] == "quorum":
        zk.set("/", b"")  # a read sees at least the session's last write, which a quorum has ordered
    try:
        return int(zk.get(f"/{key}")[0])
    except NoNodeError:
        return None


def write(node: str, key: int, value: int) -> None:
    zk = server(node)
    try:
        zk.create(f"/{key}", b"%d" % value)
    except NodeExistsError:
        zk.set(f"/{key}", b"%d" % value)
