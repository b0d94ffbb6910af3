#!/usr/bin/env python3
"""Multi-master store, stage 3: several ranges

Each group replicates the store of one range. A node submits the transactions on its own range to its group's log,
and forwards the others.
"""

from consensus import Replica
from node import Body
from project import Cluster, serve
from store import Store, transaction

WAIT = 0.8  # seconds; a client waits for 1 s


def group_of(txn: Body) -> str:
    """Returns the group that stores the keys of a transaction. All of them are in one range."""
    key: str = txn["ops"][0]["key"]
    return key.partition("/")[0]


def start(c: Cluster) -> None:
    replica = Replica(c, Store().execute)

    @c.on("txn")
    def on_txn(sender: str, request: Body) -> Body:
        txn = transaction(request)
        group = group_of(txn)
        answer: Body
        if group == c.group:
            answer = replica.submit(txn, WAIT)
        else:
            # ask may deliver several copies. The session and number keep them from taking effect twice.
            answer = c.ask(group, {"type": "forward", "txn": txn}, WAIT)["answer"]
        return answer

    @c.on("forward")
    def on_forward(sender: str, request: Body) -> Body:
        # The answer is wrapped, because ask may turn error 22 into a timeout.
        return {"type": "forward_ok", "answer": replica.submit(request["txn"], WAIT)}


serve(start)
