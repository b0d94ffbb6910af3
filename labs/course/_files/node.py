"""Messages and durable files for a node; your code goes into main.py. It needs Python 3.8 or later and no packages.

Standard output is reserved for messages. Print with log(), which writes to the node's log.
"""

import json
import os
import queue
import random
import sys
import threading
import time
import traceback
import zlib
from typing import Any, Callable, Dict, List, NoReturn, Optional

Body = Dict[str, Any]  # has a "type"; a request has a "msg_id", and its reply has that number as "in_reply_to"
Message = Dict[str, Any]  # has "src", "dest" and "body"
Handler = Callable[[Message], Optional[Body]]

TIMEOUT = 0  # the request may have taken effect
NOT_SUPPORTED = 10  # the type of the request is unknown
UNAVAILABLE = 11  # the request cannot be served now
MALFORMED = 12
CRASH = 13  # the request may have taken effect
ABORT = 14
KEY_NOT_FOUND = 20
KEY_EXISTS = 21
PRECONDITION = 22  # a compare-and-set found another value
TXN_CONFLICT = 30


class Error(Exception):
    """An error reply. Every code other than TIMEOUT and CRASH is definite: the request has not taken effect and never
    will."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__("error %s: %s" % (code, text))
        self.code, self.text = code, text


def log(*words: object) -> None:
    """Writes a line to the node's log."""
    sys.stderr.write(" ".join(map(str, words)) + "\n")  # one write, so that the lines of threads do not mix
    sys.stderr.flush()


class Node:
    """Exchanges messages on standard input and output. Handlers run concurrently in threads, and never wait for a free
    thread. Guard the data that they share with the lock node.state."""

    def __init__(self) -> None:
        self.id = ""  # such as "n1"; set by init
        self.all: List[str] = []  # all nodes, in the same order on every node
        self.peers: List[str] = []  # all nodes except this one
        self.ready: Optional[Callable[[], object]] = None  # called once after init, in its own thread
        self.state = threading.RLock()
        self._handlers: Dict[str, Handler] = {}
        self._inboxes: List["queue.SimpleQueue[Optional[Message]]"] = []  # one for each handler thread; None ends it
        self._idle: List["queue.SimpleQueue[Optional[Message]]"] = []  # the inboxes of the threads that have no work
        self._lock = threading.Lock()  # guards standard output and the fields below
        self._last_id = random.randrange(1 << 30)  # random, because replies to a killed process reach its successor
        self._calls: Dict[int, "queue.SimpleQueue[Message]"] = {}  # by msg_id, the calls that wait for a reply

    def on(self, kind: str) -> Callable[[Handler], Handler]:
        """Returns a decorator that registers the handler of a message type. The handler takes the message, and returns
        the body of the reply, or None for no reply."""

        def register(f: Handler) -> Handler:
            self._handlers[kind] = f
            return f

        return register

    def run(self) -> None:
        """Reads and handles messages until standard input is closed."""
        try:
            self._read_messages()
        finally:
            for inbox in self._inboxes:
                inbox.put(None)

    def _read_messages(self) -> None:
        for line in sys.stdin:
            try:
                m = json.loads(line)
                body = m["body"]
            except (ValueError, KeyError, TypeError) as e:
                log("not a message:", e, line[:200])
                continue
            if "in_reply_to" in body:
                with self._lock:
                    replies = self._calls.pop(body["in_reply_to"], None)
                if replies is not None:  # otherwise the call has timed out
                    replies.put(m)
            elif body.get("type") == "init":
                self.id, self.all = body["node_id"], body["node_ids"]
                self.peers = [n for n in self.all if n != self.id]
                self.reply(m, {"type": "init_ok"})
                if self.ready:
                    threading.Thread(target=self.ready, daemon=True).start()
            else:
                self._dispatch(m)

    def _dispatch(self, m: Message) -> None:
        """Passes a message to an idle thread, or else to a new one. Starting a thread costs more than most handlers."""
        if self._idle:  # no other thread removes an inbox
            self._idle.pop().put(m)
            return
        inbox: "queue.SimpleQueue[Optional[Message]]" = queue.SimpleQueue()
        inbox.put(m)
        self._inboxes.append(inbox)
        threading.Thread(target=self._work, args=(inbox,)).start()

    def _work(self, inbox: "queue.SimpleQueue[Optional[Message]]") -> None:
        while (m := inbox.get()) is not None:
            self._handle(m)
            self._idle.append(inbox)

    def _handle(self, m: Message) -> None:
        kind = m["body"].get("type")
        try:
            if kind not in self._handlers:
                log("unhandled message type: %s" % kind)  # lab reports this line
                raise Error(NOT_SUPPORTED, "this node does not know %s" % kind)
            reply = self._handlers[kind](m)
        except Error as e:
            reply = {"type": "error", "code": e.code, "text": e.text}
        except Exception as e:
            reply = {"type": "error", "code": CRASH, "text": repr(e)}
            log(traceback.format_exc().rstrip())
        if reply is not None:
            self.reply(m, reply)

    def reply(self, m: Message, body: Body) -> None:
        """Replies to a message. It does nothing if the message has no msg_id."""
        if "msg_id" in m["body"]:
            self.send(m["src"], dict(body, in_reply_to=m["body"]["msg_id"]))

    def send(self, dest: str, body: Body) -> None:
        """Sends a message and does not wait for a reply. The message may be lost, delayed or duplicated."""
        line = json.dumps({"src": self.id, "dest": dest, "body": body})
        with self._lock:
            try:
                sys.stdout.write(line + "\n")
                sys.stdout.flush()
            except BrokenPipeError:
                os._exit(0)  # lab has closed the pipe

    def call(self, dest: str, body: Body, wait: float = 1.0) -> Body:
        """Sends a request to a node or a service, and returns the reply. It raises Error for an error reply, and with
        the code TIMEOUT if no reply arrives within wait seconds."""
        replies: "queue.SimpleQueue[Message]" = queue.SimpleQueue()
        number = self._request(dest, body, replies)
        try:
            reply: Body = replies.get(timeout=max(wait, 0))["body"]
        except queue.Empty:
            self._forget(number)
            raise Error(TIMEOUT, "%s did not answer" % dest) from None
        if reply["type"] == "error":
            raise Error(reply["code"], reply.get("text", ""))
        return reply

    def _request(self, dest: str, body: Body, replies: "queue.SimpleQueue[Message]") -> int:
        """Sends a request whose reply goes to a queue, and returns its msg_id."""
        with self._lock:
            self._last_id += 1
            number = self._last_id
            self._calls[number] = replies
        self.send(dest, dict(body, msg_id=number))
        return number

    def _forget(self, number: int) -> None:
        with self._lock:
            self._calls.pop(number, None)


def sync_folder_of(name: str) -> None:
    """Makes the names in a file's folder durable. Call it after creating, renaming or removing the file: syncing a file
    makes its contents durable, but not its name."""
    folder = os.open(os.path.dirname(name) or ".", os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def log_line(value: object) -> bytes:
    """Returns the line of a value in a Log. Without its checksum, garbage inside a JSON string would go unnoticed."""
    return _with_checksum(json.dumps(value).encode() + b"\n")


def _with_checksum(text: bytes) -> bytes:
    return b"%08x %s" % (zlib.crc32(text), text)


class Log:
    """A file of JSON lines in the node's working directory, which is private to the node and survives a restart.
    lines holds the values that the file had when it was opened. After a power loss the end of the file may be truncated,
    or hold zeros or garbage. Each line starts with a checksum, and the file is cut before the first wrong one."""

    def __init__(self, name: str) -> None:
        self.lines: List[Any] = []
        self._lock = threading.Lock()
        self._file = open(name, "a+b")
        self._file.seek(0)
        whole = 0
        for line in self._file:
            text = line.partition(b" ")[2]
            if not text.endswith(b"\n") or line != _with_checksum(text):
                break
            self.lines.append(json.loads(text))
            whole += len(line)
        self._file.truncate(whole)
        os.fsync(self._file.fileno())  # a killed process may have left lines that are not durable yet
        sync_folder_of(name)

    def append(self, *lines: object) -> None:
        """Writes one line for each value, and returns when the lines are durable."""
        with self._lock:
            self._file.write(b"".join(map(log_line, lines)))
            self._file.flush()
            os.fsync(self._file.fileno())


def every(seconds: float, f: Callable[[], object]) -> NoReturn:
    """Calls f periodically and never returns: node.ready = lambda: every(0.2, gossip)."""
    while True:
        time.sleep(seconds)
        f()
