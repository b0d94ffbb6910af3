"""The part of the kit that every stage uses. guide.md describes it, and you do not need to change it."""

import contextlib
import json
import os
import queue
import threading
import time
import traceback
from typing import Any, Callable, Dict, Iterator, List, NamedTuple, NoReturn, Optional, Set, Tuple, Union

from node import CRASH, TIMEOUT, UNAVAILABLE, Body, Error, Log, Message, Node, log, log_line

RequestHandler = Callable[[str, Body], Optional[Body]]
Command = Tuple[str, str]  # a unique id, and the command as JSON text


class RaftState(NamedTuple):
    """The state that a node of the Raft project reports to lab."""

    term: int = 0
    vote: str = ""  # in term; "" for none
    leader: str = ""  # of term; "" if unknown
    last_index: int = 0  # of the last entry of the log
    last_term: int = 0
    commit_index: int = 0  # of the last entry that is known to be committed
    commit_term: int = 0


class Snapshots(NamedTuple):
    """Describes a state machine that can be saved and restored. The applier calls its functions."""

    every: int  # committed entries between two snapshots
    save: Callable[[], str]
    restore: Callable[[str], None]


class Cluster(Node):
    """This node, together with the layout of all nodes."""

    def __init__(self) -> None:
        super().__init__()
        self.groups: Dict[str, List[str]] = {}  # members by group
        self.regions: Dict[str, str] = {}  # region by group
        self.group = ""  # this node's group
        self.started = threading.Event()  # set when start has returned
        self._answered: Dict[str, int] = {}  # by group, the index of the member that last answered ask
        self._inline: Set[str] = set()

        # Only the Raft project sets these fields.
        self.monitored = False  # report sends the state to lab
        self.reported = RaftState(term=-1)  # the state of the last report
        self.snapshots: Optional[Snapshots] = None  # None if the log must not be compacted

    def report(self, state: RaftState) -> None:
        """Sends the state to lab if it has changed. Outside the Raft project it does nothing."""
        if self.monitored and state != self.reported:
            self.reported = state
            self.monitor("state", state._asdict())

    def monitor(self, kind: str, fields: Body) -> None:
        self.send("monitor", {"type": kind, "msg_id": 1, "node": self.id, **fields})

    def on(self, kind: str, inline: bool = False) -> Callable[[RequestHandler], RequestHandler]:  # type: ignore[override]
        """Returns a decorator that registers the handler of a message type. Use it in start. The handler takes the sender
        and the body. It returns the reply, returns None for no reply, or raises Error. Any other exception ends the node.

        Calls run concurrently in threads. With inline, they run in the thread that reads messages. That is cheaper, but
        the handler must not wait for a message."""

        def register(f: RequestHandler) -> RequestHandler:
            def handle(m: Message) -> Optional[Body]:
                try:
                    return f(m["src"], m["body"])
                except Error:
                    raise
                except Exception as e:
                    fail("the handler of %s raised %r" % (kind, e))

            self._handlers[kind] = handle
            if inline:
                self._inline.add(kind)
            return f

        return register

    def _dispatch(self, m: Message) -> None:
        if m["body"].get("type") in self._inline:
            self._handle(m)
        else:
            super()._dispatch(m)

    def ask(self, group: str, request: Body, wait: float) -> Body:
        """Sends a request to the members of a group in turn, until one replies or wait seconds are over. It moves on to
        the next member after 0.2 s, or after UNAVAILABLE, TIMEOUT or CRASH. Several members may execute the request, so
        it must be idempotent.

        It raises Error. The error is definite only if it answers the only attempt. Otherwise it is TIMEOUT."""
        members = self.groups[group]
        first = self._answered.get(group, self.groups[self.group].index(self.id))  # spreads the load over the members
        replies: "queue.SimpleQueue[Message]" = queue.SimpleQueue()
        attempts: List[int] = []
        why = "no reply"
        deadline = next_attempt = time.monotonic()
        deadline += wait
        try:
            while (now := time.monotonic()) < deadline:
                if now >= next_attempt:
                    attempts.append(self._request(members[(first + len(attempts)) % len(members)], request, replies))
                    next_attempt = now + 0.2
                try:
                    m = replies.get(timeout=min(next_attempt, deadline) - now)
                except queue.Empty:
                    continue
                reply: Body = m["body"]
                error = Error(reply["code"], reply.get("text", "")) if reply["type"] == "error" else None
                if error and error.code in (UNAVAILABLE, TIMEOUT, CRASH):
                    why = str(error)
                    if len(attempts) < len(members):  # only the first round moves on without a delay
                        next_attempt = now
                    continue
                self._answered[group] = members.index(m["src"])
                if not error:
                    return reply
                if len(attempts) == 1:
                    raise error
                why = "%s, but another attempt may have succeeded" % error
                break
        finally:
            for number in attempts:
                self._forget(number)
        raise Error(TIMEOUT, "group %s: %s" % (group, why))


def serve(start: Callable[[Cluster], object]) -> None:
    """Runs the node. It handles init and layout, and calls start once before it acknowledges layout.
    start registers handlers, opens logs and starts threads. It must not wait for other nodes or for submit."""
    c = Cluster()
    threading.excepthook = _thread_failed

    @c.on("layout", inline=True)
    def layout(sender: str, request: Body) -> Body:
        if not c.started.is_set():
            c.groups, c.regions = request["groups"], request["regions"]
            c.group = next(name for name, members in c.groups.items() if c.id in members)
            try:
                start(c)
            except Exception as e:
                fail("start raised %r" % e)
            c.started.set()
        return {"type": "layout_ok"}

    c.run()


def replace_log(old: Log, *lines: object) -> Log:
    """Closes a log, replaces its content with the lines, and returns the reopened log. After a crash, the file has either
    all old lines or all new lines."""
    name = old._file.name
    old._file.close()
    with open(name + ".new", "wb") as file:
        file.writelines(map(log_line, lines))
        file.flush()
        os.fsync(file.fileno())
    os.replace(name + ".new", name)
    return Log(name)  # syncs the folder


def fail(why: str) -> NoReturn:
    """Ends the node. The cause follows the traceback, because a verdict quotes only the end of the log."""
    trace = traceback.format_exc()
    log(why if trace.startswith("NoneType") else trace + why)
    os._exit(1)


def _thread_failed(failure: Any) -> None:
    traceback.print_exception(failure.exc_type, failure.exc_value, failure.exc_traceback)
    log("a thread raised %r" % failure.exc_value)
    os._exit(1)


class Applier:
    """The half of a Replica that does not depend on the consensus algorithm. It calls apply for committed commands, and
    passes each result to the submit that waits for it. Commands are JSON text until they are applied."""

    def __init__(self, c: Cluster, apply: Callable[[Any], Any]) -> None:
        self._c, self._apply = c, apply
        self._state = threading.RLock()  # held during apply and view
        self._queue: "queue.SimpleQueue[Union[Command, Callable[[], None]]]" = queue.SimpleQueue()
        self._results: Dict[str, "queue.SimpleQueue[Any]"] = {}  # by command id
        self._current: Optional[Command] = None
        threading.Thread(target=self._run, daemon=True).start()
        threading.Thread(target=self._watch, daemon=True).start()

    def submit(self, command: Any, wait: float, propose: Callable[[Command], None]) -> Any:
        """Gives a command a unique id, calls propose, and waits until the command has been applied."""
        deadline = time.monotonic() + wait
        name, text = "%s-%s" % (self._c.id, os.urandom(8).hex()), json.dumps(command)
        result = self._results[name] = queue.SimpleQueue()
        try:
            propose((name, text))
            return result.get(timeout=max(deadline - time.monotonic(), 0))
        except queue.Empty:
            raise Error(TIMEOUT, "the command was not applied in time; it may still be applied") from None
        finally:
            self._results.pop(name, None)

    def awaited(self, name: str) -> bool:
        """Reports whether a submit still waits for the command with this id."""
        return name in self._results

    def committed(self, command: Command) -> None:
        """Queues the next command of the log. It does not wait for apply."""
        self._queue.put(command)

    def snapshot(self, done: Callable[[str], None]) -> None:
        """Queues a call of done with the state that results from the commands queued so far."""

        def job() -> None:
            assert self._c.snapshots, "this state machine has no snapshots"
            with self._state:
                state = self._c.snapshots.save()
            done(state)

        self._queue.put(job)

    def restore(self, state: str) -> None:
        """Queues the replacement of the state with a snapshot."""

        def job() -> None:
            assert self._c.snapshots, "this state machine has no snapshots"
            with self._state:
                self._c.snapshots.restore(state)

        self._queue.put(job)

    @contextlib.contextmanager
    def view(self) -> Iterator[None]:
        with self._state:
            yield

    def _run(self) -> None:
        self._c.started.wait()
        while True:
            job = self._queue.get()
            if callable(job):
                job()
                continue
            name, text = self._current = job
            with self._state:
                try:
                    result = self._apply(json.loads(text))
                except Error as e:
                    fail("apply of %.200s raised %r: return a refusal as a result instead" % (text, e))
                except Exception as e:
                    fail("apply of %.200s raised %r" % (text, e))
            self._current = None
            waiter = self._results.pop(name, None)
            if waiter is not None:
                waiter.put(result)

    def _watch(self) -> None:
        """Ends the node if a command is stuck. It counts its own wake-ups, so a pause of the process does not count."""
        seen, stuck = None, 0
        while True:
            time.sleep(1)
            current = self._current
            seen, stuck = current, stuck + 1 if current is seen else 0
            if current and stuck == 5:
                fail(
                    "apply of %.200s has been blocked for 5 s: apply and view must not call submit, ask or call, "
                    "or wait for a lock that is held during such a call" % current[1]
                )
