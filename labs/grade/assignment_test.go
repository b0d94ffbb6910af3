package grade

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
)

// example has every member that an assignment with tasks may have.
const example = `format: 1
name: broadcast
title: Gossip
lab: broadcast
build:
  - when: go.mod
    run: [go, build, -o, node.wasm, .]
    env: {GOOS: wasip1, GOARCH: wasm}
    warm: [go, build, encoding/json]
    time: 3m
    program: [node.wasm]
  - {when: node.py, program: python3 node.py}
seeds: {public: [1, 2, 3], secret: 5}
budget: 10m
show: {public: all, secret: example}
nodes: 5
clients: 10
rate: 20
time: 10s
calm: 15s
tasks:
  - {name: everybody hears everything, nemesis: [none], nodes: 25, points: {B1: 5, B2: 5}}
  - name: also while links are cut
    nemesis: partition, slow:delay=50ms
    credit: seeds
    points: {B1: 10, B2: 10, D1: 2}
    availability: 0.5
    seeds: {secret: 8}
    budget: 3m
    visibility: after_due_date
  - {name: one way, plan: one-way.yaml, points: {B1: 1}}
`

const exampleHunt = `format: 1
name: hunt
lab: multi-master
seeds: {public: [1], secret: 2}
hunt: {bugs: {read-local-no-quorum: 3, lease-on-wall-clock: 2}, longest: 3, time: 8s}
`

func lab(t *testing.T, name string) labs.Lab {
	t.Helper()
	for _, l := range append(maelstrom.Labs(), multimaster.Lab()) {
		if l.Name == name {
			return l
		}
	}
	t.Fatalf("no lab %s", name)
	return labs.Lab{}
}

func TestReadParsesAssignmentAndItsPlans(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "broadcast.yaml")
	plan := "format: 1\nfaults: [{kind: partition, at: 1s, for: 2s, nodes: [n0]}]\n"
	// As Windows saves it: with a mark at its beginning, and two letters at the end of each line.
	if err := os.WriteFile(path, []byte("\ufeff"+strings.ReplaceAll(example, "\n", "\r\n")), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(path); err == nil || !strings.Contains(err.Error(), `task "one way": open`) {
		t.Errorf("without its plan: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "one-way.yaml"), []byte(plan), 0o666); err != nil {
		t.Fatal(err)
	}
	a, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Fits(lab(t, a.Lab)); err != nil {
		t.Error(err)
	}
	common := Conditions{Nodes: 5, Clients: 10, Rate: 20, Time: 10 * time.Second, Calm: 15 * time.Second}
	many := common
	many.Nodes = 25
	want := []Task{
		{Name: "everybody hears everything", Nemesis: List{"none"}, Points: Points{{"B1", 5}, {"B2", 5}}, Credit: "all", Conditions: many, Seeds: &a.Seeds, Budget: 10 * time.Minute, Visibility: "visible"},
		{Name: "also while links are cut", Nemesis: List{"partition", "slow:delay=50ms"}, Points: Points{{"B1", 10}, {"B2", 10}, {"D1", 2}}, Credit: "seeds", Availability: 0.5, Conditions: common, Seeds: &Seeds{Secret: 8}, Budget: 3 * time.Minute, Visibility: "after_due_date"},
		{Name: "one way", Plan: "one-way.yaml", Points: Points{{"B1", 1}}, Credit: "all", Conditions: common, Seeds: &a.Seeds, Budget: 10 * time.Minute, Visibility: "visible",
			Faults: nemesis.Schedule{{Kind: "partition", At: time.Second, For: 2 * time.Second, Nodes: a.Tasks[2].Faults[0].Nodes}}},
	}
	if !reflect.DeepEqual(a.Tasks, want) {
		t.Errorf("tasks are\n%+v\nand not\n%+v", a.Tasks, want)
	}
	if b := a.Build[1]; !reflect.DeepEqual(b.Program, Command{"python3", "node.py"}) || b.Time != buildTime || a.Most() != 33 || !a.Secret() {
		t.Errorf("%+v, %d points", a, a.Most())
	}
	hunt, err := Parse("hunt.yaml", []byte(exampleHunt))
	if err != nil {
		t.Fatal(err)
	}
	if err := hunt.Fits(lab(t, hunt.Lab)); err != nil || hunt.Most() != 5 || hunt.Hunt.Time != 8*time.Second || hunt.Hunt.Credit != AnySeed {
		t.Errorf("%+v: %v", hunt.Hunt, err)
	}
}

func TestAssignmentErrorsNameCauseAndLocation(t *testing.T) {
	for _, tc := range []struct{ old, new, want string }{
		{example, "", "a.yaml: the file is empty; an assignment starts with format: 1"},
		{"format: 1", "format: 2", "a.yaml: format is 2, but this version of lab reads only format 1"},
		{"title: ", "titel: ", "a.yaml:3: unknown field titel"},
		{"title: Gossip", "lab: echo", "a.yaml:4: mapping key \"lab\" already defined at line 3"},
		{"name: broadcast", "name: a b", `a.yaml: name "a b": use one word`},
		{"budget: 10m", "budget: 10", "a.yaml:14: expected a duration such as 10s or 2m, found 10"},
		{"rate: 20", `rate: "20"`, "a.yaml:18: expected a whole number, found 20 in quotes"},
		{"title: Gossip", "title: “Gossip”", `a.yaml:3: "“Gossip”" has typographic quotes`},
		{"budget: 10m", "\u00a0budget: 10m", `a.yaml:14: "\u00a0budget" has a special space`},
		{"rate: 20", "rate: many", "a.yaml:18: expected a whole number, found many"},
		{"{B1: 5, B2: 5}", "{B1: 5, B2: half}", "a.yaml:22: B2: half: points must be a whole number"},
		{"{B1: 5, B2: 5}", "{B1: 5, B1: 5}", "a.yaml:22: B1 is listed twice"},
		{"{B1: 5, B2: 5}", "10", "a.yaml:22: expected points, such as {B1: 5, B2: 5}"},
		{"secret: example}", "secret: all}", "a.yaml: show: secret: all would reveal the secret seeds"},
		{"[1, 2, 3]", "[1, 2, 2]", "a.yaml: seeds: the public seed 2 is listed twice"},
		{"credit: seeds", "credit: some", `a.yaml: task "also while links are cut": credit: some: use all, seeds or pooled`},
		{"nemesis: [none], ", "", `a.yaml: task "everybody hears everything": nemesis is missing`},
		{"one way", "also while links are cut", "two tasks have this name"},
		{"visibility: after_due_date", "visibility: later", "use one of visible, after_due_date, after_published, hidden"},
		{"nodes: 25", "nodes: 900", `task "everybody hears everything": nodes: 900: `},
		{"B2: 5}", "B7: 5}", `task "everybody hears everything": points: lab broadcast has no guarantee B7 (it has B1, B2, M1, R1, R2, F1, F2)`},
		{"nemesis: [none]", "nemesis: [none, kill]", "nemesis: none cannot be combined with other faults"},
		{"nemesis: [none]", "nemesis: [flood]", "nemesis: "},
		{"{when: node.py", "{on: docker, when: node.py", "build 2: on: docker: use sim"},
		{"budget: 10m", "disk-model: xfs", `a.yaml: disk-model: unknown model "xfs": use ext4 or strict`},
		{example, exampleHunt + "disk-model: strict", "a.yaml: disk-model: a hunt runs the lab's own nodes"},
		{"  - {when: node.py", "\t- {when: node.py", "a.yaml:12: "},
		{"clients: 10", "clients: 999999999", "999999999"},
		{"tasks:", "hunt: {bugs: [x]}\ntasks:", "a.yaml: an assignment must have either tasks or a hunt, but not both"},
	} {
		text := strings.Replace(example, tc.old, tc.new, 1)
		if text == example {
			t.Fatalf("the example has no %q", tc.old)
		}
		a, err := Parse("a.yaml", []byte(text))
		if err == nil {
			err = a.Fits(lab(t, a.Lab))
		}
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%q for %q: %v\nwant: %s", tc.new, tc.old, err, tc.want)
		}
	}
}
