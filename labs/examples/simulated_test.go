//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"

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

// runSet runs a set of seeds in the simulator, checks that its exit status is one of those given, and returns its
// summary. The set must have had writes and faults, without which a pass would mean nothing.
func (p *project) runSet(args []string, statuses ...int) (set labs.Set) {
	p.Helper()
	lab := p.start(slices.Concat([]string{"run", "compose.yaml"}, args, []string{"--on=sim", "--format=json=set.json"})...)
	<-lab.done
	lab.expect(statuses[max(0, slices.Index(statuses, lab.ProcessState.ExitCode()))])
	p.must(json.Unmarshal([]byte(p.read("set.json")), &set))
	impact := set.Sum.Impact
	if impact.Faults < len(set.Runs) || impact.Losses == nil || impact.Losses.Acknowledged < 20*len(set.Runs) {
		p.Errorf("too few faults or writes: %+v", impact)
	}
	return set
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
