package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestDroppedRequestIsExcusedOnlyByAFaultThatCouldHaveCausedIt(t *testing.T) {
	const signal = 20 * time.Second
	d := description{Services: []string{"api", "db", "worker", "bystander"}}
	d.Config.RecoverWithin = 30 * time.Second
	during := func(kind string, nodes ...string) history.Window {
		return history.Window{Kind: kind, Nodes: nodes, Start: signal - time.Second, End: time.Minute, Took: true}
	}
	earlier := func(kind string, lasted time.Duration, nodes ...string) history.Window {
		return history.Window{Kind: kind, Nodes: nodes, Start: 10*time.Second - lasted, End: 10 * time.Second, Took: true}
	}
	cut := func(from, to string) history.Window {
		w := during("partition", from)
		w.Cuts = []history.Link{{From: from, To: to}}
		return w
	}
	resumed := during("pause", "api")
	resumed.End = signal + 100*time.Millisecond
	released := requestDropped{After: 101 * time.Millisecond} // as release 1.2.0 stored it
	atOnce := requestDropped{Open: time.Second}
	gaveUp := requestDropped{After: 5 * time.Second, Open: 6 * time.Second}
	readLate := requestDropped{After: 5 * time.Second, Open: time.Second}
	killed := requestDropped{After: time.Second, Open: 2 * time.Second, Killed: true}
	for _, c := range []struct {
		fault   history.Window
		drop    requestDropped
		excused bool
	}{
		{cut("api", "db"), atOnce, false}, {cut("api", "db"), gaveUp, true},
		{during("starve", "db"), atOnce, false}, {during("starve", "api"), atOnce, true},
		{during("kill", "api"), gaveUp, false}, {during(rollingRestart, "db", "api"), gaveUp, false},
		{during(rollingRestart, "db"), gaveUp, true}, {during(rollingRestart, "api"), killed, true},
		{during("pause", "bystander"), gaveUp, false}, {cut("bystander", "api"), gaveUp, false},
		{during("pause", "worker"), gaveUp, true}, {earlier("kill", time.Second, "worker"), gaveUp, false},
		{earlier("kill", time.Second, "db"), gaveUp, true}, {earlier("pause", 2*time.Second, "db"), gaveUp, true},
		{earlier("pause", 100*time.Millisecond, "db"), gaveUp, false}, {earlier("pause", time.Second, "api"), gaveUp, false},
		{cut("clients", "api"), gaveUp, false}, {cut("clients", "api"), readLate, true}, {cut("clients", "db"), readLate, false},
		{during("client-crash", "c1"), gaveUp, false}, {resumed, released, true},
	} {
		c.drop.Request, c.drop.Peers, c.drop.Unrelated = "GET /orders/7", []string{"worker"}, []string{"bystander"}
		h := &history.History{
			Windows: []history.Window{c.fault},
			Events: []history.Event{
				{At: signal, Node: "api", Event: stopSignaled{Accepted: 1}}, {At: signal + c.drop.After, Node: "api", Event: c.drop},
			},
		}
		got := d.checkDrains(h)
		warnings := d.excusedWarnings(&labs.Run{History: h, Judged: []labs.Judged{{ID: drainsID}}})
		want := history.Fail
		if c.excused {
			want = history.Pass
			if len(warnings) != 1 || !strings.Contains(warnings[0].Clause, "the fault "+c.fault.Kind) || warnings[0].Cases != 1 {
				t.Errorf("%s: the warnings are %v", c.fault.Kind, warnings)
			}
		}
		if got.Verdict != want || len(got.Keys) > 0 {
			t.Errorf("%s, %+v: %s, keys %q", fmt.Sprint(c.fault.Kind, c.fault.Nodes, c.fault.Cuts), c.drop, got.Reason, got.Keys)
		}
	}
}

func TestDrainsAreRefusedOnContainersUnlessIgnored(t *testing.T) {
	for settings, refused := range map[string]bool{"drains: [a]": true, "drains: [a], ignore: [drains]": false} {
		path := filepath.Join(t.TempDir(), "compose.yaml")
		text := "services: {a: {image: x}}\nx-lab: {" + settings + "}"
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := Load(t.Context(), []string{path}, Options{Command: []string{"true"}})
		if refused != (err != nil) || refused && !strings.Contains(err.Error(), "add drains to x-lab.ignore") {
			t.Errorf("%s: %v", settings, err)
		}
	}
}
