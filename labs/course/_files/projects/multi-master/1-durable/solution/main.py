#!/usr/bin/env python3
"""Multi-master store, stage 1: one durable node

The node logs each transaction that may change the store, and replays the log after a restart.
"""

from node import Body, Log
from project import Cluster, serve
from store import Store, read_only, transaction


def start(c: Cluster) -> None:
    store = Store()
    file = Log("transactions.log")
    for logged in file.lines:
        store.execute(logged)

    @c.on("txn")
    def on_txn(sender: str, request: Body) -> Body:
        txn = transaction(request)
        with c.state:  # the log must have the order of execution
            if not read_only(txn):
                file.append(txn)
            return store.execute(txn)


serve(start)
