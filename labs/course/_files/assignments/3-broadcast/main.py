#!/usr/bin/env python3
"""Assignment 3: what one node is told, all come to know. README.md says what to build."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("topology")
def topology(m: Message) -> Body:
    # Advice on whom to tell first. You may leave it at that.
    return {"type": "topology_ok"}


@node.on("broadcast")
def broadcast(m: Message) -> Body:
    # m["body"]["message"] is the new number.
    raise Error(NOT_SUPPORTED, "broadcast is not written yet")


@node.on("read")
def read(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "read is not written yet")


# Nodes may say to each other what they like. Here is how one tells all others something five times a second:
#
#   def gossip() -> None:
#       for peer in node.peers:
#           node.send(peer, {"type": "gossip", "messages": ...})
#
#   node.ready = lambda: every(0.2, gossip)  # every is in node.py

node.run()
