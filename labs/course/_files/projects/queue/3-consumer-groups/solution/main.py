#!/usr/bin/env python3
"""Queue, stage 3: consumer groups

Every request goes through the replicated log, so a fencing check and the poll or commit behind it are one atomic step.
"""

import threading

from consensus import Replica
from groups import Groups
from node import Body
from project import Cluster, serve
from sessions import expire_sessions
from shards import Shards

WAIT = 0.9  # seconds; a little less than a client waits


def start(c: Cluster) -> None:
    shards = Shards()
    groups = Groups(shards)

    def apply(command: Body) -> Body:
        return shards.apply(command) if command["type"] in Shards.REQUESTS else groups.apply(command)

    replica = Replica(c, apply)

    def handle(sender: str, request: Body) -> Body:
        reply: Body = replica.submit(request, WAIT)
        return reply

    for kind in Shards.REQUESTS + Groups.REQUESTS:
        c.on(kind)(handle)
    threading.Thread(target=expire_sessions, args=(replica, groups), daemon=True).start()


serve(start)
