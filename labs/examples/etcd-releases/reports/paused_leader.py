#!/usr/bin/env python3
"""Reproduces paused-leader-revokes-leases.md without lab, on three members with default settings on loopback.

Each round stops the leader for 4 s, and renews a lease with a TTL of 3 s at another member. It reads the key of the
lease just before SIGCONT and 0.7 s after it. Every third round stops a follower instead, as a control.
"""

import argparse
import base64
import contextlib
import json
import signal
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request
from typing import Any

KEY = base64.b64encode(b"key").decode()
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def free_url() -> str:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return f"http://127.0.0.1:{listener.getsockname()[1]}"


class Member:
    def __init__(self, binary: str, folder: str, name: str, peers: dict[str, str]) -> None:
        self.url = free_url()
        command = [
            binary, "--name", name, "--data-dir", f"{folder}/{name}",
            "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
            "--listen-peer-urls", peers[name], "--initial-advertise-peer-urls", peers[name],
            "--initial-cluster", ",".join(f"{peer}={url}" for peer, url in peers.items()),
        ]
        self.process = subprocess.Popen(command, stderr=subprocess.DEVNULL)

    def call(self, path: str, body: dict[str, Any], timeout: float = 5) -> Any:
        with HTTP.open(f"{self.url}/v3/{path}", json.dumps(body).encode(), timeout) as response:
            return json.loads(response.readline())

    def has_key(self) -> bool:
        return "kvs" in self.call("kv/range", {"key": KEY})

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def leader_index(members: list[Member]) -> int:
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        for index, member in enumerate(members):
            with contextlib.suppress(OSError):
                status = member.call("maintenance/status", {})
                if status.get("leader") == status["header"]["member_id"]:
                    return index
        time.sleep(0.1)
    raise SystemExit("no member became the leader within 30 s")


def pause(paused: Member, other: Member) -> str:
    """Runs one round, and returns its result."""
    renewed = time.monotonic()  # the start of the last acknowledged grant or renewal
    lease = other.call("lease/grant", {"TTL": 3})["ID"]
    other.call("kv/put", {"key": KEY, "lease": lease})
    done = threading.Event()

    def renew() -> None:
        nonlocal renewed
        while not done.wait(0.15):
            start = time.monotonic()
            with contextlib.suppress(OSError, ValueError):
                if other.call("lease/keepalive", {"ID": lease}, timeout=0.4).get("result", {}).get("TTL"):
                    renewed = start

    threading.Thread(target=renew, daemon=True).start()
    paused.process.send_signal(signal.SIGSTOP)
    time.sleep(4)
    before = other.has_key()
    paused.process.send_signal(signal.SIGCONT)
    time.sleep(0.7)
    after = other.has_key()
    done.set()
    return f"alive before SIGCONT: {before}, after: {after}, {time.monotonic() - renewed:.2f} s since the last renewal"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("etcd", help="the server's binary")
    parser.add_argument("rounds", type=int, nargs="?", default=9)
    args = parser.parse_args()
    peers = {name: free_url() for name in ("etcd1", "etcd2", "etcd3")}
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as cleanup:
        members = []
        for name in peers:
            members.append(Member(args.etcd, folder, name, peers))
            cleanup.callback(members[-1].kill)
        for number in range(args.rounds):
            time.sleep(2)
            control = number % 3 == 2
            index = leader_index(members) + control
            result = pause(members[index % 3], members[(index + 1) % 3])
            print("follower:" if control else "leader:  ", result, flush=True)


if __name__ == "__main__":
    main()
