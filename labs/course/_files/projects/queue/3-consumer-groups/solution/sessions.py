"""Removes members that have stopped joining. The clock is read here, outside the state machine."""

import time
from typing import Dict, NoReturn

from consensus import Replica
from groups import Groups, Heartbeat
from node import Error, log

# In seconds.
SESSION_TIMEOUT = 3.0
CHECK_INTERVAL = 0.2
EXPIRE_WAIT = 0.5


def expire_sessions(replica: Replica, groups: Groups) -> NoReturn:
    """Every node times the sessions, so that a new leader can continue at once. A stale view or a second leader is
    harmless: the command expire has no effect on a member that has joined again."""
    first_seen: Dict[Heartbeat, float] = {}
    while True:
        time.sleep(CHECK_INTERVAL)
        with replica.view():
            heartbeats = groups.heartbeats()
        now = time.monotonic()
        first_seen = {beat: first_seen.get(beat, now) for beat in heartbeats}
        for beat, seen in first_seen.items():
            if now - seen >= SESSION_TIMEOUT and replica.leading():
                command = {"type": "expire", "group": beat.group, "member": beat.member, "join": beat.join}
                try:
                    replica.submit(command, EXPIRE_WAIT)
                except Error as error:  # the next check tries again
                    log("could not expire", beat, error)
