#!/usr/bin/env python3
"""Queue, stage 1: a durable log

The node writes each send that adds a record to a file, and replays the file after a restart.
"""

from node import Body, Log
from project import Cluster, serve
from shards import Shards


def start(c: Cluster) -> None:
    shards = Shards()
    file = Log("sends.log")
    for send in file.lines:
        shards.apply(send)

    def handle(sender: str, request: Body) -> Body:
        # The lock is held until a new record is on disk, so no reply shows a record that a crash can take away.
        with c.state:
            shard = shards[request["shard"]]
            old_end = shard.end
            reply = shards.apply(request)
            if shard.end > old_end:
                file.append(request)
            return reply

    for kind in Shards.REQUESTS:
        c.on(kind)(handle)


serve(start)
