#!/usr/bin/env python3
"""Assignment 4: a counter that all nodes share. README.md says what to build."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("add")
def add(m: Message) -> Body:
    # m["body"]["delta"] is how much to add. It may be negative.
    raise Error(NOT_SUPPORTED, "add is not written yet")


@node.on("read")
def read(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "read is not written yet")


node.run()
