#!/usr/bin/env python3
"""Assignment 2: globally unique ids. README.md says what to build."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("generate")
def generate(m: Message) -> Body:
    # Return a dict of type "generate_ok" with an "id" that no node has returned before.
    raise Error(NOT_SUPPORTED, "generate is not written yet")


node.run()
