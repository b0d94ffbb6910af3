"""The shards and the rules of send and read. This module is deterministic and does no I/O."""

from typing import Dict, List, Tuple

from node import Body

SHARDS = ("A/0", "A/1", "A/2", "A/3")


class Shard:
    """A list of records that only grows."""

    def __init__(self) -> None:
        self._records: List[Body] = []  # a record never changes, so replies may share it
        self._seqs: Dict[Tuple[str, int], int] = {}  # by producer and number
        self._highest: Dict[str, int] = {}  # the highest number, by producer

    @property
    def end(self) -> int:
        return len(self._records)

    def send(self, producer: str, number: int, value: str) -> Body:
        """Appends a record, unless the shard already has it or has a higher number of its producer."""
        if (producer, number) in self._seqs:
            return {"type": "send_ok", "seq": self._seqs[producer, number]}
        if number < self._highest.get(producer, 0):
            return {"type": "refused", "why": f"{producer} has already sent number {self._highest[producer]}"}
        seq = self.end + 1
        self._records.append({"seq": seq, "producer": producer, "number": number, "value": value})
        self._seqs[producer, number] = seq
        self._highest[producer] = number
        return {"type": "send_ok", "seq": seq}

    def read(self, after: int, limit: int) -> Body:
        return {"type": "records", "records": self._records[after : after + limit], "end": self.end}


class Shards:
    """The state machine of all shards."""

    REQUESTS = ("send", "read")

    def __init__(self) -> None:
        self._shards = {name: Shard() for name in SHARDS}

    def __getitem__(self, name: str) -> Shard:
        return self._shards[name]

    def apply(self, request: Body) -> Body:
        """Executes one of REQUESTS, and returns the reply."""
        shard = self[request["shard"]]
        if request["type"] == "send":
            return shard.send(request["producer"], request["number"], request["value"])
        return shard.read(request["after"], request["max"])
