"""Consumer groups: members, fencing and cursors. This module is deterministic and does no I/O."""

from collections import defaultdict
from typing import DefaultDict, Dict, List, NamedTuple

from node import Body
from shards import SHARDS, Shards


class Heartbeat(NamedTuple):
    """The last join of a member."""

    group: str
    member: str
    join: int  # counts the joins of the whole group, so it is not reused when a member leaves and returns


class Group:
    """One consumer group."""

    def __init__(self) -> None:
        self.members: Dict[str, int] = {}  # the number of each member's last join
        self._joins = 0
        self._generation = 1  # not 0, because a leave may come before the first join
        self._owners: Dict[str, str] = {}  # by shard
        self._cursors = dict.fromkeys(SHARDS, 0)

    def join(self, member: str) -> Body:
        is_new = member not in self.members
        self._joins += 1
        self.members[member] = self._joins
        if is_new:
            self._rebalance()
        return self._assignment(member)

    def leave(self, member: str) -> Body:
        if member in self.members:
            del self.members[member]
            self._rebalance()
        return self._assignment(member)

    def expire(self, member: str, join: int) -> Body:
        """Removes a member, unless it has joined again since the given join."""
        if self.members.get(member) == join:
            return self.leave(member)
        return self._assignment(member)

    def owns(self, member: str, shard: str, generation: int) -> bool:
        """Reports whether the generation is the current one, and the member owns the shard in it."""
        return generation == self._generation and self._owners.get(shard) == member

    def commit(self, shard: str, seq: int) -> Body:
        self._cursors[shard] = max(self._cursors[shard], seq)
        return {"type": "committed", "seq": self._cursors[shard]}

    def _rebalance(self) -> None:
        """Starts a new generation, and deals the shards to the members in turn."""
        self._generation += 1
        members = sorted(self.members)
        self._owners = {shard: members[i % len(members)] for i, shard in enumerate(SHARDS)} if members else {}

    def _assignment(self, member: str) -> Body:
        owned = [{"shard": shard, "seq": self._cursors[shard]} for shard in SHARDS if self._owners.get(shard) == member]
        return {"type": "assigned", "generation": self._generation, "shards": owned}


class Groups:
    """The state machine of all consumer groups."""

    REQUESTS = ("join", "leave", "poll", "commit")

    def __init__(self, shards: Shards) -> None:
        self._shards = shards
        self._groups: DefaultDict[str, Group] = defaultdict(Group)

    def apply(self, command: Body) -> Body:
        """Executes one of REQUESTS or the internal command expire, and returns the reply."""
        kind, group, member = command["type"], self._groups[command["group"]], command["member"]
        if kind == "join":
            return group.join(member)
        if kind == "leave":
            return group.leave(member)
        if kind == "expire":
            return group.expire(member, command["join"])

        # Both poll and commit are fenced.
        shard = command["shard"]
        if not group.owns(member, shard, command["generation"]):
            return {"type": "refused", "why": f"the generation is not current, or {member} does not own {shard}"}
        if kind == "poll":
            return self._shards[shard].read(command["after"], command["max"])
        return group.commit(shard, command["seq"])

    def heartbeats(self) -> List[Heartbeat]:
        """Returns the last join of every member of every group."""
        return [
            Heartbeat(name, member, join)
            for name, group in self._groups.items()
            for member, join in group.members.items()
        ]
