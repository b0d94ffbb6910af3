"""Starts the processes of a simulated Python client by forking, so that one interpreter imports the drivers for all.

Each line of standard input is "SESSION REQUEST". The first request of a session starts its process, and an empty request
kills it. Standard output has frames: a line "SESSION KIND LENGTH", and that many bytes. The kinds are pid, out, err and
exit.
"""

from __future__ import annotations

import encodings.idna  # noqa: F401  the first connection of each session would import it
import gc
import os
import select
import signal
import sys
import traceback
from typing import NoReturn

os.environ.pop("LAB_CLIENT", None)  # it would make the import serve the protocol

import lab  # noqa: E402


class Session:
    """A client process, with the parent's ends of its pipes."""

    def __init__(self, name: bytes, pid: int, stdin: int, stdout: int, stderr: int) -> None:
        self.name, self.pid = name, pid
        self.stdin, self.stdout, self.stderr = stdin, stdout, stderr


class Server:
    """Passes messages between lab and the sessions."""

    def __init__(self) -> None:
        self.frames = os.dup(1)
        os.dup2(2, 1)  # a driver may print when it is imported
        self.sessions: dict[bytes, Session] = {}
        self.readers: dict[int, Session] = {}  # by the descriptor of an output
        self.poll = select.poll()
        self.poll.register(0, select.POLLIN)

    def send(self, session: Session, kind: bytes, data: bytes) -> None:
        write_all(self.frames, b"%s %s %d\n%s" % (session.name, kind, len(data), data))

    def start(self, name: bytes) -> Session:
        stdin, stdout, stderr = os.pipe(), os.pipe(), os.pipe()
        pid = os.fork()
        if pid == 0:
            self.run_client(stdin[0], stdout[1], stderr[1], [stdin[1], stdout[0], stderr[0]])
        for descriptor in (stdin[0], stdout[1], stderr[1]):
            os.close(descriptor)
        session = self.sessions[name] = Session(name, pid, stdin[1], stdout[0], stderr[0])
        for descriptor in (session.stdout, session.stderr):
            self.readers[descriptor] = session
            self.poll.register(descriptor, select.POLLIN)
        self.send(session, b"pid", b"%d" % pid)
        return session

    def run_client(self, stdin: int, stdout: int, stderr: int, unused: list[int]) -> NoReturn:
        status = 1
        try:
            os.setsid()
            for standard, descriptor in enumerate((stdin, stdout, stderr)):
                os.dup2(descriptor, standard)
            others = [session.stdin for session in self.sessions.values()]
            for descriptor in (stdin, stdout, stderr, self.frames, *unused, *others, *self.readers):
                os.close(descriptor)
            lab._main(sys.argv[0])
            status = 0
        except BaseException:
            traceback.print_exc()
        finally:
            os._exit(status)

    def request(self, line: bytes) -> None:
        name, _, request = line.partition(b" ")
        if not request:
            if name in self.sessions:
                self.end(self.sessions[name])
            return
        session = self.sessions.get(name) or self.start(name)
        try:
            write_all(session.stdin, request + b"\n")
        except BrokenPipeError:  # its exit is about to be reported
            pass

    def forward(self, descriptor: int) -> None:
        session = self.readers[descriptor]
        data = os.read(descriptor, 1 << 16)
        if data:
            self.send(session, b"out" if descriptor == session.stdout else b"err", data)
        elif descriptor == session.stdout:
            self.end(session)
        else:
            self.forget(descriptor)

    def forget(self, descriptor: int) -> None:
        del self.readers[descriptor]
        self.poll.unregister(descriptor)
        os.close(descriptor)

    def end(self, session: Session) -> None:
        """Kills the processes of a session, and reports its last output and its exit status."""
        for kill in (os.kill, os.killpg):
            try:
                kill(session.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        status = os.waitpid(session.pid, 0)[1]
        if self.readers.get(session.stderr) is session:
            if select.select([session.stderr], [], [], 0)[0]:
                self.send(session, b"err", os.read(session.stderr, 1 << 16))
            self.forget(session.stderr)
        self.forget(session.stdout)
        os.close(session.stdin)
        del self.sessions[session.name]
        self.send(session, b"exit", b"%d" % (os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status)))

    def serve(self) -> None:
        partial = b""
        while True:
            ready = [descriptor for descriptor, _ in self.poll.poll()]
            for descriptor in ready:  # before the requests, which may reuse the descriptor of a session that has ended
                if descriptor in self.readers:
                    self.forward(descriptor)
            if 0 in ready:
                data = os.read(0, 1 << 16)
                if not data:
                    return
                *lines, partial = (partial + data).split(b"\n")
                for line in lines:
                    self.request(line)


def write_all(descriptor: int, data: bytes) -> None:
    while data:
        data = data[os.write(descriptor, data) :]


def main() -> None:
    del sys.argv[0]
    server, path = Server(), os.path.abspath(sys.argv[0])
    sys.path.insert(0, os.path.dirname(path))
    with open(path, "rb") as file:
        lab._import_drivers(path, file.read())
    sys.stdout.flush()
    gc.freeze()  # a collection in a session would copy the pages of all objects
    server.serve()


main()
