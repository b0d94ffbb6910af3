"""The store as a deterministic state machine. It uses no messages, files or locks."""

from typing import Dict, List, NamedTuple

from node import PRECONDITION, Body


def transaction(request: Body) -> Body:
    """Returns the transaction in a txn request, without the fields of the message."""
    return {field: request[field] for field in ("session", "number", "ops")}


def read_only(txn: Body) -> bool:
    return all(op["f"] != "append" for op in txn["ops"])


class Latest(NamedTuple):
    """The latest transaction of a session that has an append step."""

    number: int
    answer: Body


class Store:
    """The lists and the sessions. Execute one transaction at a time."""

    def __init__(self) -> None:
        self._lists: Dict[str, List[int]] = {}
        self._sessions: Dict[str, Latest] = {}

    def execute(self, txn: Body) -> Body:
        """Returns the reply for the client, which may be an error. A transaction takes effect at most once."""
        if read_only(txn):
            return self._run(txn["ops"])
        session, number = txn["session"], txn["number"]
        latest = self._sessions.get(session)
        if latest is None or number > latest.number:
            latest = self._sessions[session] = Latest(number, self._run(txn["ops"]))
        if number < latest.number:
            return {"type": "error", "code": PRECONDITION, "text": f"{session} has already sent number {latest.number}"}
        return latest.answer

    def _run(self, ops: List[Body]) -> Body:
        """Runs the steps. No list is changed in place, so an abort has nothing to undo and an answer never changes."""
        changed: Dict[str, List[int]] = {}
        results: List[Body] = []
        for op in ops:
            key = op["key"]
            values = changed.get(key, self._lists.get(key, []))
            if op["f"] == "append":
                changed[key] = values + [op["value"]]
            elif op["f"] == "expect" and len(values) != op["length"]:
                return {"type": "txn_aborted", "reason": f"{key} has length {len(values)}, not {op['length']}"}
            results.append({"list": values} if op["f"] == "r" else {})
        self._lists.update(changed)
        return {"type": "txn_ok", "results": results}
