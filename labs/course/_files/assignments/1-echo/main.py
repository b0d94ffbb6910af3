#!/usr/bin/env python3
"""Assignment 1: a node that says back what it is told. README.md says what to build; node.py does the talking."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("echo")
def echo(m: Message) -> Body:
    # m["body"]["echo"] is what the client said. Return a dict of type "echo_ok" that says it back.
    raise Error(NOT_SUPPORTED, "echo is not written yet")


node.run()
