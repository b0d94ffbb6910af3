package workload

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

var (
	readOnly  = wire.Error{Code: wire.Abort, Text: "read-only replica"}
	exception = wire.Error{Code: wire.Crash, Text: "connection reset"}
)

// flaky adds definite failures, and unknown outcomes with and without an effect.
func flaky(b behavior, seed uint64) behavior {
	r := rand.New(rand.NewPCG(seed, 0))
	return func(c testCall) any {
		switch r.IntN(100) {
		case 0:
			return wire.Error{Code: wire.Abort}
		case 1:
			return exception
		case 2:
			b(c)
			return exception
		}
		return b(c)
	}
}

// strongestModel returns the strongest consistency model of a workload, or "" if that is its default.
func strongestModel(workload string) string {
	return map[string]string{
		"set": strong, "counter": strong, "queue": fifo, "log": exactlyOnce, "lock": lease, "ttl": strong,
		"txn-list-append": "strict-serializable", "txn-rw-register": "strict-serializable",
	}[workload]
}

func TestACorrectSystemPassesUnderFaults(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		for seed := range uint64(10) {
			tr := trial{workload: name, behavior: flaky(correct(), seed)}
			tr.options = labs.Options{Seed: seed, Nemesis: []string{[]string{"kill", "pause", "lost-reply"}[seed%3]}}
			tr.options.Clients = []int{6, 2, 12, 6, 30}[seed%5]
			if seed%2 == 1 {
				tr.options.Consistency = strongestModel(name)
			}
			run := tr.run(t)
			expectPass(t, run)
			if l := run.Impact.Losses; l != nil && (l.Lost > 0 || l.Undecided || l.Acknowledged == 0) {
				t.Errorf("seed %d: lost writes: %s", seed, l)
			}
			horizon := map[string]time.Duration{exactlyOnce: 15 * time.Second, fifo: 45 * time.Second}[tr.options.Consistency]
			if name == "queue" && len(newTally(run.History.Ops).missing()) > 0 { // the drain waits for a missing value, unless an unknown dequeue clearly explains it
				horizon = 45 * time.Second
			}
			if h := run.History; h.End-h.Healed > horizon+10*time.Second {
				t.Errorf("seed %d: the run went on for %s after the last heal", seed, h.End-h.Healed)
			}
		}
	})
}

// A failover replaces the primary n1 with n2. The node n3 is a replica of the primary.
type failover struct {
	lag        time.Duration // the writes of this long before the failure do not reach the replicas
	oldPrimary string        // after the failure: "dead", "stale" (serves reads) or "writable"
	routed     bool          // the client sends every write to the primary, whatever the node
}

const (
	failsAt    = 6 * time.Second
	promotedAt = 9 * time.Second
)

func (f failover) behavior() behavior {
	old := newMemoryStore()
	var promoted *memoryStore
	return func(c testCall) any {
		if promoted == nil && c.now >= failsAt-f.lag {
			promoted = old.clone()
		}
		if c.writes && f.routed {
			c.node = "n1"
			if c.now >= promotedAt {
				c.node = "n2"
			}
		}
		switch {
		case c.node == "n1" && c.now >= failsAt && f.oldPrimary == "dead":
			return noReply{}
		case c.node == "n1" && c.writes && c.now >= failsAt && f.oldPrimary == "stale":
			return exception
		case c.node == "n1":
			return old.apply(c.invocation)
		case c.writes && (c.node == "n3" || c.now < promotedAt):
			return readOnly
		case promoted == nil:
			return old.apply(c.invocation)
		}
		return promoted.apply(c.invocation)
	}
}

// marker is a fault at the time of the failover. It pauses a replica briefly.
func marker() nemesis.Schedule {
	return nemesis.Schedule{
		{Kind: "pause", Nodes: []nodes.ID{"n3"}, At: failsAt - time.Second, For: 100 * time.Millisecond},
	}
}

func TestASynchronousFailoverLosesNothing(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		for _, f := range []failover{{0, "dead", false}, {0, "dead", true}, {0, "stale", false}, {0, "stale", true}} {
			run := trial{workload: name, behavior: f.behavior(), options: labs.Options{Plan: marker()}}.run(t)
			if name == "lin-kv" && f.oldPrimary == "stale" {
				expect(t, run, "C1", history.Fail, "key")
				expect(t, run, "W1", history.Pass, "stale but not lost: n1 lacks")
				continue
			}
			expectPass(t, run)
			// A lock that the old primary granted must expire as well.
			if o := run.Impact.Outages[0]; o.Unavailable < 2700*time.Millisecond || o.Unavailable > 4500*time.Millisecond {
				t.Errorf("%+v: writes were unavailable for 3 s, but the summary says %s", f, o.Length())
			}
		}
	})
}

func TestAnAsynchronousFailoverLosesWrites(t *testing.T) {
	eachWorkload(t, true, func(t *testing.T, name string) {
		for _, f := range []failover{{2 * time.Second, "dead", false}, {2 * time.Second, "stale", true}} {
			run := trial{workload: name, behavior: f.behavior(), options: labs.Options{Plan: marker()}}.run(t)
			losses := run.Impact.Losses
			if name == "bank" && f.oldPrimary == "stale" { // the many unknown transfers can explain any balance
				if expect(t, run, "W1", history.Undetermined, "unknown outcome"); !losses.Undecided {
					t.Errorf("the summary claims a count: %s", losses)
				}
				continue
			}
			expect(t, run, "W1", history.Fail, "lost")
			if identifies := name != "counter" && name != "bank"; losses.Lost == 0 || identifies != (len(losses.Writes) > 0) {
				t.Fatalf("%+v: %s, of which %d are listed", f, losses, len(losses.Writes))
			}
			for _, w := range losses.Writes {
				if w.At < failsAt-f.lag || w.At > failsAt+100*time.Millisecond || !strings.Contains(w.Fault, "pause of n3") {
					t.Errorf("%+v: listed as lost: %+v", f, w)
				}
			}
		}
	})
}

func TestTheLostElementsOfASetAreCountedExactly(t *testing.T) {
	store := correct()
	var dropped []string
	run := trial{workload: "set", behavior: func(c testCall) any {
		if c.writes && c.Value%100 == 0 {
			dropped = append(dropped, "add "+decimal(c.Value))
			return nil
		}
		return store(c)
	}}.run(t)
	expect(t, run, "W1", history.Fail, `is "add 100"`)
	var listed []string
	for _, w := range run.Impact.Losses.Writes {
		listed = append(listed, w.Write)
	}
	if l := run.Impact.Losses; !slices.Equal(listed, dropped) || l.Lost != len(dropped) || l.AtLeast {
		t.Errorf("dropped %v, but the summary has %s: %v", dropped, l, listed)
	}
}

func TestTwoPrimariesThatNeverMergeLoseWrites(t *testing.T) {
	run := trial{workload: "set", behavior: failover{0, "writable", false}.behavior()}.run(t)
	expect(t, run, "W1", history.Fail, "lost")
	if note := run.Impact.Losses.Note; !strings.Contains(note, "diverged") {
		t.Errorf("note: %q", note)
	}
}

func TestReadsThatLagAreStaleAndNotLost(t *testing.T) {
	lagging := func() behavior {
		var pending []testCall
		visible := newMemoryStore()
		return func(c testCall) any {
			for ; len(pending) > 0 && pending[0].now < c.now-4*time.Second; pending = pending[1:] {
				visible.apply(pending[0].invocation)
			}
			if c.writes {
				pending = append(pending, c)
				return nil
			}
			return visible.apply(c.invocation)
		}
	}
	for _, name := range []string{"set", "counter", "log"} {
		expectPass(t, trial{workload: name, behavior: lagging()}.run(t))
	}
	expect(t, trial{workload: "set", behavior: lagging()}.run(t), "C1", history.Pass, "stale reads missed")
	for _, name := range []string{"set", "counter"} {
		run := trial{workload: name, behavior: lagging(), config: Config{Consistency: strong}}.run(t)
		expect(t, run, "C1", history.Fail, "")
		expect(t, run, "W1", history.Pass, "")
	}
}

func TestEachBugViolatesItsGuarantee(t *testing.T) {
	twice := func(m *memoryStore, c testCall) any { m.apply(c.invocation); return m.apply(c.invocation) }
	onCopy := func(m *memoryStore, c testCall) any { return m.clone().apply(c.invocation) }
	failed := func(m *memoryStore, c testCall) any { m.apply(c.invocation); return readOnly }
	returns := func(v any) func(*memoryStore, testCall) any { return func(*memoryStore, testCall) any { return v } }
	after := func(change func(*memoryStore)) func(*memoryStore, testCall) any {
		return func(m *memoryStore, c testCall) any { change(m); return m.apply(c.invocation) }
	}
	for _, tc := range []struct {
		function, model string
		bug             func(*memoryStore, testCall) any // replaces every 20th call of the function
		id, reason      string
	}{
		{"lin-kv read", "", returns(nil), "C1", "null"},
		{"lin-kv cas", "", returns(false), "C1", "refused"},
		{"lin-kv write", "", failed, "C1", "key"},
		{"set add", "", failed, "C1", "failed to add"},
		{"set read", "", returns([]int{-4}), "C1", "no client tried to add"},
		{"counter add", "", twice, "C1", "allow only"},
		{"counter add", "", onCopy, "W1", "the final read returned"},
		{"bank transfer", "", after(func(m *memoryStore) { m.balances[0]++ }), "C1", "instead of 500"},
		{"bank read", "", returns([]int{-1, 201, 100, 100, 100}), "C1", "below its limit"},
		{"bank transfer", "", onCopy, "W1", "the transfers add up to"},
		{"txn-list-append txn", "", failed, "C1", "G1a"},
		{"txn-list-append txn", "read-committed", onCopy, "W1", "append"},
		{"txn-rw-register txn", "", failed, "C1", "G1a"},
		{"queue dequeue", exactlyOnce, onCopy, "C1", "and so did"},
		{"queue dequeue", "", returns(1 << 40), "C1", "no client enqueued"},
		{"queue dequeue", fifo, after(func(m *memoryStore) { slices.Reverse(m.lists[0]) }), "C1", "was acknowledged before"},
		{"queue enqueue", "", onCopy, "W1", `the first is "enqueue`},
		{"log append", exactlyOnce, twice, "C1", "two offsets"},
		{"log read", "", after(func(m *memoryStore) { slices.Reverse(m.lists[0]) }), "C1", "offset"},
		{"lock acquire", "", after(func(m *memoryStore) { m.count-- }), "C1", "already granted"},
		{"lock acquire", "", after(func(m *memoryStore) { m.owner = "" }), "C2", "held it from"},
		{"lock use", "", after(func(m *memoryStore) { m.fence = 0 }), "C3", "already accepted"},
		{"unique-ids generate", "", onCopy, "C1", "both received"},
	} {
		t.Run(tc.function+" "+tc.id, func(t *testing.T) {
			name, _, _ := strings.Cut(tc.function, " ")
			m, calls := newMemoryStore(), 0
			run := trial{workload: name, config: Config{Consistency: tc.model}, behavior: func(c testCall) any {
				if c.function == tc.function {
					if calls++; calls%20 == 0 || name == "lock" && calls%3 == 0 {
						return tc.bug(m, c)
					}
				}
				return m.apply(c.invocation)
			}}.run(t)
			expect(t, run, tc.id, history.Fail, tc.reason)
			if j := run.Judged[0]; name == "lin-kv" || strings.Contains(tc.reason, "G1a") {
				if page, err := labs.Drawn(j.Picture); err != nil || len(page) == 0 {
					t.Errorf("no picture: %v", err)
				}
			}
		})
	}
}

func TestDuplicateDeliveriesAreAllowedByDefault(t *testing.T) {
	for _, name := range []string{"queue", "log"} {
		store := correct()
		expectPass(t, trial{workload: name, behavior: func(c testCall) any {
			if c.Value%20 == 1 {
				store(c)
			}
			return store(c)
		}}.run(t))
	}
}

// failing returns a correct system, except that it raises an exception for the matching calls.
func failing(matches func(testCall) bool) behavior {
	store := correct()
	return func(c testCall) any {
		if matches(c) {
			return exception
		}
		return store(c)
	}
}

func TestALongOutageLeavesFewUnknownWritesOnEachKey(t *testing.T) {
	down := func(c testCall) bool { return c.writes && c.now > 2*time.Second && c.now < 12*time.Second }
	run := trial{workload: "lin-kv", behavior: failing(down), options: labs.Options{Rate: 2000, Clients: 30}}.run(t)
	for _, id := range []string{"C1", "W1", "R1"} {
		expect(t, run, id, history.Pass, "")
	}
	unknown, total := map[int64]int{}, 0
	for _, op := range run.History.Ops {
		if a := kvAccesses(&op); op.Outcome == history.Unknown && len(a) > 0 {
			total++
			if unknown[a[0].key]++; unknown[a[0].key] > maxOpenWrites {
				t.Fatalf("key %d has more than %d unknown writes", a[0].key, maxOpenWrites)
			}
		}
	}
	if total < 1000 {
		t.Errorf("only %d writes were unknown", total)
	}
}

func TestTooLittleEvidenceIsUnknown(t *testing.T) {
	for name, matches := range map[string]func(testCall) bool{
		"nothing succeeds":  func(testCall) bool { return true },
		"no write succeeds": func(c testCall) bool { return c.writes },
		"no read succeeds":  func(c testCall) bool { return !c.writes || c.function == "queue dequeue" },
		"no final read":     func(c testCall) bool { return c.now > healed+minRecovery },
	} {
		t.Run(name, func(t *testing.T) {
			eachWorkload(t, true, func(t *testing.T, name string) {
				run := trial{workload: name, behavior: failing(matches)}.run(t)
				expect(t, run, "W1", history.Undetermined, "")
				if run.Verdict != history.Undetermined {
					t.Errorf("verdict %s", run.Verdict)
				}
			})
		})
	}
}

func TestAStaleReplicaAloneCannotProveALoss(t *testing.T) {
	primary, replica := newMemoryStore(), newMemoryStore()
	run := trial{workload: "set", behavior: func(c testCall) any {
		switch {
		case c.node == "n3" && !c.writes:
			return replica.apply(c.invocation)
		case !c.writes:
			return exception
		}
		return primary.apply(c.invocation)
	}}.run(t)
	expect(t, run, "W1", history.Undetermined, "n1 and n2 did not answer")
}

func TestASystemThatNeverAcceptsWritesAgainFailsUnlessTheMachineWasBusy(t *testing.T) {
	tr := trial{workload: "set", behavior: failing(func(c testCall) bool { return c.writes && c.now > failsAt })}
	tr.options.Plan = marker()
	run := tr.run(t)
	expect(t, run, "R1", history.Fail, "connection reset")
	expect(t, run, "W1", history.Pass, "")
	if o := run.Impact.Outages[0]; !o.Unrecovered || o.Unavailable < 20*time.Second {
		t.Errorf("outage: %+v", o)
	}
	run.History.Stalls = []history.Stall{{Start: healed + time.Second, End: healed + 2*time.Second}}
	run.Judge(tr.lab(t))
	expect(t, run, "R1", history.Fail, "connection reset")
	run.History.Stalls[0].End = healed + 30*time.Second
	run.Judge(tr.lab(t))
	expect(t, run, "R1", history.Undetermined, "overloaded")

	tr.options.Calm = 3 * time.Second
	expect(t, tr.run(t), "R1", history.Undetermined, "")
}

func TestALateRecoveryIsUnknown(t *testing.T) {
	late := func(c testCall) bool { return c.now > failsAt && c.now < healed+12*time.Second }
	expect(t, trial{workload: "set", behavior: failing(late)}.run(t), "R1", history.Undetermined, "recover_within")
}

func TestTemporaryRecoveryDoesNotPass(t *testing.T) {
	relapsed := func(c testCall) bool { return c.writes && c.now > healed+100*time.Millisecond }
	tr := trial{workload: "set", behavior: failing(relapsed), options: labs.Options{Plan: marker()}}
	expect(t, tr.run(t), "R1", history.Fail, "although no fault was active")
	tr.behavior, tr.options.Calm = failing(relapsed), 20*time.Second
	run := tr.run(t)
	expect(t, run, "R1", history.Undetermined, "but none in the last")
	if o := run.Impact.Outages[0]; !o.Unrecovered {
		t.Errorf("outage: %+v", o)
	}
}

func TestAvailabilityIsAFractionOfTime(t *testing.T) {
	for share, want := range map[float64]history.Verdict{0.7: history.Pass, 0.9: history.Fail} {
		down := func(c testCall) bool { return c.now > failsAt && c.now < promotedAt }
		tr := trial{workload: "set", behavior: failing(down)}
		tr.options.Availability = share
		expect(t, tr.run(t), "D1", want, "available 80.")
	}
}

func TestANodeThatHangsDoesNotMakeWritesUnavailable(t *testing.T) {
	tr := trial{workload: "lin-kv", behavior: correct()}
	tr.options.Plan = nemesis.Schedule{{Kind: "pause", Nodes: []nodes.ID{"n1"}, At: time.Second, For: 8 * time.Second}}
	if o := tr.run(t).Impact.Outages[0]; o.Fault != "pause of n1" || o.Unavailable > 500*time.Millisecond {
		t.Errorf("outage: %+v", o)
	}
}

func TestAWrongSetupOfTheBankIsNotBlamedOnTheSystem(t *testing.T) {
	m := newMemoryStore()
	m.balances = []int64{10, 10, 10, 10, 10}
	run := trial{workload: "bank", behavior: func(c testCall) any { return m.apply(c.invocation) }}.run(t)
	expect(t, run, "C1", history.Undetermined, "accounts 0 to 4 with a balance of 100")
	if run.Verdict != history.Undetermined {
		t.Errorf("verdict %s", run.Verdict)
	}
}

func TestFunctionsThatAreNotDefinedAreNotGenerated(t *testing.T) {
	for name, defined := range map[string][]string{"lin-kv": {"read", "write"}, "lock": {"acquire", "release"}} {
		store := correct()
		expectPass(t, trial{workload: name, config: Config{Defined: defined}, behavior: func(c testCall) any {
			if !slices.Contains(defined, strings.TrimPrefix(c.function, name+" ")) {
				t.Fatalf("%s was called", c.function)
			}
			return store(c)
		}}.run(t))
	}
}

func TestGuaranteesApplyUnderEveryFault(t *testing.T) {
	schedule := nemesis.Schedule{{Kind: nemesis.Custom, Form: "failover"}}
	for _, kind := range nemesis.Kinds {
		schedule = append(schedule, nemesis.Fault{Kind: kind.Name})
	}
	eachWorkload(t, false, func(t *testing.T, name string) {
		for _, g := range (trial{workload: name}).lab(t).Promises(nodes.Topology{}, labs.Demands{Availability: 1}) {
			if why := g.Unexercised(schedule); why != "" {
				t.Errorf("%s: %s", g.ID, why)
			}
		}
	})
}

func TestAnExportedHistoryGetsTheSameVerdictFromTheMatchingModel(t *testing.T) {
	for name, modelName := range map[string]string{
		"lin-kv": "kv", "set": "set-full", "counter": "counter", "bank": "bank", "queue": "total-queue",
		"log": "append-log", "txn-list-append": "list-append", "txn-rw-register": "rw-register", "unique-ids": "unique-ids",
		"watch": "watch",
	} {
		for _, broken := range []bool{false, true} {
			m := newMemoryStore()
			tr := trial{workload: name, behavior: func(c testCall) any {
				if broken && c.now > failsAt && c.now < failsAt+time.Second {
					m = newMemoryStore()
					m.balances[0]++
				}
				return m.apply(c.invocation)
			}}
			run := tr.run(t)
			var file bytes.Buffer
			if err := history.WriteOps(&file, run.History.Ops, wire.Must(tr.lab(t).System.Bodies...)); err != nil {
				t.Fatal(err)
			}
			plain, err := history.ReadOps(&file, &history.Plain{})
			if err != nil {
				t.Fatal(err)
			}
			model, _ := checker.ModelNamed(modelName)
			got, err := model.Judge(func(yield func(history.Op, error) bool) {
				for _, op := range history.InJepsen(plain) {
					if !yield(op, nil) {
						return
					}
				}
			}, checker.Question{})
			if err != nil || got.Verdict != run.Verdict || broken != (run.Verdict == history.Fail) {
				t.Errorf("%s: the run is %s, and the model says %s: %s, %v", name, run.Verdict, got.Verdict, got.Reason, err)
			}
		}
	}
}

func TestASavedHistoryGetsTheSameResults(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		tr := trial{workload: name, behavior: flaky(failover{2 * time.Second, "dead", false}.behavior(), 1)}
		tr.options.Plan = marker()
		run, lab := tr.run(t), tr.lab(t)
		want, codec := run.Results(), wire.Must(append(lab.System.Bodies, wire.Error{})...)
		var file bytes.Buffer
		if err := history.WriteOps(&file, run.History.Ops, codec); err != nil {
			t.Fatal(err)
		}
		loaded := *run.History
		var err error
		if loaded.Ops, err = history.ReadOps(&file, codec); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(loaded.Ops, run.History.Ops) {
			t.Error("the operations changed")
		}
		run.History = &loaded
		if run.Judge(lab); encode(run.Results()) != encode(want) {
			t.Errorf("got %s\nwant %s", encode(run.Results()), encode(want))
		}
	})
}

func TestOverlappingFaultsShareTheEndOfTheirOutage(t *testing.T) {
	const s = time.Second
	links := []history.Link{{From: "n1", To: "n2"}, {From: "n2", To: "n1"}}
	h := &history.History{End: 9 * s, Ops: []history.Op{{Call: s, Return: 5 * s, Outcome: history.OK}}}
	h.Windows = []history.Window{
		{Kind: "slow", Start: s, End: 4 * s, Hurts: links, Took: true},
		{Kind: "partition", Start: 2 * s, End: 3 * s, Cuts: links[:1], Took: true},
	}
	want := []labs.Outage{
		{Fault: "slow of 2 links", At: s, Unavailable: 4 * s, End: 5 * s},
		{Fault: "partition of the link from n1 to n2", At: 2 * s, Unavailable: 3 * s, End: 5 * s},
	}
	if got := linKV().outages(h); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}
