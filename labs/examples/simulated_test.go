//go:build linux && (amd64 || arm64)

package examples_test

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/examples"
)

// newSimulated returns a copy of an example that runs in the simulator.
func newSimulated(t testing.TB, name string) *project {
	t.Helper()
	p := newFolder(t)
	parent, err := os.MkdirTemp(p.dir, "") // a test may have several copies
	p.must(err)
	p.dir = parent
	p.lab(passed, "init", name, "--example", name)
	p.dir = filepath.Join(parent, name)
	return p
}

// vet runs go vet in each module of the project. A client compiles only in a copy, where lab init has added lab.go.
func (p *project) vet(example string) {
	p.Helper()
	for name := range examples.Files(example) {
		sources, _ := filepath.Glob(filepath.Join(p.dir, path.Dir(name), "*", "*.go"))
		if path.Base(name) != "go.mod" || len(sources) == 0 {
			continue
		}
		if out, err := p.command("go", "-C", path.Dir(name), "vet", "./...").CombinedOutput(); err != nil {
			p.Errorf("go vet beside %s: %v\n%s", name, err, out)
		}
	}
}

// simulatedWrites is the number of writes that an average simulated run must have.
const simulatedWrites = 20

// runSet is like [project.set] in the simulator, for a set that must have had writes and faults.
func (p *project) runSet(args []string, statuses ...int) labs.Set {
	p.Helper()
	set := p.set(append(slices.Clip(args), "--on=sim"), statuses...)
	p.expectLoad(set, simulatedWrites)
	return set
}

// failedRun returns the folder of a simulated run with these arguments that violates the guarantee with that id. With
// an empty id, any failure counts. The run is the one that is stored for the bug, or else the first one of the search.
func (p *project) failedRun(bug, id string, args []string, search func() labs.Set) (folder string) {
	p.Helper()
	repeat := func(run string) bool {
		lab := p.start(slices.Concat([]string{"run", "compose.yaml", "--on=sim"}, args, strings.Fields(run))...)
		if lab.expectOneOf(failed, passed, unknown) != failed {
			return false
		}
		var err error
		folder, err = filepath.EvalSymlinks(filepath.Join(p.dir, "store/latest"))
		p.must(err)
		for _, g := range p.results().Guarantees {
			if g.ID == id {
				return g.Verdict == history.Fail
			}
		}
		return id == ""
	}
	found := convict(p, bug, repeat, func() (string, bool) {
		for _, run := range search().Runs {
			if run.Verdict == history.Fail && (id == "" || run.Of(id, history.Fail) != "") {
				folder = run.Folder
				return seedFlags(run), true
			}
		}
		return "", false
	})
	if !found {
		p.Fatalf("no run of the search shows the bug %s", bug)
	}
	return folder
}

// seedFlags returns the flags of lab run that repeat one run of a set.
func seedFlags(run labs.Line) string {
	flags := fmt.Sprint("--seed ", run.Seed)
	separator := " --vary "
	for _, seed := range run.Vary {
		flags += fmt.Sprint(separator, seed)
		separator = ","
	}
	return flags
}

// violations returns the number of runs of a set that violated a guarantee.
func violations(set labs.Set, id string) int {
	return set.Guarantees[slices.IndexFunc(set.Guarantees, func(c labs.Count) bool { return c.ID == id })].Fail
}

func TestTheGoServiceSurvivesPowerLossOnlyWithoutItsBug(t *testing.T) {
	p := newSimulated(t, "go-service")
	p.vet("go-service")
	args := []string{"--seeds", "2", "--time", "8s", "--nemesis", "power-loss:all"}
	p.runSet(args, passed)
	if set := p.runSet(append(args, "--set", "bug=true"), failed); violations(set, "C1") == 0 {
		t.Errorf("no read missed a write: %+v", set.Guarantees)
	}
}
