#!/usr/bin/env python3
"""Settlement, stage 1: one node keeps the journal in a file, with one line for each entry."""

from ledger import Ledger, check_balanced
from node import Body, Log
from project import Cluster, serve


def start(c: Cluster) -> None:
    ledger = Ledger()
    file = Log("journal.log")
    for entry in file.lines:
        ledger.append(entry["key"], entry["state"], entry["legs"])

    @c.on("pay")
    def pay(sender: str, request: Body) -> Body:
        check_balanced(request["legs"])
        with c.state:  # held until a new entry is durable, so that no reply can show it earlier
            size = len(ledger.journal)
            reply = ledger.apply(request)
            if len(ledger.journal) > size:
                file.append(ledger.journal[size])
            return reply

    @c.on("get_balance")
    @c.on("get_entries")
    def read(sender: str, request: Body) -> Body:
        with c.state:
            return ledger.apply(request)


serve(start)
