"""Solves all four stages. It follows Figures 2 and 13 of the Raft paper, without pre-vote."""

import contextlib
import random
import threading
import time
from typing import Any, Callable, ContextManager, Dict, Iterator, List, NamedTuple, Set

from node import Body, Log
from project import Applier, Cluster, Command, RaftState, replace_log

TICK = 0.1  # seconds, on average; a leader sends heartbeats at every tick
ELECTION = (6, 10)  # the range of the ticks before an election
BATCH = 100  # entries per message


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


class Entry(NamedTuple):
    """One position of the log. The entry with which a leader starts its term has no command."""

    term: int
    id: str = ""
    text: str = ""


class Raft:
    """One member of a Raft group."""

    def __init__(self, c: Cluster, applier: Applier) -> None:
        self.c, self.applier = c, applier
        self.peers = [member for member in c.groups[c.group] if member != c.id]
        self.quorum = len(c.groups[c.group]) // 2 + 1
        self.lock = threading.Lock()  # guards the fields below

        self.term, self.vote = 0, ""
        self.base, self.state = 0, ""  # the last index that the snapshot covers, and the snapshot
        self.log = [Entry(0)]  # log[i] has the index base+i; only the term of log[0] is used
        self.file = Log("raft.log")
        self.unsaved: List[Body] = []  # changes to the fields above

        self.commit = 0
        self.requested = 0  # the index of the last snapshot requested from the applier
        self.leader = ""
        self.timer = random.randint(*ELECTION)  # ticks until the next election
        self.votes: Set[str] = set()
        self.next: Dict[str, int] = {}
        self.match: Dict[str, int] = {}
        self.accepted: Set[str] = set()  # the ids that this node has appended as the leader of this term
        self.pending: Dict[Command, int] = {}  # own commands, with the term in which they were first sent, or 0

        with self.step():
            self.load()
        for handler in self.on_vote, self.on_voted, self.on_forward, self.on_append, self.on_appended:
            self.register(handler)
        threading.Thread(target=self.run_timer, daemon=True).start()

    def register(self, handler: Callable[[str, Body], None]) -> None:
        """Passes the messages of the current term to a handler: raft_vote to on_vote, and so on."""

        @self.c.on(handler.__name__.replace("on_", "raft_"), inline=True)
        def handle(sender: str, b: Body) -> None:
            with self.step():
                if b["term"] > self.term:
                    self.set_term(b["term"], "")
                    self.leader = ""
                if b["term"] == self.term:
                    handler(sender, b)
                else:
                    self.send(sender, "raft_voted", granted=False)  # only the term matters

    @contextlib.contextmanager
    def step(self) -> Iterator[None]:
        """Surrounds the handling of one event."""
        with self.lock:
            yield
            self.flush()

    def send(self, to: str, kind: str, **fields: object) -> None:
        self.flush()
        self.c.send(to, {"type": kind, "term": self.term, **fields})

    def flush(self) -> None:
        """Saves the state, and then reports it."""
        if self.unsaved:
            self.file.append(*self.unsaved)
            self.unsaved = []
        last_term, commit_term = self.term_at(self.last), self.term_at(self.commit)
        self.c.report(RaftState(self.term, self.vote, self.leader, self.last, last_term, self.commit, commit_term))

    def run_timer(self) -> None:
        while True:
            time.sleep(TICK * random.uniform(0.75, 1.25))
            with self.step():
                for command in list(self.pending):
                    self.forward(command)
                if self.leading():
                    self.broadcast()
                else:
                    self.timer -= 1
                    if self.timer <= 0:
                        self.campaign()

    # Stage 1: elections

    def leading(self) -> bool:
        return self.leader == self.c.id

    def campaign(self) -> None:
        self.set_term(self.term + 1, self.c.id)
        self.leader, self.votes = "", {self.c.id}
        self.timer = random.randint(*ELECTION)
        for peer in self.peers:
            self.send(peer, "raft_vote", last=self.last, last_term=self.log[-1].term)

    def on_vote(self, sender: str, b: Body) -> None:
        granted = self.vote in ("", sender) and (b["last_term"], b["last"]) >= (self.log[-1].term, self.last)
        if granted:
            self.set_term(self.term, sender)
            self.timer = random.randint(*ELECTION)
        self.send(sender, "raft_voted", granted=granted)

    def on_voted(self, sender: str, b: Body) -> None:
        if not b["granted"] or self.leader or not self.votes:  # after a restart, votes is empty
            return
        self.votes.add(sender)
        if len(self.votes) >= self.quorum:
            self.leader, self.accepted = self.c.id, set()
            self.next, self.match = dict.fromkeys(self.peers, self.last + 1), dict.fromkeys(self.peers, 0)
            self.accept(("", ""))  # commits the entries of earlier terms

    # Stage 2: replication

    @property
    def last(self) -> int:
        return self.base + len(self.log) - 1

    def term_at(self, index: int) -> int:
        return self.log[index - self.base].term

    def propose(self, command: Command) -> None:
        with self.step():
            self.pending[command] = 0
            self.forward(command)

    def forward(self, command: Command) -> None:
        """Passes a command to the leader. A command is sent in only one term, and the leader of that term accepts it
        only once. No log can therefore have a command twice."""
        if not self.applier.awaited(command[0]) or self.pending[command] not in (0, self.term):
            del self.pending[command]
        elif self.leading():
            del self.pending[command]
            self.accept(command)
        elif self.leader:
            self.pending[command] = self.term
            self.send(self.leader, "raft_forward", command=command)

    def on_forward(self, sender: str, b: Body) -> None:
        if self.leading():
            self.accept(b["command"])

    def accept(self, command: Command) -> None:
        if command[0] not in self.accepted:
            self.accepted.add(command[0])
            self.put(self.last + 1, Entry(self.term, *command))
            self.broadcast()

    def broadcast(self) -> None:
        for peer in self.peers:
            self.send_append(peer)

    def send_append(self, to: str) -> None:
        """Sends each entry once. After a loss, the follower refuses the next message. If the follower needs discarded
        entries, the message has the snapshot in their place."""
        prev = max(self.next[to] - 1, self.base)
        entries = self.log[prev + 1 - self.base :][:BATCH]
        state = self.state if self.next[to] <= self.base else None
        self.next[to] = prev + len(entries) + 1
        term = self.term_at(prev)
        self.send(to, "raft_append", prev=prev, prev_term=term, state=state, entries=entries, commit=self.commit)

    def on_append(self, sender: str, b: Body) -> None:
        """Replies with an index up to which the logs match. Committed entries always match."""
        self.leader = sender
        self.timer = random.randint(*ELECTION)
        index = b["prev"]
        if index > self.last or index > self.commit and self.term_at(index) != b["prev_term"]:
            if b["state"] is None:
                self.send(sender, "raft_appended", ok=False, index=self.commit)
                return
            self.restore(index, b["prev_term"], b["state"])
            self.rewrite()
        for entry in map(Entry._make, b["entries"]):
            index += 1
            if index > self.last or index > self.commit and self.term_at(index) != entry.term:
                self.put(index, entry)
        self.commit_to(min(index, b["commit"]))
        self.send(sender, "raft_appended", ok=True, index=index)

    def on_appended(self, sender: str, b: Body) -> None:
        if not self.leading():
            return
        advanced = b["index"] > self.match[sender]
        self.match[sender] = max(self.match[sender], b["index"])
        if not b["ok"]:
            self.next[sender] = self.match[sender] + 1
        index = sorted([self.last, *self.match.values()])[-self.quorum]
        if index > self.commit and self.term_at(index) == self.term:
            self.commit_to(index)
            self.broadcast()
        elif advanced and self.next[sender] <= self.last:
            self.send_append(sender)

    def commit_to(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            entry = self.log[self.commit - self.base]
            if entry.id:
                self.applier.committed((entry.id, entry.text))
        if self.c.snapshots and self.commit - max(self.base, self.requested) >= self.c.snapshots.every:
            covered = self.requested = self.commit
            self.applier.snapshot(lambda state: self.compact(covered, state))

    # Stage 3: persistence

    def set_term(self, term: int, vote: str) -> None:
        self.term, self.vote = term, vote
        self.unsaved.append({"term": term, "vote": vote})

    def put(self, index: int, entry: Entry) -> None:
        """Makes entry the last one of the log, at the given index."""
        self.log[index - self.base :] = [entry]
        self.unsaved.append({"index": index, "entry": entry})

    def load(self) -> None:
        for line in self.file.lines:
            if "snapshot" in line:
                self.restore(*line["snapshot"])
            elif "entry" in line:
                self.put(line["index"], Entry(*line["entry"]))
            else:
                self.set_term(line["term"], line["vote"])
        self.unsaved = []

    # Stage 4: snapshots

    def compact(self, index: int, state: str) -> None:
        with self.step():
            if index > self.base:  # otherwise a newer snapshot was installed in the meantime
                del self.log[: index - self.base]
                self.base, self.state = index, state
                self.rewrite()

    def restore(self, index: int, term: int, state: str) -> None:
        """Replaces the log and the state machine with a snapshot."""
        self.base = self.commit = index
        self.state, self.log = state, [Entry(term)]
        self.applier.restore(state)

    def rewrite(self) -> None:
        """Saves the whole state in one atomic step."""
        snapshot = {"snapshot": [self.base, self.log[0].term, self.state]}
        entries = [{"index": index, "entry": entry} for index, entry in enumerate(self.log[1:], self.base + 1)]
        self.file = replace_log(self.file, {"term": self.term, "vote": self.vote}, snapshot, *entries)
        self.unsaved = []
