"""This file is yours to complete: it replicates a log with Raft. README.md says what this stage adds."""

import threading
from typing import Any, Callable, ContextManager

from node import Body
from project import Applier, Cluster, Command, RaftState


class Replica:
    """This node's copy of its group's state machine."""

    def __init__(self, c: Cluster, apply: Callable[[Any], Any]) -> None:
        """Joins the log of c.group. It is called once, in start."""
        self._applier = Applier(c, apply)
        self._raft = Raft(c, self._applier)

    def submit(self, command: Any, wait: float) -> Any:
        """Appends a command to the log, and returns the result of this node's apply, or raises TIMEOUT."""
        return self._applier.submit(command, wait, self._raft.propose)

    def view(self) -> ContextManager[None]:
        """No apply runs during `with replica.view():`."""
        return self._applier.view()

    def leading(self) -> bool:
        """Reports whether this node considers itself the leader."""
        return self._raft.leading()


class Raft:
    """One member of a Raft group. The members are c.groups[c.group], and this one is c.id."""

    def __init__(self, c: Cluster, applier: Applier) -> None:
        """Must not wait for another node."""
        self.c, self.applier = c, applier
        self.lock = threading.Lock()  # guards the fields below
        # TODO (stage 1): Add the state of Figure 2.
        # TODO (stage 3): Load the saved state.
        # TODO (stage 1): Register the handlers of your messages, and start a daemon thread for your timers.

    def send(self, to: str, body: Body) -> None:
        """Sends a message to another member. The caller holds self.lock."""
        # TODO (stage 3): Save the changes to the term, the vote and the log.
        self.c.report(RaftState())  # TODO (stages 1 and 2): Fill in the fields.
        self.c.send(to, body)

    def leading(self) -> bool:
        return False  # TODO (stage 1)

    def propose(self, command: Command) -> None:
        """Starts to replicate a command, and does not wait for the result. It is called at any member."""
        # TODO (stage 2): Append the command to the log, or forward it to the leader.
