package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/cmd/internal/output"
	"faultlab/internal/state"
)

func inspectedAsJSON[T any](t *testing.T, question string) (answer T) {
	t.Helper()
	if err := json.Unmarshal([]byte(explainTyped(t, Held, "inspect "+question+" --format json")), &answer); err != nil {
		t.Fatal(err)
	}
	return answer
}

func TestInspectAnswersAgreeAndLeaveTheRunUnchanged(t *testing.T) {
	t.Chdir(t.TempDir())
	explainTyped(t, Failed, lostAck+" --seed 2")
	run := lastRun(t)
	saved := fileText(t, run, "history.jsonl")

	steps := inspectedAsJSON[output.StepList](t, "changes --node n1 --from 5s --to 5.5s --limit 1")
	if len(steps.Steps) != 1 || steps.Next == nil || steps.Steps[0].Handler == nil {
		t.Fatalf("got %+v", steps)
	}
	steps = inspectedAsJSON[output.StepList](t, "changes --node n1 --from 5s --limit 1 --path "+steps.Steps[0].Changes[0].Path)
	at, change := steps.Steps[0].Cause.At, steps.Steps[0].Changes[0]
	valueAt := func(at any) string {
		question := fmt.Sprintf("state --node n1 --limit 0 --at %s --path %s", at, change.Path)
		for _, e := range inspectedAsJSON[struct{ Nodes []output.NodeState }](t, question).Nodes[0].Entries {
			if e.Path == change.Path {
				return e.Value
			}
		}
		return ""
	}
	if got := (state.Change{Path: change.Path, Before: valueAt(at - 1), After: valueAt(at)}); got != change {
		t.Errorf("changes has %v at %s, but state has %v", change, at, got)
	}
	if got := valueAt("0s"); got != "0" {
		t.Errorf("%s is %q at the start, want 0", change.Path, got)
	}
	found := inspectedAsJSON[output.Moment](t, "when --node n1 --from 5s --path "+change.Path)
	if found.After.At != at {
		t.Errorf("when found %s, and changes %s", found.After.At, at)
	}

	events := inspectedAsJSON[output.EventList](t, "events --node N1 --kind crash,fault --limit 0").Events
	if len(events) < 2 || events[0].Kind != "fault" || events[1].Node != "n1" {
		t.Errorf("got %+v", events)
	}
	wantAll(t, explainTyped(t, Held, "inspect state --at "+events[1].At.String()), "down: n1")
	wantAll(t, explainTyped(t, Held, "inspect events --text no-such-text"), "No event matches")
	wantAll(t, explainTyped(t, Unknown, "inspect when --key no-such-key --to 1s"), "is the same")
	explainTyped(t, Held, "inspect disk --at 2 --node n2 --into copy/")
	if files, _ := filepath.Glob("copy/*/disk/*"); len(files) == 0 || !strings.HasPrefix(files[0], filepath.Join("copy", "n2")) {
		t.Errorf("the copy has %v", files)
	}

	for question, cause := range map[string]string{
		"logs": "use one of events", "state --at 1h": "the run lasted", "state --at soon": "expected a duration",
		"events --node x9": "use one of n1", "events --kind sned": "use one of boot", "events --from 2 --to 1": "is after",
		"changes": "name a --key", "exec --node n1 -- ls": "compose file", "read": "use lab inspect state",
		"when": "--key or --path", "events --format xml": "text or json",
		"disk --into no/such": "--into no/such", "disk --into .": "name a new folder",
	} {
		wantAll(t, explainTyped(t, Usage, "inspect "+question), cause)
	}
	if all, _ := os.ReadDir(filepath.Dir(run)); len(all) != 1 || fileText(t, run, "history.jsonl") != saved {
		t.Errorf("the store has changed: %v", all)
	}
}
