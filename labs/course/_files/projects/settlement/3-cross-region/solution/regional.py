"""The ledger of one of two regions. A cross-region payment takes three commands:

1. pay, in the home group, writes reserved. Without the funds it writes voided, and the payment ends.
2. decide, in the other group, writes posted or voided. This entry is the decision.
3. finish, in the home group, writes the same state and ends the reserve.

This is two-phase commit in which the last group to vote also decides. The home group posts last, so its posted entry
proves that both groups have posted. It cannot give up a reserve on its own, so no payment expires.
A repeated command changes nothing.
"""

from typing import Dict, List

from ledger import Ledger, Leg
from node import Body

Payments = Dict[str, List[Leg]]  # legs by key


class RegionalLedger(Ledger):
    def __init__(self, group: str) -> None:
        super().__init__()
        self.group = group
        self.reserved: Payments = {}  # the payments that wait for the other group's decision

    def apply(self, command: Body) -> Body:
        if command["type"] == "decide":
            return self.decide(command["payments"])
        if command["type"] == "finish":
            return self.finish(command["states"])
        return super().apply(command)

    def decide(self, payments: Payments) -> Body:
        """Posts or voids payments that the other group has reserved."""
        return {"type": "decided", "states": {key: self.pay(key, legs)["state"] for key, legs in payments.items()}}

    def finish(self, states: Dict[str, str]) -> Body:
        """Records the other group's decisions, and returns the reply to the client for each key."""
        for key, state in states.items():
            if key in self.reserved:
                self.append(key, state, self.reserved.pop(key))
        return {key: self.outcome(key) for key in states}

    def first_state(self, legs: List[Leg]) -> str:
        own = self.own(legs)
        state = super().first_state(own)
        is_home, is_local = legs[0] in own, own == legs
        return "reserved" if state == "posted" and is_home and not is_local else state

    def available(self, account: str) -> int:
        amounts = (leg["amount"] for legs in self.reserved.values() for leg in legs if leg["account"] == account)
        return self.balance(account) + sum(amount for amount in amounts if amount < 0)

    def append(self, key: str, state: str, legs: List[Leg]) -> None:
        super().append(key, state, legs)
        if state == "reserved":
            self.reserved[key] = legs

    def post(self, legs: List[Leg]) -> None:
        super().post(self.own(legs))

    def own(self, legs: List[Leg]) -> List[Leg]:
        return [leg for leg in legs if leg["account"].startswith(self.group + "/")]
