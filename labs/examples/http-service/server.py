"""A replicated key-value store over HTTP, with quorum reads and writes (the ABD algorithm).

GET /kv/KEY returns a JSON value, and PUT /kv/KEY stores one. Every node accepts both.
With BUG=true, a node that cannot reach a majority continues with the replies that it has.
"""

import json
import os
import queue
import signal
import sys
import threading
import uuid
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

NODES = os.environ["NODES"].split(",")
BUG = os.environ.get("BUG") == "true"
PORT = 8000
PEER_TIMEOUT = 0.5  # seconds

Record = list[Any]  # a counter, a unique id that breaks ties, and the value
EMPTY: Record = [0, "", None]


class Replica:
    """The records of this node. A record is on disk before it is visible."""

    def __init__(self, folder: str) -> None:
        self.lock = threading.Lock()
        self.records: dict[str, Record] = {}
        self.log = open(os.path.join(folder, "log"), "a+b")
        self.log.seek(0)
        for line in self.log:
            try:
                key, record = json.loads(line)
                self.records[key] = record
            except (ValueError, TypeError):
                pass  # a crash tore this line before it was acknowledged
        os.fsync(self.log.fileno())
        os.fsync(os.open(folder, os.O_RDONLY))

    def merge(self, key: str, record: Record) -> Record:
        """Stores the record if it is newer than the current one, and returns the newer of the two."""
        with self.lock:
            if record[:2] > self.records.get(key, EMPTY)[:2]:
                self.log.write(b"\n" + json.dumps([key, record]).encode())
                self.log.flush()
                os.fsync(self.log.fileno())
                self.records[key] = record
            return self.records.get(key, EMPTY)


def send(node: str, key: str, record: Record, replies: "queue.Queue[Record | None]") -> None:
    connection = HTTPConnection(node, PORT, timeout=PEER_TIMEOUT)
    try:
        connection.request("POST", f"/merge/{key}", json.dumps(record))
        replies.put(json.load(connection.getresponse()))
    except (OSError, HTTPException, ValueError):
        replies.put(None)
    finally:
        connection.close()


def merge_on_majority(key: str, record: Record) -> Record:
    """Sends the record to all nodes, and returns the newest record of the first majority that replies."""
    replies: "queue.Queue[Record | None]" = queue.Queue()
    for node in NODES:
        threading.Thread(target=send, args=(node, key, record, replies), daemon=True).start()
    records: list[Record] = []
    pending = len(NODES)
    while pending and len(records) <= len(NODES) // 2:
        pending -= 1
        if reply := replies.get():
            records.append(reply)
    if len(records) <= len(NODES) // 2:
        print(f"key {key}: only {len(records)} of {len(NODES)} nodes replied", flush=True)
        if not (BUG and records):  # the planted bug: a minority is enough
            raise TimeoutError("no majority")
    return max(records, key=lambda r: r[:2])


class Handler(BaseHTTPRequestHandler):
    def serve(self) -> None:
        key = self.path.rpartition("/")[2]
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
        status, result = 200, None
        try:
            if self.command == "POST":
                result = replica.merge(key, body)
            elif self.command == "PUT":
                counter = merge_on_majority(key, EMPTY)[0]
                merge_on_majority(key, [counter + 1, uuid.uuid4().hex, body])
            else:
                newest = merge_on_majority(key, EMPTY)
                merge_on_majority(key, newest)  # so that no later read returns an older value
                result = newest[2]
        except TimeoutError:
            status = 503
        try:
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps(result).encode())
        except ConnectionError:
            pass  # the caller timed out

    do_GET = do_PUT = do_POST = serve


class Server(ThreadingHTTPServer):
    request_queue_size = 128


replica = Replica("/data")
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
server = Server(("", PORT), Handler)
print(f"listening on port {PORT} with {len(replica.records)} keys", flush=True)
server.serve_forever()
