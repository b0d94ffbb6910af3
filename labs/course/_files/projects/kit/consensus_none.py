"""This file is yours to complete: it replicates a log within a group, for example with Raft. guide.md states what each
method must guarantee."""

import contextlib
import threading
from typing import Any, Callable, Iterator

from node import TIMEOUT, Error
from project import Cluster


class Replica:
    """This node's copy of its group's state machine."""

    def __init__(self, c: Cluster, apply: Callable[[Any], Any]) -> None:
        """Joins the log of c.group. It is called once, in start. Every member calls apply for each committed command, in
        log order and one call at a time. After a restart, apply is called again from the beginning of the log."""
        self._c, self._apply = c, apply
        self._state = threading.RLock()  # hold it during each call of apply
        # TODO: Load the durable state with Log, register the handlers of your messages, and start your timers.
        # The members of the group are c.groups[c.group].

    def submit(self, command: Any, wait: float) -> Any:
        """Appends a command to the log, and returns the result of this node's apply. It works at any member, and the
        command is applied at most once. The only Error is TIMEOUT, after which the command may still be applied."""
        # TODO: Give the command a unique id, send it to the leader, and wait until this node has applied it.
        raise Error(TIMEOUT, "submit in consensus.py is not implemented yet")

    @contextlib.contextmanager
    def view(self) -> Iterator[None]:
        """No apply runs during `with replica.view():`. The state may be stale."""
        with self._state:
            yield

    def leading(self) -> bool:
        """A hint for background work. It is normally true on exactly one live member, but may be true on none or on
        several after a start or during a fault."""
        # TODO: Report whether this node is the leader.
        return False
