#!/usr/bin/env python3
"""Assignment 5: logs with offsets. README.md says what to build."""

from node import NOT_SUPPORTED, Body, Error, Message, Node

node = Node()


@node.on("send")
def send(m: Message) -> Body:
    # Append m["body"]["msg"] to the log named m["body"]["key"], and reply with the message's offset.
    raise Error(NOT_SUPPORTED, "send is not written yet")


@node.on("poll")
def poll(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "poll is not written yet")


@node.on("commit_offsets")
def commit_offsets(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "commit_offsets is not written yet")


@node.on("list_committed_offsets")
def list_committed_offsets(m: Message) -> Body:
    raise Error(NOT_SUPPORTED, "list_committed_offsets is not written yet")


node.run()
