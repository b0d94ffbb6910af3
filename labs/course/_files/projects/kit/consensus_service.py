"""Replicates a log within a group through lab's consensus service. guide.md describes the API and the service, and you
do not need to change the file."""

import threading
import time
from typing import Any, Callable, ContextManager, Dict, Tuple

from node import TIMEOUT, Body, Error
from project import Applier, Cluster, Command, fail


class Replica:
    """This node's copy of its group's state machine."""

    def __init__(self, c: Cluster, apply: Callable[[Any], Any]) -> None:
        """Joins the log of c.group. Call it once, in start. Every member calls apply for each committed command, in log
        order and one call at a time. After a restart, apply is called again from the beginning of the log."""
        self._c, self._members = c, c.groups[c.group]
        self._applier = Applier(c, apply)
        self._lock = threading.Lock()  # guards the fields below
        self._beats = 0  # heartbeats that this node has sent
        # The latest heartbeat of each other member: the value of _beats when it arrived, and whether its sender heard
        # from a majority.
        self._heard: Dict[str, Tuple[int, bool]] = {}

        @c.on("consensus_heartbeat", inline=True)
        def heartbeat(sender: str, request: Body) -> None:
            with self._lock:
                self._heard[sender] = (self._beats, request["connected"])

        threading.Thread(target=self._read_log, daemon=True).start()
        threading.Thread(target=self._send_heartbeats, daemon=True).start()

    def submit(self, command: Any, wait: float) -> Any:
        """Appends a command to the log, and returns the result of this node's apply. It works at any member, and the
        command is applied at most once. The only Error is TIMEOUT, after which the command may still be applied."""

        def propose(c: Command) -> None:
            self._call({"type": "consensus_append", "id": c[0], "command": c[1]}, wait)

        return self._applier.submit(command, wait, propose)

    def view(self) -> ContextManager[None]:
        """No apply runs during `with replica.view():`. The state may be stale."""
        return self._applier.view()

    def leading(self) -> bool:
        """A hint for background work. It is normally true on exactly one live member, but may be true on none or on
        several after a start or during a fault.

        The leader is the first member that hears from a majority. The service cannot choose it: the service also reaches
        a member that is cut off from all other nodes."""
        earlier = self._members[: self._members.index(self._c.id)]
        with self._lock:
            return self._connected() and not any(self._heard[member][1] for member in earlier if member in self._heard)

    def _call(self, request: Body, wait: float) -> Body:
        """Returns the service's reply, or {} after a timeout."""
        try:
            return self._c.call("consensus", request, wait)
        except Error as e:
            if e.code != TIMEOUT:
                fail("the consensus service refused %s: %s" % (request["type"], e))
            return {}

    def _read_log(self) -> None:
        position = 1
        while True:
            for entry in self._call({"type": "consensus_read", "from": position}, 2).get("entries", []):
                self._applier.committed((entry["id"], entry["command"]))
                position += 1

    def _connected(self) -> bool:
        return 2 * (len(self._heard) + 1) > len(self._members)

    def _send_heartbeats(self) -> None:
        while True:
            with self._lock:
                self._beats += 1
                self._heard = {member: h for member, h in self._heard.items() if self._beats - h[0] <= 3}
                heartbeat = {"type": "consensus_heartbeat", "connected": self._connected()}
            for member in self._members:
                if member != self._c.id:
                    self._c.send(member, heartbeat)
            time.sleep(0.25)
