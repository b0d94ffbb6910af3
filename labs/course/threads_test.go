package course_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The handlers of a burst wait for each other, so they finish only if none waits for a thread. The last burst is still in
// progress when the input ends.
func TestPythonNodeReusesThreadsAndNeverQueuesAHandler(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("NOT tried: ", err)
	}
	const program = `
import atexit, faulthandler, sys, threading, time
from node import Node

faulthandler.dump_traceback_later(120, exit=True)  # ends a deadlock
BURST = 50
node, barrier, ended, threads = Node(), threading.Barrier(BURST), threading.Event(), []

@node.on("meet")
def meet(m):
    barrier.wait()
    if m["body"]["last"]:
        ended.wait()
    threads.append(threading.current_thread())

def lines():
    for last in ("false", "false", "true"):
        while len(node._idle) < len(node._inboxes):
            time.sleep(0.001)
        yield from ['{"src": "c1", "body": {"type": "meet", "last": %s}}' % last] * BURST

atexit.register(lambda: print(len(threads), "calls in", len(set(threads)), "threads", end=""))
sys.stdin = lines()
node.run()
ended.set()
`
	run := exec.Command("python3", "-B", "-c", program)
	run.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(run.Dir, "node.py"), courseFiles()["python/1-echo/node.py"], 0o666); err != nil {
		t.Fatal(err)
	}
	const want = "150 calls in 50 threads"
	if out, err := run.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("got %s (%v), want %s", out, err, want)
	}
}
