"""Grades a submission in Classroom 50. Put this file and assignment.yaml (with the plans beside it, if there are any) into
CLASSROOM/autograders/ASSIGNMENT/ of your classroom50 repository, and give the assignment this runtime:

    {"runs-on": "ubuntu-latest", "python": "3.14", "go": "1.26"}

LAB is where the program lab for Linux can be had, packed with gzip or not: a release of a public repository of yours, say. It
is too large for the bundle of an assignment.

What lies in that folder can be read by whoever finds its address. So there is no key here, and only the public seeds are
tried. For the final grades run lab grade --all with your key.
"""

import gzip
import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile
import urllib.request

LAB = ""  # https://github.com/YOU/REPOSITORY/releases/download/v1/lab.gz
SHA256 = ""  # of that file, as sha256sum prints it; "" if you do not mind which it is

here = pathlib.Path(__file__).resolve().parent


def lab() -> pathlib.Path:
    """The path of the program."""
    if not LAB:
        sys.exit("autograder.py: LAB is empty: say at its top where the program lab can be had")
    with urllib.request.urlopen(LAB, timeout=120) as reply:
        data = reply.read()
    if SHA256 and hashlib.sha256(data).hexdigest() != SHA256:
        sys.exit("autograder.py: what is at %s is not the file that SHA256 names" % LAB)
    if data[:2] == b"\x1f\x8b":
        data = gzip.decompress(data)
    path = pathlib.Path(tempfile.mkdtemp()) / "lab"
    path.write_bytes(data)
    path.chmod(0o755)
    return path


# The machine is there for this one submission and thrown away after it, so that --trust does no harm. A status other than 0
# is a failure of the grader's, for which nobody loses points.
sys.exit(
    subprocess.run(
        [str(lab()), "grade", str(here / "assignment.yaml"), "--public", "--trust", "--submission", os.getcwd()]
        + ["--format", "text", "--format", "classroom50=result.json"]
    ).returncode
)
