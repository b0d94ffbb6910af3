"""A set of numbers in an append-only file. POST /N adds a number, and GET /items returns all of them."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer

log = open("/data/items", "a+b", buffering=0)
os.fsync(log.fileno())
os.fsync(os.open("/data", os.O_RDONLY))


class Handler(BaseHTTPRequestHandler):
    def reply(self, body: bytes) -> None:
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        log.write(b"\n<%d>\n" % int(self.path[1:]))  # the brackets reveal a torn line
        if os.environ["SYNC"] == "true":
            os.fsync(log.fileno())
        self.reply(b"")

    def do_GET(self) -> None:
        log.seek(0)
        self.reply(log.readall() if self.path == "/items" else b"")


HTTPServer(("", 8000), Handler).serve_forever()
