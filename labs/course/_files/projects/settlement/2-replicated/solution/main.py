#!/usr/bin/env python3
"""Settlement, stage 2: every request is a command of the replicated log."""

from consensus import Replica
from ledger import Ledger, check_balanced
from node import Body
from project import Cluster, serve

WAIT = 0.9  # seconds; a client waits for 1 s


def start(c: Cluster) -> None:
    replica = Replica(c, Ledger().apply)

    def submit(command: Body) -> Body:
        result: Body = replica.submit(command, WAIT)
        return result

    @c.on("pay")
    def pay(sender: str, request: Body) -> Body:
        check_balanced(request["legs"])
        return submit(request)

    @c.on("get_balance")
    @c.on("get_entries")
    def read(sender: str, request: Body) -> Body:
        return submit(request)  # this node's own copy may be stale


serve(start)
