package grade

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

func TestFeedbackHasNoNameThatTheProgramChoseInASecretRun(t *testing.T) {
	script, _ := filepath.Abs("testdata/leaks.py")
	command := []string{"python3", script}
	host, err := gosim.FromHost(command, gosim.HostOptions{})
	if err := cmp.Or(err, gosim.OrdinaryAvailable()); err != nil {
		t.Skip("NOT tried: ", err)
	}
	p := Program{Command: command, On: "sim"}
	p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) { return host.StartNodes(s) }
	}
	g, err := searchGrader(t, "preset: all", "preset: sweep", "kill, pause, starve", "kill", "secret: 1ms", "secret: 5s")
	if err != nil {
		t.Fatal(err)
	}
	g.Search.Work.Public = 0
	g.Student = "cy" // the example for this student keeps a fault with such a cue
	var names []string
	g.Keep = func(_, _ string, secret *labs.Run) {
		for _, f := range secret.Schedule {
			names = append(names, regexp.MustCompile(`leak-[g-v]+`).FindAllString(fmt.Sprint(f.When, f.Until), -1)...)
		}
	}
	got := graded(t, g, p)
	text := told(t, got)
	if len(names) == 0 || got.Tasks[1].Earned[0].Repeat == "" {
		t.Fatalf("want a secret run whose faults name the file, and an example; got the names %q and:\n%s", names, text)
	}
	for _, name := range names {
		if strings.Contains(text, name) {
			t.Errorf("the feedback has %s:\n%s", name, text)
		}
	}
}

func TestAnonymousFaultsKeepOnlyTheNamesOfLab(t *testing.T) {
	generated := nemesis.Schedule{{Types: []string{"25%/7"}}}
	got := anonymous(nemesis.Schedule{
		{When: []string{"3 acks or 1s", "12 after write:a?b in main.f at target or 2s"}, Until: []string{"before sync in g or 1s"}},
		{Step: &nemesis.Step{Name: "gossip", Nth: 3}, Types: []string{"gossip", "25%/12345"}},
		{Step: &nemesis.Step{Name: nemesis.RareStep, Nth: 3}, Types: []string{"25%/7"}},
	}, generated)
	want := nemesis.Schedule{
		{When: []string{"3 acks or 1s", "after write at target or 2s"}, Until: []string{"before sync or 1s"}},
		{Step: &nemesis.Step{Name: nemesis.AnyStep, Nth: 3}},
		{Step: &nemesis.Step{Name: nemesis.RareStep, Nth: 3}, Types: []string{"25%/7"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}
