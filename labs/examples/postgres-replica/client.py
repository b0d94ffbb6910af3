import lab
import psycopg


@lab.per_node
def db(node: str) -> psycopg.Connection:  # the driver connects to whichever server accepts writes
    return psycopg.connect("host=replica,primary user=postgres target_session_attrs=read-write", autocommit=True)


def setup(node: str) -> None:
    db(node).execute("CREATE TABLE IF NOT EXISTS items (value bigint PRIMARY KEY)")
    with psycopg.connect(host=node, user="postgres") as connection:
        connection.execute("TABLE items")  # fails, and is retried, until the table has reached this node


def add(node: str, value: int) -> None:
    db(node).execute("INSERT INTO items VALUES (%s)", [value])


def read(node: str) -> list[int]:
    return [value for (value,) in db(node).execute("SELECT value FROM items")]
