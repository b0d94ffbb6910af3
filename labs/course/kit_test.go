package course_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/course"
	"faultlab/labs/grade"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// The protocol of the nodes in testdata/kit. A Take gets the next number of a group, and the token that got the number
// before it.
type (
	Take struct {
		Group string `json:"group"`
		Token int    `json:"token"`
	}
	TakeOK struct {
		Number   int `json:"number"`
		Previous int `json:"previous"`
	}
	Status   struct{}
	StatusOK struct {
		Leading bool `json:"leading"`
		Count   int  `json:"count"`
	}
)

// takes sends one Take in four to a random group, and the others to the group of the client's node. It ends with two
// Status requests, a second apart, because a member may apply the last command after another member has replied to it.
type takes struct {
	cluster  project.Cluster
	tokens   int
	statuses map[nodes.ID]int // replies to Status, by client
}

func (w *takes) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	home := project.Home(c)
	if phase == history.Final {
		return labs.Request{Body: Status{}, To: []nodes.ID{home}, Rest: time.Second}, w.statuses[c.ID] < 2
	}
	group := w.cluster.GroupOf(home)
	if c.Rand.IntN(4) == 0 {
		group = w.cluster[c.Rand.IntN(len(w.cluster))]
	}
	w.tokens++
	return labs.Request{Body: Take{group.Name, w.tokens}, To: []nodes.ID{home}}, true
}

func (w *takes) Done(c *labs.Client, op *history.Op) {
	if _, ok := op.Out.(StatusOK); ok {
		w.statuses[c.ID]++
	}
}

// numbersAreLinearizable checks that each group's numbers form one chain in real-time order, without refused tokens.
func numbersAreLinearizable(h *history.History) history.Result {
	chains, refused := map[string][]history.Op{}, map[int]bool{}
	for _, op := range h.Ops {
		if in, ok := op.In.(Take); ok {
			refused[in.Token] = op.Outcome == history.Failed
			if op.Outcome == history.OK {
				chains[in.Group] = append(chains[in.Group], op)
			}
		}
	}
	for _, chain := range chains {
		slices.SortFunc(chain, func(a, b history.Op) int { return a.Out.(TakeOK).Number - b.Out.(TakeOK).Number })
		var latestCall time.Duration
		for i, op := range chain[1:] {
			before, out := chain[i], op.Out.(TakeOK)
			gap := out.Number - before.Out.(TakeOK).Number
			latestCall = max(latestCall, before.Call)
			forked := gap == 0 || gap == 1 && out.Previous != before.In.(Take).Token
			if forked || op.Return < latestCall || refused[out.Previous] {
				return history.Refuted([]int{before.Index, op.Index}, "%v got %v, and %v got %v", before.In, before.Out, op.In, out)
			}
		}
	}
	return history.Passed("%d groups", len(chains))
}

// oneLeader checks that each group ends with one leader, and that its members have applied the same number of commands.
func oneLeader(cluster project.Cluster) checker.Func {
	return func(h *history.History) history.Result {
		final := map[nodes.ID]StatusOK{}
		for _, op := range h.Ops {
			if status, ok := op.Out.(StatusOK); ok {
				final[nodes.ID(op.Node)] = status
			}
		}
		for _, g := range cluster {
			leaders, equal := 0, true
			for _, id := range g.Members {
				equal = equal && final[id].Count == final[g.Members[0]].Count
				if final[id].Leading {
					leaders++
				}
			}
			if leaders != 1 || !equal {
				return history.Refuted(nil, "group %s has %d leaders: %+v", g.Name, leaders, final)
			}
		}
		return history.Passed("%d groups", len(cluster))
	}
}

// kitLab returns a lab with one group of each size.
func kitLab(sizes ...int) labs.Lab {
	var cluster project.Cluster
	count := 0
	for i, size := range sizes {
		g := project.Group{Name: string(rune('A' + i)), Region: "east"}
		for range size {
			count++
			g.Members = append(g.Members, nodes.ID(fmt.Sprint("n", count)))
		}
		cluster = append(cluster, g)
	}
	return project.Project{Design: "kit", Stages: []project.Stage{{
		Cluster:  cluster,
		Protocol: []labs.Endpoint{{Request: Take{}, Replies: []any{TakeOK{}}}, {Request: Status{}, Replies: []any{StatusOK{}}}},
		Workload: func(*rand.Rand) labs.Workload { return &takes{cluster: cluster, statuses: map[nodes.ID]int{}} },
		Rejected: func(_, out any) bool { e, ok := out.(wire.Error); return ok && e.Code == wire.Abort },
		Writes:   func(*history.Op) []string { return []string{"take"} },
		Guarantees: []labs.Guarantee{
			{ID: "K1", Name: "linearizable", Checker: checker.Func(numbersAreLinearizable)},
			{ID: "K2", Name: "one-leader", Checker: oneLeader(cluster)},
		},
		Available: func(op *history.Op) []string {
			if in, ok := op.In.(Take); ok {
				return []string{in.Group}
			}
			return nil
		},
		Covered: "takes", Faults: project.Tolerated, Clients: 2 * count, Rate: 40,
	}}}.Labs()[0]
}

// kitProgram builds the node of testdata/kit with a variant of the kit, after applying the changes.
func kitProgram(t *testing.T, ext, consensus string, changes ...change) grade.Program {
	t.Helper()
	files := map[string]string{"go.mod": "module node\n\ngo 1.24\n"}
	for name, source := range map[string]string{
		"main": "testdata/kit/main", "node": "_files/node", "project": "_files/projects/kit/project",
		"consensus": "_files/projects/kit/consensus_" + consensus,
	} {
		text, err := os.ReadFile(source + ext)
		if err != nil {
			t.Fatal(err)
		}
		files[name+ext] = string(text)
	}
	dir, applied := t.TempDir(), 0
	for name, text := range files {
		for _, c := range changes {
			applied += strings.Count(text, c.from)
			text = strings.ReplaceAll(text, c.from, c.to)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if applied != len(changes) {
		t.Fatalf("%q: each text must occur once", changes)
	}
	if ext == ".py" {
		return pythonProgram(t, dir)
	}
	return goProgram(t, dir)
}

// A kitRun describes one run of a kitProgram.
type kitRun struct {
	sizes   []int
	nemesis string
	seconds int
	seed    uint64
	bug     string
	only    string // if not "", the only guarantee that counts

	mayBeUndecided bool // only violations count as failures
}

// failures does the run, and returns what went wrong, or "".
func (k kitRun) failures(t *testing.T, p grade.Program) string {
	t.Helper()
	lab := kitLab(k.sizes...)
	o := labs.Options{
		Seed: k.seed, Time: time.Duration(k.seconds) * time.Second, Nemesis: strings.Split(k.nemesis, ","),
		Record:  labs.RecordOptions{Brief: true},
		Program: append(slices.Clone(p.Command), k.bug), On: p.On, Real: p.Real,
	}
	if !p.Real {
		o.DiskModel = "strict"
	}
	o.Start = p.Start(t.Context(), o)
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	if run.Whole == history.Fail {
		all = append(all, run.Reason)
	}
	for _, j := range run.Judged {
		needsFaults := j.ID == "A1" || j.ID == "R1"
		mustPass := !needsFaults && !k.mayBeUndecided
		failed := j.Verdict == history.Fail || j.Verdict != history.Pass && mustPass
		if failed && (k.only == "" || k.only == j.ID) {
			all = append(all, j.ID+": "+j.Reason)
		}
	}
	return strings.Join(all, "\n")
}

func (k kitRun) wantPass(t *testing.T, p grade.Program) {
	t.Helper()
	if got := k.failures(t, p); got != "" {
		t.Errorf("%+v:\n%s", k, got)
	}
}

// wantPassOrFallBack is like wantPass. A fresh seed may leave a guarantee undecided, and the fixed seed must then pass.
func (k kitRun) wantPassOrFallBack(t *testing.T, p grade.Program, fixedSeed uint64) {
	t.Helper()
	if k.failures(t, p) == "" {
		return
	}
	fresh := k
	fresh.mayBeUndecided = true
	fresh.wantPass(t, p)
	k.seed = fixedSeed
	k.wantPass(t, p)
}

func (k kitRun) wantFailure(t *testing.T, p grade.Program, parts ...string) {
	t.Helper()
	got := k.failures(t, p)
	for _, want := range parts {
		if !strings.Contains(got, want) {
			t.Errorf("%+v: got %q, want a failure with %q", k, got, want)
		}
	}
}

func TestTheGoKitReplicatesAndExplainsFailures(t *testing.T) {
	t.Parallel()
	p := kitProgram(t, ".go", course.ConsensusLibrary)
	kitRun{sizes: []int{3, 1}, nemesis: "partition,power-loss,duplicate", seconds: 12, seed: 1}.wantPass(t, p)
	kitRun{sizes: []int{1}, nemesis: "none", seconds: 1, bug: "panics"}.wantFailure(t, p, "standard error: at main.go:", "panicked: applied twice")
	kitRun{sizes: []int{1}, nemesis: "none", seconds: 8, bug: "blocks"}.wantFailure(t, p, "has been blocked for 5 s")
	kitRun{sizes: []int{2}, nemesis: "none", seconds: 1, bug: "local"}.wantFailure(t, p, "K1: ")
	kitRun{sizes: []int{2}, nemesis: "none", seconds: 1, bug: "all-lead"}.wantFailure(t, p, "K2: group A has 2 leaders")
}

// TestKit runs both consensus variants under all faults, and checks that it would find bugs in them. It takes minutes.
// In a rotation, the Go kit gets two fresh seeds, and the runs of the Python kit in real time take turns.
func TestKit(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	more, _ := strconv.Atoi(os.Getenv("LAB_SEEDS"))
	fixedSeeds := uint64(24 + more)
	first, seeds := rotation.Size(0, rotation.FirstSeed(2)), rotation.Size(fixedSeeds, 2)
	runOf := func(seed uint64) kitRun {
		sizes := [][]int{{3}, {3, 3}, {3, 3}, {5, 1}} // a bug in the retries of Ask needs two groups with several members
		faults := []string{"all", "partition,power-loss", "partition,kill,pause,loss,duplicate,reorder,slow,clock"}
		return kitRun{sizes: sizes[seed%4], nemesis: faults[seed%3], seconds: 30, seed: seed}
	}
	for turn, consensus := range []string{course.ConsensusLibrary, course.ConsensusService} {
		t.Run("go/"+consensus, func(t *testing.T) {
			t.Parallel()
			p := kitProgram(t, ".go", consensus)
			for i := range seeds {
				runOf(first+i).wantPassOrFallBack(t, p, (first+i)%fixedSeeds)
			}
		})
		t.Run("python/"+consensus, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			p := kitProgram(t, ".py", consensus)
			kitRun{sizes: []int{3, 3}, nemesis: "partition,kill", seconds: 20, seed: 1}.wantPass(t, p)
			kitRun{sizes: []int{5, 1}, nemesis: "pause,restart-all,loss,duplicate,reorder", seconds: 20, seed: 2}.wantPass(t, p)
		})
	}
	t.Run("python/failures", func(t *testing.T) {
		rotation.SkipUnlessDue(t, 2, rotation.Cycle)
		p := kitProgram(t, ".py", course.ConsensusLibrary)
		for bug, want := range map[string]string{"panics": "raised ValueError('applied twice')", "blocks": "has been blocked for 5 s"} {
			kitRun{sizes: []int{1}, nemesis: "none", seconds: 10, bug: bug}.wantFailure(t, p, want)
		}
	})
	for _, ext := range []string{".go", ".py"} {
		t.Run("none/"+ext[1:], func(t *testing.T) {
			p := kitProgram(t, ext, course.ConsensusNone)
			kitRun{sizes: []int{3}, nemesis: "none", seconds: 1}.wantFailure(t, p, "K2: group A has 0 leaders")
		})
	}

	// With these changes Raft holds several elections per second. It must stay safe, but need not be available.
	unstable := map[string][]change{
		".go": {{"raftElection+rand.Intn(5)", "rand.Intn(8)"}, {"n.quiet >= raftSilence", "true"}},
		".py": {{"ELECTION + random.randint(0, 4)", "random.randint(0, 7)"}, {"self.quiet >= SILENCE", "True"}},
	}
	unstableRunOf := func(seed uint64) kitRun {
		k := runOf(seed)
		k.only = "K1"
		return k
	}
	t.Run("python/unstable", func(t *testing.T) {
		rotation.SkipUnlessDue(t, 3, rotation.Cycle)
		k := kitRun{sizes: []int{3}, nemesis: "partition,kill,loss,reorder", seconds: 20, seed: 3, only: "K1"}
		k.wantPass(t, kitProgram(t, ".py", course.ConsensusLibrary, unstable[".py"]...))
	})
	t.Run("go/unstable", func(t *testing.T) {
		t.Parallel()
		p := kitProgram(t, ".go", course.ConsensusLibrary, unstable[".go"]...)
		for i := range seeds {
			unstableRunOf(first+i).wantPassOrFallBack(t, p, (first+i)%fixedSeeds)
		}
	})
	for name, c := range map[string]change{
		"no-fsync":          {"if err := l.file.Sync(); err != nil {", "if err := error(nil); err != nil {"},
		"no-deduplication":  {"if !n.inLog[c.ID] {", "if true {"},
		"votes-for-stale":   {"term == n.term && upToDate", "term == n.term && (upToDate || true)"},
		"no-quorum":         {"matches[len(matches)-n.majority]", "n.last()"},
		"two-of-five":       {"n.majority == 2 &&", "true &&"},
		"definite-too-soon": {"if attempt == 0 {", "if true {"},
	} {
		t.Run("mutant/"+name, func(t *testing.T) {
			t.Parallel()
			p := kitProgram(t, ".go", course.ConsensusLibrary, append(slices.Clone(unstable[".go"]), c)...)
			shows := func(seed uint64) bool {
				got := unstableRunOf(seed).failures(t, p)
				t.Logf("seed %d: %s", seed, cmp.Or(got, "no failure"))
				return got != ""
			}
			repeat := func(stored string) bool {
				seed, err := strconv.ParseUint(stored, 10, 64)
				return err == nil && shows(seed)
			}
			search := func() (string, bool) {
				for seed := range fixedSeeds {
					if shows(seed) {
						return fmt.Sprint(seed), true
					}
				}
				return "", false
			}
			if !conviction.Find(t, convictions, "kit/"+name, repeat, search) {
				t.Error("no run found the bug")
			}
		})
	}
}
