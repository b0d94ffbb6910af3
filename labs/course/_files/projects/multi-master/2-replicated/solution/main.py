#!/usr/bin/env python3
"""Multi-master store, stage 2: a replicated range

Every transaction goes through the group's log. That includes reads, because a node's own state may be stale.
"""

from consensus import Replica
from node import Body
from project import Cluster, serve
from store import Store, transaction

WAIT = 0.8  # seconds; a client waits for 1 s


def start(c: Cluster) -> None:
    replica = Replica(c, Store().execute)

    @c.on("txn")
    def on_txn(sender: str, request: Body) -> Body:
        answer: Body = replica.submit(transaction(request), WAIT)
        return answer


serve(start)
