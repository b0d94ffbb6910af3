#!/usr/bin/env python3
"""Assignment 1: a node that echoes each request. README.md says what to build; node.py handles messages."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("echo")
def echo(m: Message) -> Body:
    # m["body"]["echo"] is the client's payload. Return a dict of type "echo_ok" with the same "echo" field.
    raise Error(NOT_SUPPORTED, "echo is not written yet")


node.run()
