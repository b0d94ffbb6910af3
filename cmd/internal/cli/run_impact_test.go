package cli

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestLostWritesAndOutagesArePrintedForARunAndASet(t *testing.T) {
	impact := labs.Impact{Losses: &labs.Losses{Acknowledged: 900, Lost: 7}}
	for i := range 7 {
		at := time.Duration(i+1) * time.Second
		impact.Losses.Writes = append(impact.Losses.Writes,
			labs.LostWrite{Write: fmt.Sprint("add ", i), Node: "n1", At: at, Fault: "during kill of n1"})
		impact.Outages = append(impact.Outages, labs.Outage{Fault: "kill of n1", At: at, Unavailable: at})
	}
	lab := register.Lab()
	lab.Internal.Impact = func(*history.History) labs.Impact { return impact }
	for flags, want := range map[string][]string{
		"--nemesis none": {
			"lost writes: 7 of 900 acknowledged\n    1.000 s  add 0 via n1, during kill of n1\n",
			"  and 2 more, up to 7.000 s; results.json lists all\n" +
				"writes unavailable:\n      4.0 s  after kill of n1 at 4.0 s\n",
			"      3.0 s  or less after each of the other 3 faults\n",
		},
		"--nemesis none --verbose":     {"add 6 via n1", "1.0 s  after kill of n1 at 1.0 s"},
		"--nemesis none --format json": {`"impact"`, `"lost": 7`, `"unavailable_ns": 7000000000`},
		"--nemesis power-loss:all --bug ack-before-sync --seeds 3": {
			"lost writes: 21 of 2700 acknowledged, in 3 runs", "mean 4.0 s over 21 faults", "add 0 via n1",
		},
	} {
		var out strings.Builder
		a := &app{labs: []labs.Lab{lab}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
		a.run(context.Background(), append([]string{"run", "register", "--time", "20s", "--store", t.TempDir()},
			strings.Fields(flags)...))
		for _, text := range want {
			if !strings.Contains(out.String(), text) {
				t.Errorf("%s: the output lacks %q:\n%s", flags, text, &out)
			}
		}
	}
}

func TestOutageOfOverlappingFaultsIsPrintedOnce(t *testing.T) {
	const end = 9 * time.Second
	var impact labs.Impact
	for at := time.Second; at < end; at += time.Second {
		impact.Outages = append(impact.Outages, labs.Outage{Fault: "kill of n1", At: at, Unavailable: end - at, End: end})
	}
	lab := register.Lab()
	lab.Internal.Impact = func(*history.History) labs.Impact { return impact }
	var out strings.Builder
	a := &app{labs: []labs.Lab{lab}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
	a.run(t.Context(), []string{"run", "register", "--time", "1s", "--nemesis", "none", "--store", t.TempDir()})
	wantAll(t, out.String(), "unavailable: 8.0 s after kill of n1 at 1.0 s and 7 further faults verdict:")
}
