#!/usr/bin/env python3
"""Queue, stage 2: replication

Every request goes through the replicated log. That includes reads, because a node's own state may be stale.
"""

from consensus import Replica
from node import Body
from project import Cluster, serve
from shards import Shards

WAIT = 0.9  # seconds; a little less than a client waits


def start(c: Cluster) -> None:
    replica = Replica(c, Shards().apply)

    def handle(sender: str, request: Body) -> Body:
        reply: Body = replica.submit(request, WAIT)
        return reply

    for kind in Shards.REQUESTS:
        c.on(kind)(handle)


serve(start)
