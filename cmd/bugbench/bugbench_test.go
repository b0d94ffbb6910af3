//go:build linux

package main

import (
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../.."

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// prelude starts each script that stands in for lab. burn uses 0.3 CPU-seconds in a child process.
const prelude = `#!/bin/sh
args="$*"
[ "$args" = version ] && echo "$VERSION" && exit
for arg; do
	case $flag in --seed) seed=$arg ;; --store) store=$arg ;; esac
	flag=$arg
done
burn() ( until read -r stat </proc/self/stat; set -- $stat; [ $((${14} + ${15})) -ge 30 ]; do :; done )
runs() {
	for verdict; do
		field="\"verdict\": \"$verdict\""
		list="$list,{\"seed\": $seed, $field, \"findings\": [{\"id\": \"C1\", \"reason\": \"lost\", $field}]}"
		seed=$((seed + 1))
	done
	echo "{\"runs\": [${list#,}]}"
}
single() { echo "{\"verdict\": \"$1\", \"guarantees\": [{\"id\": \"C1\", \"verdict\": \"$2\"}]}"; }
`

// thirdRunHits is a script in which the third run of each set fails, and its control passes.
const thirdRunHits = `if [ $1 = replay ]; then single pass pass; else runs pass unknown fail; fi`

func fakeLab(t *testing.T, script string) (path string) {
	path = filepath.Join(t.TempDir(), "lab")
	must(t, os.WriteFile(path, []byte(prelude+script), 0o700))
	return path
}

// bench measures one bug with a script in place of lab.
func bench(t *testing.T, script string, args ...string) (status int, r result, output string) {
	t.Helper()
	path := fakeLab(t, script)
	args = append([]string{"--root", root, "--lab", path, "--json", path + ".json", "--seed=100", "--run=no-tie-break"}, args...)
	var out strings.Builder
	status, _ = run(t.Context(), args, &out)
	var rep report
	must(t, readJSON(path+".json", &rep))
	return status, rep.Results[0], out.String()
}

func TestSearchUsesNewSeedsUntilItHasItsHits(t *testing.T) {
	status, r, out := bench(t, thirdRunHits, "--hits=2")
	if got := []int{status, r.Hits, r.Runs, r.Unknown}; !slices.Equal(got, []int{0, 2, 6, 2}) {
		t.Fatalf("status %d, result %+v", status, r)
	}
	if r.Failures[1].Seed != 105 || !strings.Contains(out, "C1; --seed 102") || !strings.Contains(out, "found 1 of 1") {
		t.Errorf("failures %+v, output:\n%s", r.Failures, out)
	}
}

func TestSearchUsesItsWholeBudgetByDefault(t *testing.T) {
	if _, r, out := bench(t, thirdRunHits, "--budget=50ms"); r.CPU < r.Budget || r.Runs != 3*r.Hits {
		t.Error(out)
	}
}

func TestBudgetCountsChildrenButNotBuilds(t *testing.T) {
	const script = `trap 'runs pass unknown; exit 2' INT
		burn; mkdir "$store"; sleep 1; burn
		for i in 1 2 3 4 5 6 7 8 9; do sleep 1; done`
	status, r, _ := bench(t, script, "--budget=200ms")
	if r.CPU < 0.25 || r.CPU > 0.55 {
		t.Errorf("counted %.2f CPU-seconds, want about 0.3", r.CPU)
	}
	if status != 0 || r.Runs != 1 || r.Unknown != 0 {
		t.Errorf("status %d, result %+v; want only the run before the interrupt", status, r)
	}
}

func TestControlFailsOnlyWithAViolation(t *testing.T) {
	for verdict, want := range map[string]int{"pass": 0, "unknown": 0, "fail": failed} {
		status, r, out := bench(t, `case $args in *"--seeds 2 "*bug=none) runs pass `+verdict+`; esac`, "--controls=2")
		if status != want || r.Runs != 2 {
			t.Errorf("%s: status %d, want %d:\n%s", verdict, status, want, out)
		}
	}
}

func TestControlsCanHaveLongOutages(t *testing.T) {
	if status, _, out := bench(t, `case $args in *--long*) runs pass pass; esac`, "--controls=2", "--long"); status != 0 {
		t.Error(out)
	}
}

func TestErrorOfLabIsNotAHit(t *testing.T) {
	status, r, out := bench(t, "echo no such fault >&2; exit 254")
	if status != failed || r.Hits != 0 || !strings.Contains(out, "no such fault") {
		t.Errorf("status %d:\n%s", status, out)
	}
}

func TestBadArgumentsAreRejected(t *testing.T) {
	for _, line := range []string{
		"raft", "--hits=0", "--budget=0s", "--controls=1", "--run=(", "--run=absent", "--x",
		"--record --run=etcd", "--record --seed=1", "--record --nemesis=kill", "--record --controls=2",
		"--designs --track-record", "--build=lab", "--designs --source=. --lab=lab",
	} {
		args := append([]string{"--root", root}, strings.Fields(line)...)
		if status, err := run(t.Context(), args, io.Discard); status != usage || err == nil {
			t.Errorf("%s: status %d, error %v", line, status, err)
		}
	}
}

func TestSetAsideBugNeedsItsFlag(t *testing.T) {
	o := options{root: root, run: "^raft/term-not-saved$"}
	if bugs, err := o.selection(); err == nil {
		t.Errorf("selected %+v without the flag", bugs)
	}
	o.setAside = true
	if bugs, err := o.selection(); err != nil || bugs[0].group != setAside {
		t.Errorf("selected %+v with the flag: %v", bugs, err)
	}
}

func TestEachDistinctRunHasOneControl(t *testing.T) {
	if bugs, err := (options{root: root, run: "^quorum/", controls: 2}).selection(); len(bugs) != 3 {
		t.Errorf("selected %+v, %v; want three nodes, five nodes and clock faults", bugs, err)
	}
}

func TestMeanCountsAMissAsTheBudget(t *testing.T) {
	rep := report{Results: []result{
		{Group: textbook, Budget: 64, Hits: 2, CPU: 8},
		{Group: setAside, Budget: 64, Hits: 1, CPU: 65},
		{Group: textbook, Budget: 64},
	}}
	for i, want := range []float64{16, 64} {
		if s := rep.summaries()[i]; s.Found != 1 || math.Abs(s.mean()-want) > 1e-9 {
			t.Errorf("summary %+v, want one bug found and the mean %g", s, want)
		}
	}
}

func TestEntryKeepsItsSettingsButNotItsPlan(t *testing.T) {
	path := filepath.Join(t.TempDir(), "entry.yaml")
	must(t, os.WriteFile(path, []byte(`# symptom: lost
# control: version=2
compose: [a.yaml]
promise: C1 valid-reads
run: {on: sim, seed: 3, seeds: 4, time: 2s, rate: 9, set: "version=1,sync=on,recover_within=1s"}
faults: [{kind: kill}]
`), 0o600))
	b, _, err := readEntry(path)
	must(t, err)
	const want = "a.yaml --check=C1 --on=sim --rate=9 --set=sync=on,version=1 --time=20s"
	if strings.Join(b.args, " ") != want || strings.Join(b.control, " ") != strings.Replace(want, "n=1", "n=2", 1) {
		t.Errorf("arguments %q, control %q", b.args, b.control)
	}
	if b.fix != "version=2" || b.guarantee != "C1" {
		t.Errorf("fix %q, guarantee %q", b.fix, b.guarantee)
	}
}

// switches returns the names that a program and its packages pass to bug.On.
func switches(t *testing.T, dir string) (names []string) {
	paths, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	pattern := regexp.MustCompile(`bug\.On\("([^"]+)"\)|"textbook/([^"]+)"`)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		must(t, err)
		for _, match := range pattern.FindAllStringSubmatch(string(text), -1) {
			if name, imported := match[1], match[2]; name != "" {
				names = append(names, name)
			} else {
				names = append(names, switches(t, filepath.Join("testdata", imported))...)
			}
		}
	}
	return names
}

func TestListedBugsMatchTheSwitches(t *testing.T) {
	bugs, err := textbookBugs(root)
	must(t, err)
	var listed, all []string
	for _, b := range bugs {
		name, own := withoutScale(filepath.Base(b.name)), switches(t, b.dir)
		if !slices.Contains(own, name) || b.about == "" || !exists(filepath.Join(b.dir, b.plan)) {
			t.Errorf("%s lacks its switch, its description or its plan", b.name)
		}
		listed = append(listed, name)
		all = append(all, own...)
	}
	for _, name := range all {
		if !slices.Contains(listed, name) {
			t.Fatalf("no bugs.yaml lists the switch %s", name)
		}
	}
}

func TestProgramsCompile(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles programs")
	}
	// The client needs the helper that lab adds to it.
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	const helper = `"../../../labs/compose/internal/client/_helpers/lab.go"`
	const files = `{"Replace": {"client/lab.go": ` + helper + `, "app/client/lab.go": ` + helper + `}}`
	must(t, os.WriteFile(overlay, []byte(files), 0o600))
	cmd := exec.CommandContext(t.Context(), "go", "-C", "testdata", "build", "-overlay", overlay, "./...")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
