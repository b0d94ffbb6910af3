"""Grades a submission in Classroom 50. Put this file and all files of a handout folder, such as go/3-broadcast, into
CLASSROOM/autograders/ASSIGNMENT/ of your classroom50 repository. lab takes the assignment, its plans and its kit from
there, and not from the student's repository. Give the assignment this runtime; the starters need Go 1.27:

    {"runs-on": "ubuntu-latest", "python": "3.14", "go": "1.27"}

Set LAB to the URL of a Linux lab binary, optionally gzipped, such as a release asset of a public repository. The
binary is too large for an assignment's bundle. Its version must match lab-version in assignment.yaml.

Anyone who finds the URL of the autograder's folder can read it. This script therefore has no key, and runs only the
public seeds. For the final grades, run lab grade --all with your key.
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
SHA256 = ""  # checksum of that file, as sha256sum prints it; "" skips the check

here = pathlib.Path(__file__).resolve().parent

# An earlier result, or one that the student has committed, must not stand if this script gives no grade.
pathlib.Path("result.json").unlink(missing_ok=True)


def lab() -> pathlib.Path:
    """Downloads lab, and returns its path."""
    if not LAB:
        sys.exit("autograder.py: LAB is empty: set it to the URL of the lab binary, at the top of this file")
    with urllib.request.urlopen(LAB, timeout=120) as reply:
        data = reply.read()
    if SHA256 and hashlib.sha256(data).hexdigest() != SHA256:
        sys.exit("autograder.py: the checksum of %s does not match SHA256" % LAB)
    if data[:2] == b"\x1f\x8b":
        data = gzip.decompress(data)
    path = pathlib.Path(tempfile.mkdtemp()) / "lab"
    path.write_bytes(data)
    path.chmod(0o755)
    return path


# --trust is safe here, because the runner is discarded after this submission. A non-zero exit status means that there
# is no grade, and lab then writes no result.
sys.exit(
    subprocess.run(
        [str(lab()), "grade", str(here / "assignment.yaml"), "--public", "--trust", "--submission", os.getcwd()]
        + ["--format", "text", "--format", "classroom50=result.json"]
    ).returncode
)
