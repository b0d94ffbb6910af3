package cli

import (
	"context"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/nodes/cluster/docker"
)

func TestDoctorPrintsOnlyProblemsUnlessVerbose(t *testing.T) {
	kill := support{Name: "kill", Can: true}
	slow := support{Name: "slow", Why: "no netem", Fix: "load it"}
	d := diagnosis{Runtimes: []runtimeSupport{
		{Name: "sim", Can: true, Faults: []support{kill}},
		{Name: "process", Why: "no shell", Fix: "install one", Faults: []support{{Name: "kill"}}},
		{Name: "docker", Can: true, About: "engine 1; no FUSE", warnings: []string{"no FUSE"},
			Faults: []support{kill, slow}},
	}}
	const brief = `process:
  why  no shell
  fix  install one

docker:
  warning   no FUSE
  slow: no  no netem; fix: load it

sim works, process does not work, docker has 2 problems (details: --verbose)
`
	const full = `sim: yes
  kill: yes

process: no
  why  no shell
  fix  install one

docker: yes  engine 1; no FUSE
  kill: yes
  slow: no   no netem; fix: load it

sim works, process does not work, docker has 2 problems
`
	for verbose, want := range map[bool]string{false: brief, true: full} {
		var out strings.Builder
		a := &app{out: &out, screen: terminal.Screen{Width: 80}}
		if err := a.printDiagnosis(d, "text", false, verbose); err != nil || out.String() != want {
			t.Errorf("verbose=%v: error %v, output\n%s\nwant\n%s", verbose, err, &out, want)
		}
	}
}

func TestDoctorKeepsWarningsInJSONDescription(t *testing.T) {
	p := nodeRuntime{name: onDocker, real: true, kind: (*docker.Cluster)(nil)}
	p.check = func(context.Context) (runtimeCheck, error) {
		return runtimeCheck{about: "engine 1", warnings: []string{"no FUSE"}}, nil
	}
	r := (&app{}).examine(t.Context(), p)
	if r.About != "engine 1; no FUSE" {
		t.Errorf("the description is %q", r.About)
	}
	if problems := r.problems(); len(problems) != 1 || problems[0].About != "no FUSE" {
		t.Errorf("the problems are %q, want only the warning", problems)
	}
}

func TestDoctorListsEveryFault(t *testing.T) {
	faults := (&app{}).examine(t.Context(), runtimes[0]).Faults
	for _, k := range faultKinds() {
		if !slices.ContainsFunc(faults, func(f support) bool { return f.Name == k.Name }) {
			t.Errorf("the simulator has no entry for %s", k.Name)
		}
	}
}
