"""The rules of the ledger, as a deterministic state machine without locks, files or messages."""

from typing import Dict, List, TypedDict

from node import MALFORMED, Body, Error


class Leg(TypedDict):
    account: str
    amount: int


class Entry(TypedDict):
    index: int
    key: str
    state: str
    legs: List[Leg]


def check_balanced(legs: List[Leg]) -> None:
    """Rejects an unbalanced payment. Call it before the payment reaches the ledger."""
    if sum(leg["amount"] for leg in legs) != 0:
        raise Error(MALFORMED, "the amounts do not sum to zero")


class Ledger:
    def __init__(self) -> None:
        self.journal: List[Entry] = []  # an entry never changes, so a reply may share it
        self.latest: Dict[str, Entry] = {}  # by key
        self.balances: Dict[str, int] = {}  # by account

    def apply(self, command: Body) -> Body:
        """Executes a client's request, and returns the reply."""
        size = len(self.journal)
        if command["type"] == "pay":
            return self.pay(command["key"], command["legs"])
        if command["type"] == "get_balance":
            return {"type": "balance", "posted": self.balance(command["account"]), "size": size}
        if command["type"] == "get_entries":
            first, count = command["first"], command["count"]
            return {"type": "entries", "entries": self.journal[first : first + count], "size": size}
        raise ValueError(f"unknown command {command['type']}")

    def pay(self, key: str, legs: List[Leg]) -> Body:
        if key not in self.latest:
            self.append(key, self.first_state(legs), legs)
        return self.outcome(key) if self.latest[key]["legs"] == legs else {"type": "conflict"}

    def outcome(self, key: str) -> Body:
        entry = self.latest[key]
        return {"type": "paid", "state": entry["state"], "index": entry["index"]}

    def first_state(self, legs: List[Leg]) -> str:
        """Returns the state of a new payment."""
        return "voided" if any(self.overdraws(leg) for leg in legs) else "posted"

    def overdraws(self, leg: Leg) -> bool:
        return not leg["account"].endswith("/@bank") and -leg["amount"] > self.available(leg["account"])

    def available(self, account: str) -> int:
        """Returns the amount that a new payment may take from a customer account."""
        return self.balance(account)

    def balance(self, account: str) -> int:
        return self.balances.get(account, 0)

    def append(self, key: str, state: str, legs: List[Leg]) -> None:
        entry = Entry(index=len(self.journal), key=key, state=state, legs=legs)
        self.journal.append(entry)
        self.latest[key] = entry
        if state == "posted":
            self.post(legs)

    def post(self, legs: List[Leg]) -> None:
        for leg in legs:
            self.balances[leg["account"]] = self.balance(leg["account"]) + leg["amount"]
