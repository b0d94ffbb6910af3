//go:build linux && (amd64 || arm64)

package examples_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"faultlab/internal/rotation"
	"faultlab/labs"
)

// A savedBug is a bug that a search finds, and for which TestRegressionsSurviveEdits saves a regression.
type savedBug struct {
	name    string
	example string // its folder
	main    string // the folder of the server's main package, in the example
	search  string // arguments of lab run
	fix     string // the value of --set
	rare    bool   // under 5% of the seeds hit with the plan that shrinking leaves
}

func savedBugs() []savedBug {
	rare := func(bug, nemesis string) savedBug {
		search := "--time 5s --nemesis " + nemesis + " --set bug=" + bug
		return savedBug{"rare-" + bug, "testdata/rare", "server", search, "bug=none", true}
	}
	raft := func(name, search, fix string) savedBug {
		return savedBug{"raft-" + name, "hashicorp-raft", "1.8.0/server", search, fix, false}
	}
	etcd := func(name, search string) savedBug {
		search += " --time 20s --set etcd=3.5.3"
		return savedBug{"etcd-" + name, "etcd-releases", "3.5.3/etcd", search, "etcd=3.7.5", false}
	}
	return []savedBug{
		rare("ack-before-log", "kill"),
		rare("ack-before-fsync", "power-loss"),
		rare("compact-in-place", "kill"),
		rare("stale-cache", "none"),
		{"go-service", "go-service", "server", "--time 10s --nemesis power-loss:all --set bug=true", "bug=false", false},
		raft("local-reads", "--time 10s --set reads=local", "reads=log"),
		// The outage grows with the partition. In shorter runs it usually ends so early that R1 is only unknown.
		raft("nonvoter-term", "nonvoter.yaml --time 40s --set raft=1.3.10", "raft=1.3.11"),
		etcd("single-member", "one-member.yaml"),
		etcd("watch", "watch.yaml"),
		// With all faults, the search first finds the paused leader that revokes leases, which 3.7.5 does not fix.
		etcd("leases", "ttl.yaml --nemesis disk:leader:delay=8s"),
	}
}

// harmlessEdits returns declarations that may change the course of a server's runs, but neither cause nor fix a bug.
func harmlessEdits() []string {
	return []string{
		`import "log"; func init() { log.Println("starting") }`,
		`import ("log"; "math/rand/v2"); func init() { log.Println("instance", rand.Perm(21)) }`,
		`import "time"; func init() { time.Sleep(37 * time.Millisecond) }`,
		`import ("log"; "time"); func init() { go func() { for range time.Tick(time.Second / 3) { log.Println("alive") } }() }`,
		`import "fmt"; var editNames = map[int]string{}; func init() { for i := range 5000 { editNames[i] = fmt.Sprint(i) } }`,
	}
}

// TestRegressionsSurviveEdits checks that saved regressions catch their bugs after harmless edits, in at least 48 of 50
// cases, and that they pass with the fixes. A selection of the bugs may miss the same fraction, rounded up.
func TestRegressionsSurviveEdits(t *testing.T) {
	if os.Getenv("LAB_REGRESSIONS") == "" {
		t.Skip("LAB_REGRESSIONS is not set: make test-regressions")
	}
	cases, caught := 0, 0
	for turn, bug := range savedBugs() {
		t.Run(bug.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			cases += len(harmlessEdits())
			p := bug.save(t)
			for i, edit := range harmlessEdits() {
				p.write(bug.main+"/edit.go", "package main; "+edit+"\n")
				// Some edits leave the run of the saved seed intact. Other seeds make every edit the worst case.
				seed := fmt.Sprintf("{seed: %d,", 10_000*(i+1))
				p.write("edited.yaml", regexp.MustCompile(`\{seed: \d+,`).ReplaceAllString(p.read("bug.yaml"), seed))
				p.contains(p.read("edited.yaml"), seed)
				if p.catches("edited.yaml") {
					caught++
				} else {
					t.Logf("MISSED after the edit: %s", edit)
				}
			}
			p.contains(p.lab(passed, "regress", "bug.yaml", "--set", bug.fix), "1 pass", "lowest power")
		})
	}
	t.Logf("caught in %d of %d cases", caught, cases)
	if cases == 0 || caught < cases*48/50 {
		t.Errorf("want at least %d catches", max(cases*48/50, 1))
	}
}

// find copies the bug's example, and returns the copy with the folder of a failed run.
func (bug savedBug) find(t *testing.T) (p *project, folder string) {
	p = newFolder(t)
	p.must(os.CopyFS(p.dir, os.DirFS(bug.example)))
	if bug.example == "etcd-releases" { // the module cache is read-only, so the edits need a main package here
		p.write("compose.yaml", strings.Replace(p.read("compose.yaml"), "go.etcd.io/etcd/server/v3", "./etcd", 1))
		for _, release := range []string{"3.5.3", "3.7.5"} {
			p.write(release+"/etcd/main.go",
				`package main; import ("os"; "go.etcd.io/etcd/server/v3/etcdmain"); func main() { etcdmain.Main(os.Args) }`)
		}
	}
	return p, p.failedRun("regressions/"+bug.name, "", strings.Fields(bug.search), func() labs.Set {
		return p.set(strings.Fields(bug.search+" --on sim --seeds 2000 --fail-fast --quiet"), failed)
	})
}

// save finds a failure, and saves it as bug.yaml.
func (bug savedBug) save(t *testing.T) *project {
	p, folder := bug.find(t)
	p.lab(failed, "shrink", "--save", "bug.yaml", folder)
	t.Logf("bug.yaml:\n%s", p.read("bug.yaml"))
	if bug.rare {
		p.lab(failed, "shrink", "--attempts", "0", "--budget", "0", "--save", "plain.yaml")
		p.lab(failed, "regress", "plain.yaml", "--measure", "--budget", "1m")
		// Without a hit, the file gets no measurement.
		if m := p.regression("plain.yaml").Measured; 20*m.Hits >= cmp.Or(m.Runs, 1) {
			t.Errorf("the bug is not rare: %d of %d seeds hit", m.Hits, m.Runs)
		}
	}
	return p
}

type savedRegression struct {
	Promise  string
	Measured struct{ Hits, Runs int }
}

func (p *project) regression(name string) (r savedRegression) {
	p.must(yaml.Unmarshal([]byte(p.read(name)), &r))
	return r
}

// catches reports whether lab regress fails with a violation of the file's own guarantee.
func (p *project) catches(name string) bool {
	lab := p.start("regress", name, "--format", "json=regress.json")
	if lab.expectOneOf(passed, failed) == passed {
		return false
	}
	var result struct {
		Regressions []struct {
			Promise, Reason string
			Runs            int
		}
	}
	p.must(json.Unmarshal([]byte(p.read("regress.json")), &result))
	r := result.Regressions[0]
	p.Logf("run %d violates %s: %s", r.Runs, r.Promise, r.Reason)
	return r.Promise == p.regression(name).Promise
}
