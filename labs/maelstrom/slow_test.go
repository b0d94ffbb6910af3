package maelstrom

import (
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
)

// Nodes that take 8 s to answer init, that tell each other what they know every 5 s, or of which there are 25, do nothing
// wrong, and a machine that has no time for them proves nothing. One run of each kind is tried. LAB_SLOW says how many runs
// to try instead, beside eight processes that do nothing but keep the machine busy: make test-slow. A rotation tries
// only as many as run side by side, with fresh seeds.
func TestNoSlowNodeIsConvicted(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes real time")
	}
	program := built(t, "start/go/go.mod", "start/go/node.go", "testdata/solutions/*.go")
	kinds := []trial{
		{lab: "g-set", over: 16 * time.Second, program: []string{program, "-start", "8s", "-pace", "5s", "g-set"}},
		{lab: "broadcast", over: 8 * time.Second, program: []string{program, "-pace", "5s", "broadcast"}},
		{lab: "g-counter", over: 16 * time.Second, program: []string{program, "-start", "8s", "-pace", "5s", "g-counter"}},
		{lab: "broadcast", over: 12 * time.Second, nodes: 25, program: []string{program, "broadcast"}},
	}
	if python := python(t); python != "" {
		kinds[3].program = []string{python, absolute(t, "testdata/solutions/broadcast.py")}
	}
	firstKind, firstRun, runs := 0, 0, len(kinds)
	if text := os.Getenv("LAB_SLOW"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			t.Fatalf("LAB_SLOW is a number of runs, not %q", text)
		}
		number, _ := rotation.Number()
		firstKind, firstRun = number*abreast, rotation.Seeds()*abreast
		runs = rotation.Size(n, abreast)
		burden(t, program, 8)
	}
	var trials []*trial
	for i := range runs {
		x := kinds[(firstKind+i)%len(kinds)]
		x.seed, x.nemesis = uint64(1+(firstRun+i)/len(kinds)), "partition"
		x.came = func(*labs.Run) bool { return true } // none is tried again
		trials = append(trials, &x)
	}
	try(trials)
	count, longest := map[history.Verdict]int{}, time.Duration(0)
	for _, x := range trials {
		<-x.done
		if x.err != nil {
			t.Fatal(x.err)
		}
		count[x.run.Verdict]++
		longest = max(longest, x.took)
		if x.run.Verdict == history.Pass {
			continue
		}
		t.Logf("%s of %d nodes, seed %d: %s: %s", x.lab, len(x.run.Topology.Members), x.seed, x.run.Verdict, x.run.Reason)
		for _, j := range x.run.Judged {
			if j.Verdict != history.Pass {
				t.Logf("%s %s: %s", j.ID, j.Verdict, j.Reason)
			}
		}
		if x.run.Verdict == history.Fail || len(x.run.History.Stalls) == 0 {
			t.Errorf("it should have passed, or be unknown on a machine that was too busy")
		}
	}
	t.Logf("of %d runs %d passed, %d were unknown and %d failed; the longest took %.1f s", runs, count[history.Pass], count[history.Undetermined], count[history.Fail], longest.Seconds())
}

// burden keeps the machine busy with so many processes until the test ends.
func burden(t *testing.T, program string, n int) {
	t.Helper()
	for range n {
		cmd := exec.Command("nice", "-n", "5", program, "-burn", "20m")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			cmd.Process.Kill()
			cmd.Wait()
		})
	}
}
