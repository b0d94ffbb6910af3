"""This node tests the kit. Each group hands out consecutive numbers. An argument selects a bug."""

import random
import sys
from typing import Dict, Set

from consensus import Replica
from node import ABORT, Body, Error
from project import Cluster, serve


def start(c: Cluster) -> None:
    replies: Dict[int, Body] = {}
    nonces: Set[int] = set()
    previous = 0

    def apply(t: Body) -> Body:
        nonlocal previous
        if t["nonce"] in nonces or "panics" in sys.argv:
            raise ValueError("applied twice")
        if "blocks" in sys.argv:
            replica.submit(t, 60)
        nonces.add(t["nonce"])
        if t["token"] not in replies:
            replies[t["token"]] = {"type": "take_ok", "number": len(replies) + 1, "previous": previous}
            previous = t["token"]
        return replies[t["token"]]

    replica = Replica(c, apply)

    @c.on("take")
    def take(sender: str, t: Body) -> Body:
        if t["group"] != c.group:
            return c.ask(t["group"], t, 0.9)
        if t["token"] % 5 == 0 and c.id == c.groups[c.group][-1]:
            raise Error(ABORT, "this member refuses a token that the others accept")
        reply: Body = replica.submit(dict(t, nonce=random.getrandbits(63)), 0.9)
        return reply

    @c.on("status")
    def status(sender: str, request: Body) -> Body:
        with replica.view():
            return {"type": "status_ok", "leading": replica.leading(), "count": len(replies)}


serve(start)
