#!/usr/bin/env python3
"""Assignment 3: broadcast each message to all nodes. README.md says what to build."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("topology")
def topology(m: Message) -> Body:
    # The request suggests neighbours to gossip with. You may ignore it and keep this handler as it is.
    return {"type": "topology_ok"}


@node.on("broadcast")
def broadcast(m: Message) -> Body:
    # m["body"]["message"] is the new number.
    raise Error(NOT_SUPPORTED, "broadcast is not written yet")


@node.on("read")
def read(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "read is not written yet")


# Nodes may exchange messages of any type. This example sends one to every peer, five times per second:
#
#   def gossip() -> None:
#       for peer in node.peers:
#           node.send(peer, {"type": "gossip", "messages": ...})
#
#   node.ready = lambda: every(0.2, gossip)  # every is in node.py

node.run()
