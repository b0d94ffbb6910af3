"""Replicates a log within a group with Raft (https://raft.github.io/raft.pdf). It has no snapshots and no membership
changes. guide.md describes the API, and you do not need to change the file."""

import random
import threading
import time
from typing import Any, Callable, ContextManager, Dict, List, NamedTuple, Optional, Sequence, Set

from node import Body, Log
from project import Applier, Cluster, Command


class Replica:
    """This node's copy of its group's state machine."""

    def __init__(self, c: Cluster, apply: Callable[[Any], Any]) -> None:
        """Joins the log of c.group. Call it once, in start. Every member calls apply for each committed command, in log
        order and one call at a time. After a restart, apply is called again from the beginning of the log."""
        self._applier = Applier(c, apply)
        self._raft = Raft(c, self._applier)

    def submit(self, command: Any, wait: float) -> Any:
        """Appends a command to the log, and returns the result of this node's apply. It works at any member, and the
        command is applied at most once. The only Error is TIMEOUT, after which the command may still be applied."""
        return self._applier.submit(command, wait, self._raft.submit)

    def view(self) -> ContextManager[None]:
        """No apply runs during `with replica.view():`. The state may be stale."""
        return self._applier.view()

    def leading(self) -> bool:
        """A hint for background work. It is normally true on exactly one live member, but may be true on none or on
        several after a start or during a fault."""
        return self._raft.leading()


# Timeouts are counted in ticks, so that pauses and clock jumps do not affect them.
TICK = 0.1  # seconds, on average
HEARTBEAT = 2  # ticks between two messages to a follower
SILENCE = 4  # ticks without a message, after which a peer may be down
ELECTION = 6  # ticks before an election, plus up to 4 at random
STEP_DOWN = 10  # ticks for which a leader tolerates a silent majority
BATCH = 100  # entries per message


class Entry(NamedTuple):
    """One position of the log. The entry with which a leader starts its term has no command."""

    term: int
    id: str = ""
    command: str = ""


class Follower:
    """The leader's record of another member."""

    def __init__(self, next_index: int) -> None:
        self.next = next_index  # index of the next entry to send
        self.match = 0  # highest index known to be on the follower's disk
        self.commit = 0  # commit index last sent
        self.in_flight = False  # entries await an acknowledgement; newer entries wait and form a batch
        self.idle = 0  # ticks since the last message to the follower
        self.silent = 0  # ticks since the last message from the follower


class Raft:
    """One member of a Raft group."""

    def __init__(self, c: Cluster, applier: Applier) -> None:
        self.c, self.applier = c, applier
        self.peers = [member for member in c.groups[c.group] if member != c.id]
        self.majority = len(c.groups[c.group]) // 2 + 1
        self.file = Log("raft.log")
        self.lock = threading.Lock()  # guards the fields below

        # The durable state. Each change is added to unsaved, and reaches the disk before any message or result depends on it.
        self.term = 0
        self.vote = ""
        self.log = [Entry(0)]  # log[0] is a placeholder
        self.unsaved: List[Body] = []

        self.in_log: Set[str] = set()  # the ids of the commands in log
        self.commit = 0
        self.leader = ""  # "" if unknown
        self.quiet = 0  # ticks since the election timer was reset
        self.timeout = random.randint(1, 3)  # the value of quiet that starts an election; an early pre-vote is harmless
        self.pre_votes: Optional[Set[str]] = None  # None unless this node is in a pre-vote
        self.votes: Optional[Set[str]] = None  # None unless this node is a candidate
        self.followers: Dict[str, Follower] = {}  # empty unless this node leads
        self.submitted: List[Command] = []  # this node's commands for which a submit may still wait

        for record in self.file.lines:
            if "entry" in record:
                self.put(record["index"], Entry(*record["entry"]))
            else:
                self.set_term(record["term"], record["vote"])
        self.unsaved.clear()

        self.on("raft_vote", self.on_vote)
        self.on("raft_voted", self.on_voted)
        self.on("raft_append", self.on_append)
        self.on("raft_appended", self.on_appended)
        self.on("raft_forward", self.on_forward)
        if not self.peers:
            self.start_pre_vote()
        threading.Thread(target=self.run_timer, daemon=True).start()

    def on(self, kind: str, f: Callable[[str, Body], None]) -> None:
        """Registers a handler. Every message carries its sender's term, and a higher term makes this node a follower."""

        @self.c.on(kind, inline=True)
        def handle(sender: str, b: Body) -> None:
            with self.lock:
                if b["term"] > self.term:
                    self.set_term(b["term"], "")
                    self.follow("")
                f(sender, b)

    def send(self, to: str, kind: str, **fields: object) -> None:
        self.save()
        self.c.send(to, {"type": kind, "term": self.term, **fields})

    def leading(self) -> bool:
        with self.lock:
            return self.leader == self.c.id and self.log[self.commit].term == self.term

    def run_timer(self) -> None:
        while True:
            time.sleep(TICK * random.uniform(0.75, 1.25))  # members must not tick in step
            with self.lock:
                self.tick()

    def tick(self) -> None:
        self.resubmit()
        if self.leader != self.c.id:
            self.quiet += 1
            if self.quiet >= self.timeout:
                self.start_pre_vote()
            return
        for member, f in self.followers.items():
            f.silent += 1
            f.idle += 1
            if f.idle >= HEARTBEAT:
                self.send_append(member)
        if 1 + sum(f.silent < STEP_DOWN for f in self.followers.values()) < self.majority:
            self.follow("")

    # Durable state

    @property
    def last(self) -> int:
        return len(self.log) - 1

    def set_term(self, term: int, vote: str) -> None:
        self.term, self.vote = term, vote
        self.unsaved.append({"term": term, "vote": vote})

    def put(self, index: int, entry: Entry) -> None:
        """Makes entry the last one of the log, at the given index."""
        self.in_log.difference_update(dropped.id for dropped in self.log[index:])
        self.log[index:] = [entry]
        self.in_log.add(entry.id)
        self.unsaved.append({"index": index, "entry": entry})

    def save(self) -> None:
        if self.unsaved:
            self.file.append(*self.unsaved)
            self.unsaved.clear()

    # Elections

    def follow(self, leader: str) -> None:
        self.leader, self.pre_votes, self.votes, self.followers = leader, None, None, {}

    def reset_timer(self) -> None:
        self.quiet, self.timeout = 0, ELECTION + random.randint(0, 4)

    def start_pre_vote(self) -> None:
        """Asks whether this node could win an election. A node that cannot win leaves the term unchanged, and so does not
        depose the leader when a partition heals. A candidate keeps counting late votes in the meantime."""
        self.leader, self.pre_votes = "", set()
        self.request_votes(pre=True)

    def request_votes(self, pre: bool) -> None:
        self.reset_timer()
        for member in self.peers:
            self.send(member, "raft_vote", pre=pre, last=self.last, last_term=self.log[-1].term)
        self.count_vote(self.c.id, pre)

    def on_vote(self, sender: str, b: Body) -> None:
        granted = b["term"] == self.term and (b["last_term"], b["last"]) >= (self.log[-1].term, self.last)
        if b["pre"]:
            granted = granted and (not self.leader or self.quiet >= SILENCE)
        else:
            granted = granted and self.vote in ("", sender)
            if granted:
                self.set_term(self.term, sender)
                self.reset_timer()
        self.send(sender, "raft_voted", pre=b["pre"], granted=granted)

    def on_voted(self, sender: str, b: Body) -> None:
        if b["term"] == self.term and b["granted"]:
            self.count_vote(sender, b["pre"])

    def count_vote(self, sender: str, pre: bool) -> None:
        voters = self.pre_votes if pre else self.votes
        if voters is None:
            return
        voters.add(sender)
        if len(voters) < self.majority:
            return
        if pre:
            self.set_term(self.term + 1, self.c.id)
            self.pre_votes, self.votes = None, set()
            self.request_votes(pre=False)
        else:
            self.lead()

    def lead(self) -> None:
        self.follow(self.c.id)
        self.reset_timer()
        self.followers = {member: Follower(self.last + 1) for member in self.peers}
        self.put(self.last + 1, Entry(self.term))  # entries of earlier terms commit only together with one of this term
        self.resubmit()
        self.replicate()

    # Commands

    def submit(self, command: Command) -> None:
        with self.lock:
            self.submitted.append(command)
            self.propose([command])

    def resubmit(self) -> None:
        """Proposes this node's commands again, because a message or a leader may have been lost."""
        self.submitted = [command for command in self.submitted if self.applier.awaited(command[0])]
        self.propose(self.submitted)

    def propose(self, commands: Sequence[Command]) -> None:
        """Appends commands to the log, or forwards them to the leader. A leader skips the ids that its log already has.
        Every log is a prefix of some leader's log, so no log ever has an id twice."""
        fresh = [command for command in commands if command[0] not in self.in_log]
        if not fresh or not self.leader:
            return
        if self.leader != self.c.id:
            self.send(self.leader, "raft_forward", commands=fresh)
            return
        for command in fresh:
            self.put(self.last + 1, Entry(self.term, *command))
        self.replicate()

    def on_forward(self, sender: str, b: Body) -> None:
        if self.leader == self.c.id:
            self.propose(b["commands"])

    # Replication

    def replicate(self) -> None:
        """Advances the leader's commit index, and sends each follower the entries and the commit index that it lacks."""
        index = sorted([self.last] + [f.match for f in self.followers.values()])[-self.majority]
        if self.log[index].term == self.term:
            self.commit_to(index)
        for member, f in self.followers.items():
            needs_commit = self.majority > 2 and f.commit < self.commit  # see on_append for smaller groups
            if not f.in_flight and (f.next <= self.last or needs_commit):
                self.send_append(member)

    def send_append(self, to: str) -> None:
        f = self.followers[to]
        entries = self.log[f.next : f.next + BATCH]
        f.in_flight, f.idle, f.commit = bool(entries), 0, self.commit
        if f.silent >= SILENCE:
            entries = []  # a heartbeat is enough until the follower replies
        prev = f.next - 1
        self.send(to, "raft_append", prev=prev, prev_term=self.log[prev].term, entries=entries, commit=self.commit)

    def on_append(self, sender: str, b: Body) -> None:
        """Replies with the index up to which the logs match or, if it refuses, up to which they may match."""
        if b["term"] < self.term:
            self.send(sender, "raft_appended", ok=False, index=self.last)
            return
        if self.leader != sender:
            self.follow(sender)
            self.resubmit()
        self.reset_timer()

        index = b["prev"]
        if index > self.last:
            self.send(sender, "raft_appended", ok=False, index=self.last)
            return
        conflict = self.log[index].term
        if conflict != b["prev_term"]:
            while index > self.commit and self.log[index].term == conflict:  # skip the whole term
                index -= 1
            self.send(sender, "raft_appended", ok=False, index=index)
            return
        for entry in map(Entry._make, b["entries"]):
            index += 1
            if index > self.last or self.log[index].term != entry.term:
                self.put(index, entry)
        self.send(sender, "raft_appended", ok=True, index=index)

        # The leader saves entries before it sends them. In a group of three, the leader and this node are a majority, so
        # an entry of the current term is committed now. This saves a round of messages.
        if self.majority == 2 and self.log[index].term == self.term:
            self.commit_to(index)
        self.commit_to(min(index, b["commit"]))

    def on_appended(self, sender: str, b: Body) -> None:
        f = self.followers.get(sender)
        if f is None or b["term"] != self.term:
            return
        before = f.next
        if b["ok"]:
            f.match, f.next = max(f.match, b["index"]), max(f.next, b["index"] + 1)
        else:
            f.next = max(f.match, min(f.next - 1, b["index"])) + 1
        if f.next != before or f.silent >= SILENCE:  # a duplicate reply must not cause another message
            f.in_flight = False
        f.silent = 0
        self.replicate()

    def commit_to(self, index: int) -> None:
        while self.commit < index:
            self.save()
            self.commit += 1
            entry = self.log[self.commit]
            if entry.id:
                self.applier.committed((entry.id, entry.command))
