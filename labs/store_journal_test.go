package labs_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

// A counter answers each Get with a new number, except that the Get with the number repeatAt gets the first one again.
type counter struct{ n, repeatAt uint64 }

func (c *counter) Start(nodes.Env)        {}
func (c *counter) Wake(nodes.Env, string) {}

func (c *counter) Receive(env nodes.Env, m nodes.Message) {
	if _, gets := m.Body.(register.Get); !gets {
		env.Send(m.From, register.Stored{})
		return
	}
	c.n++
	env.Emit(register.Raised{N: c.n})
	if c.n == c.repeatAt {
		env.Send(m.From, register.Number{N: 1})
		return
	}
	env.Send(m.From, register.Number{N: c.n})
}

// counting returns a lab of a counter, which gets about 50 requests per second. Its one anomaly spans the run: it
// consists of the first reply and a late one. repeatAt 0 gives a correct system.
func counting(repeatAt uint64) labs.Lab {
	lab := register.Lab()
	lab.System.New = func(string) nodes.Node { return &counter{repeatAt: repeatAt} }
	unique := func(h *history.History) history.Result {
		first := map[uint64]int{}
		for i, op := range h.Ops {
			if out, ok := op.Out.(register.Number); ok {
				if j, seen := first[out.N]; seen {
					return history.Refuted([]int{j, i}, "%d was returned twice", out.N)
				}
				first[out.N] = i
			}
		}
		return history.Passed("all numbers differ")
	}
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "U1", Name: "unique", Under: labs.SafetyFaults, Checker: checker.Func(unique)}}
	}
	return lab
}

// killed copies an unfinished run folder. Each file of the history gets a torn last line, as after SIGKILL, or loses
// some of its end, as after a power loss.
func killed(t *testing.T, dir string, random *rand.Rand) string {
	to := t.TempDir()
	names := []string{"run.json", "history.jsonl", "events.jsonl"}
	if _, err := os.Stat(filepath.Join(dir, labs.AdminFile)); err == nil {
		names = append(names, labs.AdminFile)
	}
	for _, name := range names {
		text := read(t, dir, name)
		switch {
		case name == "run.json", name == labs.AdminFile: // these are replaced atomically
		case random.IntN(4) == 0:
			text = text[:len(text)-random.IntN(len(text)/8+1)]
		default:
			text = append(text, `{"index":12,"cli`...)
		}
		if err := os.WriteFile(filepath.Join(to, name), text, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// streamed performs a run with a journal, and checks that the folder at random moments agrees with the whole run. It
// returns the run and what was loaded at those moments.
func streamed(t *testing.T, lab labs.Lab, o labs.Options, cuts int) (whole *labs.Run, prefixes []*labs.Run) {
	t.Helper()
	random, dir := rand.New(rand.NewPCG(o.Seed, 0)), filepath.Join(t.TempDir(), "unfinished")
	next, updated := time.Duration(0), false
	o.Record.Journal = labs.Journal{Path: dir}.UpdatedWhen(func(now time.Duration) bool {
		if updated {
			prefix, _, _, err := labs.Load(killed(t, dir, random), []labs.Lab{lab})
			if err != nil {
				t.Fatalf("at %s: %v", now, err)
			}
			prefixes = append(prefixes, prefix)
		}
		if updated = now >= next; updated {
			next = now + time.Duration(random.Int64N(int64(2*max(o.Time, now))/int64(cuts)))
		}
		return updated
	})
	whole, err := labs.Do(context.Background(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	var saved [2]string // the first takes over the journal's files, and the second is written at once
	for i := range saved {
		if saved[i], err = whole.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range append(labs.Repeated(), "run.json") {
		if !bytes.Equal(read(t, saved[0], name), read(t, saved[1], name)) {
			t.Errorf("the streamed %s differs from the one that was written at the end", name)
		}
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("the unfinished folder remains after the run was saved")
	}
	loaded, _, _, err := labs.Load(saved[0], []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	for _, prefix := range prefixes {
		agrees(t, prefix, loaded)
	}
	return whole, prefixes
}

// agrees checks that a prefix has exactly what the whole run knew at its end, and no failure that the whole run lacks.
func agrees(t *testing.T, prefix, whole *labs.Run) {
	t.Helper()
	end := prefix.History.End
	if end == 0 && len(prefix.History.Ops)+len(prefix.History.Events) == 0 {
		end = -1 // the empty prefix precedes the first instant
	}
	var want []history.Op
	for _, op := range whole.History.Ops {
		op.Late = nil
		if op.Return > end {
			op.Return, op.Out, op.Outcome = end, nil, history.Unknown
		}
		if op.Call <= end {
			want = append(want, op)
		}
	}
	if got := prefix.History.Ops; len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
		t.Errorf("the prefix up to %s has %d operations, which differ from the first %d of the run", end, len(got), len(want))
	}
	events := slices.DeleteFunc(slices.Clone(whole.History.Events), func(e history.Event) bool { return e.At > end })
	if got := len(prefix.History.Events); got != len(events) {
		t.Errorf("the prefix up to %s has %d events, not %d", end, got, len(events))
	}
	if prefix.Verdict < history.Undetermined {
		t.Errorf("the prefix up to %s has the verdict %s", end, prefix.Verdict)
	}
	for _, v := range prefix.Violations() {
		if !whole.Broke(v.ID) {
			t.Errorf("only the prefix up to %s violates %s %s: %s", end, v.ID, v.Name, v.Reason)
		}
	}
}

func TestStreamedHistoryShowsAnomalyThatSpansTheRun(t *testing.T) {
	for seed := uint64(1); seed <= 6; seed++ {
		o := options("reorder")
		o.Seed, o.Time = seed, 20*time.Second
		whole, prefixes := streamed(t, counting(400+20*seed), o, 12)
		if !whole.Broke("U1") {
			t.Fatalf("seed %d: the run is %s", seed, whole.Verdict)
		}
		evidence := whole.Violations()[0].Ops
		var failures int
		for _, prefix := range prefixes {
			since := prefix.History.End - whole.History.Ops[evidence[1]].Return // no operation stays open for over 1 s
			found := prefix.Broke("U1") && slices.Equal(prefix.Violations()[0].Ops, evidence)
			if since < 0 && prefix.Broke("U1") || since > time.Second && !found {
				t.Errorf("seed %d: the prefix up to %s has the violations %v", seed, prefix.History.End, prefix.Violations())
			}
			failures += len(prefix.Violations())
		}
		if failures == 0 || failures == len(prefixes) {
			t.Errorf("seed %d: %d of %d prefixes fail", seed, failures, len(prefixes))
		}
	}
}

// LAB_PREFIX_SEEDS=N tests every design with N seeds and longer runs. A rotation tests half of the designs, with one seed.
func TestStreamedAndWholeHistoriesOfDesignsAgree(t *testing.T) {
	all, length, rate, cuts := designs.Labs(), time.Minute, 0, 12
	seeds, _ := strconv.Atoi(os.Getenv("LAB_PREFIX_SEEDS"))
	if seeds == 0 {
		all, length, rate, cuts, seeds = all[:3], 12*time.Second, 60, 3, 1
	}
	for i, lab := range all {
		for seed := range uint64(rotation.Size(seeds, 1)) {
			seed += rotation.FirstSeed(len(all)) + uint64(rotation.Size(0, i))
			t.Run(fmt.Sprintf("%s/%d", lab.Name, seed), func(t *testing.T) {
				rotation.SkipUnlessDue(t, i, 2)
				t.Parallel()
				o := options("all")
				o.Seed, o.Time, o.Rate = seed, length, rate
				if whole, _ := streamed(t, lab, o, cuts); whole.Verdict == history.Fail {
					t.Errorf("the correct design fails: %v %s\nrepeat with: lab run %s --seed %d --time %s --rate %d",
						whole.Violations(), whole.Reason, lab.Name, seed, length, whole.Options.Rate)
				}
			})
		}
	}
}

func TestStreamedHistoryShowsBugOfDesign(t *testing.T) {
	lab := designs.Labs()[0]
	bug := lab.System.Bugs[0]
	o := options("all")
	o.Seed, o.Bug, o.Rate = 1, bug.Name, 60
	_, prefixes := streamed(t, lab, o, 8)
	if last := prefixes[len(prefixes)-1]; last.Verdict != history.Fail {
		t.Errorf("%s: the prefix up to %s is %s", bug.Name, last.History.End, last.Verdict)
	}
}

func TestOpenOperationAtTheCutIsNoViolation(t *testing.T) {
	lab := register.Lab()
	answers := lab.Guarantees(nodes.Topology{})[1] // every operation succeeds
	answers.ID = "S1"
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{answers} }
	_, prefixes := streamed(t, lab, options("none"), 20)
	if !slices.ContainsFunc(prefixes, func(r *labs.Run) bool { return r.Judged[0].Verdict == history.Undetermined }) {
		t.Error("no prefix had an open operation")
	}
}

func TestJournalPausesLongerAfterReplacingLargeFiles(t *testing.T) {
	dir := t.TempDir()
	for name, size := range map[string]int{"run.json": 2e6, labs.AdminFile: 5e5, "history.jsonl": 1e6} {
		if err := os.WriteFile(filepath.Join(dir, name), make([]byte, size), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := labs.JournalPause(dir), 3500*time.Millisecond; got != want {
		t.Errorf("the pause is %s, want %s", got, want)
	}
}

func TestRunIsSavedAlthoughItsJournalCannotBeWritten(t *testing.T) {
	o := options("none")
	o.Record.Journal = labs.Journal{Path: filepath.Join(os.DevNull, "run")}.UpdatedWhen(func(time.Duration) bool { return true })
	if got := reloaded(t, do(t, o), register.Lab()); got.Verdict != history.Pass {
		t.Errorf("the saved run is %s: %s", got.Verdict, got.Reason)
	}
}

func TestRaceInterruptWaitsForSlowCheckers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		lab, o := register.Lab(), options("none")
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{ID: "S1", Checker: checker.Func(func(*history.History) history.Result {
				time.Sleep(time.Minute)
				return history.Refuted(nil, "it took a while to find")
			})}}
		}
		o.Hooks.Tick = func(now, _ time.Duration, _ int) {
			if now > 5*time.Second {
				interrupt()
			}
		}
		var kept []byte
		o.Record.Journal = &labs.Journal{Path: filepath.Join(t.TempDir(), "run"), After: time.Hour}
		o.Record.Journal.Waiting = func(dir string) { kept = read(t, dir, "history.jsonl") }
		run, err := labs.Do(ctx, lab, o)
		if err != nil || !run.Stopped || !run.Broke("S1") {
			t.Fatalf("got %+v, %v", run, err)
		}
		if n := bytes.Count(kept, []byte("\n")); n != len(run.History.Ops) {
			t.Errorf("a second interrupt would have left %d of %d operations", n, len(run.History.Ops))
		}
	})
}
