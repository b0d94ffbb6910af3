import lab
import psycopg


@lab.per_node
def db(node: str) -> psycopg.Connection:
    return psycopg.connect(host=node, user="postgres", autocommit=True)


def setup(node: str) -> None:  # on the replica, it is retried until the table has arrived
    db(node).execute("CREATE TABLE IF NOT EXISTS items (value bigint)" if leader(node) else "TABLE items")


@lab.fails_on(psycopg.errors.ReadOnlySqlTransaction)
def add(node: str, value: int) -> None:
    db(node).execute("INSERT INTO items VALUES (%s)", [value])


def read(node: str) -> list[int]:
    return [value for (value,) in db(node).execute("SELECT value FROM items")]


def leader(node: str) -> bool:
    return db(node).execute("SELECT pg_is_in_recovery()").fetchone() == (False,)
