package cli

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs/maelstrom"
)

// faultyNode misspells a message type, and its handler of read raises an exception.
const faultyNode = `#!/usr/bin/env python3
from node import Node
node = Node()
node.on("topology")(lambda m: {"type": "topology_ok"})
@node.on("broadcast")
def broadcast(m):
    node.send(node.peers[0], {"type": "gosip"})
    return {"type": "broadcast_ok"}
@node.on("read")
def read(m):
    return m["missing"]
node.run()
`

func TestARunShowsUnhandledTypesAndTracebacksOfAPythonNode(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil || runtime.GOOS == "windows" {
		t.Skip("this test needs python3 and executable scripts")
	}
	starter := contents(t, "../../../labs/course/_files/node.py")
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"node.py": starter, "main.py": faultyNode} {
		if err := os.WriteFile(name, []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	const run = "test -w broadcast --bin ./main.py --node-count 2 --time-limit 1 --rate 40"
	_, out, errs := labOf(t, t.Context(), maelstrom.BroadcastLab(), terminal.Screen{Width: 80}, strings.Fields(run)...)
	wantAll(t, out+errs, `does not handle messages of type "gosip"`, "messages sent by the nodes: ",
		"raised an exception at ", `main.py", line 11, in read`, "KeyError: 'missing'")
	wantAll(t, contents(t, "store/latest/run.json"), `"unhandled_by"`)
}
