import lab
import psycopg


@lab.per_node
def db(node: str) -> psycopg.Connection:
    return psycopg.connect(host=node, user="postgres", autocommit=True)


def setup(node: str) -> None:
    db(node).execute("CREATE TABLE IF NOT EXISTS stock (item int PRIMARY KEY, n int)")


def restock(node: str, item: int) -> None:
    db(node).execute("INSERT INTO stock VALUES (%s, 1) ON CONFLICT (item) DO UPDATE SET n = stock.n + 1", [item])


@lab.fails_on(psycopg.errors.SerializationFailure)
def sell(node: str, item: int) -> bool:
    with db(node).transaction():
        db(node).execute(f"SET TRANSACTION ISOLATION LEVEL {lab.set['isolation']}")
        if not db(node).execute("SELECT FROM stock WHERE item = %s AND n > 0", [item]).rowcount:
            return False
        db(node).execute("UPDATE stock SET n = n - 1 WHERE item = %s", [item])  # another sale may come first
        return True
