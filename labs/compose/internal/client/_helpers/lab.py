"""Connects a Python client to lab. See docs/reference/clients.md in lab's manual.

A client is a file of plain functions, such as read(node, key). A function that returns has succeeded. An exception
means that the outcome is unknown. Fail means that the operation definitely had no effect.

lab runs its own copy of this file. A copy beside the client is for editors and type checkers; do not edit it.
"""

from __future__ import annotations

import ast
import collections.abc
import contextlib
import faulthandler
import functools
import inspect
import json
import mmap
import os
import re
import runpy
import signal
import socket
import sys
import threading
import traceback
import types
from typing import TYPE_CHECKING, Any, Callable, Dict, Iterator, NamedTuple, NoReturn, TypeVar, cast, overload

__all__ = ["Fail", "addresses", "consent", "fails_if_unsent", "fails_on", "nodes", "per_node", "ports", "set", "timeout"]
__all__ += ["Op", "Violated", "always", "eventually", "final", "operation"]

if not TYPE_CHECKING:
    _public = globals().pop("__all__")

    def __getattr__(name):
        """Computes __all__, so that "from lab import *" replaces no name of the client with one that lab added later."""
        if name != "__all__":
            raise AttributeError(f"module 'lab' has no attribute {name!r}")
        original = ("Fail", "addresses", "fails_on", "nodes", "per_node", "ports", "set", "timeout")
        taken = sys._getframe(1).f_globals
        return [public for public in _public if public in original or public not in taken]


_Function = TypeVar("_Function", bound=Callable[..., Any])
_Connection = TypeVar("_Connection")
_Message = Dict[str, Any]


class Fail(Exception):
    """The operation definitely had no effect, and never will have."""


class _Bug(Exception):
    """The client uses this module incorrectly."""


class _Unset(_Bug, KeyError):
    def __str__(self) -> str:
        return f"lab.set has no {self.args[0]!r}: add it to x-lab.set, or pass --set {self.args[0]}=VALUE"


class _Settings(Dict[str, str]):
    def __missing__(self, key: str) -> str:
        raise _Unset(key)


set: dict[str, str] = _Settings()
"""The values of x-lab.set and --set."""

nodes: list[str] = []
"""The services that receive operations."""

addresses: dict[str, str] = {}
"""The IP address of each service name, host name and alias."""

ports: dict[str, dict[str, str]] = {}
"""The published ports of each service: ports["db"]["5432"] is "127.0.0.1:PORT"."""

timeout: float = 0.0
"""The timeout of one operation, in seconds. lab enforces it, so the driver does not have to."""


def consent(*, value_bytes: int = 0, boundaries: bool = False) -> None:
    """Lets lab send requests that the contract of a workload does not allow by default. Call it at the top level.

    With value_bytes, a value may be a string of up to that length: its digits with leading zeros. With boundaries, lab
    sends the boundary values that docs/reference/workloads.md lists.
    """
    _consent["consent"] = {"value_bytes": value_bytes, "boundaries": boundaries}


class _OpTuple(NamedTuple):
    f: str
    value: int  # the integer argument "value", or 0
    args: dict[str, Any]
    outcome: str  # "ok", "fail" or "unknown"
    result: Any


class Op(_OpTuple):
    """An operation that started before a check was called. Only a final check gets the reads too."""

    id: int = -1  # its index in the run's history
    client: str  # a client has one operation at a time, and gets a new name after an unknown outcome
    node: str
    call_ns: int  # since the start of the run
    return_ns: int  # 2**63 - 1 if the outcome is unknown


class Violated(AssertionError):
    """Makes a check false, or fails an operation. Raise or return it. The operations are cited as the evidence."""

    def __init__(self, details: str, *ops: Op | collections.abc.Iterable[Op]) -> None:
        cited: list[Any] = []
        for op in ops:
            if isinstance(op, collections.abc.Iterable) and not isinstance(op, (Op, str, dict)):
                cited.extend(op)
            else:
                cited.append(op)
        for op in cited:
            if not isinstance(op, Op):
                raise _Bug(f"lab.Violated cites {op!r:.80}, which is not one of the check's ops")
        super().__init__(details, *cited)
        caller = sys._getframe(1)
        self.place = f"{os.path.basename(caller.f_code.co_filename)}:{caller.f_lineno}"


def always(check: _Function) -> _Function:
    """Declares check(node) or check(node, ops), which must never be false. See docs/reference/checks.md.

    The check is false if an assert fails, or if it returns False. Any other exception means that it was not evaluated.
    """
    return _declare(check, "always")


@overload
def eventually(check: _Function) -> _Function: ...
@overload
def eventually(*, within: float) -> Callable[[_Function], _Function]: ...
def eventually(check: Any = None, *, within: float = 0) -> Any:
    """Like always, for a check that must become true after the load has ended. within is a bound in seconds."""
    declare = functools.partial(_declare, kind="eventually", within=within)
    return declare if check is None else declare(check)


@overload
def final(check: _Function) -> _Function: ...
@overload
def final(*, within: float) -> Callable[[_Function], _Function]: ...
def final(check: Any = None, *, within: float = 0) -> Any:
    """Like always, for a check that lab calls once at the end, with the whole history. It may take within seconds."""
    declare = functools.partial(_declare, kind="final", within=within)
    return declare if check is None else declare(check)


def operation(function: _Function) -> _Function:
    """Declares function(node, value) as an operation of the workload custom. The value is a unique integer."""
    return _declare(function, "operation")


def fails_on(*errors: type[BaseException]) -> Callable[[_Function], _Function]:
    """Declares exceptions after which the operation definitely had no effect."""
    if not errors or not all(isinstance(e, type) and issubclass(e, BaseException) for e in errors):
        raise _Bug("lab.fails_on takes exception classes, as in @lab.fails_on(ConnectionRefusedError)")

    return lambda function: _failing(function, lambda error: isinstance(error, errors))


def fails_if_unsent(function: _Function) -> _Function:
    """Declares that a refused connection is a definite failure, unless the operation made an earlier attempt.

    Any exception of a per_node function counts as a refused connection. An earlier attempt is data that the operation
    sent through a Python socket, which includes the retries inside a driver, or a second call of a per_node function.
    """
    _watch_sockets()
    return _failing(function, _is_unsent)


def per_node(connect: Callable[[str], _Connection]) -> Callable[[str], _Connection]:
    """Caches one connection for each node. It is closed and dropped when an operation that used it raises.

    If connect is async, each call of the returned function must be awaited.
    """
    cache: dict[str, Any] = {}
    is_async = False

    async def awaited(node: str, pending: Any) -> Any:
        if pending is not None:
            with _connecting():
                cache[node] = await pending
        _used.append((cache, node))
        return cache[node]

    @functools.wraps(connect)
    def cached(node: str) -> Any:
        nonlocal is_async
        _attempts.sent = _attempts.sent or bool(_used)
        if node not in cache or getattr(cache[node], "closed", False) is True:
            with _connecting():
                connection = connect(node)
            is_async = inspect.iscoroutine(connection)
            if is_async:
                return awaited(node, connection)
            cache[node] = connection
        if is_async:
            return awaited(node, None)
        _used.append((cache, node))
        return cache[node]

    return cached


# The rest of this file serves the protocol.

_BUGS = (NameError, ImportError, SyntaxError, NotImplementedError, _Bug)
_consent: _Message = {}  # further fields of the reply to hello
_used: list[tuple[dict[str, Any], str]] = []  # the cached connections of the current operation
_declared: dict[str, tuple[Callable[..., Any], _Message]] = {}  # by name, a function and its declaration


def _declare(function: _Function, kind: str, within: float = 0) -> _Function:
    if not hasattr(function, "__code__") or not isinstance(within, (int, float)):
        raise _Bug("write @lab.always, @lab.final, @lab.operation, @lab.eventually or @lab.eventually(within=SECONDS) above a def")
    name, params = function.__name__, len(inspect.signature(function).parameters)
    if params != 2 and (params != 1 or kind == "operation"):
        raise _Bug(f"{name} must take " + ("(node, value)" if kind == "operation" else "(node) or (node, ops)"))
    if name in _declared:
        raise _Bug(f"{name} is declared twice")
    if sys.flags.optimize:
        raise _Bug(f"Python skips the asserts of {name}: remove -O and PYTHONOPTIMIZE")
    _declared[name] = function, {"name": name, "kind": kind, "ops": kind != "operation" and params == 2, "within": within}
    return function


def _op(fields: _Message) -> Op:
    op = Op(*(fields.pop(name) for name in Op._fields))
    vars(op).update(fields)
    return op


def _parts(message: Any) -> list[Any]:
    """Splits the message of an assert, such as ("sold twice", a, b), into its operations and its other values."""
    if isinstance(message, (list, tuple)) and not isinstance(message, Op):
        parts = [part for item in message for part in _parts(item)]
        if any(isinstance(part, Op) for part in parts):
            return parts
    return [message]


def _violation(error: BaseException) -> _Message | None:
    """Returns the reply for a failed assert, or None for another exception. A fault may trip an assert in a driver."""
    frame = [f for f in traceback.extract_tb(error.__traceback__) if "/unittest/" not in f.filename][-1]
    libraries = (os.path.dirname(os.__file__) + os.sep, "site-packages", "dist-packages")
    in_driver = not isinstance(error, Violated) and any(folder in frame.filename for folder in libraries)
    if not isinstance(error, AssertionError) or in_driver:
        return None
    parts = [part for arg in error.args for part in _parts(arg)]
    ops = [part for part in parts if isinstance(part, Op)]
    text = " ".join(str(part) for part in parts if not isinstance(part, Op)) if ops else str(error)
    place = error.place if isinstance(error, Violated) else f"{os.path.basename(frame.filename)}:{frame.lineno}"
    return {"ok": False, "violated": f"{text or frame.line} ({place})", "cites": [op.id for op in ops]}


class _Attempts:
    """Describes the attempts of the current operation."""

    sent = False  # an attempt may have reached a server
    connecting = 0  # the calls of per_node functions in progress, whose handshakes are not attempts
    connect_error: BaseException | None = None  # the last exception of a per_node function


_attempts = _Attempts()


@contextlib.contextmanager
def _connecting() -> Iterator[None]:
    _attempts.connecting += 1
    try:
        yield
    except Exception as error:
        _attempts.connect_error = error
        raise
    finally:
        _attempts.connecting -= 1


@functools.lru_cache(maxsize=None)
def _watch_sockets() -> None:
    """Makes Python's network sockets record in _attempts that they send data."""

    def watched(send: Callable[..., Any]) -> Callable[..., Any]:
        def wrapper(self: socket.socket, *args: Any, **kwargs: Any) -> Any:
            if not _attempts.connecting and self.family in (socket.AF_INET, socket.AF_INET6):
                _attempts.sent = True
            return send(self, *args, **kwargs)

        return wrapper

    classes: list[type] = [socket.socket]
    with contextlib.suppress(ImportError):
        import ssl

        classes.append(ssl.SSLSocket)
    for cls in classes:
        for name in ("send", "sendall", "sendto", "sendmsg", "sendfile", "write"):
            if hasattr(cls, name):
                setattr(cls, name, watched(getattr(cls, name)))


def _is_unsent(error: BaseException) -> bool:
    """Reports whether a refused connection caused an exception, and the operation has sent nothing."""
    chain = [error]
    for link in chain:
        chain.extend(e for e in (link.__cause__, link.__context__) if e is not None and e not in chain)
    refused = any(isinstance(e, ConnectionRefusedError) for e in chain)
    return not _attempts.sent and (refused or error is _attempts.connect_error)


def _failing(function: _Function, definite: Callable[[BaseException], bool]) -> _Function:
    """Wraps a function so that it raises Fail in place of the exceptions that are definite."""

    @functools.wraps(function)
    def wrapper(*args: Any, **kwargs: Any) -> Any:
        try:
            return _finish(function(*args, **kwargs))
        except BaseException as error:
            if isinstance(error, (Fail, *_BUGS)) or not definite(error) or _declared and _violation(error):
                raise
            raise Fail(_describe(error)) from error

    return cast(_Function, wrapper)


def _drop_connections() -> None:
    for cache, node in _used:
        connection = cache.pop(node, None)
        for method in ("stop", "close" if hasattr(connection, "close") else "aclose"):
            with contextlib.suppress(Exception):
                _finish(getattr(connection, method)())


@functools.lru_cache(maxsize=None)
def _event_loop() -> Any:
    import asyncio

    return asyncio.new_event_loop()


def _finish(result: Any) -> Any:
    """Returns the result of a call, which may be that of an async function."""
    if inspect.iscoroutine(result) and (_event_loop.cache_info().currsize == 0 or not _event_loop().is_running()):
        return _event_loop().run_until_complete(result)
    return result


def _describe(error: BaseException) -> str:
    text = " ".join(str(error).split())
    if isinstance(error, (Fail, _Bug)) and text:
        return text
    return f"{type(error).__name__}: {text}" if text else type(error).__name__


def _report(outcome: str, error: BaseException) -> _Message:
    """Returns the reply for an exception. Its traceback omits the frames of this file."""
    ours = f'  File "{_report.__code__.co_filename}",'
    parts = traceback.format_exception(type(error), error, error.__traceback__)
    return {outcome: _describe(error), "traceback": "".join(p for p in parts if not p.startswith(ours))}


def _plain(value: Any) -> Any:
    """Converts the types that drivers return to those of JSON."""
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value).decode(errors="backslashreplace")
    if isinstance(value, collections.abc.Mapping):
        return dict(value)
    if isinstance(value, (collections.abc.Set, collections.abc.Sequence, collections.abc.ValuesView)):
        return list(value)
    if isinstance(value, (types.GeneratorType, map, filter)):
        return list(value)
    if hasattr(value, "__index__") or type(value).__name__ == "Decimal" and value == int(value):
        return int(value)
    if type(value).__name__ in ("Decimal", "UUID", "ObjectId"):
        return str(value)
    raise _NotJSON(f"a value of type {type(value).__name__}")


def _text_keys(value: Any) -> Any:
    """Converts the keys of a map, which some drivers return as bytes."""
    if not isinstance(value, dict):
        return value
    return {key if isinstance(key, (str, int, float)) else _plain(key): item for key, item in value.items()}


class _NotJSON(Exception):
    """A function returned a value that JSON cannot express."""


@functools.lru_cache(maxsize=None)
def _is_void(function: Callable[..., Any]) -> bool:
    """Reports whether a function has no return statement with a value."""
    with contextlib.suppress(Exception):
        definition = ast.parse(inspect.getsource(function)).body[0]
        returns = (node.value for node in ast.walk(definition) if isinstance(node, ast.Return))
        return isinstance(definition, (ast.FunctionDef, ast.AsyncFunctionDef)) and not any(returns)
    return False


def _call(function: Callable[..., Any], request: _Message) -> str:
    """Calls a function of the client, and returns the reply as JSON."""
    _used.clear()
    _attempts.sent, _attempts.connect_error = False, None
    reply: _Message
    declared = _declared.get(request["f"])
    if declared and declared[1]["ops"]:
        request["args"]["ops"] = [_op(fields) for fields in request["args"]["ops"]]
    try:
        value = _finish(function(request["node"], *request["args"].values()))
        if isinstance(value, Violated):
            raise value
        if value is None and inspect.isfunction(function) and _is_void(function):
            return json.dumps({"id": request["id"], "ok": None, "void": True})
        try:
            return json.dumps({"id": request["id"], "ok": _text_keys(value)}, default=_plain, allow_nan=False)
        except (_NotJSON, TypeError, ValueError) as error:
            # This is an error only if lab needs the value: a write may return its driver's response.
            reply = {"ok": None, "unencodable": str(error)}
    except Fail as error:
        reply = _report("fail", error)
        if error.__cause__ or error.__context__:
            _drop_connections()
    except (SystemExit, *_BUGS) as error:
        reply = _report("bug", error)
    except BaseException as error:
        violation = _violation(error) if declared or isinstance(error, Violated) else None
        reply = violation or _report("unknown", error)
        if isinstance(error, (TypeError, AttributeError)):  # a fault can cause these too, so lab looks for a pattern
            reply["suspect"] = True
        _drop_connections()
    return json.dumps({"id": request["id"], **reply})


def _load(path: str, source: bytes, wanted: dict[str, list[str]]) -> dict[str, Callable[..., Any]]:
    """Executes the client's file, and returns those of the wanted functions that it defines."""
    module = types.ModuleType(os.path.splitext(os.path.basename(path))[0])
    module.__file__ = path
    module.__package__ = getattr(sys.modules["__main__"], "__package__", None)
    sys.modules.setdefault(module.__name__, module)
    exec(compile(source, path, "exec", dont_inherit=True), vars(module))
    # The module's function has the decorators above the declaration too.
    functions = {name: vars(module).get(name, function) for name, (function, _) in _declared.items()}
    for name, params in wanted.items():
        function = vars(module).get(name.replace("-", "_"))
        if not callable(function) or inspect.isclass(function) or inspect.isbuiltin(function):
            continue
        signature = inspect.signature(function)
        try:
            signature.bind("node", *params)
        except TypeError:
            code = getattr(inspect.unwrap(function), "__code__", None)
            place = f"{code.co_filename}, line {code.co_firstlineno}: " if code else ""
            call = ", ".join(["node", *params])
            raise _Bug(f"{place}{name}{signature} has the wrong parameters: lab calls {name}({call})") from None
        functions[name] = function
    return functions


def _unused(source: bytes, served: dict[str, Callable[..., Any]]) -> list[str]:
    """Returns the public functions at the top level of the client's file that take a node, and that nothing uses."""
    statements = ast.parse(source).body
    used = {name.replace("-", "_") for name in served}
    defined = []
    for statement in statements:
        names = {node.id for node in ast.walk(statement) if isinstance(node, ast.Name)}
        if isinstance(statement, (ast.FunctionDef, ast.AsyncFunctionDef)):
            names.discard(statement.name)
            connects = any("per_node" in ast.dump(decorator) for decorator in statement.decorator_list)
            if statement.args.args and not statement.name.startswith("_") and not connects:
                defined.append(statement.name)
        used |= names
    return [name for name in defined if name not in used]


def _import_drivers(path: str, source: bytes) -> None:
    """Runs the imports at the top of the client's file, except those of the user's own modules."""
    with contextlib.suppress(Exception):  # _load reports the error
        for statement in ast.parse(source).body:
            if isinstance(statement, ast.Import):
                names = [alias.name for alias in statement.names]
            elif isinstance(statement, ast.ImportFrom) and statement.module and not statement.level:
                names = [statement.module]
            elif isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant):
                continue
            else:
                return
            for name in names:
                own = os.path.join(os.path.dirname(path), name.split(".")[0])
                if not os.path.exists(own) and not os.path.exists(own + ".py"):
                    __import__(name)


def _resolve_services() -> None:
    """Lets drivers that are written in Python resolve the services where lab cannot provide an /etc/hosts."""
    system = socket.getaddrinfo

    def getaddrinfo(host: Any, *args: Any, **kwargs: Any) -> Any:
        return system(addresses.get(host, host), *args, **kwargs)

    socket.getaddrinfo = getaddrinfo


class _Server:
    """Answers lab's requests.

    On Linux a worker process calls the client's functions. An alarm kills the worker when an operation times out, so
    no connection or variable of that operation is used again. The parent has imported the drivers and forks the next
    worker, which takes milliseconds.
    """

    def __init__(self, path: str, source: bytes) -> None:
        self.path, self.source = path, source
        self.requests = os.fdopen(os.dup(0), "rb")
        self.replies = os.fdopen(os.dup(1), "wb")
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        os.dup2(2, 1)  # print() and the output of libraries go to standard error
        sys.stdout = sys.stderr
        self.hello: _Message = json.loads(self.requests.readline())["args"]
        self.current = mmap.mmap(-1, 8)  # the id of the worker's request, shared with the parent
        self.forks = False

    def send(self, reply: str) -> None:
        sys.stderr.flush()
        try:
            self.replies.write(reply.encode() + b"\n")
            self.replies.flush()
        except BrokenPipeError:
            os._exit(0)

    def work(self, owed: _Message | None) -> NoReturn:
        """Loads the client and serves requests. The first reply is for the request that timed out, or for hello."""
        try:
            functions = _load(self.path, self.source, self.hello["functions"])
        except BaseException as error:
            reply = {"bug": str(error)} if type(error) is _Bug else _report("bug", error)
            self.send(json.dumps({"id": owed["id"] if owed else 0, **reply}))
            os._exit(1)
        names = list(functions) + ([] if owed else _unused(self.source, functions))
        hello = {"id": 0, "ok": names, "timeouts": self.forks, "declared": [d for _, d in _declared.values()]}
        self.send(json.dumps(owed or {**hello, **_consent}))
        for line in self.requests:
            request = json.loads(line)
            if self.forks:
                self.current[:] = request["id"].to_bytes(8, "big")
                signal.setitimer(signal.ITIMER_REAL, request["timeout"])
            text = _call(functions[request["f"]], request)
            if self.forks:
                signal.setitimer(signal.ITIMER_REAL, 0)
            self.send(text)
        os._exit(0)

    def supervise(self) -> NoReturn:
        """Starts a worker, and another one after each timeout."""
        owed = None
        while True:
            stack, stack_writer = os.pipe()
            worker = os.fork()
            if worker == 0:
                os.close(stack)
                faulthandler.register(signal.SIGQUIT)
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                faulthandler.register(signal.SIGALRM, file=stack_writer, all_threads=False, chain=True)
                self.work(owed)
            os.close(stack_writer)
            faulthandler.unregister(signal.SIGQUIT)  # only the worker's stack is of interest
            status = os.waitpid(worker, 0)[1]
            if os.WIFEXITED(status):
                os._exit(os.WEXITSTATUS(status))
            if os.WTERMSIG(status) != signal.SIGALRM:
                print(f"killed by {signal.Signals(os.WTERMSIG(status)).name}", flush=True)
                os._exit(128 + os.WTERMSIG(status))
            if os.getpgrp() == os.getpid():  # end the commands that the worker started
                handler = signal.signal(signal.SIGTERM, signal.SIG_IGN)
                os.killpg(0, signal.SIGTERM)
                signal.signal(signal.SIGTERM, handler)
            os.set_blocking(stack, False)
            with open(stack, "rb") as dump:
                lines = (dump.read() or b"").decode(errors="replace").splitlines(keepends=True)
            ours = f'  File "{_report.__code__.co_filename}",'
            frames = "".join(line for line in lines if not line.startswith(ours))
            owed = {"id": int.from_bytes(self.current[:], "big"), "unknown": "timeout", "traceback": frames}

    def serve(self) -> NoReturn:
        global timeout
        set.update(self.hello["set"])
        nodes.extend(self.hello["nodes"])
        addresses.update(self.hello["addresses"])
        ports.update(self.hello["ports"])
        timeout = self.hello["timeout"]
        if not self.hello["resolves"]:
            _resolve_services()
        faulthandler.enable()
        if sys.platform != "win32":
            signal.signal(signal.SIGQUIT, lambda *_: None)
            faulthandler.register(signal.SIGQUIT)  # lab sends it to a client that hangs
        if sys.platform == "linux":
            _import_drivers(self.path, self.source)
            self.forks = threading.active_count() == 1  # a driver's threads would not survive a fork
        if self.forks:
            self.supervise()
        self.work(None)


def _main(path: str) -> None:
    path = os.path.abspath(path)
    sys.path.insert(0, os.path.dirname(path))
    with open(path, "rb") as file:
        source = file.read()
    if source[:2] in (b"\xff\xfe", b"\xfe\xff"):
        source = source.decode("utf-16").encode()
    if b"sys.stdin" in source and not re.search(rb"\b(import|from)\b.*\blab\b", source):
        runpy.run_path(path, run_name="__main__")  # the client speaks the protocol itself
        return
    _Server(path, source).serve()


if os.environ.pop("LAB_CLIENT", "") and __name__ != "__main__":
    # The client's command runs its file directly, as "uv run client.py" does. This import never returns: the file is
    # loaded again, with any module whose import is in progress.
    for _name, _module in list(sys.modules.items()):
        if _name != __name__ and getattr(getattr(_module, "__spec__", None), "_initializing", False):
            del sys.modules[_name]
    _main(str(sys.modules["__main__"].__file__))
elif __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("lab runs this file. Start a test with: lab run compose.yaml")
    sys.modules["lab"] = sys.modules[__name__]
    del sys.argv[0]
    _main(sys.argv[0])
