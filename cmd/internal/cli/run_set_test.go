package cli

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/labs"
)

// runSet runs lab run with these arguments in a new folder. It returns the exit status, the text and the set.
func runSet(t *testing.T, args string) (status int, out string, set labs.Set) {
	t.Helper()
	t.Chdir(t.TempDir())
	status, out, errors := lab(t, strings.Fields("run register --format text --format json=set.json "+args)...)
	if status > Unknown {
		t.Fatalf("%s: status %d: %s", args, status, errors)
	}
	if err := json.Unmarshal([]byte(contents(t, "set.json")), &set); err != nil {
		t.Fatal(err)
	}
	return status, out, set
}

func TestFailFastStopsAtTheFirstFailingSeed(t *testing.T) {
	const bug = "--nemesis power-loss:all --bug ack-before-sync --time 5s "
	_, _, whole := runSet(t, bug+"--seeds 40")
	failing := whole.With(history.Fail)
	var first, last uint64 // passing seeds from first, then the failing seed last
	for i := 1; i < len(failing) && first == 0; i++ {
		if failing[i]-failing[i-1] > 2 {
			first, last = failing[i-1]+1, failing[i]
		}
	}
	if first == 0 {
		t.Fatalf("no two consecutive seeds pass between the failing seeds %v", failing)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	started := regexp.MustCompile(`\d{8}T\d{6}Z`)
	summaries := map[string]bool{}
	for _, c := range []struct {
		processors int
		args       string
		folders    uint64
	}{
		{1, "--seeds 1000", 1},
		{8, "--seeds 1000", 1},
		{2, "--seeds 1000 --jobs 1", 1},
		{2, "--seeds 1000 --jobs 5", 1},
		{8, "--for 1h", 1},
		{8, "--seeds 1000 --keep all", last - first + 1},
		{8, "--seeds 1000 --part 1/2", 1},
	} {
		runtime.GOMAXPROCS(c.processors)
		status, out, set := runSet(t, fmt.Sprintf("%s --fail-fast --seed %d %s", bug, first, c.args))
		runs := int(last - first + 1)
		if status != Failed || len(set.Runs) != runs || set.Seeds != runs || set.Sum.Runs != runs ||
			!strings.Contains(phrase.OneLine(out), "stopped at the first failure") {
			t.Errorf("%s: status %d, %d runs of %d seeds; want %d runs\n%s", c.args, status, len(set.Runs), set.Seeds, runs, out)
		}
		if kept, _ := filepath.Glob("store/register/*/run.json"); len(kept) != int(c.folders) {
			t.Errorf("%s: kept %v; want %d folders", c.args, kept, c.folders)
		}
		if c.args == "--seeds 1000" || strings.Contains(c.args, "--jobs") {
			summaries[started.ReplaceAllString(contents(t, "set.json"), "")] = true
		}
	}
	if len(summaries) != 1 {
		t.Errorf("the summary depends on the number of processors: %v", summaries)
	}
	// The store now holds the part that stopped.
	if status, out, _ := lab(t, "summary", "store"); status != Failed || !strings.Contains(out, "missing") {
		t.Errorf("lab summary: status %d\n%s", status, out)
	}
}

func TestFailFastChangesNothingWithoutAFailure(t *testing.T) {
	status, _, set := runSet(t, "--nemesis kill --time 5s --seeds 5 --fail-fast")
	if status != Held || len(set.Runs) != 5 || set.Reason != "" {
		t.Errorf("status %d, %d runs, reason %q", status, len(set.Runs), set.Reason)
	}
	status, _, errors := lab(t, "run", "register", "--seeds", "5", "--fail-fast", "--workers", "nats://127.0.0.1:1")
	if status != Usage || !strings.Contains(errors, "--fail-fast cannot be used with --workers") {
		t.Errorf("with --workers: status %d: %s", status, errors)
	}
}

func TestAPlannedRunIsRepeatedByItsCommandAndByReplay(t *testing.T) {
	_, _, set := runSet(t, "--time 20s --rate 5 --seeds 2 --keep all")
	planned := set.Runs[0]
	if len(planned.Vary) == 0 {
		t.Fatalf("the first run has the faults of its seed: %+v", planned)
	}
	vary := strings.ReplaceAll(strings.Trim(fmt.Sprint(planned.Vary), "[]"), " ", ",")
	args := fmt.Sprintf("run register --nemesis all --seed 1 --vary %s --time 20s --rate 5", vary)
	if !strings.Contains(contents(t, filepath.Join(planned.Folder, "report.html")), args) {
		t.Errorf("the report lacks the command %q", args)
	}
	lab(t, strings.Fields(args)...)
	for _, name := range labs.Repeated() {
		if contents(t, filepath.Join(last(t), name)) != contents(t, filepath.Join(planned.Folder, name)) {
			t.Errorf("%s differs from that of the set", name)
		}
	}
	if status, out, errors := lab(t, "replay", planned.Folder); status != Held {
		t.Errorf("replay: status %d\n%s%s", status, out, errors)
	}
}
