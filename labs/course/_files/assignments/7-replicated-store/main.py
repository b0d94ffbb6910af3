#!/usr/bin/env python3
"""Assignment 7: the store of assignment 6 on three nodes. README.md says what to build."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("read")
def read(m: Message) -> Body:
    # If the key was never written: raise Error(KEY_NOT_FOUND, "there is no such key")
    raise Error(NOT_SUPPORTED, "read is not written yet")


@node.on("write")
def write(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "write is not written yet")


@node.on("cas")
def cas(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "cas is not written yet")


node.run()
