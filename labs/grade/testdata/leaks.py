"""A node of unique-ids that names a file after the random numbers of its run, which are a function of the seed.

It repeats its ids after a restart. A crash at a write to that file therefore costs points, and the crash's cue has the name.
"""
import json
import os
import sys

name = "leak-" + "".join("ghijklmnopqrstuv"[byte % 16] for byte in os.urandom(6))
issued = 0
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "generate":
        with open(name, "a") as file:
            file.write("x")
        issued += 1
        reply["id"] = "%s-%d" % (message["dest"], issued)
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
