package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

// A buggyNode is a register with three rare, independent bugs: a stale read and two panics.
type buggyNode struct{ nodes.Node }

func (n buggyNode) Receive(env nodes.Env, m nodes.Message) {
	_, isRead := m.Body.(register.Get)
	switch luck := env.Rand().IntN(1500); {
	case luck >= 1488 && isRead:
		env.Send(m.From, register.Number{})
	case luck == 3:
		compactBadly(env)
	case luck == 4:
		indexBadly(env)
	default:
		n.Node.Receive(env, m)
	}
}

func compactBadly(env nodes.Env) { panic(fmt.Sprintf("%s lacks entry %d", env.ID(), env.Rand().Int())) }

func indexBadly(env nodes.Env) { _ = make([]int, 1)[1+env.Rand().IntN(100)] }

const (
	staleRead    = "R1"
	compactCrash = "crash/cli.compactBadly: lacks entry"
	indexCrash   = "crash/cli.indexBadly: index out of range with length"

	buggySearch = "run register --nemesis none --time 1s --calm 1s --check R1 --seeds 40 --keep first "
)

func buggyLab() labs.Lab {
	l := register.Lab()
	correct := l.System.New
	l.System.New = func(bug string) nodes.Node { return buggyNode{correct(bug)} }
	return l
}

// writeKnown writes regress/NAME.yaml with these fields.
func writeKnown(t *testing.T, name, fields string) {
	t.Helper()
	if err := os.MkdirAll("regress", 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join("regress", name+".yaml"), []byte("format: 1\n"+fields+"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
}

// wantGroups checks the shared signatures of the new and the known groups in out.json.
func wantGroups(t *testing.T, fresh, known []string) []labs.Group {
	t.Helper()
	var result struct{ Groups []labs.Group }
	if err := json.Unmarshal([]byte(contents(t, "out.json")), &result); err != nil {
		t.Fatal(err)
	}
	got := map[bool][]string{}
	for _, g := range result.Groups {
		if g.Cheapest == nil {
			t.Fatalf("a group has no example: %+v", g)
		}
		got[g.Known != nil] = append(got[g.Known != nil], g.Signatures[0])
		slices.Sort(got[g.Known != nil])
	}
	if !slices.Equal(got[false], fresh) || !slices.Equal(got[true], known) {
		t.Fatalf("new %q and known %q, want %q and %q", got[false], got[true], fresh, known)
	}
	return result.Groups
}

func TestThreeBugsFormThreeGroupsAndOnlyNewOnesFail(t *testing.T) {
	t.Chdir(t.TempDir())
	const save = " --format json=out.json"
	const search = buggySearch + "--known regress" + save
	l, all := buggyLab(), []string{staleRead, compactCrash, indexCrash}

	expect(t, l, buggySearch+save, Failed, "lacks entry", "index out of range", "runs have a similar crash", "R1 keeps was violated")
	expect(t, l, buggySearch+save+" --verbose", Failed, "signatures: "+staleRead, "signatures: "+compactCrash, "signatures: "+indexCrash)
	for _, g := range wantGroups(t, all, nil) {
		expect(t, l, strings.TrimPrefix(g.Cheapest.Command, "lab "), Failed)
	}

	writeKnown(t, "stale", "lab: register\nopen: later\nsignature: R1")
	writeKnown(t, "compact", fmt.Sprintf("lab: register\nopen: later\nsignature: [%q]", compactCrash))
	writeKnown(t, "index", fmt.Sprintf("lab: register\nsignature: [%q]", indexCrash))
	writeKnown(t, "other", "lab: queue\nopen: later")
	expect(t, l, search, Failed, "known failure (regress/stale.yaml)", "!R1 keeps violated in")
	fresh := wantGroups(t, all[2:], all[:2])[0]
	var set labs.Set
	if err := json.Unmarshal([]byte(contents(t, "out.json")), &set); err != nil {
		t.Fatal(err)
	}
	mixed := func(l labs.Line) bool { return len(l.Signatures) > 1 && slices.Contains(l.Signatures, indexCrash) }
	if i := slices.IndexFunc(set.Runs, mixed); i < 0 || set.Runs[i].Known {
		t.Errorf("no run with a known and a new failure counts as new (index %d)", i)
	}
	expect(t, l, search+" --fail-fast", Failed, fmt.Sprintf("in seed %d, a node broke; stopped", fresh.Seeds[0]))

	writeKnown(t, "index", fmt.Sprintf("lab: register\nopen: later\nsignature: [%q]", indexCrash))
	expect(t, l, search+" --fail-fast --part 1/2 --store parts/1", Held, "20 runs")
	expect(t, l, search+" --part 2/2 --store parts/2", Held)
	expect(t, l, search+fmt.Sprint(" --seeds 1 --seed ", fresh.Seeds[0]), Held, "1 failed (1 known)")
	for _, command := range []string{search, "summary parts" + save} {
		for _, format := range []string{"text", "markdown", "github", "junit"} {
			expect(t, l, command+" --format "+format, Held, "known failure (regress/index.yaml)",
				"!::error", "!::warning", "!<failure", "!<error")
		}
		wantGroups(t, nil, all)
	}
	expect(t, l, buggySearch+"--part 2/2 --store strict", Failed)
	expect(t, l, "summary parts/1 strict", Usage, "different signatures as --known")
}

func TestSearchFlagsRejectBadValues(t *testing.T) {
	t.Chdir(t.TempDir())
	for flags, want := range map[string]string{
		"--jobs 0":              "from 1 to",
		"--jobs 2 --on process": "needs the simulator",
		"--known absent":        "cannot read the regression absent",
	} {
		expect(t, register.Lab(), buggySearch+flags, Usage, want)
	}
}

func TestKnownSkipsFilesOfOtherSystems(t *testing.T) {
	t.Chdir(t.TempDir())
	l := labs.Lab{Name: "kv"}
	l.Internal.Description = []byte(`{"files":["a/compose.yaml"]}`)
	o := labs.Options{Program: []string{"a/node"}, Image: "db:2"}
	for fields, applies := range map[string]bool{
		"compose: [../a/compose.yaml, more.yaml]":            true,
		"compose: [../b/compose.yaml]":                       false,
		"compose: [../a/compose.yaml]\nrun: {workload: set}": false,
		"run: {bin: ./a/node}":                               true,
		"run: {bin: ./a/node}\nargs: [regress/bug.yaml]":     false,
		"run: {bin: ./b/node}":                               false,
		"run: {image: 'db:1'}":                               true,
		"run: {image: 'cache:2'}":                            false,
	} {
		writeKnown(t, "bug", "lab: kv\nopen: later\nsignature: C1\n"+fields)
		var notes strings.Builder
		known, err := knownFailures([]string{"regress"}, l, o, &notes)
		if err != nil || (len(known) > 0) != applies || (notes.Len() == 0) != applies {
			t.Errorf("%s: known %v, notes %q, error %v", fields, known, notes.String(), err)
		}
	}
}
