#!/usr/bin/env python3
"""Settlement, stage 3: payments between regions. regional.py describes the protocol."""

import threading

from consensus import Replica
from ledger import check_balanced
from node import Body, Error, every, log
from project import Cluster, serve
from regional import Payments, RegionalLedger

WAIT = 0.9  # seconds for one step of a request
RESUME_EVERY = 0.3  # seconds between two attempts to settle the open reserves


def start(c: Cluster) -> None:
    ledger = RegionalLedger(c.group)
    replica = Replica(c, ledger.apply)
    (other_group,) = (group for group in c.groups if group != c.group)

    def submit(command: Body) -> Body:
        result: Body = replica.submit(command, WAIT)
        return result

    def settle(payments: Payments) -> Body:
        """Has the other group decide reserved payments, and returns the reply to the client for each key."""
        decided = c.ask(other_group, {"type": "decide", "payments": payments}, WAIT)
        return submit({"type": "finish", "states": decided["states"]})

    def resume() -> None:
        """Settles all open reserves in one batch, because their handlers may have timed out or crashed."""
        with replica.view():  # a stale view is safe: settling a payment again changes nothing
            payments = dict(ledger.reserved)
        if payments and replica.leading():
            try:
                settle(payments)
            except Error as error:
                log(len(payments), "payments stay reserved:", error)

    @c.on("pay")
    def pay(sender: str, request: Body) -> Body:
        key, legs = request["key"], request["legs"]
        check_balanced(legs)
        reply = submit(request)
        if reply.get("state") == "reserved":
            reply = settle({key: legs})[key]
        return reply

    @c.on("get_balance")
    @c.on("get_entries")
    @c.on("decide")
    def execute(sender: str, request: Body) -> Body:
        return submit(request)  # reads too, because this node's own copy may be stale

    threading.Thread(target=every, args=(RESUME_EVERY, resume), daemon=True).start()


serve(start)
