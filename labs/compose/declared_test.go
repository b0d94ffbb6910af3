package compose

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// The output lists the checks of a compose file that were not judged, and all warnings.
func TestEveryDeclarationHasACheckOrAWarningWithAnyLoadOnAnyRuntime(t *testing.T) {
	yes, quorums := true, [][]string{{"a", "b", "c"}}
	declarations := []struct {
		field, id string
		settings  file.Settings
	}{
		{"drains", "G1", file.Settings{Drains: []string{"a"}}},
		{"quorums", "R3", file.Settings{Quorums: quorums}},
		{"failover_within", "R3", file.Settings{Quorums: quorums, FailoverWithin: time.Second}},
		{"every_node", "A1", file.Settings{EveryNode: new(true)}},
		{"consistency", "C1", file.Settings{Consistency: "linearizable"}},
		{"recover_within", "R1", file.Settings{RecoverWithin: time.Minute}},
		{"assertions", "H1", file.Settings{Assertions: &yes}},
	}
	loads := map[string]description{
		"workload": {},
		"command":  {FaultsOnly: true, Command: []string{"true"}},
		"harness":  {FaultsOnly: true, Harness: &harnessSetup{}},
		"none":     {FaultsOnly: true},
	}
	for _, c := range declarations {
		for load, d := range loads {
			for _, simulated := range []bool{false, true} {
				d.Services, d.Settings, d.Simulated = quorums[0], c.settings, simulated
				d.Config = workload.Config{Nodes: []nodes.ID{"a", "b", "c"}, EveryNode: c.settings.EveryNode != nil}
				ids, warnings := checksAndWarnings(t, d)
				warned := strings.Contains(warnings, "x-lab."+c.field)
				if !warned && !strings.Contains(ids, c.id) || warned && !d.FaultsOnly {
					t.Errorf("%s with the load %s, simulated %t: checks %s, warnings %s", c.field, load, simulated, ids, warnings)
				}
			}
		}
	}
}

// checksAndWarnings returns the ids of the checks of a description's lab, and the warnings of an empty run.
func checksAndWarnings(t *testing.T, d description) (ids, warnings string) {
	t.Helper()
	var w workload.Workload
	if !d.FaultsOnly {
		d.Settings.Workload = "set"
		var err error
		w, err = d.findWorkload()
		if err != nil {
			t.Fatal(err)
		}
	}
	lab := d.lab(w)
	topology, _ := d.topology(0)
	for _, g := range lab.Promises(topology, labs.Demands{}) {
		ids += g.ID + " "
	}
	for _, find := range lab.Gaps.Warnings {
		warnings += fmt.Sprint(find(&labs.Run{History: &history.History{}}))
	}
	return ids, warnings
}
